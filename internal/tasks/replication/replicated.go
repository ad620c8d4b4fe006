package replication

import (
	"math"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

// Replicated returns an etag up to which at least one connected replica durably has every write
// that was made on this node. It returns math.MaxInt64 if there are no other replicas. live reports
// whether some replica is connected and not being fed by a mentor. changed is closed when etag or
// live may have changed.
func (s *Set) Replicated() (etag int64, live bool, changed <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.confirmed == nil {
		s.confirmed = make(chan struct{})
	}
	if s.knowsMembers && len(s.members) == 0 {
		return math.MaxInt64, true, s.confirmed
	}
	for _, l := range s.links {
		l.mu.Lock()
		if l.state.Connected && !l.isLeaving {
			etag, live = max(etag, l.state.DurableEtag, l.drainedEtag), live || !l.state.Feeding && !l.state.Standby
		}
		l.mu.Unlock()
	}
	return etag, live, s.confirmed
}

// ReplicatedToAll is like Replicated, but returns the etag that every live replica has reached. A
// replica is live if it is connected and not being fed by a mentor. ReplicatedToAll returns
// math.MaxInt64 if no replica is live.
func (s *Set) ReplicatedToAll() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	etag := int64(math.MaxInt64)
	for _, l := range s.links {
		l.mu.Lock()
		if l.state.Connected && !l.isLeaving && !l.state.Feeding && !l.state.Standby {
			etag = min(etag, max(l.state.DurableEtag, l.drainedEtag))
		}
		l.mu.Unlock()
	}
	return etag
}

// WrittenElsewhere returns a change vector with each connected replica's last local write, as of
// its last acknowledgement. complete reports that all replicas are connected. changed is closed
// when either result may have changed.
func (s *Set) WrittenElsewhere() (written changevector.Vector, complete bool, changed <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.confirmed == nil {
		s.confirmed = make(chan struct{})
	}
	complete = s.knowsMembers
	for tag, l := range s.links {
		l.mu.Lock()
		if l.state.Connected {
			written = changevector.Merge(written, l.known.ReplicaEntries(tag, l.member.ReplicaID))
		}
		complete = complete && l.state.Connected
		l.mu.Unlock()
	}
	return written, complete, s.confirmed
}

// markDrained records that all local writes in the snapshot ending at etag have been sent and
// acknowledged. LinkState.DurableEtag cannot show that if the latest changes came from other
// replicas, because it only reaches the etag of the last local write. Without link.drainedEtag, a
// caller that waits for the database's last etag would then wait until the next local write.
func (l *link) markDrained(etag int64) {
	l.mu.Lock()
	advanced := etag > max(l.drainedEtag, l.state.DurableEtag)
	l.drainedEtag = max(l.drainedEtag, etag)
	l.mu.Unlock()
	if advanced {
		l.set.notifyConfirmed()
	}
}

// notifyConfirmed wakes the goroutines that wait for other replicas.
func (s *Set) notifyConfirmed() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.confirmed != nil {
		close(s.confirmed)
		s.confirmed = nil
	}
}
