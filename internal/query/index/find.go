package index

import (
	"cmp"
	"fmt"
)

// Find returns the automatic index that answers what a query needs. Without one, missing is the definition to create: it serves the queries before as well.
//
// An index that has not had all documents yet is returned only when no other answers: whoever wants fresh answers waits for it.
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

// Covering is Find for those who create no index: nil if none answers.
func (s *Set) Covering(n Need) *Index { return covering(s.list.Load().all, n) }

func covering(all []*Index, n Need) (best *Index) {
	for _, x := range all {
		if a := x.decided(); a != nil && a.Covers(n) == "" && (best == nil || compareFit(x, best) > 0) {
			best = x
		}
	}
	return best
}

// compareFit puts the index behind that answers better: one that works and has all documents, then the one with more fields, which will be the one that stays.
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

// Explanation says why an index was not chosen.
type Explanation struct{ Index, Reason string }

// Explain says for each automatic index of the collection why it does not answer what a query needs, or answers it.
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
