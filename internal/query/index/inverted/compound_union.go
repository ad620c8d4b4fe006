package inverted

import (
	"cmp"
	"slices"
)

// planCompounds returns the plan for a search or, for a sorted disjunction on several fields, one
// plan for each operand. It returns nil if no compounds can serve the search.
func (s *searcher) planCompounds(req *Request, order ordering) ([]*compoundPlan, error) {
	if plan, err := s.planCompound(req.Query, order); plan != nil || err != nil {
		return []*compoundPlan{plan}, err
	}
	or, _ := req.Query.(Or)
	if len(or.Terms) < 2 || len(or.Terms) > unionOperandsMax {
		return nil, nil
	}
	if !req.SkipTotal {
		// The total needs a compound for each subset of the operands. That pays off only for two.
		if len(or.Terms) > 2 {
			return nil, nil
		}
		if common, err := s.planCompound(And(or), order); common == nil {
			return nil, err
		}
	}
	var plans []*compoundPlan
	for _, operand := range or.Terms {
		plan, err := s.planCompound(operand, order)
		if plan == nil || !plan.isSorted {
			return nil, err
		}
		plans = append(plans, plan)
	}
	return plans, nil
}

// countUnion counts the rows that match any of the plans, of which there are one or two:
// |A ∪ B| = |A| + |B| − |A ∩ B|. The intersection is a search that may get a compound of its own.
func (c *compoundSearch) countUnion() (total int, err error) {
	for _, plan := range c.plans {
		if plan.total, err = c.countMatches(plan); err != nil {
			return 0, err
		}
		total += plan.total
	}
	if len(c.plans) == 1 {
		return total, nil
	}
	// A conjunction is cheapest with its rarest operand first.
	slices.SortFunc(c.plans, func(a, b *compoundPlan) int { return cmp.Compare(a.total, b.total) })
	both := And{Terms: []Query{c.plans[0].query, c.plans[1].query}}
	common, err := c.run(&Request{Query: both, Order: c.request.Order, KeepDuplicates: true})
	if err != nil {
		return 0, err
	}
	return total - common.Total, nil
}
