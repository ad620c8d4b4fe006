package etl

import (
	"context"
	"encoding/json"
	"errors"
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// DryRun specifies the input of a dry run. If IDs and Documents are empty, the first few documents
// of each transform are used.
type DryRun struct {
	Transform string // empty means all transforms
	IDs       []string
	Documents []json.RawMessage // including their metadata; they need not be stored
	Deleted   bool              // treat the documents as if they had just been deleted
}

// DryRunResult describes what one transform would send.
type DryRunResult struct {
	Transform string
	// Steps describes the statements, commands or messages that would be sent.
	Steps     []load.Step
	Documents []DryRunDocument
}

// DryRunDocument is the outcome for one document in a dry run.
type DryRunDocument struct {
	ID string `json:"Id"`
	// Rows is the number of output rows that the script produced.
	Rows int
	// Output holds the lines that the script printed.
	Output []string
	// Error is the script's error, or the reason why the destination would refuse the document,
	// which has no line number. It is nil if the document would be sent or skipped.
	Error *transform.Error
}

// DryRun transforms and renders documents as a batch would, but sends nothing. Errors are
// fault.Invalid, fault.NotFound, and the errors of transform.Compile and of the driver. The memory
// of the results stays reserved in the account of ctx.
func (r *Runner) DryRun(ctx context.Context, task Task, request DryRun) (results []DryRunResult, err error) {
	if n := len(request.IDs) + len(request.Documents); n > DryRunDocumentsMax {
		return nil, fault.Errorf(fault.Invalid, "a dry run takes at most %d documents, not %d", DryRunDocumentsMax, n)
	}
	pipelines, err := r.options.sourceDB().newPipelines(&task, request.Transform)
	if err != nil {
		return nil, err
	}
	account := memory.FromContext(ctx)
	for _, p := range pipelines {
		reservedBytes := min(dryRunCopies*dryRunBytesMax, account.BytesMax()/3)
		if err := account.Grow(ctx, reservedBytes); err != nil {
			return nil, err
		}
		d := dryRunner{
			options: &r.options, pipe: p, request: request,
			Transform: p.name, Steps: []load.Step{}, Documents: []DryRunDocument{},
		}
		if err := r.options.DB.ViewContext(ctx, func(tx *storage.ReadTx) error { return d.transform(ctx, tx) }); err != nil {
			return nil, err
		}
		account.Shrink(reservedBytes - dryRunCopies*int64(d.outputBytes))
		if err := d.render(ctx); err != nil {
			return nil, task.Connection.Redact(err)
		}
		results = append(results, d.DryRunResult)
	}
	for _, id := range request.IDs {
		hasDocument := func(r DryRunResult) bool {
			return slices.ContainsFunc(r.Documents, func(d DryRunDocument) bool { return strings.EqualFold(d.ID, id) })
		}
		if !slices.ContainsFunc(results, hasDocument) {
			return nil, fault.Errorf(fault.NotFound, "document %.200q does not exist in the collections of the task", id)
		}
	}
	return results, nil
}

// dryRunner performs the dry run of one transform.
type dryRunner struct {
	DryRunResult
	options *Options
	pipe    *pipeline
	request DryRun

	changes       []load.Change
	documentIndex []int // for each change, the index of its document in DryRunResult.Documents
	outputBytes   int
}

// transform runs the script on the documents of the request. It reads tombstones only if the
// request names IDs, so that a sample consists of existing documents. It does not read changes to
// counters and time series as separate feed rows.
func (d *dryRunner) transform(ctx context.Context, tx *storage.ReadTx) error {
	source := d.pipe.transformer.Source()
	source.Deletes, source.Counters, source.TimeSeries = len(d.request.IDs) > 0, false, false
	for row, err := range d.rows(tx, source) {
		if err != nil {
			return err
		}
		if d.request.Deleted {
			row.Deleted, row.Data = true, nil
		}
		result, err := d.pipe.transformer.Apply(ctx, d.options.DB, tx, row)
		if err := d.addResult(row.ID, result, err); err != nil {
			return err
		}
	}
	for _, doc := range d.request.Documents {
		result, err := d.pipe.transformer.ApplyDocument(ctx, d.options.DB, tx, doc, d.request.Deleted)
		if err := d.addResult(result.Change.ID, result, err); err != nil {
			return err
		}
	}
	return nil
}

// rows yields the feed rows of the requested IDs that belong to source. If the request has neither
// IDs nor documents, it yields the first dryRunSampleSize rows of the feed instead.
func (d *dryRunner) rows(tx storage.Tx, source feed.Source) iter.Seq2[*feed.Row, error] {
	return func(yield func(*feed.Row, error) bool) {
		if len(d.request.IDs) > 0 {
			source.Revisions = false // an ID refers to the current version
		}
		cursor, err := feed.Open(d.options.DB, source, "", nil)
		if err != nil {
			yield(nil, err)
			return
		}
		defer cursor.Close()
		for i, id := range d.request.IDs {
			if slices.ContainsFunc(d.request.IDs[:i], func(other string) bool { return strings.EqualFold(other, id) }) {
				continue // a batch contains each document only once
			}
			if row, ok, err := cursor.Get(tx, id, 0); (ok || err != nil) && !yield(&row, err) {
				return
			}
		}
		if len(d.request.IDs)+len(d.request.Documents) > 0 {
			return
		}
		for row, err := range cursor.Read(tx) {
			if err == nil {
				row.Refetched = true // makes the transformer include the entries of the document's time series
			}
			if !yield(row, err) || len(d.Documents) == dryRunSampleSize {
				return
			}
		}
	}
}

// addResult records the outcome of the script for one document. A script error becomes part of that
// outcome; any other err is returned.
func (d *dryRunner) addResult(id string, result transform.Result, err error) error {
	scriptErr, failed := errors.AsType[*transform.Error](err)
	if err != nil && !failed {
		return err
	}
	if d.outputBytes += result.Bytes; d.outputBytes > dryRunBytesMax {
		return fault.Errorf(fault.TooLarge,
			"the script produces more than %d MiB for these documents: try fewer",
			dryRunBytesMax>>20)
	}
	if !failed && !result.Skip {
		d.changes, d.documentIndex = append(d.changes, result.Change), append(d.documentIndex, len(d.Documents))
	}
	d.Documents = append(d.Documents, DryRunDocument{
		ID: id, Rows: len(result.Change.Rows), Output: append([]string{}, result.Output...), Error: scriptErr,
	})
	return nil
}

// render renders the changes. Like a real batch, it omits the changes that the destination would
// refuse.
func (d *dryRunner) render(ctx context.Context) error {
	dest, err := d.pipe.openDestination()
	if err != nil {
		return err
	}
	defer dest.close()
	for len(d.changes) > 0 {
		rendered, err := dest.render(ctx, &load.Batch{Changes: d.changes})
		if err == nil {
			d.Steps = append(d.Steps, rendered.Steps()...)
			return nil
		}
		refused, ok := errors.AsType[*load.RefusedError](err)
		if !ok {
			return err
		}
		refusedIndex := 0
		for refusedIndex < len(d.changes) && refused.Changes[refusedIndex] == nil {
			refusedIndex++
		}
		if refusedIndex < len(d.changes) {
			err = refused.Changes[refusedIndex]
		} else { // the error names no change, so find the first change that makes the batch fail
			refusedIndex = sort.Search(len(d.changes)-1, func(i int) bool {
				_, err := dest.render(ctx, &load.Batch{Changes: d.changes[:i+1]})
				return err != nil
			})
		}
		d.Documents[d.documentIndex[refusedIndex]].Error = &transform.Error{Message: d.pipe.task.Connection.RedactText(err.Error())}
		d.changes, d.documentIndex = slices.Delete(d.changes, refusedIndex, refusedIndex+1), slices.Delete(d.documentIndex, refusedIndex, refusedIndex+1)
	}
	return nil
}
