package index

import (
	"cmp"
	"fmt"
)

// Find returns the auto-index that serves a query with the requirements n. If there is none,
// missing is the definition to create, which also serves earlier queries.
//
// An index that has not finished its initial build is returned only if no other index qualifies. A
// caller that needs non-stale results waits for it.
func (s *Set) Find(n Need) (x *Index, missing *Automatic) {
	all := s.list.Load().all
	if x = covering(all, n); x != nil {
		return x, nil
	}
	var others []*Automatic
	for _, x := range all {
		if a := x.decided(); a != nil {
			others = append(others, a)
		}
	}
	return nil, widened(n, others)
}

// Covering is like Find for callers that do not create indexes. It returns nil if no index
// qualifies.
func (s *Set) Covering(n Need) *Index { return covering(s.list.Load().all, n) }

func covering(all []*Index, n Need) (best *Index) {
	for _, x := range all {
		if a := x.decided(); a != nil && a.Covers(n) == "" && (best == nil || compareFit(x, best) > 0) {
			best = x
		}
	}
	return best
}

// compareSuitability returns a positive number if a is the better choice. It prefers an index that
// is healthy and fully built, and then the one with more fields, which will outlive the other.
func compareFit(a, b *Index) int {
	rank := func(x *Index) int {
		now, _ := x.standingNow()
		switch {
		case now.err != nil:
			return 0
		case !now.built:
			return 1
		}
		return 2
	}
	fields := func(x *Index) int { return len(x.spec.Load().automatic.Need.Fields) }
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(fields(a), fields(b)), cmp.Compare(b.Name(), a.Name()))
}

// Explanation says why an index was or was not chosen.
type Explanation struct{ Index, Reason string }

// Explain reports, for each auto-index of the collection, why it is or is not chosen for a query
// with the requirements n.
func (s *Set) Explain(n Need) []Explanation {
	chosen := s.Covering(n)
	list := []Explanation{}
	for _, x := range s.list.Load().all {
		a := x.decided()
		if a == nil || key(a.Need.Collection) != key(n.Collection) {
			continue
		}
		why := a.Covers(n)
		switch {
		case x == chosen:
			why = "it covers the query"
		case why == "":
			why = fmt.Sprintf("%s is a better match: it covers more fields or is more up to date", chosen.Name())
		}
		list = append(list, Explanation{Index: x.shownName(), Reason: why})
	}
	return list
}
