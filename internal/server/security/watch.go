package security

import (
	"io"
	"sync"
)

// watchSet tracks the requests and streams in progress, so that their permissions can be rechecked.
type watchSet struct {
	mu      sync.Mutex // guards watches
	watches map[*connWatch]struct{}
}

type connWatch struct {
	conn  io.Closer
	check func() error
	seen  bool // whether the watch existed at the previous recheck; guarded by watchSet.mu
}

// Watch calls check periodically until done is called, and closes conn within two seconds of check
// starting to fail. This ends a stream when its caller loses permission.
func (s *Service) Watch(conn io.Closer, check func() error) (done func()) {
	set, w := &s.watches, &connWatch{conn: conn, check: check}
	set.mu.Lock()
	defer set.mu.Unlock()
	if set.watches == nil {
		set.watches = map[*connWatch]struct{}{}
	}
	set.watches[w] = struct{}{}
	return func() {
		set.mu.Lock()
		defer set.mu.Unlock()
		delete(set.watches, w)
	}
}

// recheck closes the connections whose check fails. It skips watches that were added since the
// previous call, so that a request that revokes its own certificate still gets its response.
func (s *watchSet) recheck() {
	var due []*connWatch
	s.mu.Lock()
	for w := range s.watches {
		if w.seen {
			due = append(due, w)
		}
		w.seen = true
	}
	s.mu.Unlock()
	for _, w := range due {
		if w.check() != nil {
			_ = w.conn.Close() // closing the connection ends its handler
		}
	}
}
