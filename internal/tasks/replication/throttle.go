package replication

import (
	"context"
	"slices"
	"time"
)

// A bulk load (a load, for short), such as an import, can write faster than a slow link can carry.
// Unthrottled, it would put every later write behind its backlog, and the cluster would move the
// lagging replicas to rehab.
//
// A replica makes progress in two senses. It receives changes with every batch that it acknowledges
// (LinkState.AcknowledgedEtag). It confirms writes (LinkState.DurableEtag), as the write concern
// requires, only when it reaches the end of the source's feed. The reason is that a row that
// changes again moves to that end, so a replica that has read the feed up to some etag may still
// lack a write below that etag.
//
// The throttle must therefore let the majority catch up completely at regular intervals. It admits
// the next batch of a load, that is, lets the load write it, if one of these conditions holds:
//   - The majority is about to confirm: at its recent rate, it would confirm all remaining changes
//     within the duration bulkLoadLagTarget. This keeps a fast link busy.
//   - Since the last admission, the majority has received catchUpFactor times as many changes as
//     were written. The backlog then shrinks, and a load still moves during a long catch-up.
//   - The batch is the first after bulkLoadIdleTimeout without one, or after the start of an epoch.
//
// Only active links count (see link.isActiveLocked), so a partitioned node accepts loads at full
// speed.

// throttle is the state that all loads of a database share. It is guarded by Set.mu.
type throttle struct {
	admittedAt   time.Time
	admittedEtag int64            // the last etag of the database at the last admission
	history      []progressSample // one sample for each increase of the majority's etag, oldest first
}

// progressSample records the etag that the majority had confirmed at a point in time.
type progressSample struct {
	at   time.Time
	etag int64
}

// linkThrottle is the throttle's state for one link. It is guarded by link.mu.
type linkThrottle struct {
	// when the receiver last acknowledged a batch or accepted a session
	ackedAt                 time.Time
	stalled                 bool  // a load has waited bulkLoadStallTimeout for an acknowledgement
	acknowledgedAtAdmission int64 // LinkState.AcknowledgedEtag at the last admission
}

// Throttle blocks until a load may write its next batch. The only error is ctx.Err().
func (s *Set) Throttle(ctx context.Context) error {
	if s.quorum.Load().AcksNeeded == 0 {
		return nil
	}
	lastEtag, err := readLastEtag(s.opts.DB)
	if err != nil {
		return nil // the write fails with the same error
	}
	arrived := s.opts.Now()
	progress := s.tryAdmit(lastEtag, arrived)
	if progress == nil {
		return nil
	}
	stall := time.NewTicker(bulkLoadStallTimeout)
	defer stall.Stop()
	for ; progress != nil; progress = s.tryAdmit(lastEtag, arrived) {
		select {
		case <-progress:
		case <-stall.C:
			s.markStalled(lastEtag)
		case <-s.ctx.Done():
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// tryAdmit tries to admit a batch that arrived when the database was at lastEtag, and returns nil
// on success. If the batch has to wait, it returns a channel that is closed when it is worth trying
// again.
func (s *Set) tryAdmit(lastEtag int64, arrived time.Time) <-chan struct{} {
	now := s.opts.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	t := &s.throttle
	if confirmed, received, ok := s.majorityProgressLocked(); ok {
		isNearlyConfirmed := lastEtag-confirmed <= t.confirmedPerLagTarget(now, confirmed)
		written := lastEtag - t.admittedEtag // meaningless if an epoch has made the etags skip
		isGaining := received >= catchUpFactor*written
		isFirstBatch := arrived.Sub(t.admittedAt) > bulkLoadIdleTimeout || written >= epochGapMin
		if !isNearlyConfirmed && !isGaining && !isFirstBatch {
			return s.nextConfirmationLocked()
		}
	}
	t.admittedAt = now
	t.admittedEtag = max(t.admittedEtag, lastEtag)
	for _, l := range s.links {
		l.updateState(func(st *LinkState) { l.throttle.acknowledgedAtAdmission = st.AcknowledgedEtag })
	}
	return nil
}

// majorityProgressLocked returns the etag that the majority has confirmed (from
// LinkState.DurableEtag), and how many changes it has received since the last admission (from
// LinkState.AcknowledgedEtag). If too few links are active for a majority, it returns the progress
// of the slowest active link. ok is false if no link is active.
func (s *Set) majorityProgressLocked() (confirmed, received int64, ok bool) {
	quorum := s.quorum.Load()
	var etags, counts []int64
	for tag, l := range s.links {
		l.mu.Lock()
		if quorum.includes(tag) && l.isActiveLocked() {
			etags = append(etags, max(l.state.DurableEtag, l.drainedEtag))
			counts = append(counts, l.state.AcknowledgedEtag-l.throttle.acknowledgedAtAdmission)
		}
		l.mu.Unlock()
	}
	needed := min(quorum.AcksNeeded, len(etags))
	if needed == 0 {
		return 0, 0, false
	}
	slices.Sort(etags)
	slices.Sort(counts)
	return etags[len(etags)-needed], counts[len(counts)-needed], true
}

// confirmedPerLagTarget adds the majority's confirmed etag to the history. It returns how many
// changes the majority confirms in bulkLoadLagTarget at its recent rate. That is 0 at the start of
// a load.
func (t *throttle) confirmedPerLagTarget(now time.Time, confirmed int64) int64 {
	if len(t.history) > 0 && confirmed-t.history[0].etag >= epochGapMin {
		t.history = nil // the etags that an epoch skips are not progress
	}
	if n := len(t.history); n == 0 || confirmed > t.history[n-1].etag {
		t.history = append(t.history, progressSample{at: now, etag: confirmed})
	}
	for len(t.history) > 1 && now.Sub(t.history[1].at) >= bulkLoadLagTarget {
		t.history = t.history[1:]
	}
	base := t.history[0]
	elapsed := max(now.Sub(base.at), bulkLoadLagTarget)
	return int64(float64(max(0, confirmed-base.etag)) * float64(bulkLoadLagTarget) / float64(elapsed))
}

// markStalled stops counting the links that lack changes up to lastEtag and have not acknowledged
// anything for bulkLoadStallTimeout, as when the other node's disk is full. They count again after
// their next acknowledgement.
func (s *Set) markStalled(lastEtag int64) {
	now := s.opts.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.links {
		l.updateState(func(st *LinkState) {
			if max(st.DurableEtag, l.drainedEtag) < lastEtag && now.Sub(l.throttle.ackedAt) >= bulkLoadStallTimeout {
				l.throttle.stalled = true
			}
		})
	}
}
