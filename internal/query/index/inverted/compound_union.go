package inverted

import (
	"cmp"
	"math/bits"
	"slices"
)

// planCompounds returns the plan for a search or, for a sorted disjunction on several fields, one
// plan for each operand. It returns nil if no compounds can serve the search.
func (s *searcher) planCompounds(q Query, order ordering) ([]*compoundPlan, error) {
	if plan, err := s.planCompound(q, order); plan != nil || err != nil {
		return []*compoundPlan{plan}, err
	}
	or, _ := q.(Or)
	if len(or.Terms) > unionOperandsMax {
		return nil, nil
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

// countUnion counts the rows that match any of the plans, by the inclusion-exclusion principle:
// |A ∪ B| = |A| + |B| − |A ∩ B|. Each intersection is a search that may get a compound of its own.
func (c *compoundSearch) countUnion() (total int, err error) {
	for _, plan := range c.plans {
		if plan.total, err = c.countMatches(plan); err != nil {
			return 0, err
		}
		total += plan.total
	}
	// A conjunction is cheapest with its rarest operand first.
	slices.SortFunc(c.plans, func(a, b *compoundPlan) int { return cmp.Compare(a.total, b.total) })
	for subset := uint(1); subset < 1<<len(c.plans); subset++ {
		if bits.OnesCount(subset) == 1 {
			continue
		}
		var q And
		sign := -1
		for i, plan := range c.plans {
			if subset&(1<<i) != 0 {
				q.Terms = append(q.Terms, plan.query)
				sign = -sign
			}
		}
		common, err := c.run(&Request{Query: q, Order: c.request.Order, KeepDuplicates: true})
		if err != nil {
			return 0, err
		}
		total += sign * common.Total
	}
	return total, nil
}
