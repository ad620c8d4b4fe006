package patch

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/jsonpatch"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// Runner runs patches of one database.
type Runner struct {
	Engine *script.Engine // nil: scripts are refused
	Store  *bundle.Store
	Limits script.Limits // of one script
	Now    func() time.Time
}

// Plan is what a request does to one state of the database.
type Plan struct {
	request *Request
	reads   []read
	unsure  bool // it tells of something that is known in the writer only, so it never holds
	looks   []observation
	own     *Write  // of the patched document; done first, so that what belongs to a new one finds it
	writes  []Write // the others, in their order
	size    int
	made    int // ids that were made for new documents

	original docstore.Document // as it was read, without what lies in pages once the plan is made
	outcome  Outcome
}

// Plan says what request does to the state that tx reads. Errors are those of package script, *docstore.ConflictError when the document is not as expected, and the
// store's. The scripts' time is taken from turn: a *script.LimitError when it is used up.
func (r *Runner) Plan(ctx context.Context, tx storage.Tx, request *Request, turn *Turn) (*Plan, error) {
	p := &Plan{request: request}
	doc, exists, err := turn.get(tx, r.Store, request.ID, p)
	if err != nil {
		return nil, err
	}
	p.original = doc
	if p.reads[0].early && request.Expected != docstore.Any() { // the change vector is not known yet
		p.unsure = true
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
		err = r.change(ctx, tx, p, &request.Change, turn)
	case request.Create != nil:
		p.putDocument(request.Create)
		p.finish(Created, exists)
	case !request.IfMissing.isZero():
		err = r.change(ctx, tx, p, &request.IfMissing, turn)
	default:
		p.finish(DocumentDoesNotExist, exists)
	}
	return p, err
}

// PlanScript says what a script does that has no document of its own. It finds input as this, and what it does to that is lost. Errors are those of Plan.
func (r *Runner) PlanScript(ctx context.Context, tx storage.Tx, request *Request, input jsondoc.Doc, turn *Turn) (*Plan, error) {
	started := time.Now()
	p := &Plan{request: request, original: docstore.Document{Data: input}, made: turn.made}
	_, err := r.script(ctx, tx, p, &request.Change, turn)
	turn.Left -= time.Since(started)
	if err != nil {
		return nil, err
	}
	if !turn.Urgent { // in the writer, the etag has moved on by the next script
		turn.made = p.made
	}
	return p, nil
}

// change plans what c does to the document.
func (r *Runner) change(ctx context.Context, tx storage.Tx, p *Plan, c *Change, turn *Turn) error {
	started := time.Now()
	defer func() { turn.Left -= time.Since(started) }()
	var data jsondoc.Doc
	var err error
	if c.Operations != nil {
		data, err = operate(ctx, p.original.Data, c.Operations, turn)
	} else {
		data, err = r.script(ctx, tx, p, c, turn)
	}
	if err != nil {
		return err
	}
	exists := p.original.Data != nil
	byID := p.last() // what the script did to the document by its id counts, and not what it did to this
	switch {
	case !exists:
		p.putDocument(data)
		p.finish(Created, exists)
	case byID != nil && byID.Data != nil: // it was put, perhaps into another collection
		p.finish(Patched, exists)
	case string(data.Text()) != string(p.original.Data.Text()):
		if byID == nil {
			p.putDocument(data)
		}
		p.finish(Patched, exists)
	default:
		p.finish(NotModified, exists)
	}
	return nil
}

// script runs a script and returns the document that it left. What else it did is in p.
func (r *Runner) script(ctx context.Context, tx storage.Tx, p *Plan, c *Change, turn *Turn) (jsondoc.Doc, error) {
	program, err := r.compile(c.Script)
	if err != nil {
		return nil, err
	}
	limits := r.Limits
	if limits.Time <= 0 || limits.Time > turn.Left {
		limits.Time = max(turn.Left, time.Nanosecond)
	}
	if p.request.AnySteps {
		limits.Steps = math.MaxInt32 / 2 // the engine counts them in 32 bits
	}
	now := r.Now()
	h := &host{tx: tx, store: r.Store, turn: turn, values: p.request.Values, plan: p, now: now}
	result, err := r.Engine.Run(ctx, program, script.Input{
		Document: p.original.Data, ID: p.request.ID, Args: c.Args, Host: h, Limits: limits, Urgent: turn.Urgent, Background: turn.Background,
		Now: now, Seed: uint64(now.UnixNano()),
	})
	if err != nil {
		return nil, err
	}
	p.outcome.Output = result.Output
	for _, a := range result.Actions {
		p.outcome.Actions = append(p.outcome.Actions, actionOf(a))
	}
	switch {
	case !result.Changed:
		return p.original.Data, nil
	case result.Parsed != nil:
		return result.Parsed, nil
	}
	data, err := jsondoc.Parse(result.Document)
	if err != nil {
		return nil, &script.ResultError{Msg: err.Error()}
	}
	return data, nil
}

// operate applies a JSON patch, looking at the time between its operations.
func operate(ctx context.Context, data jsondoc.Doc, operations []jsonpatch.Operation, turn *Turn) (jsondoc.Doc, error) {
	started := time.Now()
	for i := range operations {
		var err error
		if data, err = operations[i].Apply(data); err != nil {
			return nil, err
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if time.Since(started) > turn.Left {
			return nil, &script.LimitError{Limit: script.Time, Value: turn.Left.String()}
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

var errNoEngine = errors.New("this database was opened without an engine for scripts")

func actionOf(a script.Action) Action {
	out := Action{Name: a.Name, Args: make([]jsondoc.Doc, len(a.Args))}
	for i, arg := range a.Args {
		out.Args[i] = arg.Doc
	}
	return out
}

// putDocument plans a write of the patched document itself.
func (p *Plan) putDocument(data jsondoc.Doc) {
	p.own = &Write{ID: p.request.ID, Data: data}
	p.size += p.own.sizeBytes()
}

// last returns the last write of the patched document itself; nil when there is none.
func (p *Plan) last() (last *Write) {
	for w := range p.Writes() {
		if w.OfDocument() && equalID(w.ID, p.request.ID) {
			last = w
		}
	}
	return last
}

// add plans a write of something else.
func (p *Plan) add(w Write) {
	p.writes = append(p.writes, w)
	p.size += w.sizeBytes()
}

// observation is what a script was told of something that belongs to a document.
type observation struct {
	look func(tx storage.Tx, store *bundle.Store) ([]byte, error)
	text []byte
}

// finish settles the status, and what can be told now of the document as it was read.
func (p *Plan) finish(status Status, exists bool) {
	p.outcome.Status, p.outcome.ID = status, p.request.ID
	if !exists {
		return
	}
	doc := p.original
	p.unsure = p.unsure || p.reads[0].early && (status != Patched || p.request.Show.Original)
	p.outcome.ID, p.outcome.Collection = doc.ID, doc.Collection
	p.outcome.ChangeVector, p.outcome.LastModified = doc.ChangeVector, doc.LastModified
	if p.request.Show.Original {
		p.outcome.Original = doc.AppendJSON(nil)
	}
	if p.request.Show.Modified && status != Patched {
		p.outcome.Modified = doc.AppendJSON(nil)
	}
	p.original.Data, p.original.Extensions = nil, docstore.Extensions{} // they lie in pages
}

// SizeBytes is about how many bytes Apply will write.
func (p *Plan) SizeBytes() int { return p.size }

// Outcome tells what Apply would do, before it has: change vector and time are those of the document as it was. Where Show.Modified asks for it, the
// changed document is told with them.
func (p *Plan) Outcome() Outcome {
	out := p.outcome
	if w := p.last(); w != nil && w.Data != nil && p.request.Show.Modified {
		doc := p.original
		doc.ID, doc.Data = out.ID, w.Data
		out.Modified = doc.AppendJSON(nil)
	}
	return out
}

// Holds reports whether all that the plan read is as it was, so that Apply does to tx what the script would.
func (p *Plan) Holds(tx storage.Tx, store *bundle.Store) (bool, error) {
	if p.unsure || planted.Is(planted.TrustPlan) {
		return !p.unsure, nil
	}
	for _, r := range p.reads {
		doc, _, err := store.Get(tx, r.id)
		if err != nil || !r.is(&doc) {
			return false, err
		}
	}
	for _, o := range p.looks {
		text, err := o.look(tx, store)
		if err != nil || !bytes.Equal(text, o.text) {
			return false, err
		}
	}
	return true, nil
}

// Writes yields what the plan will do, in that order.
func (p *Plan) Writes() iter.Seq[*Write] {
	return func(yield func(*Write) bool) {
		if p.own != nil && !yield(p.own) {
			return
		}
		for i := range p.writes {
			if !yield(&p.writes[i]) {
				return
			}
		}
	}
}

// Apply carries out the plan, which must hold. After an error, drop tx.
func (p *Plan) Apply(tx *storage.WriteTx, store *bundle.Store) (Outcome, error) {
	out, again := p.outcome, false
	for w := range p.Writes() {
		doc, err := w.apply(tx, store)
		if err != nil {
			return Outcome{}, err
		}
		if w == p.own {
			p.tell(&out, &doc)
		} else {
			again = again || equalID(w.ID, p.request.ID)
		}
	}
	if again { // such as when its list of time series has grown
		doc, exists, err := store.Get(tx, p.request.ID)
		if err != nil {
			return Outcome{}, err
		}
		if exists {
			p.tell(&out, &doc)
		}
	}
	return out, nil
}

// tell fills in what the document is like now.
func (p *Plan) tell(out *Outcome, doc *docstore.Document) {
	out.ID, out.Collection, out.ChangeVector, out.LastModified = doc.ID, doc.Collection, doc.ChangeVector, doc.LastModified
	if p.request.Show.Modified {
		out.Modified = doc.AppendJSON(nil)
	}
}
