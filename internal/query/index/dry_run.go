package index

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
)

// DryRun is an in-memory index of a few documents, built to show what a definition produces. It is
// valid only during the callback of Set.DryRun.
type DryRun struct {
	*Snapshot

	Documents             int       // number of documents mapped
	EndReason             EndReason // EndDone, or the limit that stopped the mapping: EndTimeLimit or EndMemoryLimit
	FieldNames            []string  // the fields that entries can have
	MapResults            []MappedDocument
	ReduceResults         [][]byte // reduce results as JSON
	ReduceResultsComplete bool     // false if ReduceResults was cut off at dryRunBytesMax
	Failures              []Failure
}

// MappedDocument holds the map output for one document, or for its extension items.
type MappedDocument struct {
	ID      string
	Entries [][]byte // JSON objects
}

// Sample selects the documents for a dry run.
type Sample struct {
	IDs []string // case-insensitive
	// Count is used if IDs is nil. It selects this many documents, divided evenly among the
	// sources, starting with the least recently written.
	Count int
}

// DryRun indexes a sample of documents with d and passes the result to fn. It stores nothing and
// writes no output documents.
//
// d must have passed Check. The error is a *DryRunTimeoutError, or an error from ctx or fn.
func (s *Set) DryRun(ctx context.Context, d *Definition, sample Sample, fn func(*DryRun) error) error {
	d = new(*d)
	s.FillDefaults(d)
	var runner *dryRunner
	build := func(x *Index) error {
		runner = &dryRunner{FieldNames: x.program.fields, batch: x.newBatch()}
		return runner.run(ctx, sample)
	}
	return s.withIndexInMemory(ctx, s.resolveSpec(d), s.opts.Documents, build, func(x *Index) (err error) {
		if runner.Snapshot, err = x.openSnapshot(); err != nil {
			return err
		}
		defer runner.Close()
		if err := runner.readResults(); err != nil {
			return err
		}
		return fn(&runner.DryRun)
	})
}

// dryRunner builds a DryRun.
type dryRunner struct {
	DryRun
	batch         *batch
	bytes         int   // size of the collected entries
	retainedBytes int64 // their memory
}

// run maps the sample and commits the batch, which also runs the reduce. Each of the two steps may
// take Options.DryRunTimeMax.
func (r *dryRunner) run(ctx context.Context, sample Sample) error {
	b := r.batch
	b.onMapped = r.collect
	limitedCtx, cancel := context.WithTimeout(ctx, b.x.set.opts.DryRunTimeMax)
	defer cancel()
	if err := b.withSnapshots(func(tx *storage.ReadTx) error { return r.mapSample(limitedCtx, tx, sample) }); err != nil {
		return err
	}
	limitedCtx, cancel = context.WithTimeout(ctx, b.x.set.opts.DryRunTimeMax)
	defer cancel()
	err := b.commit(limitedCtx)
	if limitedCtx.Err() != nil && ctx.Err() == nil {
		return &DryRunTimeoutError{Step: StepReduce, Limit: b.x.set.opts.DryRunTimeMax}
	}
	r.Failures = b.failures
	return err
}

// mapSample maps the documents of the sample. Reaching the time or size limit is not an error: it
// stops the mapping and is recorded in r.EndReason.
func (r *dryRunner) mapSample(ctx context.Context, tx *storage.ReadTx, sample Sample) error {
	documents := r.firstDocuments(tx, sample.Count)
	if sample.IDs != nil {
		documents = r.documentsByID(tx, sample.IDs)
	}
	seen := map[string]bool{} // a document can be in several sources
	for d, err := range documents {
		if err != nil {
			return err
		}
		if seen[d.ID] {
			continue
		}
		seen[d.ID] = true
		if err := r.batch.mapDocument(ctx, &d); err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		if err := r.batch.x.meter.Err(); err != nil {
			return err
		}
		if ctx.Err() != nil {
			r.batch.recordFailure(d.ID, actionMap, &DryRunTimeoutError{Step: StepMap, Limit: r.batch.x.set.opts.DryRunTimeMax})
			r.EndReason = EndTimeLimit
			return nil
		}
		if r.Documents++; r.bytes > dryRunBytesMax {
			r.EndReason = EndMemoryLimit
			return nil
		}
	}
	return nil
}

// firstDocuments yields the first documents of each source.
func (r *dryRunner) firstDocuments(tx *storage.ReadTx, count int) iter.Seq2[docstore.StoredDocument, error] {
	x := r.batch.x
	perSource := (count + len(x.program.sources) - 1) / len(x.program.sources)
	return func(yield func(docstore.StoredDocument, error) bool) {
		for _, source := range x.program.sources {
			remaining := perSource
			for d, err := range x.set.store.StoredSince(tx, source.Collection, 0) {
				if remaining--; remaining < 0 {
					break
				}
				if !yield(d, err) {
					return
				}
			}
		}
	}
}

// documentsByID yields the documents with the given IDs. It records a failure for each one that
// cannot be mapped.
func (r *dryRunner) documentsByID(tx *storage.ReadTx, ids []string) iter.Seq2[docstore.StoredDocument, error] {
	b := r.batch
	return func(yield func(docstore.StoredDocument, error) bool) {
		for _, id := range ids {
			d, ok, err := b.x.set.store.GetStored(tx, id)
			switch {
			case isConflict(err):
				b.recordFailure(id, actionMap, err)
			case err == nil && !ok:
				b.recordFailure(id, actionMap, errors.New("the document does not exist"))
			case err == nil && len(b.x.program.collectionMaps(d.Collection)) == 0:
				b.recordFailure(id, actionMap, fmt.Errorf("no map covers documents in %s", d.Collection))
			default:
				if !yield(d, err) {
					return
				}
			}
		}
	}
}

// collect records the map output for a document or one of its extension items.
func (r *dryRunner) collect(id string, entries []entry.Entry) {
	if n := len(r.MapResults); n == 0 || r.MapResults[n-1].ID != id {
		r.MapResults = append(r.MapResults, MappedDocument{ID: id})
	}
	const sliceBytes = 24
	mapped := &r.MapResults[len(r.MapResults)-1]
	for i := range entries {
		text := entry.PlainNumbers.ReplaceMarks(appendEntryJSON(nil, &entries[i]))
		mapped.Entries = append(mapped.Entries, text)
		r.bytes += len(text)
		r.retainedBytes += int64(cap(text)) + sliceBytes
		if r.batch.x.meter.Cover(pacing.Output, r.retainedBytes) != nil {
			return // mapSample returns the error.
		}
	}
}

// appendEntryJSON appends the fields of an entry as a JSON object.
func appendEntryJSON(dst []byte, e *entry.Entry) []byte {
	dst = append(dst, '{')
	for i, f := range e.Fields {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(jsondoc.AppendString(dst, f.Name), ':')
		if len(f.ExtraValues) == 0 {
			dst = f.Value.AppendJSON(dst)
			continue
		}
		dst = f.Value.AppendJSON(append(dst, '['))
		for _, v := range f.ExtraValues {
			dst = v.AppendJSON(append(dst, ','))
		}
		dst = append(dst, ']')
	}
	return append(dst, '}')
}

// readResults reads the reduce results, up to dryRunBytesMax.
func (r *dryRunner) readResults() error {
	r.ReduceResultsComplete = true
	if !r.IsMapReduce() {
		return nil
	}
	bytes := 0
	for c, err := range r.groups.Results(0) {
		if err != nil {
			return err
		}
		if bytes += len(c.Result); bytes > dryRunBytesMax {
			r.ReduceResultsComplete = false
			return nil
		}
		for i := range reduce.CountOutputs(c.Result) {
			r.ReduceResults = append(r.ReduceResults, reduce.Output(c.Result, i).AppendJSON(nil))
		}
	}
	return nil
}

// DryRunTimeoutError reports a definition that takes too long for a dry run.
type DryRunTimeoutError struct {
	Step  Step
	Limit time.Duration // the time limit
}

func (e *DryRunTimeoutError) Kind() fault.Kind { return fault.Invalid }

func (e *DryRunTimeoutError) Error() string {
	return fmt.Sprintf("%s exceeded the time limit of %s for a test: try fewer documents",
		map[Step]string{StepMap: "mapping", StepReduce: "reducing"}[e.Step], e.Limit)
}
