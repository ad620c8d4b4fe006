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
func (b *batchBuilder) build(ctx context.Context, req batchRequest) (in query.BatchIncludes, err error) {
	if err := b.sync(b.tx); err != nil {
		return in, err
	}
	if b.progressed, err = b.clearDeleted(b.tx); err != nil {
		return in, err
	}
	b.queue.compact()
	size := req.size
	if req.workers > 1 { // read ahead first, because only queued documents can be shared among the workers
		b.matches = b.matcher.Begin(ctx, b.tx, b.hub.queryDatabase())
		enough := func() bool { return b.queue.waitingCount() >= size*req.workers }
		if err := b.read(enough); err != nil {
			return in, err
		}
		if req.worker.isPaced() && !enough() && b.cursor.CaughtUp() {
			size = min(size, b.queue.share(req.workers))
		}
		b.began, b.rows = time.Now(), 0
	}
	b.matches, b.selection = b.matcher.Begin(ctx, b.tx, b.hub.queryDatabase()), b.queue.newSelection(b.snapshotAt, size, req.workers)
	if err := b.takeWaiting(); err != nil {
		return in, err
	}
	if err := b.read(b.selection.isFull); err != nil || len(b.list) == 0 {
		return in, err
	}
	if in, err = b.matches.Includes(); fault.Of(err) == fault.TooLarge {
		b.queue.settle(b.selection.entries, result{outcome: rejected, reason: err.Error()}, b.snapshotAt)
		b.list, err = nil, nil
	}
	return in, err
}

// isExhausted reports whether the builder has reached its limit of bytes, rows or time. It is never
// true before the first row.
func (b *batchBuilder) isExhausted() bool {
	return len(b.buffer) >= b.bytesMax || b.rows >= fillRowsMax || b.progressed && time.Since(b.began) >= fillTimeMax
}

// takeWaiting adds entries that are already queued to the batch, if their documents are unchanged.
// The feed delivers changed documents again.
func (b *batchBuilder) takeWaiting() error {
	for e := range b.selection.waiting() {
		b.progressed = true
		r, ok, err := b.load(b.tx, e)
		if err != nil {
			return err
		}
		if ok {
			buffer, m, err := b.appendItem(b.buffer, b.matches, &r)
			switch {
			case err != nil:
				return err
			case m.OK:
				b.take(e, buffer, &r, m)
			default:
				b.queue.complete(e)
			}
		}
		if b.isExhausted() {
			break
		}
	}
	return nil
}

// readFeed reads more rows from the feed until hasEnough reports true. Before the selection has
// begun, it only adds rows to the queue.
func (b *batchBuilder) read(enough func() bool) error {
	q := b.queue
	isDone := func() bool { return enough() || b.isExhausted() || !q.mayRead() }
	if isDone() {
		return nil
	}
	for r, err := range b.cursor.Read(b.tx) {
		if err == nil {
			b.rows, b.progressed = b.rows+1, true
			err = b.addRow(r)
		}
		if err != nil || isDone() {
			return err
		}
	}
	if !b.cursor.CaughtUp() {
		b.progressed = true
		return nil
	}
	if q.markCaughtUp(b.syncedTo) {
		b.progressed = true
	}
	return nil
}

// addRow processes a row from the feed.
func (b *batchBuilder) addRow(r *feed.Row) error {
	if isStored, err := b.clearOutdated(b.tx, r); err != nil || isStored {
		return err
	}
	buffer, m, err := b.appendItem(b.buffer, b.matches, r)
	if err != nil {
		return err
	}
	if !m.OK {
		b.queue.addUnmatched(r.Etag, r.ID)
		return nil
	}
	if e := b.queue.add(b.rowOf(r)); b.selection != nil && b.selection.admits(e) {
		b.take(e, buffer, r, m)
	} else {
		b.undo(buffer)
	}
	return nil
}

// take adds an admitted entry to the batch. Its item is at the end of buffer.
func (b *batchBuilder) take(e *entry, buffer []byte, r *feed.Row, m query.Match) {
	if m.Exception != "" && b.options.Retries > 0 {
		b.undo(buffer)
		b.selection.fail(e, m.Exception)
		return
	}
	b.selection.take(e)
	b.add(buffer, r, m, e.sends+1)
}
