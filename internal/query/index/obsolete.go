package index

import (
	"time"
)

// Obsolete returns the automatic indexes that are not needed any more: another one has served all that they do for a while, or nobody has asked them for long although others
// were asked. The cluster has to remove them, as it has made them. next is when to look again, unless Built tells earlier.
func (s *Set) Obsolete() (names []string, next time.Duration) {
	next = idleAfter
	now := s.o.Now()
	all := s.list.Load().all
	for _, x := range all {
		a := x.decided()
		if a == nil || x.replaces.Load() {
			continue
		}
		if x.idleFor() >= deletedAfter {
			names = append(names, a.Name)
			continue
		}
		if since, ok := x.supersededSince(all); ok {
			if left := supersededFor - now.Sub(since); left > 0 {
				next = min(next, left)
			} else {
				names = append(names, a.Name)
			}
		}
	}
	return names, next
}

// supersededSince returns since when another automatic index has answered all that x does.
func (x *Index) supersededSince(all []*Index) (since time.Time, ok bool) {
	a := x.spec.Load().automatic
	for _, other := range all {
		wider := other.decided()
		if wider == nil || other == x || other.IsTemporary() || other.replaces.Load() || !a.supersededBy(wider) {
			continue
		}
		if now, _ := other.standingNow(); now.built && now.err == nil && (!ok || now.builtAt.Before(since)) {
			since, ok = now.builtAt, true
		}
	}
	return since, ok
}

// Built is rung when an index has all documents for the first time, so that others may be obsolete soon.
func (s *Set) Built() <-chan struct{} { return s.ripe }
