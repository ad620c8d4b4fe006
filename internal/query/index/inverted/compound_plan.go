package inverted

import (
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/rankedset"
)

// A compoundPlan describes ranges of a compound's keys. They hold the rows that satisfy some operands of a
// conjunction: its equalities, and its intervals on the sort field.
type compoundPlan struct {
	id         compoundID
	equalities []*condition
	rest       []*condition // the operands that the ranges do not ensure
	hasRange   bool

	prefixes [][]byte // each combination of the equalities' terms
	from, to []byte   // after a prefix, the key of a match continues within [from, to)

	keys   rankedset.Set
	isOpen bool // the compound can be used, and keys is set
}

// planCompound returns the plan that ensures as many conjuncts as possible. No row may have several terms in
// sortField. Unless existing is empty, the plan has only equalities on its fields.
func (p *planner) planCompound(conjuncts []*condition, sortField *Field, existing compoundID) *compoundPlan {
	plan := &compoundPlan{from: []byte{markNull}, to: []byte{markText + 1}, prefixes: [][]byte{nil}}
	rangesMax := compoundRangesMax
	hasInterval := slices.ContainsFunc(conjuncts, func(c *condition) bool { return c.kind == termInterval })
	if !hasInterval && p.RowCount() < longListRowsMin {
		rangesMax = compoundListMax
	}
	for _, c := range conjuncts {
		switch {
		case c.kind == termInterval && c.field == sortField:
			plan.restrict(c.from, c.to)
		case plan.canAdd(c) && len(c.terms) <= rangesMax && (existing == "" || existing.hasEquality(c.field)):
			plan.equalities = append(plan.equalities, c)
			rangesMax /= max(len(c.terms), 1)
		default:
			plan.rest = append(plan.rest, c)
		}
	}
	slices.SortFunc(plan.equalities, func(a, b *condition) int { return cmp.Compare(a.field.number, b.field.number) })
	for _, e := range plan.equalities {
		plan.id = plan.id.with(e.field)
		plan.prefixes = crossProduct(plan.prefixes, e.terms)
	}
	plan.id = plan.id.with(sortField)
	return plan
}

func (plan *compoundPlan) restrict(from, to []byte) {
	plan.from, plan.to, plan.hasRange = maxKey(plan.from, from), minKey(plan.to, to), true
}

// canAdd reports whether c can be another equality of the plan.
func (plan *compoundPlan) canAdd(c *condition) bool {
	// A row with two of the terms would be counted twice.
	return c.kind == equality && !c.isMultiValued && len(plan.equalities) < compoundFieldsMax-1 &&
		!slices.ContainsFunc(plan.equalities, func(other *condition) bool { return other.field == c.field })
}

// open reports whether the compound of plan can be used, and prepares plan for that.
func (p *planner) open(plan *compoundPlan) bool {
	compounds, _ := p.tx.Tree(compoundsName)
	resumeAt, exists, err := compounds.Get([]byte(plan.id))
	if p.fail(err); !exists || len(resumeAt) > 0 {
		return false
	}
	plan.keys = plan.id.open(p.tx)
	p.tuner.recordUse(plan.id) // even if it is unusable now, so that it is not built again and again
	key, err := plan.keys.Iterate(nil, []byte{markUnsupported + 1}, false).Next()
	p.fail(err)
	plan.isOpen = key == nil
	return plan.isOpen
}

// openSubstitute returns the open plan with the fewest rows whose compound has only some of the equalities, or
// nil if there is none.
func (p *planner) openSubstitute(conjuncts []*condition, sortField *Field) (best *compoundPlan) {
	compounds, err := loadCompounds(p.tx)
	p.fail(err)
	for _, c := range compounds {
		if last := c.id.fieldCount() - 1; last == 0 || c.id.field(last) != sortField.number || !c.isComplete() {
			continue
		}
		plan := p.planCompound(conjuncts, sortField, c.id)
		if plan.id == c.id && (best == nil || p.shareOf(plan) < p.shareOf(best)) {
			best = plan
		}
	}
	if best == nil || !p.open(best) {
		return nil
	}
	return best
}

// shareOf estimates the share of the rows that satisfy the equalities of plan.
func (p *planner) shareOf(plan *compoundPlan) float64 {
	return p.shareWithin(&condition{kind: allOf, operands: plan.equalities}, nil)
}
