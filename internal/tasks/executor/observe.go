package executor

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/cpulabel"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/shape"
)

// Track records all queries on db in table, until the caller calls the returned function.
func (e *Executor) Track(db *database.DB, table *shape.Table) (stop func()) {
	e.shapes.Store(db, table)
	return func() { e.shapes.Delete(db) }
}

// Shapes returns the query statistics of db, or nil if db is not tracked.
func (e *Executor) Shapes(db *database.DB) *shape.Table {
	value, _ := e.shapes.Load(db)
	table, _ := value.(*shape.Table)
	return table
}

// Shape returns the shape of the query. It is nil until the query starts to run.
func (q *Query) Shape() *shape.Shape { return q.execution.Shape }

// statsTable returns the table that counts q, or nil if there is none.
func (q *Query) statsTable() *shape.Table {
	if q.SkipStats {
		return nil
	}
	return q.executor.Shapes(q.Source.DB)
}

// observe calls run, which executes q, and records its duration, work and error.
func (q *Query) observe(ctx context.Context, kind shape.Kind, run func(context.Context) error) error {
	x := &q.execution
	*x = shape.Execution{Query: q.parsed, StartedAt: q.executor.now()}
	if !q.receivedAt.IsZero() {
		x.PlanTime = x.StartedAt.Sub(q.receivedAt)
		q.receivedAt = time.Time{}
	}
	table := q.statsTable()
	if table != nil {
		x.Shape = table.Find(kind, q.Text, q.parsed)
	} else {
		x.Shape = shape.New(q.Source.DB.Name(), kind, q.parsed)
	}
	if kind == shape.Query || kind == shape.Stream { // a BulkOperation has the labels of its operation
		x.Shape.Labels.Apply()
		defer cpulabel.Restore(ctx)
	}

	span := trace.FromContext(ctx).Child("query")
	x.TraceID = trace.IDFromContext(ctx)
	x.Err = run(trace.NewContext(ctx, span))

	x.Duration += x.PlanTime + q.executor.now().Sub(x.StartedAt)
	q.observeResult()
	q.Release()
	q.endSpan(span, kind)
	if table != nil {
		table.Record(x)
	}
	return x.Err
}

// endSpan ends the span of the current run, which may be nil.
func (q *Query) endSpan(span *trace.Span, kind shape.Kind) {
	if span == nil {
		return
	}
	x := &q.execution
	span.SetString(trace.DatabaseKey, q.Source.DB.Name())
	span.SetString(trace.CollectionKey, q.Plan.Collection())
	span.SetString(trace.OperationKey, string(kind))
	span.SetString(trace.QueryTextKey, x.Shape.Text)
	span.SetString("rookery.query.shape", x.Shape.ID)
	span.SetString("rookery.index", x.Index)
	span.End(x.Err)
}

// observeIndex records the index that the current run reads, and how long it took to open.
func (q *Query) observeIndex(s *IndexSnapshot) {
	q.execution.IndexTime = s.openTime
	q.execution.StaleWait = s.staleWait
	if s.isOpen() {
		q.execution.Index = s.snapshot.Name
	}
}

// observeResult records the work of the current run's result, and releases the result.
func (q *Query) observeResult() {
	if q.result == nil {
		return
	}
	x := &q.execution
	x.Results = q.result.Returned
	x.PageMatches = q.result.MatchesOnPage()
	x.Scanned = q.result.Scanned
	x.Skipped = q.result.MatchesBeforePage()
	x.Stale = q.result.Stale
	x.HintKinds = hintKinds(q.result.Hints)
	q.result.Close()
	q.result = nil
}

// recordInvalid counts a request that could not be parsed or planned.
func (q *Query) recordInvalid(err error) {
	if table := q.statsTable(); table != nil {
		now := q.executor.now()
		elapsed := now.Sub(q.receivedAt)
		table.Record(&shape.Execution{StartedAt: now, Duration: elapsed, PlanTime: elapsed, Err: err})
	}
}
