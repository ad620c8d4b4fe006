package executor

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/storage"
)

// Change is an operation on all documents that a query matches. The query runs once, on one
// snapshot. The documents are then changed in batches, with one transaction for each batch.
// Documents that are deleted in the meantime are skipped.
type Change struct {
	AllowStale bool          // use the index even if it is stale
	Within     time.Duration // how long to wait for a stale index; WaitMax unless the caller changes it
	PerSecond  int           // rate limit; 0 means unlimited
	// OnChanged, if not nil, is called with the result for each document after its batch is
	// written. Calls are serialized.
	Tell func(Changed)
	// Hints holds the hints of the query after Run has returned.
	Hints []schema.Hint

	find    *Query
	command func(id string) database.Command
	explain func(error) error // adds the position in the query text to an error
}

// ChangeResult is the result of a Change for one document.
type Changed struct{ ID, ChangeVector, Status string }

// Progress reports how many of the matched documents have been processed.
type Progress struct{ Processed, Total int64 }

// Delete returns a Change that deletes all documents that a query matches. It returns the errors of
// Executor.Query.
func (e *Executor) Delete(from Source, in Question) (*Change, error) {
	find, err := e.Query(from, in)
	if err != nil {
		return nil, err
	}
	return &Change{
		Within: WaitMax, find: find, command: func(id string) database.Command { return &database.Delete{ID: id} }, explain: func(err error) error { return err },
	}, nil
}

// Update is a Change that runs the script in the query's update clause.
type Update struct {
	Change
	AnySteps bool // lift the limit on the script's steps

	script patch.Request // the patch for each document, without the ID
}

// Update returns the operation for a query with an update clause. It returns the errors of
// rql.Parse and query.NewUpdate.
func (e *Executor) Update(from Source, in Question) (*Update, error) {
	parsed, err := rql.Parse(in.Text)
	if err != nil {
		return nil, err
	}
	planned, err := query.NewUpdate(parsed, in.Parameters, e.outside(&from))
	if err != nil {
		return nil, rql.Show(err, in.Text)
	}
	u := &Update{script: patch.Request{Change: patch.Change{Script: planned.Script, Args: in.Parameters}, Values: e.Values(from.DB)}}
	u.Change = Change{
		Within: WaitMax, find: &Query{Question: in, Plan: planned.Plan, Source: from, of: e},
		command: func(id string) database.Command { return u.patch(id) }, explain: planned.InQuery,
	}
	return u, nil
}

func (u *Update) patch(id string) *database.Patch {
	c := &database.Patch{In: u.script}
	c.In.ID, c.In.AnySteps = id, u.AnySteps
	return c
}

// DryRunResult describes what an update would do.
type Trial struct {
	Total     int64 // number of documents that it would change
	IndexName string
	Stale     bool
	Hints     []schema.Hint
	ID        string        // the document that Outcome describes; empty if there is none
	Outcome   patch.Outcome // includes the document before and after the patch
}

// DryRun reports what the update would do to the document with the given ID or, if id is empty, to
// the first match of the query. It writes nothing.
func (u *Update) Test(ctx context.Context, id string) (t Trial, err error) {
	find := *u.find
	find.Page.Documents = true
	err = find.Run(ctx, func(result *query.Result) error {
		for row, err := range result.Rows() {
			if err == nil && !row.IsDocument() {
				err = &GroupsError{Index: result.IndexName}
			}
			if err != nil {
				return err
			}
			if id == "" {
				id = strings.Clone(row.Document.ID)
			}
			break
		}
		t = Trial{Total: result.OnPage(), IndexName: result.IndexName, Stale: result.Stale, Hints: result.Hints}
		return nil
	})
	if err != nil || id == "" {
		return t, err
	}
	c := u.patch(id)
	c.In.Show = patch.Show{Modified: true, Original: true}
	if err := u.find.Source.DB.Test(ctx, c); err != nil {
		return t, u.explain(err)
	}
	t.ID, t.Outcome = cmp.Or(c.Out.ID, id), c.Out
	return t, nil
}

// Run changes the documents, and returns their number. It calls report once after the query has
// run, and then after each transaction. The latter calls come from several goroutines, which end
// before Run returns. Batches that were written before an error are not rolled back.
//
// Run returns *StaleError, *MapReduceError, *TooManyMatchesError, *SharedMemoryLimitError, and the
// errors of Query.Run and of the commands.
func (c *Change) Run(ctx context.Context, report func(Progress)) (total int64, err error) {
	r := &changeRun{Change: c, report: report}
	err = r.run(ctx)
	return r.total, c.explain(err)
}

// changeRun holds the state of one call of Change.Run.
type changeRun struct {
	*Change
	report func(Progress)
	found  idList
	begun  time.Time // when writing started

	mu    sync.Mutex // guards total, and is held during calls of OnChanged
	total int64
}

func (r *changeRun) run(ctx context.Context) error {
	r.found.all = &r.find.of.foundBytes
	defer r.found.release()
	if err := r.findAll(ctx); err != nil {
		return err
	}
	r.report(Progress{Total: r.found.count})
	r.begun = r.find.of.now()
	batches := make(chan []string)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var workers sync.WaitGroup
	workers.Go(func() {
		defer close(batches)
		if err := r.deal(ctx, batches); err != nil {
			stop(err)
		}
	})
	for range changeWriters {
		workers.Go(func() {
			for ids := range batches {
				total, err := r.write(ctx, ids)
				if err != nil {
					stop(err)
					return
				}
				r.report(Progress{Processed: total, Total: r.found.count})
			}
		})
	}
	workers.Wait()
	return context.Cause(ctx)
}

// collectMatches runs the query, and records the matching documents in r.matches.
func (r *changeRun) findAll(ctx context.Context) error {
	q := *r.find
	q.Page.Repeated, q.Page.Documents = false, true
	q.Fresh = Freshness{Wanted: !r.AllowStale, Most: r.Within}
	return q.view(ctx, func(tx *storage.ReadTx, db query.Database) error {
		result, err := q.run(ctx, tx, db)
		if err != nil {
			return err
		}
		r.Hints = result.Hints
		if result.Stale && !r.AllowStale {
			return &StaleError{Index: result.IndexName, After: r.Within}
		}
		for row, err := range result.Rows() {
			if err != nil {
				return err
			}
			if !row.IsDocument() {
				return &GroupsError{Index: result.IndexName}
			}
			if err := r.found.add(row.Document.ID, len(row.Document.Data)); err != nil {
				return err
			}
			if r.found.count%1024 == 0 && ctx.Err() != nil {
				return ctx.Err()
			}
		}
		return nil
	})
}

// dispatch sends the matches to the writers in batches, within the rate limit.
func (r *changeRun) deal(ctx context.Context, batches chan<- []string) error {
	size := changeBatch
	if r.PerSecond > 0 {
		size = min(size, max(r.PerSecond/4, 1))
	}
	dealt, bytes, ids := 0, 0, make([]string, 0, size)
	for id, n := range r.found.each() {
		bytes += n
		if ids = append(ids, id); len(ids) < size && bytes < changeBatchBytes && int64(dealt+len(ids)) < r.found.count {
			continue
		}
		if err := r.pace(ctx, dealt); err != nil {
			return err
		}
		select {
		case batches <- ids:
		case <-ctx.Done():
			return ctx.Err()
		}
		dealt += len(ids)
		bytes, ids = 0, make([]string, 0, size)
	}
	return nil
}

// throttle waits until the rate limit allows for the documents dispatched so far.
func (r *changeRun) pace(ctx context.Context, dealt int) error {
	if r.PerSecond == 0 {
		return nil
	}
	due := r.begun.Add(time.Duration(float64(dealt) / float64(r.PerSecond) * float64(time.Second)))
	timer := time.NewTimer(due.Sub(r.find.of.now()))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// write changes a batch of documents in one transaction, and returns the total number changed so
// far.
func (r *changeRun) write(ctx context.Context, ids []string) (total int64, err error) {
	batch := &database.Batch{Commands: make([]database.Command, len(ids))}
	for i, id := range ids {
		batch.Commands[i] = r.command(id)
	}
	if err := r.find.Source.DB.Do(ctx, batch); err != nil {
		return 0, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.total += int64(len(ids))
	if r.Tell != nil {
		for _, c := range batch.Commands {
			r.Tell(changedBy(c))
		}
	}
	return r.total, nil
}

func changedBy(c database.Command) Changed {
	switch c := c.(type) {
	case *database.Patch:
		return Changed{ID: c.Out.ID, ChangeVector: c.Out.ChangeVector, Status: string(c.Out.Status)}
	case *database.Delete:
		return Changed{ID: c.ID, ChangeVector: c.Out.ChangeVector, Status: "Deleted"}
	}
	return Changed{}
}
