package subscription

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/trace"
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
	tx            storage.Tx
	meteredTx     storage.Tx     // tx, for reading the documents of the batch
	isOutOfMemory bool           // a large document has to wait for the next batch
	shortlist     feed.Shortlist // from the router; made before tx began
	matches       *query.MatchBatch
	selection     *selection
	spans         trace.Batch
	startedAt     time.Time // monotonic
	bytesMax      int
	rows          int  // feed rows read so far
	reachedEnd    bool // the feed has been read to the end of tx
	progressed    bool // the queue or the cursor has advanced, so another attempt may find more
}

// fill builds a batch for the worker in req. If it finds no documents to send, del is nil, and
// progressed reports whether it is worth trying again immediately. The caller must call the
// worker's endFill after it has assigned del.
func (d *dispatcher) fill(ctx context.Context, req batchRequest) (del *delivery, progressed bool, err error) {
	db := d.hub.opts.DB
	batchMemory := feed.NewBatchMemory(d.hub.opts.Memory, db.Name(), "subscription "+d.def.Name)
	defer func() {
		d.refusedBytes = batchMemory.RefusedBytes()
		if del == nil {
			batchMemory.Close()
		}
	}()
	if err := batchMemory.Await(ctx, d.refusedBytes); err != nil {
		return nil, false, err
	}
	req.worker.beginFill()
	builder := &batchBuilder{
		dispatcher: d,
		buffer:     d.hub.buffers.get(),
		startedAt:  time.Now(),
		bytesMax:   batchMemory.Grant(batchBytesMin, batchBytesMax),
	}
	builder.spans = db.TracedCommits().NewBatch("deliver", trace.Client)
	d.snapshotAt, d.recordWritten, d.sourceWritten = d.hub.opts.Now(), db.NextWrite(deadletter.Collection), db.NextWrite(d.matcher.Collection())
	builder.shortlist = d.route.shortlist(d.queue.readTo)
	var includes query.BatchIncludes
	err = db.View(func(tx *storage.ReadTx) (err error) {
		builder.tx, builder.meteredTx = tx, batchMemory.Meter(tx)
		includes, err = builder.build(batchMemory.Context(ctx), req)
		return err
	})
	d.positionDirty = d.cursor.TakeSkipped() || d.positionDirty
	isCaughtUp := err == nil && builder.reachedEnd
	if isCaughtUp {
		d.route.activate(d.queue.readTo)
	}
	if err != nil || len(builder.items) == 0 {
		if isCaughtUp && builder.rows > 0 && req.mayPause {
			d.pause = d.hub.pacer.reserve(&d.pacing, emptyReadCost, time.Now())
		}
		d.hub.buffers.put(builder.buffer)
		return nil, builder.progressed, err
	}
	del = &delivery{entries: builder.selection.entries, worker: req.worker, spans: builder.spans, confirmed: make(chan struct{})}
	del.isCaughtUp = isCaughtUp && d.queue.waitingCount() == 0
	if large := builder.buffer; len(large) < cap(large)/2 { // a small batch must not pin a large buffer
		builder.buffer = bytes.Clone(large)
		d.hub.buffers.put(large)
	}
	del.batch, del.buffer = builder.batch(includes), builder.buffer
	del.memory, del.batch.delivery = batchMemory, del
	includedBytes := len(includes.Documents) + len(includes.Counters) + len(includes.CounterNames) + len(includes.TimeSeries)
	batchMemory.Finish(cap(del.buffer) + includedBytes)
	return del, true, nil
}

// build selects the documents of the batch, and returns its includes. It first brings the queue up
// to date with the retries in the snapshot. It then takes the entries that are already queued, and
// after them new rows from the feed. If the includes are too large, the batch is settled as
// rejected and b.items is left empty.
func (b *batchBuilder) build(ctx context.Context, req batchRequest) (includes query.BatchIncludes, err error) {
	if err := b.syncRetries(b.tx); err != nil {
		return includes, err
	}
	if b.progressed, err = b.clearRecordsOfDeleted(b.tx); err != nil {
		return includes, err
	}
	b.queue.compact()
	if b.needsAllRows() {
		b.shortlist = feed.Shortlist{}
	}
	size := req.size
	if req.workers > 1 { // read ahead first, because only queued documents can be shared among the workers
		b.matches = b.matcher.Begin(ctx, b.tx, b.hub.queryDatabase())
		hasEnough := func() bool { return b.queue.waitingCount() >= size*req.workers }
		if err := b.readFeed(hasEnough); err != nil {
			return includes, err
		}
		if req.worker.isPaced() && !hasEnough() && b.cursor.CaughtUp() {
			size = min(size, b.queue.fairBatchSize(req.workers))
		}
		b.startedAt, b.rows = time.Now(), 0
	}
	b.matches, b.selection = b.matcher.Begin(ctx, b.tx, b.hub.queryDatabase()), b.queue.newSelection(b.snapshotAt, size, req.workers)
	if err := b.takeWaiting(); err != nil {
		return includes, err
	}
	if err := b.readFeed(b.selection.isFull); err != nil || len(b.items) == 0 {
		return includes, err
	}
	if includes, err = b.matches.Includes(); fault.Of(err) == fault.TooLarge {
		b.queue.settle(b.selection.entries, result{outcome: rejected, reason: err.Error()}, b.snapshotAt)
		b.items, err = nil, nil
	}
	return includes, err
}

// isExhausted reports whether the builder has reached its limit of bytes, rows or time. The time
// limit applies only after some progress, so that no attempt is in vain.
func (b *batchBuilder) isExhausted() bool {
	return len(b.buffer) >= b.bytesMax || b.rows >= fillRowsMax || b.progressed && time.Since(b.startedAt) >= fillTimeMax
}

// takeWaiting adds entries that are already queued to the batch, if their documents are unchanged.
// The feed delivers changed documents again.
func (b *batchBuilder) takeWaiting() error {
	pins := storage.NewScanPins(b.tx)
	for e := range b.selection.waiting() {
		b.progressed = true
		r, ok, err := b.loadEntryRow(b.meteredTx, e)
		if errors.Is(err, backpressure.ErrNoRoom) {
			b.isOutOfMemory = true
			return nil
		}
		if err != nil {
			return err
		}
		if ok {
			buffer, match, err := b.appendItem(b.buffer, b.matches, &r)
			switch {
			case err != nil:
				return err
			case match.OK:
				b.take(e, buffer, &r, match)
			default:
				b.queue.complete(e)
			}
		}
		if pins.Full() {
			b.isOutOfMemory = true
			break
		}
		if b.isExhausted() {
			break
		}
	}
	return nil
}

// readFeed reads more rows from the feed until hasEnough reports true, the builder is exhausted,
// the queue accepts no more, or the cursor stops. While b.selection is nil, it adds the rows only
// to the queue, not to the batch.
func (b *batchBuilder) readFeed(hasEnough func() bool) error {
	q := b.queue
	isDone := func() bool { return b.isOutOfMemory || hasEnough() || b.isExhausted() || !q.mayRead() }
	if isDone() {
		return nil
	}
	for r, err := range b.cursor.ReadShortlist(b.meteredTx, b.shortlist) {
		if errors.Is(err, backpressure.ErrNoRoom) {
			b.isOutOfMemory, b.progressed = true, true
			return nil
		}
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
	b.reachedEnd = true
	if q.markCaughtUp(b.syncedTo) {
		b.progressed = true
	}
	return nil
}

// addRow evaluates the query for a row from the feed. It queues a matching row, and also adds it to
// the batch if the selection admits it. A row that is already stored as a retry or dead letter is
// skipped.
func (b *batchBuilder) addRow(r *feed.Row) error {
	if isStored, err := b.reconcileWithRecord(b.tx, r); err != nil || isStored {
		return err
	}
	buffer, match, err := b.appendItem(b.buffer, b.matches, r)
	if err != nil {
		return err
	}
	if !match.OK {
		b.queue.addUnmatched(r.Etag, r.ID)
		return nil
	}
	if e := b.queue.add(b.toQueueRow(r)); b.selection != nil && b.selection.admits(e) {
		b.take(e, buffer, r, match)
	} else {
		b.undo(buffer)
	}
	return nil
}

// take adds an entry that the selection has admitted to the batch. Its item is at the end of
// buffer. If the query's script has failed for the document and the subscription has a retry limit,
// take counts a failed delivery instead of sending the item.
func (b *batchBuilder) take(e *entry, buffer []byte, r *feed.Row, match query.Match) {
	if match.Exception != "" && b.options.Retries > 0 {
		b.undo(buffer)
		b.selection.fail(e, match.Exception)
		return
	}
	b.selection.take(e)
	b.add(buffer, r, match, e.sends+1)
	b.items[len(b.items)-1].Span = b.spans.Add(r.Etag)
}
