package api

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

// patientWriter is an answer on its way to a client that has to go on taking it.
type patientWriter struct {
	http.ResponseWriter
	asked   *http.Request
	most    time.Duration // without progress
	stopped atomic.Bool   // somebody has set a deadline that must stay
}

// Unwrap is for http.ResponseController.
func (w *patientWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// conn is the connection of the request; nil when there is none.
func (w *patientWriter) conn() net.Conn {
	conn, _ := w.asked.Context().Value(connKey{}).(net.Conn)
	return conn
}

// Write sends p. It ends with an error when the client takes nothing of it for too long.
func (w *patientWriter) Write(p []byte) (n int, err error) {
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
			err = &stalledError{what: "took nothing of the response", most: w.most}
		}
		if err != nil || n == len(p) {
			return n, err
		}
	}
}

// watch moves the deadline on as long as the client takes something, until stop is called. What it takes may be seen in the system's queue only, which
// holds megabytes.
func (w *patientWriter) watch(control *http.ResponseController, conn net.Conn) (stop func()) {
	left, _ := queued(conn)
	var mu sync.Mutex // guards all below
	var timer *time.Timer
	ended, every := false, w.most/4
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
func (w *patientWriter) extend(control *http.ResponseController) {
	_ = control.SetWriteDeadline(time.Now().Add(w.most)) // who has none does not wait either
	if w.stopped.Load() {
		_ = control.SetWriteDeadline(time.Unix(1, 0))
	}
}

// setDeadline ends a write that waits for the client. It may be called by another goroutine than the one that writes.
func (w *patientWriter) setDeadline(at time.Time) error {
	w.stopped.Store(true)
	return http.NewResponseController(w.ResponseWriter).SetWriteDeadline(at)
}

// resume lets be written what follows setDeadline.
func (w *patientWriter) resume() {
	w.stopped.Store(false)
	_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Time{}) // as in extend
}

type connKey struct{}

// WithConn tells the handler the connection of its requests, as http.Server.ConnContext does: it sees by it whether a client goes on.
func WithConn(ctx context.Context, conn net.Conn) context.Context {
	if outer, ok := conn.(interface{ NetConn() net.Conn }); ok { // such as TLS
		return WithConn(ctx, outer.NetConn())
	}
	return context.WithValue(ctx, connKey{}, conn)
}

// patientReader reads the body of a client that has to go on sending it.
type patientReader struct {
	in   io.Reader
	w    http.ResponseWriter // nil: there is no connection
	most time.Duration       // without progress
	set  bool                // there is a deadline to be taken back
}

// patiently returns in, which is the body of r or a part of it. The caller ends with done.
func (r *request) patiently(in io.Reader) patientReader {
	p := patientReader{in: in}
	if r.reply != nil && r.out.ResponseWriter != nil {
		p.w, p.most = r.out.ResponseWriter, r.out.most
	}
	return p
}

func (p *patientReader) Read(b []byte) (int, error) {
	if p.w != nil {
		p.set = http.NewResponseController(p.w).SetReadDeadline(time.Now().Add(p.most)) == nil // who has none does not wait either
	}
	n, err := p.in.Read(b)
	if err != nil && errors.Is(err, os.ErrDeadlineExceeded) {
		err = &stalledError{what: "sent nothing of the request body", most: p.most}
		p.set = false // nobody shall wait for the rest either
	}
	return n, err
}

// done takes the deadline back: the connection is watched for its end while the request is answered, however long that takes.
func (p *patientReader) done() {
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
