package index

import (
	"time"
)

// ObsoleteAutoIndexes returns the auto-indexes that are no longer needed: another index has served
// all of their queries for a while, or they have not been queried for a long time although other
// indexes have, or not again during their probation.
//
// Their definitions are in the database record, so the caller must propose their
// removal to the cluster. The caller should call ObsoleteAutoIndexes again after the returned
// duration, or earlier if BuiltSignal fires.
func (s *Set) ObsoleteAutoIndexes() (names []string, next time.Duration) {
	next = idleAfter
	now := s.opts.Now()
	indexes := s.list.Load().all
	for _, x := range indexes {
		a := x.sharedAutoDefinition()
		if a == nil || x.isReplacement.Load() {
			continue
		}
		if x.idleDuration() >= deleteUnusedAfter {
			names = append(names, a.Name)
			continue
		}
		if left, ok := x.probationLeft(now); ok && left <= 0 {
			s.failedProbation.Store(a.Name, true)
			names = append(names, a.Name)
			continue
		} else if ok {
			next = min(next, left)
		}
		if since, ok := x.supersededSince(indexes); ok {
			if remaining := supersededGrace - now.Sub(since); remaining > 0 {
				next = min(next, remaining)
			} else {
				names = append(names, a.Name)
			}
		}
	}
	return names, next
}

// supersededSince returns the time since which another auto-index has served all queries that x
// serves.
func (x *Index) supersededSince(indexes []*Index) (since time.Time, ok bool) {
	a := x.spec.Load().automatic
	for _, other := range indexes {
		wider := other.sharedAutoDefinition()
		if wider == nil || other == x || other.IsTemporary() || other.isReplacement.Load() || !a.supersededBy(wider) {
			continue
		}
		if other.isOnProbation() && !x.isOnProbation() { // It may be dropped soon.
			continue
		}
		if status, _ := other.currentStatus(); status.initialBuildDone && status.err == nil && (!ok || status.builtAt.Before(since)) {
			since, ok = status.builtAt, true
		}
	}
	return since, ok
}

// BuiltSignal returns a channel that is signaled when an index finishes its initial build, which
// may soon make others obsolete. It is also signaled whenever the list of indexes changes.
func (s *Set) BuiltSignal() <-chan struct{} { return s.builtCh }
