package taskapi

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/deadpeer"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// streamSubscription connects the client as a worker, and streams batches to it for as long as it
// reads the response.
func (h *handler) streamSubscription(r *web.Request) error {
	options, err := readWorkerOptions(r)
	if err != nil {
		return err
	}
	explicit, err := readExplicitAck(r)
	if err != nil {
		return err
	}
	// Read the body, because net/http detects a closed connection only after the body has been
	// read.
	if _, err := r.ReadBody(); err != nil {
		return err
	}
	return h.withHubUntilShutdown(r, func(ctx context.Context, hub *subscription.Hub, name string) error {
		w, err := hub.Connect(ctx, name, options)
		if err != nil {
			return err
		}
		s := workerStream{
			r: r, worker: w, explicitAck: explicit, control: http.NewResponseController(r.Writer), writeLock: make(chan struct{}, 1),
		}
		s.conn, _ = ctx.Value(web.ConnKey{}).(net.Conn)
		h.writeCloseLine(r, h.redirectToOwner(r, s.run(ctx)))
		return nil
	})
}

// workerStream sends the batches of one worker as JSON Lines. A batch consists of a line with its
// ID and size, a line for each item, lines for its includes, and a line EndOfBatch. Empty lines
// between batches are heartbeats.
type workerStream struct {
	r           *web.Request
	worker      *subscription.Worker
	explicitAck bool // if false, a batch is acknowledged as soon as it is written
	control     *http.ResponseController
	conn        net.Conn // nil if the HTTP server does not provide the connection (see web.WithConn)
	lastBatchID string

	// writeLock holds an element while lines are being written, so that a heartbeat cannot land in
	// the middle of a line. It is a channel because a write may block for a long time, and a mutex
	// should not be held across I/O.
	writeLock chan struct{}
}

// run delivers batches until the stream ends, and returns the reason. It closes the worker before
// it returns.
func (s *workerStream) run(ctx context.Context) error {
	defer s.worker.Close()
	s.r.ContentType = "application/x-ndjson"
	// Proxies that compress or buffer would delay the lines.
	s.r.SetHeader("Cache-Control", "no-store, no-transform")
	s.r.SetHeader("X-Accel-Buffering", "no")
	s.r.BeginStream(-1)

	ctx, cancel := context.WithCancelCause(ctx)
	var watchGroup, heartbeatGroup sync.WaitGroup
	writesDone := make(chan struct{})
	defer func() {
		cancel(nil)
		heartbeatGroup.Wait()
		close(writesDone)
		watchGroup.Wait()
	}()
	watchGroup.Go(func() { s.watchConnection(ctx, cancel, writesDone) })
	err := s.heartbeat()
	heartbeatGroup.Go(func() { s.sendHeartbeats(ctx, cancel) })
	for err == nil {
		err = s.deliverBatch(ctx)
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if web.IsError[*subscription.ClosedError](err) {
		// Return the last batch to the queue, so that a server shutdown does not count as a failure
		// of its documents.
		s.worker.Release(s.lastBatchID)
	}
	return err
}

// deliverBatch waits for the next batch and sends it. Unless the worker acknowledges explicitly,
// deliverBatch then acknowledges the batch itself. By then the time allowed for an acknowledgment,
// the visibility timeout, may have passed, so that the batch will be delivered again. That is not
// an error; the stream continues.
func (s *workerStream) deliverBatch(ctx context.Context) error {
	batch, err := s.worker.Next(ctx) // waits until the previous batch is acknowledged
	if err != nil {
		return err
	}
	s.lastBatchID = batch.ID
	if err := s.send(batch); err != nil || s.explicitAck {
		return err
	}
	// Check the connection before acknowledging, because the first write to a connection that the
	// peer has closed still succeeds.
	if web.PeerClosed(s.conn) {
		return errWorkerDisconnected
	}
	if err := s.worker.Ack(ctx, batch.ID, nil); !web.IsError[*subscription.BatchExpiredError](err) {
		return err
	}
	return nil
}

var errWorkerDisconnected = errors.New("the worker's connection is lost")

// send writes a batch, in several writes if it is large, and flushes once at the end.
func (s *workerStream) send(batch *subscription.Batch) error {
	defer batch.ReleaseData()
	s.writeLock <- struct{}{}
	defer func() { <-s.writeLock }()
	r := s.r
	r.Str(`{"Batch":`)
	r.Quote(batch.ID)
	r.IntField(`,"Size":`, int64(len(batch.Items)))
	r.Str("}\n")
	for i := range batch.Items {
		if r.Buf = append(batch.Items[i].AppendJSON(r.Buf), '\n'); len(r.Buf) >= web.FlushBytes {
			if err := s.write(); err != nil {
				return err
			}
		}
	}
	writeLine(r.Response, `{"Includes":`, batch.Includes)
	if batch.CounterIncludes != nil {
		r.Str(`{"CounterIncludes":`)
		r.Raw(batch.CounterIncludes)
		r.Str(`,"IncludedCounterNames":`)
		r.RawOrNull(batch.IncludedCounterNames)
		r.Str("}\n")
	}
	writeLine(r.Response, `{"TimeSeriesIncludes":`, batch.TimeSeriesIncludes)
	r.Str(`{"EndOfBatch":`)
	r.Quote(batch.ID)
	r.Str("}\n")
	return s.flush()
}

// writeLine appends a line with an object of one property, unless value is nil. prefix opens the
// object and names the property.
func writeLine(r *web.Response, prefix string, value []byte) {
	if value != nil {
		r.Str(prefix)
		r.Raw(value)
		r.Str("}\n")
	}
}

// write passes the buffered lines to the http.ResponseWriter, which may buffer them in turn. The
// caller must hold writeLock.
func (s *workerStream) write() error {
	r := s.r
	n, err := r.Writer.Write(r.Buf)
	r.SentBytes += int64(n)
	if r.Buf = r.Buf[:0]; cap(r.Buf) > web.PooledBytesMax {
		r.Buf = nil // do not keep the buffer of one large document for the life of the stream
	}
	if err != nil {
		return errWorkerDisconnected
	}
	return nil
}

// flush is like write, but also makes the http.ResponseWriter send the lines to the worker.
func (s *workerStream) flush() error {
	if s.write() != nil || s.control.Flush() != nil {
		return errWorkerDisconnected
	}
	return nil
}

func (s *workerStream) heartbeat() error {
	s.writeLock <- struct{}{}
	defer func() { <-s.writeLock }()
	s.r.Str("\n")
	return s.flush()
}

// sendHeartbeats writes an empty line every heartbeatInterval. The lines show the worker that the
// node is alive. They also reveal a host that has disappeared, because such a host does not
// acknowledge the TCP segments.
func (s *workerStream) sendHeartbeats(ctx context.Context, cancel context.CancelCauseFunc) {
	ticker := time.NewTicker(heartbeatInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			if err := s.heartbeat(); err != nil {
				cancel(err)
			}
		}
	}
}

// watchConnection ends the stream if the worker's host stops responding. After the stream has ended
// for another reason, watchConnection interrupts any blocked write, unless writesDone is closed
// within streamCloseTimeout. It never writes itself, because a write may block.
func (s *workerStream) watchConnection(ctx context.Context, cancel context.CancelCauseFunc, writesDone <-chan struct{}) {
	ticker := time.NewTicker(heartbeatInterval / 2)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if !deadpeer.Detect(s.conn) {
				continue
			}
			cancel(errWorkerDisconnected)
			s.r.Interrupt()
			return
		case <-ctx.Done():
		case <-s.worker.Done():
		}
		select {
		case <-writesDone:
		case <-time.After(streamCloseTimeout):
			s.r.Interrupt()
		}
		return
	}
}

// writeCloseLine appends a final line with the reason why the stream ended, unless the worker has
// already disconnected.
//
// CanReconnect is false if the subscription does not exist, is invalid or is in use by another
// worker, or if a *subscription.ClosedError forbids reconnecting. Url is the node to connect to
// instead, if another node owns the subscription. NoDocsLeft marks a stream that ended because the
// worker had caught up and had asked to be disconnected then.
func (h *handler) writeCloseLine(r *web.Request, reason error) {
	if errors.Is(reason, errWorkerDisconnected) || r.HTTP.Context().Err() != nil {
		return
	}
	// SetDeadline fails only for writers that do not support deadlines, which never block.
	_ = r.TimeoutWriter.SetDeadline(time.Now().Add(streamCloseTimeout))
	closed, isClosed := errors.AsType[*subscription.ClosedError](reason)
	r.Str(`{"Closed":`)
	r.Quote(reason.Error())
	r.Str(`,"Type":`)
	r.Quote(h.env.Dispatcher.StatusFor(reason).Type)
	if redirect, ok := errors.AsType[*RedirectError](reason); ok {
		r.Str(`,"Url":`)
		r.Quote(redirect.nodeURL)
	}
	r.Str(`,"CanReconnect":`)
	r.Bool(!web.IsError[*subscription.NotFoundError](reason) && !web.IsError[*subscription.InUseError](reason) &&
		!web.IsError[*subscription.InvalidError](reason) && (!isClosed || closed.CanReconnect))
	if isClosed && closed.NoDocsLeft {
		r.Str(`,"NoDocsLeft":true`)
	}
	r.Str("}\n")
}
