package web

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// A client may be as slow as it likes, but has to go on: one that takes or sends nothing at all for a while (Http.StalledClientTimeoutInSec) would keep
// memory, snapshots and its connection for ever.

// IdleTimeoutWriter writes a response, and fails if the client reads nothing for Timeout.
type IdleTimeoutWriter struct {
	http.ResponseWriter
	Request *http.Request
	Timeout time.Duration // without progress
	stopped atomic.Bool   // somebody has set a deadline that must stay
}

// Unwrap returns the underlying writer, for http.ResponseController.
func (w *IdleTimeoutWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// conn is the connection of the request; nil when there is none.
func (w *IdleTimeoutWriter) conn() net.Conn {
	conn, _ := w.Request.Context().Value(ConnKey{}).(net.Conn)
	return conn
}

// Write sends p. It fails if the client reads nothing for Timeout.
func (w *IdleTimeoutWriter) Write(p []byte) (n int, err error) {
	if w.stopped.Load() {
		return w.ResponseWriter.Write(p)
	}
	control, step := http.NewResponseController(w.ResponseWriter), writeStepBytes
	conn := w.conn()
	watched := showsQueue(conn)
	if !watched {
		step = blindStepBytes
	}
	for {
		part := p[n:min(len(p), n+step)]
		w.extend(control)
		stop := func() {}
		if watched {
			stop = w.watch(control, conn)
		}
		m, err := w.ResponseWriter.Write(part)
		stop()
		if n += m; err != nil && errors.Is(err, os.ErrDeadlineExceeded) && !w.stopped.Load() {
			err = &stalledError{what: "took nothing of the response", most: w.Timeout}
		}
		if err != nil || n == len(p) {
			return n, err
		}
	}
}

// watch moves the deadline on as long as the client takes something, until stop is called. What it takes may be seen in the system's queue only, which
// holds megabytes.
func (w *IdleTimeoutWriter) watch(control *http.ResponseController, conn net.Conn) (stop func()) {
	left, _ := queued(conn)
	var mu sync.Mutex // guards all below
	var timer *time.Timer
	ended, every := false, w.Timeout/4
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(every, func() {
		mu.Lock()
		defer mu.Unlock()
		if ended {
			return
		}
		if now, _ := queued(conn); now != left {
			left = now
			w.extend(control)
		}
		timer.Reset(every)
	})
	return func() {
		mu.Lock()
		defer mu.Unlock()
		ended = true
		timer.Stop()
	}
}

// extend gives the client the whole time again, unless somebody ends the write.
func (w *IdleTimeoutWriter) extend(control *http.ResponseController) {
	_ = control.SetWriteDeadline(time.Now().Add(w.Timeout)) // who has none does not wait either
	if w.stopped.Load() {
		_ = control.SetWriteDeadline(time.Unix(1, 0))
	}
}

// SetDeadline sets a write deadline that later writes do not extend. It may be called while another
// goroutine writes.
func (w *IdleTimeoutWriter) SetDeadline(at time.Time) error {
	w.stopped.Store(true)
	return http.NewResponseController(w.ResponseWriter).SetWriteDeadline(at)
}

// resume lets be written what follows SetDeadline.
func (w *IdleTimeoutWriter) resume() {
	w.stopped.Store(false)
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Time{}) // as in extend
}

// ConnKey is the context key of a request's net.Conn.
type ConnKey struct{}

// WithConn returns a context that carries conn, for http.Server.ConnContext. The connection shows
// whether a client is still reading.
func WithConn(ctx context.Context, conn net.Conn) context.Context {
	if outer, ok := conn.(interface{ NetConn() net.Conn }); ok { // such as TLS
		return WithConn(ctx, outer.NetConn())
	}
	return context.WithValue(ctx, ConnKey{}, conn)
}

// IdleTimeoutReader reads a request body, and fails if the client sends nothing for timeout.
type IdleTimeoutReader struct {
	in      io.Reader
	w       http.ResponseWriter // nil: there is no connection
	timeout time.Duration       // without progress
	set     bool                // there is a deadline to be taken back
}

// WithIdleTimeout wraps in, which is the body of r or a part of it. The caller must call Done on
// the result.
func (r *Request) WithIdleTimeout(in io.Reader) IdleTimeoutReader {
	p := IdleTimeoutReader{in: in}
	if r.Response != nil && r.Conn.ResponseWriter != nil {
		p.w, p.timeout = r.Conn.ResponseWriter, r.Conn.Timeout
	}
	return p
}

func (p *IdleTimeoutReader) Read(b []byte) (int, error) {
	if p.w != nil {
		p.set = http.NewResponseController(p.w).SetReadDeadline(time.Now().Add(p.timeout)) == nil // who has none does not wait either
	}
	n, err := p.in.Read(b)
	if err != nil && errors.Is(err, os.ErrDeadlineExceeded) {
		err = &stalledError{what: "sent nothing of the request body", most: p.timeout}
		p.set = false // nobody shall wait for the rest either
	}
	return n, err
}

// Done clears the read deadline, because net/http keeps reading the connection to detect its end
// while the handler runs.
func (p *IdleTimeoutReader) Done() {
	if p.set {
		_ = http.NewResponseController(p.w).SetReadDeadline(time.Time{}) // it could be set before
	}
}

// stalledError reports a client that does not go on.
type stalledError struct {
	what string
	most time.Duration
}

func (e *stalledError) Kind() fault.Kind { return fault.Invalid }

func (e *stalledError) Error() string {
	return fmt.Sprintf("the client %s for %v, which is the limit (Http.StalledClientTimeoutInSec)", e.what, e.most)
}
