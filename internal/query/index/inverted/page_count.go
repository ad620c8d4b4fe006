package inverted

import (
	"cmp"
	"slices"
)

// A summand is a conjunction whose matches are added to a total, or subtracted from it.
type summand struct {
	conjuncts []*condition
	sign      int
}

// expandCount rewrites a conjunction as a sum of conjunctions without "or" and "not", by the rules
// |P ∧ ¬X| = |P| − |P ∧ X| and |P ∧ (A ∨ B)| = |P ∧ A| + |P ∧ B| − |P ∧ A ∧ B|. It returns nil if that takes
// more than summandsMax.
func expandCount(conjuncts []*condition) []summand {
	sum := []summand{{conjuncts, 1}}
	for i := 0; i < len(sum); {
		s := sum[i]
		k := slices.IndexFunc(s.conjuncts, func(c *condition) bool { return c.kind == anyOf || c.kind == negation })
		if k < 0 {
			i++
			continue
		}
		replaced := func(sign int, by ...*condition) summand {
			others := slices.Concat(s.conjuncts[:k], s.conjuncts[k+1:])
			for _, c := range by {
				others = append(others, c.conjuncts()...)
			}
			return summand{others, sign * s.sign}
		}
		switch x := s.conjuncts[k].operands; len(x) {
		case 1:
			sum = slices.Replace(sum, i, i+1, replaced(1), replaced(-1, x...))
		case 2:
			sum = slices.Replace(sum, i, i+1, replaced(1, x[0]), replaced(1, x[1]), replaced(-1, x...))
		default:
			return nil
		}
		if len(sum) > summandsMax {
			return nil
		}
	}
	return sum
}

// count returns the number of matches, or UnknownTotal if only the set of all matches can tell.
func (s *pageSearch) count() (total int) {
	if len(s.sources) == 1 && s.isExact() {
		return s.countKeys(s.sources[0])
	}
	sum := expandCount(s.cond.conjuncts())
	var counters []func() int
	var missing []*compoundPlan
	for _, part := range sum {
		switch counter, plan := s.newCounter(part.conjuncts, len(sum) > 1); {
		case counter != nil:
			counters = append(counters, counter)
		case plan != nil:
			missing = append(missing, plan)
		default:
			return UnknownTotal
		}
	}
	if s.missing = append(s.missing, missing...); sum == nil || missing != nil {
		return UnknownTotal
	}
	for i, counter := range counters {
		total += sum[i].sign * counter()
	}
	return total
}

// newCounter returns a cheap way to count the matches of a conjunction. Without one, it returns the plan of the
// compound that would provide it, or nil.
func (s *pageSearch) newCounter(conjuncts []*condition, isPartial bool) (func() int, *compoundPlan) {
	if len(conjuncts) == 0 {
		return s.RowCount, nil
	}
	if c := conjuncts[0]; len(conjuncts) == 1 && c.terms != nil && !c.isMultiValued {
		return func() int { return s.countTerms(c, c.terms) }, nil
	}
	plan := s.planExact(conjuncts)
	if plan != nil && s.open(plan) {
		return func() int { return s.countKeys(plan) }, nil
	}
	rare := slices.IndexFunc(conjuncts, func(c *condition) bool {
		return isPartial && c.kind == equality && s.estimate(c).share*float64(s.RowCount()) <= float64(s.probedRowsMax())
	})
	if rare < 0 {
		return nil, plan
	}
	return func() int {
		before := s.spent()
		rows, err := s.evalQuery(conjuncts[rare].query)
		for i := 0; i < len(conjuncts) && rows.count > 0 && err == nil; i++ {
			if i != rare {
				rows, err = s.filterRows(rows, conjuncts[i].query)
			}
		}
		if s.fail(err); plan != nil {
			s.recordDemand(plan, s.spent()-before)
		}
		return rows.count
	}, nil
}

// planExact returns the plan that has exactly the matches of a conjunction, in any order, or nil.
func (s *pageSearch) planExact(conjuncts []*condition) *compoundPlan {
	lastField := s.sortField
	if i := slices.IndexFunc(conjuncts, func(c *condition) bool { return c.kind == termInterval }); i >= 0 {
		lastField = conjuncts[i].field
	}
	if lastField == nil {
		return nil
	}
	if plan := s.planCompound(conjuncts, lastField, ""); len(plan.rest) == 0 {
		return plan
	}
	return nil
}

// countKeys returns the number of keys in the ranges of an open plan. The total of one term is cached.
func (p *planner) countKeys(plan *compoundPlan) (total int) {
	var cacheKey []byte
	if !plan.hasRange && len(plan.equalities) == 1 && len(plan.prefixes) == 1 {
		cacheKey = fieldKey(plan.equalities[0].field.number, plan.prefixes[0])
		if total, ok := p.totalCache.get(cacheKey, p.snapshotNo); ok {
			return total
		}
	}
	for _, prefix := range plan.prefixes {
		n, err := plan.keys.Count(slices.Concat(prefix, plan.from), slices.Concat(prefix, plan.to))
		p.fail(cmp.Or(err, p.chargeBudget(lookupCost)))
		total += n
	}
	if cacheKey != nil && p.err == nil {
		p.totalCache.put(cacheKey, p.snapshotNo, total)
	}
	return total
}
