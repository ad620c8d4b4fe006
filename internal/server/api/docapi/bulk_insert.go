package docapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/backpressure"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/bulkinsert"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// postBulkInsert stores a stream of commands of any length from the request body. It runs as an
// operation, so it can be watched and canceled. It responds as soon as the JSON array ends, without
// waiting for the end of the body, because clients finish their request only after they receive the
// response.
func (h *handler) postBulkInsert(r *web.Request) error {
	insert, err := h.runBulkInsert(r)
	if err != nil {
		h.env.Dispatcher.Fail(r, err)
	} else {
		r.NoContent()
	}
	r.RespondEarly()
	insert.cleanup()
	return nil
}

// runBulkInsert runs a bulk insert to its end. It returns the bulkInsert even on error; the caller
// must call cleanup after it has responded.
func (h *handler) runBulkInsert(r *web.Request) (*bulkInsert, error) {
	insert := &bulkInsert{
		h: h, r: r, db: r.DB, fullBatches: make(chan *insertBatch), partialBatch: make(chan *insertBatch, 1), freeBatches: make(chan *insertBatch, 2),
		stopped: make(chan struct{}), separator: h.executor.Separator(r.DB), batchCommandsMax: insertBatchCommandLimit(r),
	}
	var err error
	if insert.skipUnchanged, err = r.BoolParam("skipOverwriteIfUnchanged"); err != nil {
		return insert, err
	}
	if insert.body, err = r.BodyStream(); err != nil {
		return insert, err
	}
	operations := h.server.Operations()
	var id operation.ID
	if r.Params.Get("id") == "" {
		id = operations.Reserve(r.OperationScope())
	} else if id, err = r.OperationID(); err != nil {
		return insert, err
	}
	spec := r.OperationSpec("BulkInsert", "Bulk insert into "+r.OperationScope())
	// The request's context is canceled as soon as the connection closes, but the commands received
	// until then must still be stored. The operation does not need the cancellation: it ends when
	// reading the body fails.
	_, err = operations.Run(context.WithoutCancel(r.HTTP.Context()), id, spec, web.WithLoadThrottling(r.DB, insert.run))
	return insert, err
}

// cleanup waits for the goroutine that reads the body, discards whatever the client still sends,
// and releases the resources of all batches.
func (b *bulkInsert) cleanup() {
	b.r.ExtendReadDeadline()
	b.reader.Wait()
	b.r.DrainBody()
	for _, batch := range b.batches {
		batch.reset()
	}
}

// bulkInsert streams the commands of one request into a database. It divides the stream into
// batches (insertBatch), and stores each in one transaction.
//
// It is a pipeline of three stages. The reader goroutine (readBatches) decodes commands into one
// batch while the previous batch is being applied, and the batch before that is being written to
// disk. The handler's goroutine (storeAll) submits the batches in order.
//
// The reader hands a batch over when it is full. While the reader is blocked on the client, it
// leaves its partly filled batch in the channel partialBatch, where storeAll can take it on a
// timer. As a result, the commands of a slow client are stored without much delay.
type bulkInsert struct {
	batchCommandsMax int

	h    *handler
	r    *web.Request
	db   *database.DB
	body io.Reader
	// skipUnchanged makes a put write nothing if the stored document has the same body.
	skipUnchanged bool
	separator     byte // separator for IDs that the server completes

	fullBatches chan *insertBatch // batches that are ready to be stored; closed at the end of the stream
	// the current batch while the reader waits for the client; capacity 1, as there is one reader
	partialBatch chan *insertBatch
	// freeBatches holds batches for reuse. Its capacity is 2, so that both the batch being applied
	// and the batch being written can be returned before the reader takes either.
	freeBatches chan *insertBatch
	stopped     chan struct{}  // closed when no more batches will be stored
	reader      sync.WaitGroup // waits for the reader goroutine

	currentBatch *insertBatch   // the batch being filled; owned by the reader, except while it is in partialBatch
	batches      []*insertBatch // all allocated batches, at most four
	readErr      error          // the error that ended the stream; valid once fullBatches is closed

	memory *backpressure.Input // owned by the reader

	progress insertProgress
}

// insertProgress is the progress report and the final result of a bulk insert.
type insertProgress struct {
	Total                int64 // number of commands stored
	BatchCount           int64
	LastProcessedID      string `json:"LastProcessedId"`
	DocumentsProcessed   int64
	AttachmentsProcessed int64
	CountersProcessed    int64
	TimeSeriesProcessed  int64
}

// run is the body of the operation. Batches that were stored are not rolled back if it fails later.
func (b *bulkInsert) run(ctx context.Context, report func(any)) (any, error) {
	report(b.progress)
	readCtx, stopReading := context.WithCancel(ctx)
	defer stopReading()
	b.memory = backpressure.NewInput(readCtx, b.flush)
	b.reader.Go(b.readBatches)
	err := b.storeAll(ctx, report)
	close(b.stopped)
	if err != nil {
		return nil, &BulkInsertError{storedCommands: b.progress.Total, err: err}
	}
	return b.progress, nil
}

// storeAll stores batches until the stream ends, a batch fails, the database closes or ctx is
// canceled.
//
// Each round submits the next batch before it waits for the previous one, so that the two overlap.
// The next batch is a full one, or the partly filled one that storeAll takes every insertWaitMax.
// If the previous batch finishes first, the round has no batch to submit, and only collects that
// result.
func (b *bulkInsert) storeAll(ctx context.Context, report func(any)) error {
	ticker := time.NewTicker(insertWaitMax)
	defer ticker.Stop()
	var totalAtTick int64
	var prev *inflightBatch // submitted, but not yet awaited and added to b.progress
	for {
		var batch *insertBatch
		select {
		case next, more := <-b.fullBatches:
			if !more {
				return cmp.Or(b.awaitBatch(ctx, prev, report), b.readErr)
			}
			batch = next
		case <-ticker.C:
			if b.progress.Total == totalAtTick && prev == nil {
				b.dropSpareBuffers()
			}
			totalAtTick = b.progress.Total
			select {
			case batch = <-b.partialBatch:
			default:
				continue
			}
		case <-prev.done():
		case <-b.db.Closing():
			return cmp.Or[error](b.awaitBatch(ctx, prev, report), &database.ClosedError{Name: b.db.Name()})
		case <-ctx.Done():
			return cmp.Or(b.awaitBatch(ctx, prev, report), ctx.Err())
		}
		next := b.submit(ctx, batch, prev)
		if err := b.awaitBatch(ctx, prev, report); err != nil {
			if next != nil {
				_ = next.pending.Wait() // fails because prev failed
			}
			return err
		}
		prev = next
	}
}

// inflightBatch is a batch that has been submitted to the database as one transaction.
type inflightBatch struct {
	batch   *insertBatch
	dbBatch database.Batch
	pending *database.PendingBatch
}

// done returns a channel that is closed when the batch has committed or failed. If b is nil, it
// returns a nil channel, which blocks forever.
func (b *inflightBatch) done() <-chan struct{} {
	if b == nil {
		return nil
	}
	return b.pending.Done()
}

// submit starts storing batch without waiting for it. The batch can be applied while prev is being
// written, but is stored only if prev succeeds. submit returns nil if batch is nil or empty.
//
// If the database rejects a command, it sets dbBatch.Failed to the index of that command in
// batch.commands. dbBatch.Failed starts at -1, so that awaitBatch can distinguish a rejected
// command from any other error.
func (b *bulkInsert) submit(ctx context.Context, batch *insertBatch, prev *inflightBatch) *inflightBatch {
	if batch == nil {
		return nil
	}
	if len(batch.commands) == 0 {
		b.recycle(batch)
		return nil
	}
	var after *database.PendingBatch
	if prev != nil {
		after = prev.pending
	}
	inflight := &inflightBatch{batch: batch, dbBatch: database.Batch{Commands: batch.commands, Failed: -1}}
	inflight.pending = b.db.Begin(ctx, &inflight.dbBatch, after)
	return inflight
}

// awaitBatch waits for inflight, which may be nil, and adds it to the progress.
func (b *bulkInsert) awaitBatch(ctx context.Context, inflight *inflightBatch, report func(any)) error {
	if inflight == nil {
		return nil
	}
	batch, err := inflight.batch, inflight.pending.Wait()
	stored := len(batch.commands)
	switch failed := inflight.dbBatch.Failed; {
	case err == nil:
	case ctx.Err() != nil:
		return err
	case database.ExceedsStrictLimit(err):
		// The next batch fails with the same error, and so is also stored here, in order.
		stored, err = b.storeRange(ctx, batch, 0, len(batch.commands))
	case failed >= 0:
		stored, err = b.storeBeforeFailure(ctx, batch, 0, failed, err)
	default:
		return err
	}
	if stored > 0 {
		b.progress.add(batch, stored)
	}
	if err == nil {
		b.recycle(batch)
		report(b.progress)
	}
	return err
}

// storeRange stores batch.commands[from:to], in several transactions if necessary. It returns the
// index of the first command that it has not stored.
func (b *bulkInsert) storeRange(ctx context.Context, batch *insertBatch, from, to int) (next int, err error) {
	var last *database.Batch
	next = from
	err = database.WriteInParts(batch.commands[from:to], func(part []database.Command) error {
		last = &database.Batch{Commands: part, Failed: -1}
		err := b.db.Do(ctx, last)
		if err == nil {
			next += len(part)
		}
		return err
	})
	switch {
	case database.ExceedsStrictLimit(err):
		return next, batch.positions[next].wrap(err)
	case err != nil && last.Failed >= 0:
		return b.storeBeforeFailure(ctx, batch, next, next+last.Failed, err)
	}
	return next, err
}

// storeBeforeFailure stores batch.commands[from:failed] after the command at failed was rejected with
// cause, so that the client can rely on everything before the reported command being stored. Unique
// constraints are checked at the end of a transaction, so an earlier command may fail only now.
func (b *bulkInsert) storeBeforeFailure(
	ctx context.Context, batch *insertBatch, from, failed int, cause error,
) (next int, err error) {
	next, err = b.storeRange(ctx, batch, from, failed)
	return next, cmp.Or(err, batch.positions[failed].wrap(cause))
}

// recycle resets a batch and makes it available to the reader.
func (b *bulkInsert) recycle(batch *insertBatch) {
	batch.reset()
	select {
	case b.freeBatches <- batch:
	default:
		batch.dropBuffers()
	}
}

// dropSpareBuffers frees the buffers of the recycled batches, for which no memory is reserved.
func (b *bulkInsert) dropSpareBuffers() {
	for range cap(b.freeBatches) {
		select {
		case batch := <-b.freeBatches:
			b.recycle(batch) // Resetting an empty batch drops its buffers.
		default:
		}
	}
}

// flush stores all commands that the reader has decoded, which releases their memory. Once storeAll
// has taken the second nil, it has awaited the batch before the first.
func (b *bulkInsert) flush() error {
	for _, batch := range []*insertBatch{b.currentBatch, nil, nil} {
		select {
		case b.fullBatches <- batch:
		case <-b.stopped:
			return errStopped
		}
	}
	b.dropSpareBuffers()
	b.currentBatch = b.nextBatch()
	return nil
}

// addCommand reserves the memory for a command, and adds it to the current batch.
func (b *bulkInsert) addCommand(stream *bulkinsert.Reader, c bulkinsert.Command) error {
	if err := b.memory.ReserveJSON(c.Text); err != nil {
		return fmt.Errorf("command %d of the stream, byte %d: %w", c.Number, c.Offset, err)
	}
	if err := b.decode(stream, c); err != nil {
		return err
	}
	if b.memory.FinishItem(&b.currentBatch.memory, b.currentBatch.memoryBytes()) {
		return nil
	}
	if err := b.flush(); err != nil {
		return err
	}
	return b.memory.AwaitBatch(&b.currentBatch.memory)
}

// add counts the first n commands of a batch as stored.
func (p *insertProgress) add(batch *insertBatch, n int) {
	p.BatchCount++
	p.Total += int64(n)
	for _, pos := range batch.positions[:n] {
		*pos.kind.progressCounter(p)++
	}
	p.LastProcessedID = batch.positions[n-1].id
}

// BulkInsertError reports why a bulk insert failed, and how many commands were stored.
type BulkInsertError struct {
	storedCommands int64 // number of commands
	err            error
}

func (e *BulkInsertError) Kind() fault.Kind {
	if errors.Is(e.err, context.Canceled) {
		return fault.Invalid
	}
	return fault.Of(e.err)
}

func (e *BulkInsertError) Error() string {
	if errors.Is(e.err, context.Canceled) {
		return fmt.Sprintf("the bulk insert was canceled; commands stored: %d", e.storedCommands)
	}
	return fmt.Sprintf("%v; commands stored before the error: %d", e.err, e.storedCommands)
}

func (e *BulkInsertError) Unwrap() error { return e.err }

// readBatches decodes the stream into batches and sends them on b.fullBatches. It returns at the
// end of the stream, on an error, or soon after b.stopped is closed.
func (b *bulkInsert) readBatches() {
	defer close(b.fullBatches)
	defer b.memory.Close()
	b.currentBatch = b.nextBatch()
	stream := bulkinsert.NewReader(b)
	stream.Memory = b.memory
	stream.SetCommandBytesMax(b.r.BodyBytesMax())
	for {
		command, err := stream.Next()
		if err == nil {
			err = b.addCommand(stream, command)
		}
		if err == nil && !b.currentBatch.isFull() {
			continue
		}
		select {
		case b.fullBatches <- b.currentBatch:
		case <-b.stopped:
			return
		}
		if err != nil {
			if !errors.Is(err, io.EOF) {
				b.readErr = err
			}
			return
		}
		b.currentBatch = b.nextBatch()
	}
}

// Read reads from the request body for the bulkinsert.Reader of readBatches. While it blocks, the
// current batch is offered on b.partialBatch so that it can be stored. b.currentBatch may thus be a
// different batch when Read returns.
func (b *bulkInsert) Read(p []byte) (int, error) {
	b.partialBatch <- b.currentBatch
	n, err := b.body.Read(p)
	select {
	case b.currentBatch = <-b.partialBatch:
	default:
		b.currentBatch = b.nextBatch()
	}
	select {
	case <-b.stopped:
		return 0, errStopped
	default:
		return n, err
	}
}

// errStopped makes the reader exit once no more batches will be stored. It never reaches the
// client.
var errStopped = errors.New("the bulk insert has ended")

// nextBatch returns an empty batch, reusing a recycled batch if one is available.
func (b *bulkInsert) nextBatch() *insertBatch {
	select {
	case batch := <-b.freeBatches:
		return batch
	default:
		batch := &insertBatch{commandsMax: b.batchCommandsMax, memory: backpressure.NewPeak(b.memory.Account())}
		b.batches = append(b.batches, batch)
		return batch
	}
}
