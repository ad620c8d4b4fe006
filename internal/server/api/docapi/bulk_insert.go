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

// postBulkInsert stores what comes in the body for as long as it comes. It is an operation, which can be watched and killed, and answers at the
// end of the array: clients end their request when they have the answer, not before.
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

// bulkInsert returns the stream, to be ended after the answer, and how it went.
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
	// The context of the request ends as soon as its connection does, but what came until then is to be stored: the reader sees that end, too.
	_, err = operations.Run(context.WithoutCancel(r.HTTP.Context()), id, spec, web.AsLoad(r.DB, b.run))
	return b, err
}

// end reads what the client still sends, and gives back what batches hold.
func (b *bulkInsert) end() {
	b.r.ExtendReadDeadline()
	b.reading.Wait()
	b.r.DrainBody()
	for _, batch := range b.batches {
		batch.reset()
	}
}

// bulkInsert is one stream of commands on its way into a database. One goroutine reads and decodes the next batch while the one before runs, and the one
// before that is written. A batch is handed over when it is full; one that waits for the client is taken from it.
type bulkInsert struct {
	h             *handler
	r             *web.Request
	db            *database.DB
	body          io.Reader
	skipUnchanged bool
	separator     byte // of ids that the server completes

	full    chan *insertBatch // to be stored next; closed at the end of the stream
	waiting chan *insertBatch // what came so far, while the reader waits for more; capacity 1, as there is one reader
	free    chan *insertBatch // to be filled again; capacity 2: beside the one that is filled, one runs and one is written
	stopped chan struct{}     // closed when nothing more will be stored
	reading sync.WaitGroup    // the reader

	filling *insertBatch   // the reader's, unless it lies in waiting
	batches []*insertBatch // all that were made: four at most
	readErr error          // why the stream ended; to be read when full is closed

	done insertProgress
}

// insertProgress is what is told of a bulk insert, on its way and at its end.
type insertProgress struct {
	Total                int64 // commands that are stored
	BatchCount           int64
	LastProcessedID      string `json:"LastProcessedId"`
	DocumentsProcessed   int64
	AttachmentsProcessed int64
	CountersProcessed    int64
	TimeSeriesProcessed  int64
}

// run is the work of the operation. What was stored stays, whatever happens then.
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

// storeAll stores batches until the stream ends, or something ends it.
func (b *bulkInsert) storeAll(ctx context.Context, report func(any)) error {
	look := time.NewTicker(insertWaitMax)
	defer look.Stop()
	var last *storing // begun, and not counted yet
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
				_ = next.begun.Wait() // it fails with the one before
			}
			return err
		}
		last = next
	}
}

// storing is a batch on its way into one transaction.
type storing struct {
	batch *insertBatch
	all   database.Batch
	begun *database.Begun
}

// done is closed when it has ended; never, for none.
func (s *storing) done() <-chan struct{} {
	if s == nil {
		return nil
	}
	return s.begun.Done()
}

// begin has a batch stored if the last one is, and run while that is written. It is nil when there is nothing to store.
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

// finish waits for a batch, if there is one, and counts it. When one of its commands is refused, those before it are stored all the same, so that it
// can be said where the stream stands.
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

// giveBack lets the reader fill a batch again.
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

// BulkInsertError reports why a bulk insert ended, and how much of it was stored.
type BulkInsertError struct {
	stored int64 // commands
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

// read decodes the commands of the stream into batches. It ends with the stream, and soon after stopped.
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

// Read implements io.Reader for the stream: while it waits for the client, what came so far may be stored.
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

// errStopped ends the reader when nothing more will be stored. Nobody is told.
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
