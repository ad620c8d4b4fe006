package index

import (
	"cmp"
	"fmt"
)

// Find returns the auto-index that serves a query with the requirements req. If there is none,
// Find returns the definition to create, which includes the fields of the existing auto-indexes
// that it will replace.
//
// An index that has not finished its initial build is returned only if no other index qualifies. A
// caller that needs non-stale results waits for it.
func (s *Set) Find(req Requirements) (x *Index, missing *AutoDefinition) {
	indexes := s.list.Load().all
	if x = findCovering(indexes, req); x != nil {
		return x, nil
	}
	var others []*AutoDefinition
	for _, x := range indexes {
		if a := x.sharedAutoDefinition(); a != nil {
			others = append(others, a)
		}
	}
	missing = mergeAutoDefinitions(req, others)
	missing.Archived = s.opts.Defaults.AutoArchived
	return nil, missing
}

// FindCovering is like Find for callers that do not create indexes. It returns nil if no index
// qualifies.
func (s *Set) FindCovering(req Requirements) *Index { return findCovering(s.list.Load().all, req) }

func findCovering(indexes []*Index, req Requirements) (best *Index) {
	for _, x := range indexes {
		if a := x.sharedAutoDefinition(); a != nil && a.MismatchReason(req) == "" && (best == nil || compareSuitability(x, best) > 0) {
			best = x
		}
	}
	return best
}

// compareSuitability returns a positive number if its first argument is the better choice for a
// query. It prefers an index that is healthy and fully built, then the one with more fields,
// because a narrower index is removed once a wider one supersedes it, and then the first by name.
func compareSuitability(a, b *Index) int {
	rank := func(x *Index) int {
		status, _ := x.currentStatus()
		switch {
		case status.err != nil:
			return 0
		case !status.initialBuildDone:
			return 1
		}
		return 2
	}
	fields := func(x *Index) int { return len(x.spec.Load().automatic.Requirements.Fields) }
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(fields(a), fields(b)), cmp.Compare(b.Name(), a.Name()))
}

// Explanation gives the reason why an index was or was not chosen.
type Explanation struct{ Index, Reason string }

// Explain reports, for each auto-index of the collection, why it is or is not chosen for a query
// with the requirements req.
func (s *Set) Explain(req Requirements) []Explanation {
	chosen := s.FindCovering(req)
	list := []Explanation{}
	for _, x := range s.list.Load().all {
		a := x.sharedAutoDefinition()
		if a == nil || foldName(a.Requirements.Collection) != foldName(req.Collection) {
			continue
		}
		reason := a.MismatchReason(req)
		switch {
		case x == chosen:
			reason = "it covers the query"
		case reason == "":
			reason = fmt.Sprintf("%s is a better match: it covers more fields or is more up to date", chosen.Name())
		}
		list = append(list, Explanation{Index: x.listedName(), Reason: reason})
	}
	return list
}
