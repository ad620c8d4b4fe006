package compression

import (
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// This file holds the Service methods that sessions call, and their helpers.

// pendingCandidate returns name's candidate if it was trained to replace dictionary currentID, and
// otherwise nil.
//
// A candidate is kept until it is known to be committed, because the transaction that registers it
// may be rolled back.
func (s *Service) pendingCandidate(name string, currentID uint32) *candidate {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.candidates[name]; c != nil && c.predecessorID == currentID {
		return c
	}
	return nil
}

// expectedRatio returns the compression ratio expected of name's current dictionary, or 1 if there
// is none.
func (s *Service) expectedRatio(tx storage.Tx, name string, current uint32) (float64, error) {
	if current == 0 {
		return 1, nil
	}
	s.mu.Lock()
	if m := s.monitors[name]; m != nil && m.dictionaryID == current {
		defer s.mu.Unlock()
		return m.expectedRatio, nil
	}
	s.mu.Unlock()
	d, _, err := loadDictionary(tx, current)
	return d.Ratio, err
}

// tryStartCollecting starts collecting samples for name if it needs a new dictionary and
// collectorsMax permits. It reports whether name is collecting, in which case the calling session
// should gather samples. current is the ID of the dictionary that the session uses for name.
func (s *Service) tryStartCollecting(name string, current uint32) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	m := s.monitorLocked(name)
	if m == nil || m.dictionaryID != current {
		return false // the monitor switches dictionaries only after a commit
	}
	s.startCollectingLocked(m)
	return m.collecting
}

// monitorLocked returns the monitor for name, creating it if necessary. It returns nil if there are
// too many names or the service is closed.
func (s *Service) monitorLocked(name string) *monitor {
	m := s.monitors[name]
	if m == nil && len(s.monitors) < namesMax && !s.background.isStopped() {
		m = &monitor{expectedRatio: 1, isCompact: zdict.IsCompactName(name)}
		s.monitors[name] = m
	}
	return m
}

// startCollectingLocked starts collecting samples for m, if m needs them and fewer than
// collectorsMax names are collecting. It first stops the collectors that have been idle for
// collectorIdleValues values.
func (s *Service) startCollectingLocked(m *monitor) {
	if m.collecting || m.isCompact || !m.wantsSamples(s.opts.RetrainThreshold) {
		return
	}
	freeSlots := collectorsMax
	for _, other := range s.monitors {
		if !other.collecting {
			continue
		}
		if freeSlots--; s.committedValues-other.lastSampledAt > collectorIdleValues {
			other.stopCollecting()
			freeSlots++
		}
	}
	if freeSlots > 0 {
		m.collecting, m.lastSampledAt = true, s.committedValues
	}
}

// mergeSession merges the statistics and samples of a session into the monitors, after
// Session.Committed. It also drops the candidates that are no longer pending, and schedules a
// training if a name now has enough samples.
func (s *Service) mergeSession(session *Session) {
	// The only error is that the environment was closed in the meantime.
	_ = s.opts.Env.View(func(tx *storage.ReadTx) error {
		s.mergeSessionAt(tx, session)
		return nil
	})
}

func (s *Service) mergeSessionAt(tx *storage.ReadTx, session *Session) {
	if tx.ID() < session.txID {
		// Session.Committed was called, but no commit took place: the transaction was empty or
		// rolled back.
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	due := false
	for _, state := range session.names {
		s.counts.values += uint64(state.values)
		s.counts.rawBytes += uint64(state.rawBytes)
		s.counts.storedBytes += uint64(state.storedBytes)
		s.committedValues += uint64(state.values)
		s.dropStaleCandidateLocked(tx, state.name)
		m := s.monitorLocked(state.name)
		if m == nil {
			continue
		}
		m.setDictionary(state.current, state.expectedRatio)
		m.observe(state)
		if last, _ := s.lastUsed.Load(state.name); state.compact != nil && last != state.compact {
			s.lastUsed.Store(state.name, state.compact)
		}
		s.startCollectingLocked(m)
		if m.collecting && state.samples.seen > 0 {
			m.samples.merge(&state.samples, &session.rng)
			m.lastSampledAt = s.committedValues
		}
		due = due || m.isTrainingDue(&s.opts) && s.candidates[state.name] == nil
	}
	if due {
		s.scheduleTraining()
	}
}

// dropStaleCandidateLocked drops name's candidate once the dictionary that it was meant to replace
// is no longer current in the committed state. Normally that is because the candidate itself has
// been committed.
func (s *Service) dropStaleCandidateLocked(tx storage.Tx, name string) {
	c := s.candidates[name]
	if c == nil {
		return
	}
	if current, err := loadCurrentID(tx, name); err == nil && current != c.predecessorID {
		delete(s.candidates, name)
	}
}
