package web

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// A client may be arbitrarily slow, but it must make progress. A client that reads or sends nothing
// for Http.StalledClientTimeoutInSec is disconnected, because it would otherwise hold memory,
// snapshots and its connection forever.

// IdleTimeoutWriter writes a response, and fails if the client reads nothing for Timeout.
type IdleTimeoutWriter struct {
	http.ResponseWriter
	Request       *http.Request
	Timeout       time.Duration // longest time without progress
	deadlineFixed atomic.Bool   // whether SetDeadline has set a deadline that must not be extended
}

// Unwrap returns the underlying writer, for http.ResponseController.
func (w *IdleTimeoutWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// conn returns the connection of the request, or nil if there is none.
func (w *IdleTimeoutWriter) conn() net.Conn {
	conn, _ := w.Request.Context().Value(ConnKey{}).(net.Conn)
	return conn
}

// Write sends p. It fails if the client reads nothing for Timeout.
func (w *IdleTimeoutWriter) Write(p []byte) (n int, err error) {
	if w.deadlineFixed.Load() {
		return w.ResponseWriter.Write(p)
	}
	control, chunkBytes := http.NewResponseController(w.ResponseWriter), writeChunkBytes
	conn := w.conn()
	canWatch := canInspectSendQueue(conn)
	if !canWatch {
		chunkBytes = unwatchedChunkBytes
	}
	for {
		part := p[n:min(len(p), n+chunkBytes)]
		w.extendDeadline(control)
		stop := func() {}
		if canWatch {
			stop = w.watchProgress(control, conn)
		}
		m, err := w.ResponseWriter.Write(part)
		stop()
		if n += m; err != nil && errors.Is(err, os.ErrDeadlineExceeded) && !w.deadlineFixed.Load() {
			err = fault.Errorf(fault.Invalid,
				"the client read nothing of the response for %v, which is the limit (Http.StalledClientTimeoutInSec)",
				w.Timeout)
		}
		if err != nil || n == len(p) {
			return n, err
		}
	}
}

// watchProgress extends the write deadline whenever the client has read something, until stop is
// called. It polls the kernel's send queue: the queue holds megabytes, so a write can stay blocked
// for a long time while a slow client is still reading.
func (w *IdleTimeoutWriter) watchProgress(control *http.ResponseController, conn net.Conn) (stop func()) {
	lastQueued := -1  // Most writes end before the first poll, and so need no system call for it.
	var mu sync.Mutex // guards timer, stopped and lastQueued
	var timer *time.Timer
	stopped, interval := false, w.Timeout/4
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(interval/8, func() {
		mu.Lock()
		defer mu.Unlock()
		if stopped {
			return
		}
		if queuedNow, _ := sendQueueBytes(conn); queuedNow != lastQueued {
			lastQueued = queuedNow
			w.extendDeadline(control)
		}
		timer.Reset(interval)
	})
	return func() {
		mu.Lock()
		defer mu.Unlock()
		stopped = true
		timer.Stop()
	}
}

// extendDeadline restarts the idle timeout. Another goroutine may have called SetDeadline just
// before, to end the write. extendDeadline would have overwritten that deadline, so it checks
// afterwards, and in that case sets a deadline in the past, which makes the write fail at once.
func (w *IdleTimeoutWriter) extendDeadline(control *http.ResponseController) {
	// SetWriteDeadline fails only for writers that do not support deadlines, which never block.
	_ = control.SetWriteDeadline(time.Now().Add(w.Timeout))
	if w.deadlineFixed.Load() {
		_ = control.SetWriteDeadline(time.Unix(1, 0))
	}
}

// SetDeadline sets a write deadline that later writes do not extend. It may be called while another
// goroutine writes.
func (w *IdleTimeoutWriter) SetDeadline(at time.Time) error {
	w.deadlineFixed.Store(true)
	return http.NewResponseController(w.ResponseWriter).SetWriteDeadline(at)
}

// resume undoes SetDeadline, so that later writes can succeed.
func (w *IdleTimeoutWriter) resume() {
	w.deadlineFixed.Store(false)
	// As in extendDeadline, the error is ignored.
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Time{})
}

// ConnKey is the context key of a request's net.Conn.
type ConnKey struct{}

// WithConn returns a context that carries conn, for http.Server.ConnContext. IdleTimeoutWriter
// needs the connection to see from its send queue whether the client is still reading.
func WithConn(ctx context.Context, conn net.Conn) context.Context {
	if outer, ok := conn.(interface{ NetConn() net.Conn }); ok { // unwrap connections such as TLS
		return WithConn(ctx, outer.NetConn())
	}
	return context.WithValue(ctx, ConnKey{}, conn)
}

// IdleTimeoutReader reads a request body, and fails if the client sends nothing for timeout.
type IdleTimeoutReader struct {
	in          io.Reader
	w           http.ResponseWriter // nil if there is no connection
	timeout     time.Duration       // longest time without progress
	deadlineSet bool                // whether Done must clear the read deadline
}

// WithIdleTimeout wraps src, which is the body of r or a part of it. The caller must call Done on
// the result.
func (r *Request) WithIdleTimeout(src io.Reader) IdleTimeoutReader {
	reader := IdleTimeoutReader{in: src}
	if r.Response != nil && r.TimeoutWriter.ResponseWriter != nil {
		reader.w, reader.timeout = r.TimeoutWriter.ResponseWriter, r.TimeoutWriter.Timeout
	}
	return reader
}

func (r *IdleTimeoutReader) Read(b []byte) (int, error) {
	if r.w != nil {
		// SetReadDeadline fails only for readers that do not support deadlines, which never block.
		r.deadlineSet = http.NewResponseController(r.w).SetReadDeadline(time.Now().Add(r.timeout)) == nil
	}
	n, err := r.in.Read(b)
	if err != nil && errors.Is(err, os.ErrDeadlineExceeded) {
		err = fault.Errorf(fault.Invalid,
			"the client sent nothing of the request body for %v, which is the limit (Http.StalledClientTimeoutInSec)",
			r.timeout)
		// keep the expired deadline, so that the server does not wait for the rest of the body
		r.deadlineSet = false
	}
	return n, err
}

// Done clears the read deadline. While the handler runs, net/http keeps reading the connection to
// detect that the client has closed it, and an expired deadline would make it cancel the request.
func (r *IdleTimeoutReader) Done() {
	if r.deadlineSet {
		// This cannot fail, because setting the deadline succeeded.
		_ = http.NewResponseController(r.w).SetReadDeadline(time.Time{})
	}
}
