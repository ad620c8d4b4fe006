package query

import (
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/lint"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// join is the plan of a join clause. The terms of its condition are divided among the fields.
type join struct {
	collection string
	// ids is the other side of an equality with the ID of the joined document. If it is nil, the documents
	// are found in a hash table instead.
	ids condition.Operand
	// inner and outer hold the sides of the other equalities between the joined document and earlier slots.
	inner, outer []joinKey
	own          *filter // the terms on the joined document alone, if there is a hash table
	rest         *filter
}

// joinKey is one side of an equality.
type joinKey struct {
	condition.Operand
	isExact bool
}

// planJoin plans the condition of the join that fills the last slot so far.
func (pl *planner) planJoin(j *join, item *rql.LoadItem) {
	slot := len(pl.loads)
	var own, rest []rql.Condition
	for _, term := range splitExact(nil, item.On) {
		rql.Inspect(term, pl.checkRightFields)
		switch slots := pl.slotsOfCondition(term); {
		case pl.planJoinEquality(j, term):
		case slots.first == slot:
			own = append(own, term)
		default:
			rest = append(rest, term)
		}
	}
	if j.ids == nil && j.inner == nil {
		pl.reject(item.On.Position(), "a join needs an equality between "+item.Alias+" and an earlier alias",
			"write it as in join Companies as c on id(c) = o.Company, and add other conditions with and")
	}
	if j.ids != nil {
		own, rest = nil, append(own, rest...)
	}
	j.own = pl.planFilter(rql.Conjoin(own), binding.Filter, nil)
	j.rest = pl.planFilter(rql.Conjoin(rest), binding.Filter, nil)
}

// splitExact is like rql.AppendConjuncts, but also splits inside exact().
func splitExact(dst []rql.Condition, c rql.Condition) []rql.Condition {
	for _, term := range rql.AppendConjuncts(nil, c) {
		exact, ok := term.(*rql.Exact)
		if !ok {
			dst = append(dst, term)
			continue
		}
		for _, inner := range rql.AppendConjuncts(nil, exact.Term) {
			dst = append(dst, &rql.Exact{Pos: exact.Pos, Term: inner})
		}
	}
	return dst
}

// planJoinEquality adds term to j if it is an equality between the last slot and earlier ones.
func (pl *planner) planJoinEquality(j *join, term rql.Condition) (ok bool) {
	exact, isExact := term.(*rql.Exact)
	if isExact {
		term = exact.Term
	}
	c, ok := term.(*rql.Compare)
	if !ok || c.Op != rql.Equal {
		return false
	}
	slot, inner, outer := len(pl.loads), c.Left, c.Right
	if pl.slotsOf(inner).first != slot {
		inner, outer = outer, inner
	}
	if last := pl.slotsOf(outer).last; pl.slotsOf(inner).first != slot || last < 0 || last >= slot {
		return false
	}
	if rql.IsCall(inner, "id") && j.ids == nil {
		j.ids = pl.joinOperand(outer)
		if f, ok := j.ids.(*binding.Field); ok {
			pl.linter.AddUse(lint.JoinID, f, "")
		}
		return true
	}
	j.inner = append(j.inner, joinKey{pl.joinOperand(inner), isExact})
	j.outer = append(j.outer, joinKey{pl.joinOperand(outer), isExact})
	return true
}

func (pl *planner) joinOperand(v rql.Value) condition.Operand {
	if _, isPath := v.(*rql.Path); !isPath {
		return pl.compileExpression(v, pl.operandBinder(binding.Filter))
	}
	f, err := pl.bindOperand(v, binding.Filter)
	if err != nil {
		pl.fail(err)
		return &binding.Field{}
	}
	return f
}

// slotRange holds the first and the last slot that something reads. It is noSlots for a constant.
type slotRange struct{ first, last int }

var noSlots = slotRange{first: math.MaxInt, last: -1}

func (pl *planner) slotsOf(v rql.Value) slotRange {
	return pl.slotsOfCondition(&rql.IsNull{Operand: v})
}

func (pl *planner) slotsOfCondition(c rql.Condition) slotRange {
	slots := noSlots
	add := func(slot int) { slots = slotRange{min(slots.first, slot), max(slots.last, slot)} }
	rql.WalkOperands(c, func(v rql.Value) bool {
		switch v := v.(type) {
		case *rql.Path:
			add(pl.scope.Bind(v, binding.Filter).Slot)
		case *rql.Call:
			if v.IsDeclared { // A script sees all aliases.
				add(len(pl.loads))
			}
			if v.IsDeclared || v.Name == "score" || v.Name == "id" && len(v.Args) == 0 {
				add(0)
			}
		}
		return true
	})
	return slots
}

// checkAliasOrder rejects the use of a later alias in the first of items, if either is a join or an
// unnest clause. It would be read as a field.
func (pl *planner) checkAliasOrder(items []rql.LoadItem) {
	check := func(v rql.Value) bool {
		p, ok := v.(*rql.Path)
		if ok && len(p.Segments) > 1 && slices.ContainsFunc(items[1:], func(later rql.LoadItem) bool {
			return later.Alias == p.Segments[0].Name && (later.Kind != rql.Load || items[0].Kind != rql.Load)
		}) {
			pl.reject(p.Pos, "the alias "+p.Segments[0].Name+" is defined later",
				"load, unnest and join run in the order in which they are written")
		}
		return true
	}
	rql.WalkOperands(items[0].On, check)
	if items[0].Path != nil {
		check(items[0].Path)
	}
}

// checkJoins rejects the clauses that cannot be combined with join or unnest.
func (pl *planner) checkJoins(q *rql.Query) {
	switch first := q.FirstJoin(); {
	case first == nil:
	case q.Update != nil:
		pl.fail(CheckChangesDocuments(q))
	case q.Select == nil || q.Select.All:
		pl.reject(first.Pos, first.Kind.String()+" requires a select clause that names its columns",
			"add one, as in select id(), "+first.Alias)
	case hasSummaries(q.Select):
		pl.reject(first.Pos, "facets and suggestions do not support "+first.Kind.String(), "use group by")
	}
}

// CheckChangesDocuments returns an *InvalidError if q has clauses that a delete or a patch must not have.
func CheckChangesDocuments(q *rql.Query) error {
	if first := q.FirstJoin(); first != nil {
		return &InvalidError{
			Pos: first.Pos, What: "a delete or a patch cannot use " + first.Kind.String(),
			Hint: "test related documents with load, and items with any()",
		}
	}
	return nil
}

// planStages moves each term of residual before the first item of p.loads that it does not need. It
// returns the terms that need all of them.
func (pl *planner) planStages(p *Plan, residual rql.Condition) rql.Condition {
	terms := make([][]rql.Condition, len(pl.loads)+1)
	for _, term := range rql.AppendConjuncts(nil, residual) {
		stage := max(pl.slotsOfCondition(term).last, 0)
		terms[stage] = append(terms[stage], term)
	}
	for i := range pl.loads {
		p.stages = append(p.stages, pl.planFilter(rql.Conjoin(terms[i]), binding.Search, nil))
	}
	return rql.Conjoin(terms[len(pl.loads)])
}
