package transform

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// Result is the output of a transform for one feed row. It does not share memory with the
// transaction.
type Result struct {
	Change load.Change
	Output []string // lines that the script printed with console.log() or output()
	Skip   bool     // there is nothing to send
	Bytes  int      // approximate number of bytes to send, including attachments
}

// run holds the state for transforming one feed row.
type run struct {
	transformer *Transformer
	ctx         context.Context //nolint:containedctx // a run is one call of Apply
	db          *database.DB
	tx          storage.Tx
	feedRow     *feed.Row
	workspace   *script.Workspace

	out        Result
	inBehavior bool // a behavior function is running
	// computedTargets lists the targets whose names the script computed. Their indexes, as passed
	// to Emit, start at len(Transformer.targets).
	computedTargets  []string
	loadedExtensions []loadedExtension
	// bodyBytes is the total size of the JSON bodies of the output rows.
	bodyBytes     int
	loadedEntries int // number of time series entries that the script has loaded

	scratch
}

// scratch holds the buffers that are reused from one run to the next. The JSON of an output row's
// body is assembled in scratch.text, parsed into scratch.parsed, and then copied into the row.
// Apply does not keep buffers that have grown unusually large.
type scratch struct {
	parser     jsondoc.Parser
	parsed     []byte
	text       []byte
	outputRows []load.Row
}

// Apply transforms a row that was read in tx. If the document causes the failure, the error is an
// *Error, and the Result still has Output and identifies the document.
func (t *Transformer) Apply(ctx context.Context, db *database.DB, tx storage.Tx, row *feed.Row) (Result, error) {
	workspace := script.NewWorkspace(memory.FromContext(ctx))
	defer workspace.Release()
	result, err := t.apply(ctx, db, tx, row, &workspace)
	if !workspace.IsShort() {
		return result, err
	}
	// The snapshot may block the writes that have the memory, so the wait has a limit.
	waitCtx, cancel := context.WithTimeoutCause(ctx, memoryWaitMax, err)
	defer cancel()
	err = workspace.Retry(waitCtx, func() (err error) {
		result, err = t.apply(ctx, db, tx, row, &workspace)
		return err
	})
	return result, err
}

func (t *Transformer) apply(ctx context.Context, db *database.DB, tx storage.Tx, row *feed.Row, w *script.Workspace) (Result, error) {
	r, _ := t.runs.Get().(*run)
	if r == nil {
		r = new(run)
	}
	r.transformer, r.ctx, r.db, r.tx, r.feedRow = t, ctx, db, tx, row
	r.workspace = w
	change := load.Change{
		ID: row.ID, Collection: row.Collection, ChangeVector: row.ChangeVector, LastModified: row.LastModified,
		Deleted: row.Deleted, Revision: t.transform.Revisions,
	}
	r.out.Change = change
	var err error
	switch {
	case row.Deleted:
		err = r.applyDelete()
	case row.ExtensionChange != nil:
		err = r.applyExtensionChange()
	default:
		err = r.applyDocument()
	}
	out := r.out
	if out.Bytes += len(row.ID) + len(row.ChangeVector) + r.bodyBytes; err != nil {
		out = Result{Change: change, Output: out.Output}
	}
	if clear(r.outputRows); cap(r.parsed)+cap(r.text) <= scratchBytesMax && cap(r.outputRows) <= 1024 {
		r.outputRows = r.outputRows[:0]
		*r = run{scratch: r.scratch}
		t.runs.Put(r)
	}
	return out, err
}

// ApplyDocument is like Apply for a document that is not stored or, if deleted is set, for its
// deletion. text is JSON with the ID and the collection in @metadata. If they are missing, the
// document gets a made-up ID and the transform's first collection. Its change vector is always made
// up. The document is skipped if the transform does not read its collection.
func (t *Transformer) ApplyDocument(ctx context.Context, db *database.DB, tx storage.Tx, text []byte, deleted bool) (Result, error) {
	doc, err := jsondoc.Parse(text)
	if err != nil {
		return Result{}, errorf("the document is not JSON: %v", err)
	}
	if doc.Root().Kind() != jsondoc.Object {
		return Result{}, errorf("a document must be a JSON object")
	}
	metadata, _ := doc.Root().Field(docrow.MetadataName)
	id, _ := metadata.Field("@id")
	collection, _ := metadata.Field(docrow.CollectionName)
	row := feed.Row{Deleted: deleted}
	row.ID, row.Collection, row.ChangeVector, row.LastModified = id.Str(), collection.Str(), "A:1-AAAAAAAAAAAAAAAAAAAAAA", time.Now().UTC()
	if row.Collection == "" {
		row.Collection = append(slices.Clip(t.transform.Collections), docrow.EmptyCollection)[0]
	}
	if row.ID == "" {
		row.ID = unicode15.ToLower(strings.TrimPrefix(row.Collection, "@")) + "/test"
	}
	if !t.ReadsCollection(row.Collection) {
		return Result{Change: load.Change{ID: row.ID, Collection: row.Collection}, Skip: true}, nil
	}
	if !deleted {
		if row.Data, err = toStoredForm(doc, row.Collection); err != nil {
			return Result{}, errorf("the metadata of the document: %v", err)
		}
	}
	return t.Apply(ctx, db, tx, &row)
}

// toStoredForm returns doc as it would be stored in collection, without the metadata properties
// that the server adds.
func toStoredForm(doc jsondoc.Doc, collection string) (_ jsondoc.Doc, err error) {
	for _, name := range []string{"@id", "@change-vector", "@last-modified", "@flags", "@attachments", "@counters", "@timeseries"} {
		if doc, err = jsondoc.Remove(doc, []string{docrow.MetadataName, name}); err != nil {
			return nil, err
		}
	}
	return jsondoc.Set(doc, []string{docrow.MetadataName, docrow.CollectionName}, jsondoc.AppendString(nil, collection))
}

// applyDelete builds the change for a deleted document: a change without rows that replaces the
// document's earlier output. If that output is to be kept, there is nothing to send.
func (r *run) applyDelete() (err error) {
	if r.transformer.sendsDeletes() {
		r.out.Change.Replaces, err = r.wantsDelete()
	}
	r.out.Skip = !r.out.Change.Replaces
	return err
}

// applyDocument builds the change for a version of a document. A change without rows is still sent
// if it has to delete the document's earlier output.
func (r *run) applyDocument() (err error) {
	change := &r.out.Change
	// Queue and OLAP destinations only append, so a new version replaces nothing there.
	if kind := r.transformer.def.EtlType; r.transformer.sendsDeletes() && kind != connection.Queue && kind != connection.Olap {
		if change.Replaces, err = r.wantsDelete(); err != nil {
			return err
		}
	}
	if err := r.buildRows(); err != nil {
		return err
	}
	if r.transformer.isRaven() {
		err = r.addExtensions()
	}
	change.Rows, r.out.Skip = slices.Clone(r.outputRows), len(r.outputRows) == 0 && !change.Replaces
	return err
}

// buildRows fills r.outputRows from the document.
func (r *run) buildRows() error {
	if r.transformer.program == nil {
		return r.addRow(r.feedRow.Collection, r.feedRow.Data)
	}
	if r.transformer.fastPath != nil && r.runFastPath() {
		return nil
	}
	_, err := r.runScript(script.Input{})
	return err
}

// runScript runs the program on the document, and returns the program's return value. Math.random
// is seeded from the feed row, so that a repeated run on the same row gives the same output.
func (r *run) runScript(in script.Input) ([]byte, error) {
	in.Document, in.ID, in.Host, in.Limits, in.Background = r.feedRow.Data, r.feedRow.ID, r, scriptLimits, true
	in.UndefinedAsNull, in.PreserveNumberText, in.Seed = r.transformer.undefinedIsNull(), true, uint64(r.feedRow.LastModified.UnixNano())^uint64(r.feedRow.Etag)
	in.Workspace = r.workspace
	before, usedBytes := *r, r.workspace.UsedBytes()
	result, err := r.transformer.engine.RunWithRetries(r.ctx, r.transformer.program, in, func() {
		// Discard what the failed attempt has produced, so that no row is loaded twice.
		clear(r.outputRows[len(before.outputRows):])
		*r = before
		r.workspace.Rewind(usedBytes)
	})
	if err != nil {
		result.Output, err = r.transformer.convertError(err)
	}
	r.out.Output = append(r.out.Output, result.Output...)
	return result.Returned, err
}
