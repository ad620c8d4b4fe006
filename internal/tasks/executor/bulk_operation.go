package executor

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/query/shape"
	"github.com/rookerydb/rookery/internal/storage"
)

// BulkOperation is a bulk operation on all documents that a query matches. The query runs once, on
// one snapshot. The documents are then changed in batches, with one transaction for each batch.
// Documents that are deleted in the meantime are skipped.
type BulkOperation struct {
	AllowStale         bool          // use the index even if it is stale
	StaleTimeout       time.Duration // how long to wait for a stale index; WaitMax unless the caller changes it
	DocumentsPerSecond int           // rate limit; 0 means unlimited
	// OnChanged, if not nil, is called with the result for each document after its batch is
	// written. Calls are serialized. Run reserves memory for keeping all results.
	OnChanged func(BulkResult)
	// Hints is set by Run. It warns of probable mistakes in the query.
	Hints []schema.Hint
	// Collections is set by Run. It has the collections of the documents that the query has matched.
	Collections map[string]bool

	query *Query
	kind  shape.Kind
	// command returns the command that changes the document with the given ID.
	command     func(id string) database.Command
	locateError func(error) error // adds the position in the query text to an error
}

// BulkResult is the result of a BulkOperation for one document. Status is the patch.Status of an
// update, such as "Patched" or "NotModified", or "Deleted" for a delete.
type BulkResult struct{ ID, ChangeVector, Status string }

// Progress reports how many of the matched documents have been processed.
type Progress struct{ Processed, Total int64 }

// Delete returns a BulkOperation that deletes all documents that a query matches. It returns the
// errors of Executor.Query.
func (e *Executor) Delete(ctx context.Context, source Source, req Request) (*BulkOperation, error) {
	q, err := e.Query(ctx, source, req)
	if err != nil {
		return nil, err
	}
	if err := query.CheckChangesDocuments(q.parsed); err != nil {
		q.Release()
		return nil, rql.WithExcerpt(err, req.Text)
	}
	q.changesDocuments = true
	return &BulkOperation{
		StaleTimeout: WaitMax, query: q, kind: shape.Delete,
		command:     func(id string) database.Command { return &database.Delete{ID: id} },
		locateError: func(err error) error { return err },
	}, nil
}

// Update is a BulkOperation that runs the script in the query's update clause.
type Update struct {
	BulkOperation
	IgnoreStepLimit bool // lift the limit on the script's steps

	patchTemplate patch.Request // the patch for each document, without the ID
}

// Update returns the operation for a query with an update clause. It returns the errors of
// rql.Parse and query.NewUpdate.
func (e *Executor) Update(ctx context.Context, source Source, req Request) (*Update, error) {
	q, err := e.parse(ctx, source, req)
	if err != nil {
		return nil, err
	}
	planned, err := query.NewUpdate(q.parsed, req.Parameters, q.planEnv(ctx))
	if err != nil {
		q.Release()
		q.recordInvalid(err)
		return nil, rql.WithExcerpt(err, req.Text)
	}
	q.Plan, q.changesDocuments = planned.Plan, true
	u := &Update{patchTemplate: patch.Request{Change: patch.Change{Script: planned.Script, Args: req.Parameters}, Values: e.Values(source.DB)}}
	u.BulkOperation = BulkOperation{
		StaleTimeout: WaitMax, query: q, kind: shape.Patch,
		command: func(id string) database.Command { return u.newPatch(id) }, locateError: planned.RelocateError,
	}
	return u, nil
}

func (u *Update) newPatch(id string) *database.Patch {
	c := &database.Patch{In: u.patchTemplate}
	c.In.ID, c.In.IgnoreStepLimit = id, u.IgnoreStepLimit
	return c
}

// Run changes the documents, and returns how many it has processed, including documents that were
// skipped or that the script left unchanged. It calls report once after the query has run, and then
// after each transaction. The latter calls come from several goroutines, which end before Run
// returns. Batches that were written before an error are not rolled back.
//
// Run returns *StaleError, *MapReduceError, *memory.LimitError, and the
// errors of Query.Run and of the commands.
func (c *BulkOperation) Run(ctx context.Context, report func(Progress)) (processed int64, err error) {
	r := &bulkRun{BulkOperation: c, report: report}
	err = c.query.observe(ctx, c.kind, r.run)
	return r.processedCount, c.locateError(err)
}

// bulkRun holds the state of one call of BulkOperation.Run.
type bulkRun struct {
	*BulkOperation
	report     func(Progress)
	matches    idList
	writeStart time.Time // when writing started

	// turn is shared by the steps that run concurrently; see withMemory.
	turn     sync.RWMutex
	retained memory.Reservation // for the plan and the results; changed only while no step runs

	mu             sync.Mutex // guards processedCount, and is held during calls of OnChanged
	processedCount int64
}

func (r *bulkRun) run(ctx context.Context) error {
	r.query.Release() // The plan outlives the request that made it.
	r.retained = memory.FromContext(ctx).NewReservation()
	r.retained.ForceGrow(r.query.planBytes)
	defer r.retained.Release()
	defer r.matches.Close()
	if err := r.withMemory(ctx, func() error { return r.collectMatches(ctx) }); err != nil {
		return err
	}
	r.report(Progress{Total: r.matches.count})
	r.writeStart = r.query.executor.now()
	batches := make(chan []string)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var workers sync.WaitGroup
	workers.Go(func() {
		defer close(batches)
		if err := r.dispatch(ctx, batches); err != nil {
			stop(err)
		}
	})
	for range bulkWorkers {
		workers.Go(func() {
			for ids := range batches {
				if err := r.write(ctx, ids); err != nil {
					stop(err)
					return
				}
			}
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}

// withMemory calls step until it gets its memory. The workers share one account, so a step that was
// refused runs again alone. If operations still wait for each other, this one stops accounting for what
// it retains, because it must not fail after it has changed documents.
func (r *bulkRun) withMemory(ctx context.Context, step func() error) error {
	r.turn.RLock()
	err := step()
	r.turn.RUnlock()
	if !memory.IsRefusal(err) {
		return err
	}
	r.turn.Lock()
	defer r.turn.Unlock()
	for {
		err := step()
		canRelease := r.retained.Bytes() > 0 && memory.IsRefusal(err)
		if !canRelease && !memory.IsBusy(err) {
			return err
		}
		r.retained.Release()
		select {
		case <-time.After(memoryRetryDelay):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// collectMatches runs the query, and records the matching documents in r.matches.
func (r *bulkRun) collectMatches(ctx context.Context) error {
	r.matches.Close()
	r.matches.count = 0
	r.Collections = map[string]bool{}
	q := r.query
	q.Page.KeepDuplicates, q.Page.ForceDocuments = false, true
	q.Freshness = Freshness{Wait: !r.AllowStale, Timeout: r.StaleTimeout}
	q.requiresIndex = !r.AllowStale
	defer q.observeResult() // releases the result's memory before the documents are changed
	return q.view(ctx, func(tx *storage.ReadTx, db query.Database) error {
		result, err := q.run(ctx, tx, db)
		if err != nil {
			return err
		}
		r.Hints = result.Hints
		if result.Stale && !r.AllowStale {
			return &StaleError{Index: result.IndexName, Timeout: r.StaleTimeout}
		}
		for row, err := range result.Rows() {
			if err != nil {
				return err
			}
			if !row.IsDocument() {
				return &MapReduceError{Index: result.IndexName}
			}
			if err := r.matches.add(ctx, row.Document.ID, len(row.Document.Data)); err != nil {
				return err
			}
			if !r.Collections[row.Document.Collection] {
				r.Collections[strings.Clone(row.Document.Collection)] = true
			}
			if r.matches.count%1024 == 0 && ctx.Err() != nil {
				return ctx.Err()
			}
		}
		r.matches.ReleaseMemory(ctx)
		if r.OnChanged == nil {
			return nil
		}
		return r.retained.Grow(ctx, r.matches.Len()+r.matches.count*bulkResultBytes)
	})
}

// dispatch sends the matches to the worker goroutines in batches, within the rate limit. With a
// rate limit, a batch holds at most a quarter second's worth of documents, so that the writes are
// spread evenly.
func (r *bulkRun) dispatch(ctx context.Context, batches chan<- []string) error {
	batchSize := bulkBatchSize
	if r.DocumentsPerSecond > 0 {
		batchSize = min(batchSize, max(r.DocumentsPerSecond/4, 1))
	}
	dispatched, bytes, ids := 0, 0, make([]string, 0, batchSize)
	return r.matches.forEach(func(id string, documentBytes int) error {
		bytes += documentBytes
		if ids = append(ids, id); len(ids) < batchSize && bytes < changeBatchBytes && int64(dispatched+len(ids)) < r.matches.count {
			return nil
		}
		if err := r.throttle(ctx, dispatched); err != nil {
			return err
		}
		select {
		case batches <- ids:
		case <-ctx.Done():
			return ctx.Err()
		}
		dispatched += len(ids)
		bytes, ids = 0, make([]string, 0, batchSize)
		return nil
	})
}

// throttle waits until the rate limit allows for the documents dispatched so far.
func (r *bulkRun) throttle(ctx context.Context, dispatched int) error {
	if r.DocumentsPerSecond == 0 {
		return nil
	}
	due := r.writeStart.Add(time.Duration(float64(dispatched) / float64(r.DocumentsPerSecond) * float64(time.Second)))
	timer := time.NewTimer(due.Sub(r.query.executor.now()))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// write changes a batch of documents, in several transactions if necessary.
func (r *bulkRun) write(ctx context.Context, ids []string) error {
	return database.WriteInParts(ids, func(part []string) error {
		return r.withMemory(ctx, func() error { return r.commit(ctx, part) })
	})
}

// commit changes documents in one transaction, and reports the progress. It reports under the lock,
// so that the count never decreases.
func (r *bulkRun) commit(ctx context.Context, ids []string) error {
	batch := &database.Batch{Commands: make([]database.Command, len(ids))}
	if len(ids) > 1 {
		batch.PlannedBytesMax = bulkOutputBytesMax
	}
	for i, id := range ids {
		batch.Commands[i] = r.command(id)
	}
	if err := r.query.Source.DB.Do(ctx, batch); err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.processedCount += int64(len(ids))
	if r.OnChanged != nil {
		for _, c := range batch.Commands {
			r.OnChanged(newBulkResult(c))
		}
	}
	r.report(Progress{Processed: r.processedCount, Total: r.matches.count})
	return nil
}

func newBulkResult(c database.Command) BulkResult {
	switch c := c.(type) {
	case *database.Patch:
		return BulkResult{ID: c.Out.ID, ChangeVector: c.Out.ChangeVector, Status: string(c.Out.Status)}
	case *database.Delete:
		return BulkResult{ID: c.ID, ChangeVector: c.Out.ChangeVector, Status: "Deleted"}
	}
	return BulkResult{}
}
