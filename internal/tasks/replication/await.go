package replication

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

// Await blocks until n other replicas durably have the writes covered by upTo, a change vector
// entry for the writing replica. A replica counts only if isEligible accepts its tag at that
// moment. The only error is ctx.Err(), or context.Canceled if the Set is closed; confirmed is then
// the number of replicas that had confirmed.
func (s *Set) Await(
	ctx context.Context, upTo changevector.Entry, n int, isEligible func(tag string) bool,
) (confirmed int, err error) {
	err = s.awaitConfirmation(ctx, func() bool {
		confirmed = s.countConfirmedLocked(upTo, isEligible)
		return confirmed >= n
	})
	return confirmed, err
}

// awaitConfirmation returns when the done callback reports true. It calls done with s.mu held, at
// once and after each confirmation. The wait is listed in s.waitStartTimes, so that a mentor stops
// pacing a catch-up if the wait lasts too long (see isNeededForWrites).
func (s *Set) awaitConfirmation(ctx context.Context, done func() bool) error {
	since := s.opts.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waitStartTimes == nil {
		s.waitStartTimes = map[*time.Time]struct{}{}
	}
	s.waitStartTimes[&since] = struct{}{}
	defer delete(s.waitStartTimes, &since)
	for !done() {
		next := s.nextConfirmationLocked()
		s.mu.Unlock()
		var err error
		select {
		case <-next:
		case <-ctx.Done():
			err = ctx.Err()
		case <-s.ctx.Done():
			err = s.ctx.Err()
		}
		s.mu.Lock()
		if err != nil {
			return err
		}
	}
	return nil
}

// nextConfirmationLocked returns a channel that is closed when a link confirms or fails.
func (s *Set) nextConfirmationLocked() <-chan struct{} {
	if s.confirmed == nil {
		s.confirmed = make(chan struct{})
	}
	return s.confirmed
}

// countConfirmedLocked returns the number of other eligible replicas that have the writes covered
// by upTo.
func (s *Set) countConfirmedLocked(upTo changevector.Entry, isEligible func(tag string) bool) (n int) {
	for tag, l := range s.links {
		if l.hasWritesUpTo(upTo) && isEligible(tag) {
			n++
		}
	}
	return n
}

// hasWritesUpTo reports whether the other replica has the writes that upTo covers, because it has
// confirmed them or has made them itself.
func (l *link) hasWritesUpTo(upTo changevector.Entry) bool {
	tag, id := l.set.opts.DB.Store().LastWriter()
	l.mu.Lock()
	defer l.mu.Unlock()
	if upTo.Tag == tag && upTo.DatabaseID == id && l.drainedEtag >= upTo.Etag {
		// upTo.Etag may be higher than this replica's last own write, because received changes take
		// etags too. The other replica's known vector then does not reach it, although that replica
		// has every local write; see markDrained.
		return true
	}
	return changevector.SameReplica(l.member.ReplicaID, upTo.DatabaseID) || l.known.Includes(upTo)
}

// confirm records the known vector that the other replica has reported, and wakes the callers that
// wait for confirmations.
func (l *link) confirm(peerKnown changevector.Vector) {
	tag, id := l.set.opts.DB.Store().LastWriter()
	now := l.set.opts.Now()
	l.updateState(func(s *LinkState) {
		s.DurableEtag, l.known = max(s.DurableEtag, peerKnown.Etag(tag, id)), peerKnown
		l.throttle.ackedAt = now
		l.throttle.stalled = false
	})
	l.set.notifyConfirmed()
}
