package docapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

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
	b, err := h.bulkInsert(r)
	if err != nil {
		h.env.Dispatcher.Fail(r, err)
	} else {
		r.NoContent()
	}
	r.RespondEarly()
	b.end()
	return nil
}

// runBulkInsert runs a bulk insert to its end. It returns the bulkInsert even on error; the caller
// must call cleanup after it has responded.
func (h *handler) bulkInsert(r *web.Request) (*bulkInsert, error) {
	b := &bulkInsert{
		h: h, r: r, db: r.DB, full: make(chan *insertBatch), waiting: make(chan *insertBatch, 1), free: make(chan *insertBatch, 2),
		stopped: make(chan struct{}), separator: h.executor.Separator(r.DB),
	}
	var err error
	if b.skipUnchanged, err = r.BoolParam("skipOverwriteIfUnchanged"); err != nil {
		return b, err
	}
	if b.body, err = r.BodyStream(); err != nil {
		return b, err
	}
	operations := h.server.Operations()
	var id operation.ID
	if r.Params.Get("id") == "" {
		id = operations.Reserve(r.OperationScope())
	} else if id, err = r.OperationID(); err != nil {
		return b, err
	}
	spec := r.OperationSpec("BulkInsert", "Bulk insert into "+r.OperationScope())
	// The request's context is canceled as soon as the connection closes, but the commands received
	// until then must still be stored. The reader notices the closed connection by itself.
	_, err = operations.Run(context.WithoutCancel(r.HTTP.Context()), id, spec, web.AsLoad(r.DB, b.run))
	return b, err
}

// cleanup waits for the reader, discards whatever the client still sends, and releases the
// resources of all batches.
func (b *bulkInsert) end() {
	b.r.ExtendReadDeadline()
	b.reading.Wait()
	b.r.DrainBody()
	for _, batch := range b.batches {
		batch.reset()
	}
}

// bulkInsert streams the commands of one request into a database.
//
// It is a pipeline of three stages. The reader goroutine (read) decodes commands into one batch
// while the previous batch is being applied, and the batch before that is being written to disk.
// The handler's goroutine (storeAll) submits the batches in order.
//
// The reader hands a batch over when it is full. While the reader is blocked on the client, it
// leaves its partly filled batch in partial, where storeAll can take it on a timer. That way, the
// commands of a slow client are stored without much delay.
type bulkInsert struct {
	h             *handler
	r             *web.Request
	db            *database.DB
	body          io.Reader
	skipUnchanged bool
	separator     byte // separator for IDs that the server completes

	full chan *insertBatch // batches that are ready to be stored; closed at the end of the stream
	// the current batch while the reader waits for the client; capacity 1, as there is one reader
	waiting chan *insertBatch
	free    chan *insertBatch // batches for reuse; capacity 2, for the one being applied and the one being written
	stopped chan struct{}     // closed when no more batches will be stored
	reading sync.WaitGroup    // waits for the reader goroutine

	filling *insertBatch   // the batch being filled; owned by the reader, except while it is in partial
	batches []*insertBatch // all allocated batches, at most four
	readErr error          // the error that ended the stream; valid once full is closed

	done insertProgress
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
	report(b.done)
	b.reading.Go(b.read)
	err := b.storeAll(ctx, report)
	close(b.stopped)
	if err != nil {
		return nil, &BulkInsertError{stored: b.done.Total, err: err}
	}
	return b.done, nil
}

// storeAll stores batches until the stream ends, a batch fails, the database closes or ctx is
// canceled.
func (b *bulkInsert) storeAll(ctx context.Context, report func(any)) error {
	look := time.NewTicker(insertWaitMax)
	defer look.Stop()
	var last *storing // submitted, but not yet counted
	for {
		var batch *insertBatch
		select {
		case next, more := <-b.full:
			if !more {
				return cmp.Or(b.finish(ctx, last, report), b.readErr)
			}
			batch = next
		case <-look.C:
			select {
			case batch = <-b.waiting:
			default:
				continue
			}
		case <-last.done():
		case <-b.db.Closing():
			return cmp.Or[error](b.finish(ctx, last, report), &database.ClosedError{Name: b.db.Name()})
		case <-ctx.Done():
			return cmp.Or(b.finish(ctx, last, report), ctx.Err())
		}
		next := b.begin(ctx, batch, last)
		if err := b.finish(ctx, last, report); err != nil {
			if next != nil {
				_ = next.begun.Wait() // fails because prev failed
			}
			return err
		}
		last = next
	}
}

// inflightBatch is a batch that has been submitted to the database as one transaction.
type storing struct {
	batch *insertBatch
	all   database.Batch
	begun *database.Begun
}

// done returns a channel that is closed when the batch has committed or failed. If s is nil, it
// returns a nil channel, which blocks forever.
func (s *storing) done() <-chan struct{} {
	if s == nil {
		return nil
	}
	return s.begun.Done()
}

// submit starts storing batch without waiting for it. The batch can be applied while prev is being
// written, but is stored only if prev succeeds. submit returns nil if batch is nil or empty.
func (b *bulkInsert) begin(ctx context.Context, batch *insertBatch, last *storing) *storing {
	if batch == nil {
		return nil
	}
	if len(batch.commands) == 0 {
		b.giveBack(batch)
		return nil
	}
	var after *database.Begun
	if last != nil {
		after = last.begun
	}
	s := &storing{batch: batch, all: database.Batch{Commands: batch.commands, Failed: -1}}
	s.begun = b.db.Begin(ctx, &s.all, after)
	return s
}

// finish waits for s, which may be nil, and adds it to the progress. If one of its commands is
// rejected, finish stores the commands before it in a new transaction, so that the client can rely
// on everything up to the failed command being stored.
func (b *bulkInsert) finish(ctx context.Context, s *storing, report func(any)) error {
	if s == nil {
		return nil
	}
	batch, err := s.batch, s.begun.Wait()
	if err == nil {
		b.done.add(batch, len(batch.commands))
		b.giveBack(batch)
		report(b.done)
		return nil
	}
	failed := s.all.Failed
	if failed < 0 || ctx.Err() != nil {
		return err
	}
	before := database.Batch{Commands: batch.commands[:failed]}
	if len(before.Commands) > 0 {
		if err := b.db.Do(ctx, &before); err != nil {
			return err
		}
		b.done.add(batch, failed)
	}
	return batch.places[failed].wrap(err)
}

// recycle resets a batch and makes it available to the reader.
func (b *bulkInsert) giveBack(batch *insertBatch) {
	batch.reset()
	select {
	case b.free <- batch:
	default:
	}
}

// add counts the first n commands of a batch as stored.
func (p *insertProgress) add(batch *insertBatch, n int) {
	p.BatchCount++
	p.Total += int64(n)
	for _, place := range batch.places[:n] {
		*place.kind.count(p)++
	}
	p.LastProcessedID = batch.places[n-1].id
}

// BulkInsertError reports why a bulk insert failed, and how many commands were stored.
type BulkInsertError struct {
	stored int64 // number of commands
	err    error
}

func (e *BulkInsertError) Kind() fault.Kind {
	if errors.Is(e.err, context.Canceled) {
		return fault.Invalid
	}
	return fault.Of(e.err)
}

func (e *BulkInsertError) Error() string {
	if errors.Is(e.err, context.Canceled) {
		return fmt.Sprintf("the bulk insert was canceled; commands stored: %d", e.stored)
	}
	return fmt.Sprintf("%v; commands stored before the error: %d", e.err, e.stored)
}

func (e *BulkInsertError) Unwrap() error { return e.err }

// read decodes the stream into batches and sends them on b.full. It returns at the end of the
// stream, on an error, or soon after b.stopped is closed.
func (b *bulkInsert) read() {
	defer close(b.full)
	b.filling = b.nextBatch()
	in := bulkinsert.NewReader(b)
	in.Bound(b.r.BodyBytesMax())
	for {
		c, err := in.Next()
		if err == nil {
			err = b.decode(in, c)
		}
		if err == nil && !b.filling.isFull() {
			continue
		}
		select {
		case b.full <- b.filling:
		case <-b.stopped:
			return
		}
		if err != nil {
			if !errors.Is(err, io.EOF) {
				b.readErr = err
			}
			return
		}
		b.filling = b.nextBatch()
	}
}

// Read reads from the request body. While it blocks, the current batch is offered on b.partial so
// that it can be stored. b.filling may therefore be a different batch when Read returns.
func (b *bulkInsert) Read(p []byte) (int, error) {
	b.waiting <- b.filling
	n, err := b.body.Read(p)
	select {
	case b.filling = <-b.waiting:
	default:
		b.filling = b.nextBatch()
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

func (b *bulkInsert) nextBatch() *insertBatch {
	select {
	case batch := <-b.free:
		return batch
	default:
		batch := newInsertBatch()
		b.batches = append(b.batches, batch)
		return batch
	}
}
