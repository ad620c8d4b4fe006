package patch

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/jsonpatch"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// Runner plans the patches of one database.
type Runner struct {
	Engine *script.Engine // if nil, scripts are rejected
	Store  *bundle.Store
	Limits script.Limits // for each script run
	Now    func() time.Time
}

// Plan records the reads and the pending writes of a request against one state of the database.
type Plan struct {
	request *Request
	// reads lists the documents that the plan depends on. If the plan has a target, reads[0] is the
	// read of the target.
	reads []documentRead
	// writeTx is set if the plan has read a write transaction. The plan is then valid in no other
	// one, because after a rollback its etags are given to other versions.
	writeTx *storage.WriteTx
	// needsReplan is set if the plan depends on values that are assigned only in the writer, such
	// as the change vector of a pending document. Such a plan is never valid.
	needsReplan    bool
	extensionReads []extensionRead
	// targetWrite is the write of the patched document. It is applied first, so that a new document
	// exists before its extensions are written.
	targetWrite *Write
	writes      []Write // the other writes, in order
	// sizeBytes is the approximate total size of the pending writes.
	sizeBytes int
	readBytes int // the size of the copies that reads and extensionReads retain
	usedEtags int // number of etags that the IDs of new documents have used or skipped

	// original is the target as it was read, or the input of PlanScript. Plan.finish clears its
	// Data and Extensions, which point into the pages of the transaction or a pooled buffer.
	original docstore.Document
	outcome  Outcome

	changesArchival bool // the script schedules or undoes the archival of the target
	isStrict        bool // see script.Input.Strict; set for patches, but not by PlanScript
}

// Plan computes the effect of request on the state that tx reads.
//
// It returns the errors of package script and of the store, and a *docstore.ConflictError if the
// document does not match request.Expected. Script time is deducted from state.TimeLeft; when that
// runs out, the error is a *script.LimitError.
func (r *Runner) Plan(ctx context.Context, tx storage.Tx, request *Request, state *PlanState) (*Plan, error) {
	p := &Plan{request: request, writeTx: asWriteTx(tx), isStrict: true}
	doc, exists, err := state.getLazily(tx, r.Store, request.ID, p)
	defer doc.Release()
	if err == nil && request.Show != (Show{}) {
		err = doc.Decompress()
	}
	if err == nil && request.Show.Original {
		err = state.Memory.Use(int64(len(doc.Data)))
	}
	if err != nil {
		return nil, err
	}
	p.original = doc.Document
	// An earlier write of the same command changes the target, so the change vector to compare with
	// is not known yet. The plan is made again in the writer.
	if p.reads[0].pending && request.Expected != docstore.Any() {
		p.needsReplan = true
		return p, nil
	}
	if err := request.Expected.Check("Patch", request.ID, doc.ChangeVector); err != nil {
		if !request.SkipMismatch {
			return nil, err
		}
		p.finish(Skipped, exists)
		return p, nil
	}
	switch {
	case exists:
		err = r.planUpdate(ctx, tx, p, &doc, state)
	case request.Create != nil:
		p.putDocument(request.Create)
		p.finish(Created, exists)
	case !request.IfMissing.isZero():
		err = r.planChange(ctx, tx, p, &request.IfMissing, state)
	default:
		p.finish(DocumentDoesNotExist, exists)
	}
	return p, err
}

// PlanScript computes the effect of a script that has no target document. The script sees input as
// `this`, and its changes to input are discarded. The errors are the same as for Runner.Plan.
func (r *Runner) PlanScript(ctx context.Context, tx storage.Tx, request *Request, input jsondoc.Doc, state *PlanState) (*Plan, error) {
	started := time.Now()
	p := &Plan{request: request, writeTx: asWriteTx(tx), original: docstore.Document{Data: input}, usedEtags: state.usedEtags}
	_, err := r.runScript(ctx, tx, p, &request.Change, state)
	state.TimeLeft -= time.Since(started)
	if err != nil {
		return nil, err
	}
	// A generated ID derives from the database's last etag and the count of IDs generated so far.
	// Scripts that are planned on one snapshot must therefore share that count. state.Urgent is set
	// only in the writer. There, each plan is applied before the next script runs, which advances
	// the etag, so the count can start over.
	if !state.Urgent {
		state.usedEtags = p.usedEtags
	}
	return p, nil
}

// planUpdate plans the change of doc, the existing target.
func (r *Runner) planUpdate(ctx context.Context, tx storage.Tx, p *Plan, doc *docstore.BorrowedDocument, state *PlanState) error {
	if doc.Segmented != nil {
		if planned, err := r.planOverwrite(ctx, p, doc.Segmented, state); planned || err != nil {
			return err
		}
		if err := doc.Decompress(); err != nil {
			return err
		}
		p.original = doc.Document
	}
	if err := state.Memory.Use(int64(doc.HeapBytes())); err != nil {
		return err
	}
	if err := state.Memory.UseBriefly(2 * int64(len(doc.Data))); err != nil { // the result, and its compressed copy
		return err
	}
	err := r.planChange(ctx, tx, p, &p.request.Change, state)
	if w := p.targetWrite; w != nil {
		w.compressed = doc.CompressUpdate(w.Data)
		w.compact = r.Store.CompactUpdate(doc, w.Data)
		p.sizeBytes += cap(w.compressed) + cap(w.compact)
	}
	return err
}

// planOverwrite plans a script that replaces values of a large document with others of the same
// length. It runs the script on an excerpt with those values, so it decompresses only a few
// segments of body. For any other change, it returns false and leaves p as it is.
func (r *Runner) planOverwrite(ctx context.Context, p *Plan, body *docstore.SegmentedBody, state *PlanState) (planned bool, err error) {
	change := &p.request.Change
	if change.Operations != nil || r.Store.Schema(p.original.Collection) != nil {
		return false, nil
	}
	started := time.Now()
	defer func() { state.TimeLeft -= time.Since(started) }()
	program, err := r.compile(change.source())
	if err != nil {
		return false, err
	}
	paths := program.FieldPaths()
	if paths == nil {
		return false, nil
	}
	excerpt, err := body.Excerpt(paths...)
	if excerpt == nil {
		return false, err
	}
	input := script.Input{Document: excerpt, Args: change.Args, Limits: r.limits(p.request, state)}
	result, ok, err := program.RunOnExcerpt(ctx, input, body.Len())
	if !ok || err != nil {
		return false, err
	}
	if !result.Changed {
		p.finish(NotModified, true)
		return true, nil
	}
	edited, err := body.Overwrite(result.Parsed, paths...)
	if edited == nil {
		return false, err
	}
	p.targetWrite = &Write{ID: p.request.ID, Body: edited, plainBytes: body.Len()}
	p.sizeBytes += p.targetWrite.sizeBytes()
	p.finish(Patched, true)
	return true, nil
}

// planChange plans the effect of c on the target document.
func (r *Runner) planChange(ctx context.Context, tx storage.Tx, p *Plan, c *Change, state *PlanState) error {
	started := time.Now()
	defer func() { state.TimeLeft -= time.Since(started) }()
	var data jsondoc.Doc
	var err error
	if c.Operations != nil {
		data, err = applyJSONPatch(ctx, p.original.Data, c.Operations, state)
	} else {
		data, err = r.runScript(ctx, tx, p, c, state)
	}
	if err != nil {
		return err
	}
	existed := p.original.Data != nil
	// If the script put or deleted the target by its ID, that write overrides the script's changes
	// to `this`.
	explicitWrite := p.lastTargetWrite()
	switch {
	case !existed:
		p.putDocument(data)
		p.finish(Created, existed)
	case explicitWrite != nil && explicitWrite.Data != nil:
		// The script put the target, possibly into another collection.
		p.finish(Patched, existed)
	case string(data.Text()) != string(p.original.Data.Text()):
		if explicitWrite == nil {
			p.putDocument(data)
		}
		p.finish(Patched, existed)
	case p.changesArchival:
		p.finish(Patched, existed)
	default:
		p.finish(NotModified, existed)
	}
	return nil
}

// runScript runs the script of c and returns the resulting document. The script's other writes are
// recorded in p.
func (r *Runner) runScript(ctx context.Context, tx storage.Tx, p *Plan, c *Change, state *PlanState) (jsondoc.Doc, error) {
	program, err := r.compile(c.source())
	if err != nil {
		return nil, err
	}
	limits := r.limits(p.request, state)
	now := r.Now()
	h := &host{tx: tx, store: r.Store, state: state, values: p.request.Values, plan: p, now: now}
	result, err := r.Engine.Run(ctx, program, script.Input{
		Document: p.original.Data, ID: p.request.ID, Args: c.Args, Host: h, Limits: limits, Urgent: state.Urgent,
		Background: state.Background,
		Now:        now, Seed: uint64(now.UnixNano()),
		Strict: p.isStrict, Workspace: state.Memory,
	})
	if err != nil {
		return nil, err
	}
	p.outcome.Output = result.Output
	for _, a := range result.Actions {
		p.outcome.Actions = append(p.outcome.Actions, convertAction(a))
	}
	switch {
	case !result.Changed:
		return p.original.Data, nil
	case result.Parsed != nil:
		return result.Parsed, nil
	}
	const measuredBytesMin = 1 << 20
	if len(result.Document) >= measuredBytesMin { // The run has accounted for one more copy of the text.
		if err := state.Memory.Use(jsondoc.ParseBytes(result.Document) - int64(len(result.Document))); err != nil {
			return nil, err
		}
	}
	data, err := jsondoc.Parse(result.Document)
	if err != nil {
		return nil, &script.ResultError{Msg: err.Error()}
	}
	return data, nil
}

// limits returns the limits for the next script of request.
func (r *Runner) limits(request *Request, state *PlanState) script.Limits {
	limits := r.Limits
	if limits.Time <= 0 || limits.Time > state.TimeLeft {
		limits.Time = max(state.TimeLeft, time.Nanosecond)
	}
	if request.IgnoreStepLimit {
		// This is practically no limit, and still fits the 32 bits in which the engine counts
		// steps.
		limits.Steps = math.MaxInt32 / 2
	}
	return limits
}

// applyJSONPatch applies a JSON patch. It checks ctx and the time limit after each operation.
func applyJSONPatch(ctx context.Context, data jsondoc.Doc, operations []jsonpatch.Operation, state *PlanState) (jsondoc.Doc, error) {
	started := time.Now()
	original := data
	for i := range operations {
		needed := operations[i].ApplyBytes(data)
		if len(original) == 0 || &data[0] != &original[0] {
			needed += int64(len(data))
		}
		err := state.Memory.UseBriefly(needed)
		if err != nil {
			return nil, err
		}
		if data, err = operations[i].Apply(data); err != nil {
			return nil, err
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if time.Since(started) > state.TimeLeft {
			return nil, &script.LimitError{Limit: script.Time, Value: state.TimeLeft.String()}
		}
	}
	return data, nil
}

func (r *Runner) compile(source string) (*script.Program, error) {
	if r.Engine == nil {
		return nil, errNoEngine
	}
	return r.Engine.Compile(source, script.PatchBody)
}

var errNoEngine = errors.New("this database was opened without a script engine")

func convertAction(a script.Action) Action {
	out := Action{Name: a.Name, Args: make([]jsondoc.Doc, len(a.Args))}
	for i, arg := range a.Args {
		out.Args[i] = arg.Doc
	}
	return out
}

// putDocument plans a write of the target document.
func (p *Plan) putDocument(data jsondoc.Doc) {
	p.targetWrite = &Write{ID: p.request.ID, Data: data}
	p.sizeBytes += p.targetWrite.sizeBytes()
}

// lastTargetWrite returns the last put or delete of the target document, or nil if there is none.
func (p *Plan) lastTargetWrite() (last *Write) {
	for w := range p.Writes() {
		if w.IsDocument() && equalID(w.ID, p.request.ID) {
			last = w
		}
	}
	return last
}

// add plans a write that the script requested through a host function.
func (p *Plan) add(w Write) {
	p.writes = append(p.writes, w)
	p.sizeBytes += w.sizeBytes()
}

// extensionRead records a read of a document extension, so that IsValid can repeat it and compare
// the results.
type extensionRead struct {
	read   func(tx storage.Tx, store *bundle.Store) ([]byte, error)
	result []byte
}

// finish sets the status, and fills in the parts of the outcome that come from the original
// document. existed is true if the target existed before the patch.
//
// If the original document is a pending write of the same command, its change vector and other
// metadata are not known yet. That does no harm if the status is Patched, because Apply then takes
// them from the new version. With any other status, or if Show.Original is set, the outcome would
// report the unknown values, so the patch must be planned again in the writer.
func (p *Plan) finish(status Status, existed bool) {
	p.outcome.Status, p.outcome.ID = status, p.request.ID
	if !existed {
		return
	}
	doc := p.original
	p.needsReplan = p.needsReplan || p.reads[0].pending && (status != Patched || p.request.Show.Original)
	p.outcome.ID, p.outcome.Collection = doc.ID, doc.Collection
	p.outcome.ChangeVector, p.outcome.LastModified = doc.ChangeVector, doc.LastModified
	if p.request.Show.Original {
		p.outcome.Original = doc.AppendJSON(nil)
	}
	if p.request.Show.Modified && status != Patched {
		p.outcome.Modified = doc.AppendJSON(nil)
	}
	// Clear the parts that point into the pages of the transaction, because the plan outlives it.
	p.original.Data, p.original.Extensions = nil, docstore.Extensions{}
}

// Release makes the memory of a large patched document available for reuse. Calling it is optional.
// Afterwards, neither the plan nor a later plan with the same PlanState may be used.
func (p *Plan) Release() {
	switch w := p.targetWrite; {
	case w == nil:
	case w.Body != nil:
		w.Body.Release()
		p.targetWrite = nil
	case w.compressed != nil:
		bufpool.Put(w.Data)
		bufpool.Put(w.compressed)
		p.targetWrite = nil
	}
}

// SizeBytes returns the approximate memory of the pending writes. For a large document, that
// includes its compressed copy.
func (p *Plan) SizeBytes() int { return p.sizeBytes }

// RetainedBytes returns the approximate memory of p and of the outcome that Apply returns.
func (p *Plan) RetainedBytes() int64 {
	const readBytes, writeBytes = 96, 384
	n := int64(p.sizeBytes+p.readBytes+len(p.reads)*readBytes+len(p.writes)*writeBytes) + p.outcome.SizeBytes()
	if w := p.targetWrite; w != nil && p.request.Show.Modified {
		n += int64(len(w.Data))
	}
	return n
}

// StoredBytes returns the approximate size of the pending writes, after compression if that is known.
func (p *Plan) StoredBytes() int64 {
	if w := p.targetWrite; w != nil && w.compressed != nil {
		return int64(p.sizeBytes - len(w.Data))
	}
	return int64(p.sizeBytes)
}

// Status returns the status that Apply will report.
func (p *Plan) Status() Status { return p.outcome.Status }

// Outcome returns the outcome of the plan without applying it, for a dry run. Because nothing is
// written, the change vector and the modification time come from the original document, both in the
// fields of the Outcome and in the metadata of Outcome.Modified.
func (p *Plan) Outcome() Outcome {
	out := p.outcome
	if w := p.lastTargetWrite(); w != nil && w.Data != nil && p.request.Show.Modified {
		doc := p.original
		doc.ID, doc.Data = out.ID, w.Data
		out.Modified = doc.AppendJSON(nil)
	}
	return out
}

// IsValid reports whether everything that the plan read is unchanged in tx. If so, Apply has the
// same effect as running the script in tx.
//
// mutation.SkipPatchValidation is a deliberate bug that can be switched on to verify that the tests
// detect it.
func (p *Plan) IsValid(tx storage.Tx, store *bundle.Store) (bool, error) {
	if p.needsReplan || mutation.Is(mutation.SkipPatchValidation) {
		return !p.needsReplan, nil
	}
	if p.writeTx != nil && p.writeTx != asWriteTx(tx) {
		return false, nil
	}
	for _, r := range p.reads {
		if ok, err := r.isCurrent(tx, store); err != nil || !ok {
			return false, err
		}
	}
	for _, o := range p.extensionReads {
		text, err := o.read(tx, store)
		if err != nil || !bytes.Equal(text, o.result) {
			return false, err
		}
	}
	return true, nil
}

// Validate checks the pending documents against their schemas, which Apply then need not repeat.
func (p *Plan) Validate(ctx context.Context, store *bundle.Store) (err error) {
	for w := range p.Writes() {
		if w.Data != nil && err == nil {
			w.verdict, err = store.Validate(ctx, w.ID, w.Data)
		}
	}
	return err
}

// Writes yields the pending writes in the order in which Apply performs them.
func (p *Plan) Writes() iter.Seq[*Write] {
	return func(yield func(*Write) bool) {
		if p.targetWrite != nil && !yield(p.targetWrite) {
			return
		}
		for i := range p.writes {
			if !yield(&p.writes[i]) {
				return
			}
		}
	}
}

// Apply performs the writes of the plan, which must be valid in tx. After an error, the caller must
// discard tx.
func (p *Plan) Apply(tx *storage.WriteTx, store *bundle.Store) (Outcome, error) {
	out, rewritten := p.outcome, false
	for w := range p.Writes() {
		doc, err := w.apply(tx, store)
		if err != nil {
			return Outcome{}, err
		}
		if w == p.targetWrite {
			p.updateOutcome(&out, &doc)
		} else {
			rewritten = rewritten || equalID(w.ID, p.request.ID)
		}
	}
	if rewritten { // A later write changed the target again, for example by adding to its list of time series.
		doc, exists, err := store.Get(tx, p.request.ID)
		if err != nil {
			return Outcome{}, err
		}
		if exists {
			p.updateOutcome(&out, &doc)
		}
	}
	return out, nil
}

// updateOutcome sets the fields of out that describe the document after the patch.
func (p *Plan) updateOutcome(out *Outcome, doc *docstore.Document) {
	out.ID, out.Collection, out.ChangeVector, out.LastModified = doc.ID, doc.Collection, doc.ChangeVector, doc.LastModified
	if p.request.Show.Modified {
		out.Modified = doc.AppendJSON(nil)
	}
}

// asWriteTx returns tx if it is a write transaction, and otherwise nil.
func asWriteTx(tx storage.Tx) *storage.WriteTx {
	writeTx, _ := tx.(*storage.WriteTx)
	return writeTx
}
