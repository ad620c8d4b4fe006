package query

import (
	"slices"

	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/expr"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// findComputedKey returns the key that has the expression v, or nil.
func (g *groupScope) findComputedKey(v rql.Value) *groupKey {
	if _, isPath := v.(*rql.Path); isPath {
		return nil
	}
	text := ""
	for i := range g.keys {
		if g.keys[i].computed == nil {
			continue
		}
		if text == "" {
			text = g.pl.canonicalText(v)
		}
		if g.keys[i].name == text {
			return &g.keys[i]
		}
	}
	return nil
}

// findIDKey returns the key that is the ID of the document in a slot other than 0, or nil.
func (g *groupScope) findIDKey(slot int) *groupKey {
	item := &g.pl.loads[slot-1]
	if item.kind == rql.Unnest {
		return nil
	}
	return g.findComputedKey(&rql.Call{Name: "id", Args: []rql.Value{&rql.Path{Segments: []rql.Segment{{Name: item.alias}}}}})
}

// substitute returns the key that has the expression v as an operand, or nil.
func (g *groupScope) substitute(v rql.Value) condition.Operand {
	if key := g.findComputedKey(v); key != nil {
		return new(binding.Named(key.name))
	}
	return nil
}

// computedColumn returns the expression of the column that v names, or nil.
func (g *groupScope) computedColumn(v rql.Value) rql.Value {
	path, ok := v.(*rql.Path)
	if !ok || len(path.Segments) > 1 || g.isInColumn || !rql.IsComputed(g.columns[path.Text()]) {
		return nil
	}
	return g.columns[path.Text()]
}

// compileColumn compiles the expression of a column, once for all of its uses.
func (g *groupScope) compileColumn(v rql.Value) *expr.Expr {
	if g.compiled[v] == nil {
		g.isInColumn = true
		g.compiled[v] = g.pl.compileExpression(v, g.pl.operandBinder(binding.Output))
		g.isInColumn = false
	}
	return g.compiled[v]
}

// addAggregatesOf adds the aggregates inside the columns, the having clause and the order of q.
func (g *groupScope) addAggregatesOf(q *rql.Query, order []orderTerm) {
	add := func(v rql.Value) { g.bind(v, binding.Search) }
	rql.InspectOperands(q.Having, add)
	for _, term := range order {
		rql.InspectFields(term.By, add)
	}
	if q.Select == nil {
		return
	}
	for _, item := range q.Select.Items {
		if v, ok := item.Value.(rql.Value); ok && !rql.IsField(v) {
			rql.InspectFields(v, add)
		}
	}
}

// findSourceIDKey returns the key that makes all rows of a group have the same source document, or nil.
// The entries of a named index can differ for one document.
func (g *groupScope) findSourceIDKey() *groupKey {
	for i := range g.keys {
		if key := &g.keys[i]; rql.IsCall(key.computed, "id") && !g.pl.namesIndex {
			if f, ok := g.pl.scope.BindID(key.computed.(*rql.Call)); ok && f.Slot == 0 {
				return key
			}
		}
	}
	return nil
}

// selectsTotals reports whether q has aggregates without group by.
func selectsTotals(q *rql.Query) bool {
	if len(q.GroupBy) > 0 || hasSummaries(q.Select) && q.Having == nil {
		return false
	}
	return q.Having != nil || q.Select != nil && slices.ContainsFunc(q.Select.Items, func(item rql.SelectItem) bool {
		return rql.IsAggregate(item.Value) || rql.IsComputed(item.Value) && rql.ContainsValue(item.Value, rql.IsAggregate)
	})
}

// checkTotals rejects the clauses that make no sense for one result.
func (pl *planner) checkTotals(q *rql.Query) {
	includesData := slices.ContainsFunc(q.Include, func(item rql.Include) bool {
		_, isTimings := item.(*rql.IncludeTimings)
		return !isTimings
	})
	switch {
	case q.Select == nil || q.Select.Items == nil:
		pl.reject(q.Having.Position(), "having requires group by or aggregates", "test documents with where")
	case len(q.OrderBy) > 0 || includesData || q.Select.Distinct:
		pl.reject(q.Select.Pos, "aggregates without group by return one result, and do not support order by, distinct or include",
			"remove the clause, or add group by")
	}
}
