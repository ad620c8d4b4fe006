package etl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sort"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/transform"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// DryRun specifies the input of a dry run. If IDs and Documents are empty, the first few documents
// of each transform are used.
type Trial struct {
	Transform string // empty means all transforms
	IDs       []string
	Documents []json.RawMessage // including their metadata; they need not be stored
	Deleted   bool              // treat the documents as if they had just been deleted
}

// DryRunResult describes what one transform would send.
type TrialResult struct {
	Transform string
	Steps     []load.Step
	Documents []TrialDocument
}

// DryRunDocument is the outcome for one document in a dry run.
type TrialDocument struct {
	ID     string `json:"Id"`
	Rows   int
	Output []string
	Error  *transform.Error // a script error or, if it has no line, the reason why the document cannot be sent
}

// DryRunError reports a dry run that cannot be performed.
type TrialError struct {
	Why  string
	kind fault.Kind
}

func (e *TrialError) Kind() fault.Kind { return e.kind }

func (e *TrialError) Error() string { return e.Why }

// DryRun transforms and renders documents as a batch would, but sends nothing. Errors are
// *DryRunError, *definition.TransformMissingError, and those of transform.Compile and of the
// driver.
func (r *Runner) Try(ctx context.Context, task Task, trial Trial) (results []TrialResult, err error) {
	if n := len(trial.IDs) + len(trial.Documents); n > TrialDocumentsMax {
		return nil, &TrialError{Why: fmt.Sprintf("a dry run takes at most %d documents, not %d", TrialDocumentsMax, n), kind: fault.Invalid}
	}
	pipes, err := r.o.origin().pipes(&task, trial.Transform)
	if err != nil {
		return nil, err
	}
	for _, p := range pipes {
		d := dryRun{o: &r.o, pipe: p, trial: trial, TrialResult: TrialResult{Transform: p.name, Steps: []load.Step{}, Documents: []TrialDocument{}}}
		if err := r.o.DB.View(func(tx *storage.ReadTx) error { return d.transform(ctx, tx) }); err != nil {
			return nil, err
		}
		if err := d.render(ctx); err != nil {
			return nil, task.Connection.Redact(err)
		}
		results = append(results, d.TrialResult)
	}
	for _, id := range trial.IDs {
		has := func(r TrialResult) bool {
			return slices.ContainsFunc(r.Documents, func(d TrialDocument) bool { return strings.EqualFold(d.ID, id) })
		}
		if !slices.ContainsFunc(results, has) {
			return nil, &TrialError{Why: fmt.Sprintf("document %.200q does not exist in the collections of the task", id), kind: fault.NotFound}
		}
	}
	return results, nil
}

// dryRunner performs the dry run of one transform.
type dryRun struct {
	TrialResult
	o     *Options
	pipe  *pipe
	trial Trial

	changes []load.Change
	of      []int // for each change, the index of its document in Documents
	bytes   int
}

func (d *dryRun) transform(ctx context.Context, tx *storage.ReadTx) error {
	source := d.pipe.transformer.Source()
	source.Deletes, source.Counters, source.TimeSeries = len(d.trial.IDs) > 0, false, false
	for row, err := range d.rows(tx, source) {
		if err != nil {
			return err
		}
		if d.trial.Deleted {
			row.Deleted, row.Data = true, nil
		}
		result, err := d.pipe.transformer.Apply(ctx, d.o.DB, tx, row)
		if err := d.add(row.ID, result, err); err != nil {
			return err
		}
	}
	for _, doc := range d.trial.Documents {
		result, err := d.pipe.transformer.ApplyDocument(ctx, d.o.DB, tx, doc, d.trial.Deleted)
		if err := d.add(result.Change.ID, result, err); err != nil {
			return err
		}
	}
	return nil
}

// rows yields the stored documents of the request that belong to source.
func (d *dryRun) rows(tx storage.Tx, source feed.Source) iter.Seq2[*feed.Row, error] {
	return func(yield func(*feed.Row, error) bool) {
		if len(d.trial.IDs) > 0 {
			source.Revisions = false // an ID refers to the current version
		}
		cursor, err := feed.Open(d.o.DB, source, "", nil)
		if err != nil {
			yield(nil, err)
			return
		}
		defer cursor.Close()
		for i, id := range d.trial.IDs {
			if slices.ContainsFunc(d.trial.IDs[:i], func(other string) bool { return strings.EqualFold(other, id) }) {
				continue // a batch contains each document only once
			}
			if row, ok, err := cursor.Get(tx, id, 0); (ok || err != nil) && !yield(&row, err) {
				return
			}
		}
		if len(d.trial.IDs)+len(d.trial.Documents) > 0 {
			return
		}
		for row, err := range cursor.Read(tx) {
			if err == nil {
				row.Again = true // include its counters and time series
			}
			if !yield(row, err) || len(d.Documents) == trialSample {
				return
			}
		}
	}
}

func (d *dryRun) add(id string, result transform.Result, err error) error {
	wrong, failed := errors.AsType[*transform.Error](err)
	if err != nil && !failed {
		return err
	}
	if d.bytes += result.Bytes; d.bytes > trialBytesMax {
		return &TrialError{Why: fmt.Sprintf("the script makes more than %d MiB of these documents: try fewer", trialBytesMax>>20), kind: fault.TooLarge}
	}
	if !failed && !result.Skip {
		d.changes, d.of = append(d.changes, result.Change), append(d.of, len(d.Documents))
	}
	d.Documents = append(d.Documents, TrialDocument{ID: id, Rows: len(result.Change.Rows), Output: append([]string{}, result.Output...), Error: wrong})
	return nil
}

// render renders the changes. Like a real batch, it omits the ones that the destination would
// refuse.
func (d *dryRun) render(ctx context.Context) error {
	l, err := d.pipe.open()
	if err != nil {
		return err
	}
	defer l.close()
	for len(d.changes) > 0 {
		rendered, err := l.render(ctx, &load.Batch{Changes: d.changes})
		if err == nil {
			d.Steps = append(d.Steps, rendered.Steps()...)
			return nil
		}
		refused, ok := errors.AsType[*load.RefusedError](err)
		if !ok {
			return err
		}
		wrong := 0
		for wrong < len(d.changes) && refused.Changes[wrong] == nil {
			wrong++
		}
		if wrong < len(d.changes) {
			err = refused.Changes[wrong]
		} else { // find the first change that makes the batch fail
			wrong = sort.Search(len(d.changes)-1, func(i int) bool {
				_, err := l.render(ctx, &load.Batch{Changes: d.changes[:i+1]})
				return err != nil
			})
		}
		d.Documents[d.of[wrong]].Error = &transform.Error{Message: d.pipe.task.Connection.RedactText(err.Error())}
		d.changes, d.of = slices.Delete(d.changes, wrong, wrong+1), slices.Delete(d.of, wrong, wrong+1)
	}
	return nil
}
