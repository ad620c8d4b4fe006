package replication

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

// Await returns when n other copies have all that one copy has written up to a position, durably. Only those count whose tag counts accepts, at the moment at which one of them confirms. The error is that of ctx; have says how many they
// were then.
func (s *Set) Await(ctx context.Context, at changevector.Entry, n int, counts func(tag string) bool) (have int, err error) {
	for {
		s.mu.Lock()
		if s.confirmed == nil {
			s.confirmed = make(chan struct{})
		}
		next := s.confirmed
		have = 0
		for tag, l := range s.links {
			if l.has(at) && counts(tag) {
				have++
			}
		}
		s.mu.Unlock()
		if have >= n {
			return have, nil
		}
		select {
		case <-next:
		case <-ctx.Done():
			return have, ctx.Err()
		case <-s.ctx.Done():
			return have, s.ctx.Err()
		}
	}
}

// has tells whether the other side has confirmed a position, or is where it was written.
func (l *link) has(at changevector.Entry) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return changevector.SameReplica(l.member.Replica, at.DatabaseID) || l.known.Includes(at)
}

// confirm notes what the other side knows, and tells those who wait for it.
func (l *link) confirm(theirs changevector.Vector) {
	tag, id := l.set.o.DB.Store().Owner()
	l.note(func(s *LinkState) { s.Durable, l.known = max(s.Durable, theirs.Etag(tag, id)), theirs })
	l.set.ringConfirmed()
}
