package security

import (
	"io"
	"sync"
)

// running is the requests and streams in progress.
type running struct {
	mu  sync.Mutex // guards all
	all map[*watch]struct{}
}

type watch struct {
	conn  io.Closer
	check func() error
	old   bool // it was there at the last recheck; guarded by running.mu
}

// Watch closes conn within two seconds when check fails, until done is called. So a stream ends with its caller's permission.
func (s *Service) Watch(conn io.Closer, check func() error) (done func()) {
	r, w := &s.running, &watch{conn: conn, check: check}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.all == nil {
		r.all = map[*watch]struct{}{}
	}
	r.all[w] = struct{}{}
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.all, w)
	}
}

// recheck leaves new requests alone: one that revokes its own certificate still gets its response.
func (r *running) recheck() {
	var due []*watch
	r.mu.Lock()
	for w := range r.all {
		if w.old {
			due = append(due, w)
		}
		w.old = true
	}
	r.mu.Unlock()
	for _, w := range due {
		if w.check() != nil {
			_ = w.conn.Close() // its handler ends by it
		}
	}
}
