package replication

import (
	"math"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

// Copied returns an etag such that a connected copy durably has all that was written here in the snapshot that ends there: math.MaxInt64 if there are no other copies. live says
// whether one is connected that is not being filled. changed is closed when either may be different.
func (s *Set) Copied() (etag int64, live bool, changed <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.confirmed == nil {
		s.confirmed = make(chan struct{})
	}
	if s.follows && len(s.members) == 0 {
		return math.MaxInt64, true, s.confirmed
	}
	for _, l := range s.links {
		l.mu.Lock()
		if l.state.Connected && !l.leaves {
			etag, live = max(etag, l.state.Durable, l.drained), live || !l.state.Feeding && !l.state.Standby
		}
		l.mu.Unlock()
	}
	return etag, live, s.confirmed
}

// CopiedByAll is the etag of Copied for all copies that are live.
func (s *Set) CopiedByAll() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	etag := int64(math.MaxInt64)
	for _, l := range s.links {
		l.mu.Lock()
		if l.state.Connected && !l.leaves && !l.state.Feeding && !l.state.Standby {
			etag = min(etag, max(l.state.Durable, l.drained))
		}
		l.mu.Unlock()
	}
	return etag
}

// WrittenElsewhere returns how far each connected copy had written when it last answered. complete says that all have. changed is closed when either may be different.
func (s *Set) WrittenElsewhere() (written changevector.Vector, complete bool, changed <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.confirmed == nil {
		s.confirmed = make(chan struct{})
	}
	complete = s.follows
	for tag, l := range s.links {
		l.mu.Lock()
		if l.state.Connected {
			written = changevector.Merge(written, l.known.OfReplica(tag, l.member.Replica))
		}
		complete = complete && l.state.Connected
		l.mu.Unlock()
	}
	return written, complete, s.confirmed
}

// drain notes that all of a snapshot that was written here has been sent and confirmed. Durable stays behind that when the last changes have come from other copies.
func (l *link) drain(etag int64) {
	l.mu.Lock()
	isNews := etag > max(l.drained, l.state.Durable)
	l.drained = max(l.drained, etag)
	l.mu.Unlock()
	if isNews {
		l.set.ringConfirmed()
	}
}

// ringConfirmed wakes those who wait for other copies.
func (s *Set) ringConfirmed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.confirmed != nil {
		close(s.confirmed)
		s.confirmed = nil
	}
}
