package inverted

import (
	"cmp"
	"slices"
)

// A negation is a query of the form "P and not X", in which X is an equality or a list. Its total is
// |P| − |P and X|, and its page consists of the first rows of P that fail X. Both parts are searches
// of their own, which may get compounds.
type negation struct {
	positive []Query // the operands of P
	excluded []equality
}

// searchNegation runs req as a negation. It returns nil if req has another form, or if its parts
// would be no cheaper than the whole.
func (s *searcher) searchNegation(req *Request, order ordering) (*Result, error) {
	p := s.newPlanner(nil)
	var n negation
	if req.ExpectedHits > shortPageHitsMax || !n.addOperand(&p, req.Query) || len(n.excluded) == 0 || p.err != nil {
		return nil, p.err
	}
	parts := []Request{{Query: And{Terms: n.positive}, SkipTotal: req.SkipTotal, ExpectedHits: req.ExpectedHits}}
	if len(n.positive) == 0 {
		parts[0].Query = All{}
	}
	if !req.SkipTotal {
		if len(n.excluded) > 1 {
			return nil, nil
		}
		parts = append(parts, Request{Query: And{Terms: append(slices.Clip(n.positive), n.excluded[0].query)}})
	}
	for _, part := range parts {
		if plan, err := s.planCompound(part.Query, order); plan == nil || !plan.isSorted {
			return nil, err
		}
	}

	results := make([]*Result, len(parts))
	// P runs last, because a search reports all that is spent until its rows have been read.
	for i, part := range slices.Backward(parts) {
		part.Order, part.KeepDuplicates = req.Order, true
		var err error
		if results[i], err = s.run(&part); err != nil {
			return nil, err
		}
	}
	total := UnknownTotal
	if !req.SkipTotal {
		total = results[0].Total - results[1].Total
	}
	return s.newLazyResult(req, order, total, func(yield func(uint32) bool) error {
		if total == 0 {
			return nil
		}
		return s.filterCandidates(results[0].sortedRows, n.newPredicate(), candidateRecordsMax, yield)
	})
}

// addOperand adds an operand of the conjunction, and reports whether n supports it.
func (n *negation) addOperand(p *planner, q Query) bool {
	switch q := q.(type) {
	case nil, All:
		return true
	case And:
		return !slices.ContainsFunc(q.Terms, func(q Query) bool { return !n.addOperand(p, q) })
	case Not:
		e, ok := p.newEquality(q.Term)
		n.excluded = append(n.excluded, e)
		return ok
	case Exists: // RQL's != includes this condition, which has no effect if every row has the field.
		f := p.plainField(q.Field)
		if f == nil {
			return false
		}
		rows, err := p.countPostings(postingKeyPrefix(metaField, metaTerm(markPresent, f.number)))
		p.err = cmp.Or(p.err, err)
		return rows == p.RowCount()
	}
	n.positive = append(n.positive, q)
	return true
}

// newPredicate returns the predicate that a record has none of the excluded terms.
func (n *negation) newPredicate() predicate {
	var tests []predicate
	for _, e := range n.excluded {
		tests = append(tests, e.newPredicate())
	}
	return func(r *record) (bool, error) {
		for _, test := range tests {
			if isExcluded, err := test(r); isExcluded || err != nil {
				return false, err
			}
		}
		return true, nil
	}
}
