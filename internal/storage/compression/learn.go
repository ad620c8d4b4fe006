package compression

import (
	"github.com/rookerydb/rookery/internal/storage"
)

// candidateFor returns the trained dictionary that is waiting to replace current, or nil.
//
// A candidate is kept until it is known to be committed, because the transaction that registers it
// may be rolled back.
func (s *Service) candidateFor(name string, current uint32) *candidate {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.ready[name]; c != nil && c.replaces == current {
		return c
	}
	return nil
}

// expectedRatio returns the compression ratio expected of name's current dictionary, or 1 if there
// is none.
func (s *Service) ratioOf(tx storage.Tx, name string, current uint32) (float64, error) {
	if current == 0 {
		return 1, nil
	}
	s.mu.Lock()
	w := s.names[name]
	s.mu.Unlock()
	if w != nil && w.current == current {
		return w.promised, nil
	}
	d, _, err := dictionaryIn(tx, current)
	return d.Ratio, err
}

// wantsSamples reports whether a session should collect samples for name.
func (s *Service) wantsSamples(name string, current uint32) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := s.watchLocked(name)
	if w == nil || w.current != current {
		return false // the monitor switches dictionaries only after a commit
	}
	s.startCollectingLocked(w)
	return w.collecting
}

// monitorLocked returns the monitor for name, creating it if necessary. It returns nil if there are
// too many names or the service is closed.
func (s *Service) watchLocked(name string) *watch {
	w := s.names[name]
	if w == nil && len(s.names) < namesMax && !s.background.isStopped() {
		w = &watch{promised: 1}
		s.names[name] = w
	}
	return w
}

// startCollectingLocked starts collecting samples for m, if m needs them and a collector slot is
// free. It takes the slots of idle collectors away.
func (s *Service) startCollectingLocked(w *watch) {
	if w.collecting || !w.wantsSamples(s.opts.RetrainBelow) {
		return
	}
	places := collectorsMax
	for _, other := range s.names {
		if !other.collecting {
			continue
		}
		if places--; s.offered-other.fed > collectorIdleValues {
			other.stopCollecting()
			places++
		}
	}
	if places > 0 {
		w.collecting, w.fed = true, s.offered
	}
}

// learn merges the statistics and samples of a session whose transaction has committed.
func (s *Service) learn(session *Session) {
	tx, err := s.opts.Env.Read()
	if err != nil {
		return // the environment was closed in the meantime
	}
	defer tx.Close()
	if tx.ID() < session.id {
		return // despite the caller's claim, the transaction was rolled back or empty
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	due := false
	for _, l := range session.lanes {
		s.counts.values += uint64(l.values)
		s.counts.rawBytes += uint64(l.raw)
		s.counts.storedBytes += uint64(l.stored)
		s.offered += uint64(l.values)
		s.forgetCommittedLocked(tx, l.name)
		w := s.watchLocked(l.name)
		if w == nil {
			continue
		}
		w.use(l.current, l.ratio)
		w.see(l)
		s.startCollectingLocked(w)
		if w.collecting && l.samples.seen > 0 {
			w.samples.merge(&l.samples, &session.chance)
			w.fed = s.offered
		}
		due = due || w.due(s.opts.TrainAfterValues)
	}
	if due {
		s.trainSoon()
	}
}

// dropStaleCandidateLocked drops name's candidate once the committed state has a different current
// dictionary than the one it was meant to replace.
func (s *Service) forgetCommittedLocked(tx storage.Tx, name string) {
	c := s.ready[name]
	if c == nil {
		return
	}
	if current, err := currentIn(tx, name); err == nil && current != c.replaces {
		delete(s.ready, name)
	}
}
