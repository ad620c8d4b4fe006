package security

import (
	"io"
	"sync"
)

// watchSet tracks the requests and streams in progress, so that their permissions can be rechecked.
type running struct {
	mu  sync.Mutex // guards watches
	all map[*watch]struct{}
}

type watch struct {
	conn  io.Closer
	check func() error
	old   bool // whether the watch existed at the previous recheck; guarded by watchSet.mu
}

// Watch calls check periodically until done is called, and closes conn within two seconds of check
// starting to fail. This ends a stream when its caller loses permission.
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

// recheck closes the connections whose check fails. It skips watches that were added since the
// previous call, so that a request that revokes its own certificate still gets its response.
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
			_ = w.conn.Close() // closing the connection ends its handler
		}
	}
}
