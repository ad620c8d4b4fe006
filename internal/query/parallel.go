package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/storage"
)

// Workers limits the goroutines that the scans of one node use in addition to those of their requests.
// It is safe for concurrent use.
type Workers struct {
	busy           chan struct{}
	documentsMin   int64
	blockDocuments int
}

// NewWorkers returns a limit of n goroutines.
func NewWorkers(n int) *Workers {
	return &Workers{busy: make(chan struct{}, n), documentsMin: parallelDocumentsMin, blockDocuments: blockDocuments}
}

// NewEagerWorkers is like NewWorkers, but divides even the smallest scan. It is for tests.
func NewEagerWorkers(n int) *Workers {
	return &Workers{busy: make(chan struct{}, n), blockDocuments: 3}
}

// acquire takes up to limit idle workers without waiting, and returns their number.
func (w *Workers) acquire(limit int64) (n int) {
	for ; int64(n) < limit; n++ {
		select {
		case w.busy <- struct{}{}:
		default:
			return n
		}
	}
	return n
}

func (w *Workers) release(n int) {
	for range n {
		<-w.busy
	}
}

// A sinkFunc returns the function that receives the rows of one worker. Each row is the current one of
// the worker's projector, and even its strings are valid only during the call.
type sinkFunc func(worker *Result) (func(*Row) error, error)

// VisitRows passes the rows of Rows to the functions that newSink returns, one for each worker. Only a query that
// selects fields from a whole collection has several workers, which run concurrently. A sink must use the result
// of its worker instead of r. It gets the rows of each Block in order, and they are valid only during the call.
func (r *Result) VisitRows(newSink func(worker *Result) (func(*Row) error, error)) error {
	if !r.onlySelectsFields() || !r.scansInBlocks() {
		sink, err := newSink(r)
		if err != nil {
			return err
		}
		return forEachRow(r.Rows(), sink)
	}
	r.Returned = r.Total
	return r.scanBlocks(nil, newSink)
}

// Block returns the position of the part of the rows that a worker of VisitRows is reading. The parts follow
// each other in the order of Rows.
func (r *Result) Block() uint32 { return r.block }

// onlySelectsFields reports whether each document of a collection is a row, which depends on nothing else.
func (r *Result) onlySelectsFields() bool {
	p := r.plan
	switch {
	case p.lookup != nil, p.grouping != nil, p.testsRows(), r.isSorted, r.filtered != nil:
		return false
	case p.includes != nil, p.extras != nil, len(p.loads) > 0, r.IsPaged(), r.page.Start > 0:
		return false
	case p.selection == nil:
		return true
	}
	return p.selection.program == nil && !slices.ContainsFunc(p.selection.columns, func(c column) bool {
		_, isField := c.value.(*field)
		_, isID := c.value.(documentID)
		return !isField && !isID
	})
}

// scanMatches passes each row that satisfies the residual condition and clause, which may be nil, to a
// sink. It sets r.Scanned. r.Total must be the result of count.
func (r *Result) scanMatches(clause *filter, newSink sinkFunc) error {
	if clause != nil {
		r.Scanned = 0 // It may be that of the input of a grouping.
	}
	if r.scansInBlocks() {
		return r.scanBlocks(clause, newSink)
	}
	j, err := r.newPipeline(clause, newSink)
	if err != nil {
		return err
	}
	return forEachRow(r.candidates(), j.expand)
}

// newPipeline returns a joiner that tests its rows, and passes the matches to a sink.
func (r *Result) newPipeline(clause *filter, newSink sinkFunc) (*joiner, error) {
	residual, residualErr := r.newFilterRun(r.plan.residual)
	filter, filterErr := r.newFilterRun(clause)
	sink, sinkErr := newSink(r)
	if err := cmp.Or(residualErr, filterErr, sinkErr); err != nil {
		return nil, err
	}
	return r.newJoiner(func(row *Row) error {
		if filter != nil && r.Scanned == int64(filter.limit) {
			return errStopScan
		}
		ok, err := residual.testCurrentRow()
		if ok && filter != nil {
			r.Scanned++
			ok, err = filter.testCurrentRow()
		}
		if err != nil {
			return fmt.Errorf("filter %s: %w", row.Document.ID, err)
		}
		if ok {
			err = sink(row)
			r.profile.lap(sinkStep, true)
		}
		return err
	})
}

// forEachRow calls fn with each row, until fn returns an error. It drops errStopScan.
func forEachRow(rows iter.Seq2[Row, error], fn func(*Row) error) (err error) {
	var row Row // escapes, so all rows share it
	for row, err = range rows {
		if err == nil {
			err = fn(&row)
		}
		if err != nil {
			break
		}
	}
	if errors.Is(err, errStopScan) {
		return nil
	}
	return err
}

// scansInBlocks reports whether the candidates can be divided among workers, and are enough for that.
func (r *Result) scansInBlocks() bool {
	p := r.plan
	if _, isSnapshot := r.tx.(*storage.ReadTx); !isSnapshot || r.db.Workers == nil || r.Total < r.db.Workers.documentsMin {
		return false
	}
	switch {
	case p.scansWithScripts, !p.filter.precedesSort(), p.index != "", r.page.ReturnIndexEntries:
		return false
	case p.grouping != nil:
		return true
	case p.lookup != nil:
		return r.db.Index.FindReduceResult == nil
	}
	return !p.allDocs && p.access.kind == accessAll && p.order == orderNatural
}

// scanBlocks is scanMatches with as many workers as are idle.
func (r *Result) scanBlocks(clause *filter, newSink sinkFunc) error {
	source, err := r.newBlockSource()
	if err != nil {
		return err
	}
	defer source.close()
	extra := r.db.Workers.acquire(r.Total / int64(source.size))
	defer r.db.Workers.release(extra)
	ctx, cancel := context.WithCancelCause(r.ctx)
	defer cancel(nil)
	var sharedSteps atomic.Int64
	pipelines := make([]*joiner, 1+extra)
	for i := range pipelines {
		w, closeWorker := r.newWorker(ctx)
		defer closeWorker()
		w.sharedSteps = &sharedSteps
		if pipelines[i], err = w.newPipeline(clause, newSink); err != nil {
			return err
		}
	}
	runAll(len(pipelines), cancel, func(i int) error { return source.drain(pipelines[i]) })
	r.spareSteps += sharedSteps.Load()
	for _, j := range pipelines {
		r.Scanned += j.r.Scanned
		r.profile.addWorker(j.r.profile, len(pipelines))
	}
	return cmp.Or(r.ctx.Err(), context.Cause(ctx))
}

// runAll calls work with 0 to n-1 concurrently, and fail with each error. It passes a panic on to its
// caller, so that only the request fails.
func runAll(n int, fail func(error), work func(int) error) {
	var wg sync.WaitGroup
	panics := make([]string, n)
	for i := range n {
		wg.Go(func() {
			defer func() {
				if v := recover(); v != nil {
					panics[i] = fmt.Sprintf("%v\n%s", v, debug.Stack())
					fail(errStopScan)
				}
			}()
			if err := work(i); err != nil {
				fail(err)
			}
		})
	}
	wg.Wait()
	if text := cmp.Or(panics...); text != "" {
		panic("BUG: in the worker of a scan: " + text)
	}
}

// newWorker returns a result that reads the snapshot of r on another goroutine.
func (r *Result) newWorker(ctx context.Context) (w *Result, closeWorker func()) {
	tx := r.tx.(*storage.ReadTx).Clone()
	w = newResult(ctx, r.plan, tx, r.db, r.page)
	w.groups, w.joinTables, w.profile = r.groups, r.joinTables, r.profile.fork()
	w.missingRows = r.missingRows
	tx.SetReserver(&workerReads{r: w})
	return w, func() {
		w.Close()
		tx.Close()
	}
}

// workerReads is a storage.Reserver that holds enough for the pages of a worker, its largest document and
// one copy of that.
type workerReads struct {
	r                     *Result
	valueBytes, pageBytes int64
}

func (m *workerReads) ReserveValue(bytes int64) error {
	return m.growTo(&m.valueBytes, min(2*bytes, memory.FromContext(m.r.ctx).BytesMax()/2))
}

func (m *workerReads) ReservePages(totalBytes int64) error { return m.growTo(&m.pageBytes, totalBytes) }

func (m *workerReads) growTo(heldBytes *int64, bytes int64) error {
	missing := max(bytes-*heldBytes, 0)
	*heldBytes += missing
	return m.r.memory.Grow(m.r.ctx, missing)
}
