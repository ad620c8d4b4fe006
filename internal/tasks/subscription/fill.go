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
type visit struct {
	*dispatcher
	items
	tx       storage.Tx
	matches  *query.Matches
	pick     *pick
	began    time.Time // monotonic
	bytesMax int
	rows     int  // feed rows read so far
	gotOn    bool // the queue or the cursor has advanced, so another attempt may find more
}

// fill returns a batch for a worker. If there is none, progressed reports whether it is worth
// trying again immediately.
func (d *dispatcher) fill(ctx context.Context, ask request) (f *flight, gotOn bool, err error) {
	budget := d.hub.o.Budget
	v := &visit{dispatcher: d, items: items{buffer: budget.buffer()}, began: time.Now(), bytesMax: budget.grant()}
	defer budget.Add(-v.bytesMax)
	db := d.hub.o.DB
	d.visitedAt, d.listWritten, d.sourceWritten = d.hub.o.Now(), db.Written(deadletter.Collection), db.Written(d.matcher.Collection())
	var in query.BatchIncludes
	err = db.View(func(tx *storage.ReadTx) (err error) {
		v.tx = tx
		in, err = v.choose(ctx, ask)
		return err
	})
	if err != nil || len(v.list) == 0 {
		budget.recycle(v.buffer)
		return nil, v.gotOn, err
	}
	f = &flight{entries: v.pick.entries, worker: ask.worker, confirmed: make(chan struct{})}
	if large := v.buffer; len(large) < cap(large)/2 { // a small batch must not pin a large buffer
		v.buffer = bytes.Clone(large)
		budget.recycle(large)
	}
	f.batch, f.buffer = v.batch(in), v.buffer
	return f, true, nil
}

// build selects the documents of the batch, and returns its includes.
func (v *visit) choose(ctx context.Context, ask request) (in query.BatchIncludes, err error) {
	if err := v.sync(v.tx); err != nil {
		return in, err
	}
	if v.gotOn, err = v.clearDeleted(v.tx); err != nil {
		return in, err
	}
	v.queue.tidy()
	size := ask.size
	if ask.among > 1 { // read ahead first, because only queued documents can be shared among the workers
		v.matches = v.matcher.Begin(ctx, v.tx, v.hub.queryDatabase())
		enough := func() bool { return v.queue.waitingCount() >= size*ask.among }
		if err := v.read(enough); err != nil {
			return in, err
		}
		if ask.worker.isPaced() && !enough() && v.cursor.CaughtUp() {
			size = min(size, v.queue.share(ask.among))
		}
		v.began, v.rows = time.Now(), 0
	}
	v.matches, v.pick = v.matcher.Begin(ctx, v.tx, v.hub.queryDatabase()), v.queue.begin(v.visitedAt, size, ask.among)
	if err := v.takeWaiting(); err != nil {
		return in, err
	}
	if err := v.read(v.pick.isFull); err != nil || len(v.list) == 0 {
		return in, err
	}
	if in, err = v.matches.Includes(); fault.Of(err) == fault.TooLarge {
		v.queue.settle(v.pick.entries, result{outcome: rejected, reason: err.Error()}, v.visitedAt)
		v.list, err = nil, nil
	}
	return in, err
}

// isExhausted reports whether the builder has reached its limit of bytes, rows or time. It is never
// true before the first row.
func (v *visit) isOver() bool {
	return len(v.buffer) >= v.bytesMax || v.rows >= visitRowsMax || v.gotOn && time.Since(v.began) >= visitMax
}

// takeWaiting adds entries that are already queued to the batch, if their documents are unchanged.
// The feed delivers changed documents again.
func (v *visit) takeWaiting() error {
	for e := range v.pick.waiting() {
		v.gotOn = true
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
		if v.isOver() {
			break
		}
	}
	return nil
}

// read continues in the feed until enough reports true. Before the selection has begun, it only
// adds rows to the queue.
func (v *visit) read(enough func() bool) error {
	q := v.queue
	isDone := func() bool { return enough() || v.isOver() || !q.mayRead() }
	if isDone() {
		return nil
	}
	for r, err := range v.cursor.Read(v.tx) {
		if err == nil {
			v.rows, v.gotOn = v.rows+1, true
			err = v.offer(r)
		}
		if err != nil || isDone() {
			return err
		}
	}
	if !v.cursor.CaughtUp() {
		v.gotOn = true
		return nil
	}
	if q.reach(v.syncedTo) {
		v.gotOn = true
	}
	return nil
}

// addRow processes a row from the feed.
func (v *visit) offer(r *feed.Row) error {
	if isStored, err := v.clearOutdated(v.tx, r); err != nil || isStored {
		return err
	}
	buffer, m, err := v.appendItem(v.buffer, v.matches, r)
	if err != nil {
		return err
	}
	if !m.OK {
		v.queue.pass(r.Etag, r.ID)
		return nil
	}
	if e := v.queue.add(v.rowOf(r)); v.pick != nil && v.pick.admits(e) {
		v.take(e, buffer, r, m)
	} else {
		v.undo(buffer)
	}
	return nil
}

// take adds an admitted entry to the batch. Its item is at the end of buffer.
func (v *visit) take(e *entry, buffer []byte, r *feed.Row, m query.Match) {
	if m.Exception != "" && v.options.Retries > 0 {
		v.undo(buffer)
		v.pick.fail(e, m.Exception)
		return
	}
	v.pick.take(e)
	v.add(buffer, r, m, e.sends+1)
}
