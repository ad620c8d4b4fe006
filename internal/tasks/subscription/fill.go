package subscription

import (
	"bytes"
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// batchBuilder fills one batch from a single snapshot, so that no document appears twice and the
// includes are consistent with the documents.
type batchBuilder struct {
	*dispatcher
	itemBuffer
	tx         storage.Tx
	matches    *query.MatchBatch
	selection  *selection
	began      time.Time // monotonic
	bytesMax   int
	rows       int  // feed rows read so far
	progressed bool // the queue or the cursor has advanced, so another attempt may find more
}

// fill returns a batch for a worker. If there is none, progressed reports whether it is worth
// trying again immediately.
func (d *dispatcher) fill(ctx context.Context, req batchRequest) (f *delivery, progressed bool, err error) {
	budget := d.hub.o.Budget
	v := &batchBuilder{dispatcher: d, itemBuffer: itemBuffer{buffer: budget.buffer()}, began: time.Now(), bytesMax: budget.grant()}
	defer budget.Add(-v.bytesMax)
	db := d.hub.o.DB
	d.snapshotAt, d.listWritten, d.sourceWritten = d.hub.o.Now(), db.NextWrite(deadletter.Collection), db.NextWrite(d.matcher.Collection())
	var in query.BatchIncludes
	err = db.View(func(tx *storage.ReadTx) (err error) {
		v.tx = tx
		in, err = v.build(ctx, req)
		return err
	})
	if err != nil || len(v.list) == 0 {
		budget.recycle(v.buffer)
		return nil, v.progressed, err
	}
	f = &delivery{entries: v.selection.entries, worker: req.worker, confirmed: make(chan struct{})}
	if large := v.buffer; len(large) < cap(large)/2 { // a small batch must not pin a large buffer
		v.buffer = bytes.Clone(large)
		budget.recycle(large)
	}
	f.batch, f.buffer = v.batch(in), v.buffer
	return f, true, nil
}

// build selects the documents of the batch, and returns its includes.
func (v *batchBuilder) build(ctx context.Context, req batchRequest) (in query.BatchIncludes, err error) {
	if err := v.sync(v.tx); err != nil {
		return in, err
	}
	if v.progressed, err = v.clearDeleted(v.tx); err != nil {
		return in, err
	}
	v.queue.compact()
	size := req.size
	if req.workers > 1 { // read ahead first, because only queued documents can be shared among the workers
		v.matches = v.matcher.Begin(ctx, v.tx, v.hub.queryDatabase())
		enough := func() bool { return v.queue.waitingCount() >= size*req.workers }
		if err := v.read(enough); err != nil {
			return in, err
		}
		if req.worker.isPaced() && !enough() && v.cursor.CaughtUp() {
			size = min(size, v.queue.share(req.workers))
		}
		v.began, v.rows = time.Now(), 0
	}
	v.matches, v.selection = v.matcher.Begin(ctx, v.tx, v.hub.queryDatabase()), v.queue.newSelection(v.snapshotAt, size, req.workers)
	if err := v.takeWaiting(); err != nil {
		return in, err
	}
	if err := v.read(v.selection.isFull); err != nil || len(v.list) == 0 {
		return in, err
	}
	if in, err = v.matches.Includes(); fault.Of(err) == fault.TooLarge {
		v.queue.settle(v.selection.entries, result{outcome: rejected, reason: err.Error()}, v.snapshotAt)
		v.list, err = nil, nil
	}
	return in, err
}

// isExhausted reports whether the builder has reached its limit of bytes, rows or time. It is never
// true before the first row.
func (v *batchBuilder) isExhausted() bool {
	return len(v.buffer) >= v.bytesMax || v.rows >= fillRowsMax || v.progressed && time.Since(v.began) >= fillTimeMax
}

// takeWaiting adds entries that are already queued to the batch, if their documents are unchanged.
// The feed delivers changed documents again.
func (v *batchBuilder) takeWaiting() error {
	for e := range v.selection.waiting() {
		v.progressed = true
		r, ok, err := v.load(v.tx, e)
		if err != nil {
			return err
		}
		if ok {
			buffer, m, err := v.appendItem(v.buffer, v.matches, &r)
			switch {
			case err != nil:
				return err
			case m.OK:
				v.take(e, buffer, &r, m)
			default:
				v.queue.complete(e)
			}
		}
		if v.isExhausted() {
			break
		}
	}
	return nil
}

// read continues in the feed until enough reports true. Before the selection has begun, it only
// adds rows to the queue.
func (v *batchBuilder) read(enough func() bool) error {
	q := v.queue
	isDone := func() bool { return enough() || v.isExhausted() || !q.mayRead() }
	if isDone() {
		return nil
	}
	for r, err := range v.cursor.Read(v.tx) {
		if err == nil {
			v.rows, v.progressed = v.rows+1, true
			err = v.addRow(r)
		}
		if err != nil || isDone() {
			return err
		}
	}
	if !v.cursor.CaughtUp() {
		v.progressed = true
		return nil
	}
	if q.markCaughtUp(v.syncedTo) {
		v.progressed = true
	}
	return nil
}

// addRow processes a row from the feed.
func (v *batchBuilder) addRow(r *feed.Row) error {
	if isStored, err := v.clearOutdated(v.tx, r); err != nil || isStored {
		return err
	}
	buffer, m, err := v.appendItem(v.buffer, v.matches, r)
	if err != nil {
		return err
	}
	if !m.OK {
		v.queue.addUnmatched(r.Etag, r.ID)
		return nil
	}
	if e := v.queue.add(v.rowOf(r)); v.selection != nil && v.selection.admits(e) {
		v.take(e, buffer, r, m)
	} else {
		v.undo(buffer)
	}
	return nil
}

// take adds an admitted entry to the batch. Its item is at the end of buffer.
func (v *batchBuilder) take(e *entry, buffer []byte, r *feed.Row, m query.Match) {
	if m.Exception != "" && v.options.Retries > 0 {
		v.undo(buffer)
		v.selection.fail(e, m.Exception)
		return
	}
	v.selection.take(e)
	v.add(buffer, r, m, e.sends+1)
}
