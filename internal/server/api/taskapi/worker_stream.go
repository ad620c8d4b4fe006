package taskapi

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/silence"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// streamSubscription makes the client a worker for as long as it reads the answer.
func (h *handler) streamSubscription(r *web.Request) error {
	options, err := workerOptions(r)
	if err != nil {
		return err
	}
	explicit, err := acksExplicitly(r)
	if err != nil {
		return err
	}
	if _, err := r.ReadBody(); err != nil { // net/http only watches for the end of a connection after the body
		return err
	}
	return h.atOwner(r, func(ctx context.Context, hub *subscription.Hub, name string) error {
		w, err := hub.Connect(ctx, name, options)
		if err != nil {
			return err
		}
		s := workerStream{r: r, worker: w, explicit: explicit, control: http.NewResponseController(r.Writer), writing: make(chan struct{}, 1)}
		s.conn, _ = ctx.Value(web.ConnKey{}).(net.Conn)
		h.lastLine(r, h.withOwner(r, s.run(ctx)))
		return nil
	})
}

// workerStream sends the batches of one worker, as lines.
type workerStream struct {
	r         *web.Request
	worker    *subscription.Worker
	explicit  bool // else a batch is acknowledged when it is written
	control   *http.ResponseController
	conn      net.Conn // may be nil
	lastBatch string

	// writing has an element while lines are written, so that no heartbeat gets into one. It is no mutex, as a write may wait for long.
	writing chan struct{}
}

// run returns why the stream has ended. The worker is closed then.
func (s *workerStream) run(ctx context.Context) error {
	defer s.worker.Close()
	s.r.ContentType = "application/x-ndjson"
	s.r.SetHeader("Cache-Control", "no-store, no-transform") // proxies that compress or buffer would hold lines back
	s.r.SetHeader("X-Accel-Buffering", "no")
	s.r.BeginStream(-1)

	ctx, end := context.WithCancelCause(ctx)
	var watching, beating sync.WaitGroup
	written := make(chan struct{})
	defer func() {
		end(nil)
		beating.Wait()
		close(written)
		watching.Wait()
	}()
	watching.Go(func() { s.watch(ctx, end, written) })
	err := s.heartbeat()
	beating.Go(func() { s.beat(ctx, end) })
	for err == nil {
		err = s.step(ctx)
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if web.IsError[*subscription.ClosedError](err) {
		s.worker.Release(s.lastBatch) // no document is to blame when the server stops
	}
	return err
}

func (s *workerStream) step(ctx context.Context) error {
	batch, err := s.worker.Next(ctx) // after the last one is acknowledged
	if err != nil {
		return err
	}
	s.lastBatch = batch.ID
	if err := s.send(batch); err != nil || s.explicit {
		return err
	}
	if web.PeerClosed(s.conn) { // the first write to a closed connection succeeds
		return errWorkerGone
	}
	if err := s.worker.Ack(ctx, batch.ID, nil); !web.IsError[*subscription.BatchExpiredError](err) {
		return err
	}
	return nil
}

var errWorkerGone = errors.New("the worker's connection is lost")

// send writes a batch, in parts if it is long, and flushes once.
func (s *workerStream) send(batch *subscription.Batch) error {
	s.writing <- struct{}{}
	defer func() { <-s.writing }()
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

// writeLine appends a line with one member, unless its value is nil.
func writeLine(r *web.Response, begin string, value []byte) {
	if value != nil {
		r.Str(begin)
		r.Raw(value)
		r.Str("}\n")
	}
}

func (s *workerStream) write() error {
	r := s.r
	n, err := r.Writer.Write(r.Buf)
	r.SentBytes += int64(n)
	if r.Buf = r.Buf[:0]; cap(r.Buf) > web.PooledBytesMax {
		r.Buf = nil // one large document must not weigh on the stream for good
	}
	if err != nil {
		return errWorkerGone
	}
	return nil
}

func (s *workerStream) flush() error {
	if s.write() != nil || s.control.Flush() != nil {
		return errWorkerGone
	}
	return nil
}

func (s *workerStream) heartbeat() error {
	s.writing <- struct{}{}
	defer func() { <-s.writing }()
	s.r.Str("\n")
	return s.flush()
}

// beat sends empty lines: the worker sees that the node lives, and a host that has vanished leaves them unanswered.
func (s *workerStream) beat(ctx context.Context, end context.CancelCauseFunc) {
	ticker := time.NewTicker(heartbeatEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			if err := s.heartbeat(); err != nil {
				end(err)
			}
		}
	}
}

// watch ends the stream when the worker's host is silent, and breaks off a write that outlasts the stream, unless written is closed in time. It never writes, as a write may hang.
func (s *workerStream) watch(ctx context.Context, end context.CancelCauseFunc, written <-chan struct{}) {
	ticker := time.NewTicker(heartbeatEvery / 2)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if !silence.Is(s.conn) {
				continue
			}
			end(errWorkerGone)
			s.r.Interrupt()
			return
		case <-ctx.Done():
		case <-s.worker.Done():
		}
		select {
		case <-written:
		case <-time.After(lastLineWait):
			s.r.Interrupt()
		}
		return
	}
}

// lastLine tells a worker that is still there why its stream ends.
func (h *handler) lastLine(r *web.Request, why error) {
	if errors.Is(why, errWorkerGone) || r.HTTP.Context().Err() != nil {
		return
	}
	_ = r.Conn.SetDeadline(time.Now().Add(lastLineWait)) // who has none does not wait either
	closed, isClosed := errors.AsType[*subscription.ClosedError](why)
	r.Str(`{"Closed":`)
	r.Quote(why.Error())
	r.Str(`,"Type":`)
	r.Quote(h.env.Dispatcher.StatusFor(why).Type)
	if moved, ok := errors.AsType[*RedirectError](why); ok {
		r.Str(`,"Url":`)
		r.Quote(moved.node)
	}
	r.Str(`,"CanReconnect":`)
	r.Bool(!web.IsError[*subscription.MissingError](why) && !web.IsError[*subscription.InUseError](why) && !web.IsError[*subscription.InvalidError](why) && (!isClosed || closed.CanReconnect))
	if isClosed && closed.NoDocsLeft {
		r.Str(`,"NoDocsLeft":true`)
	}
	r.Str("}\n")
}
