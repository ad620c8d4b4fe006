package query

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/aggregation"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/expr"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/lint"
	"github.com/rookerydb/rookery/internal/query/numeric"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// grouping computes the groups of a query while it runs. Its results have the form of those in an auto
// map-reduce index, so the later steps treat both alike.
type grouping struct {
	input *Plan // finds the documents
	// itemFilter holds the conditions on paths that start like a key. A key through an array makes a row
	// of each item, and these conditions test that item.
	itemFilter *filter
	spec       aggregation.Spec
	// The keys of spec are pathKeys, which expand arrays, followed by computedKeys.
	pathKeys     []*groupKey
	computedKeys []*expr.Expr
	itemFields   []*binding.Field // see itemOperand
}

// isTotals reports whether p has aggregates without group by, and so returns one result.
func (p *Plan) isTotals() bool { return p.grouping != nil && len(p.grouping.spec.Keys) == 0 }

// planGrouping plans the grouping of the documents that satisfy the terms of where and filter.
func (pl *planner) planGrouping(g *groupScope, q *rql.Query, where, filter []rql.Condition, filterLimit rql.Value) *grouping {
	input := &Plan{params: pl.params.doc, loads: pl.loads, limit: limitClause{size: allRows}, isGroupingInput: true}
	plan := &grouping{input: input}
	if hasSummaries(q.Select) {
		pl.reject(q.Select.Pos, "facets and suggestions do not support group by", "remove group by")
		return plan
	}
	plan.addKeys(g)
	plan.addAggregates(g)
	input.projectedFields, pl.projectedFields = pl.projectedFields, nil
	var itemTerms []rql.Condition
	takeItemTerm := func(term rql.Condition) bool {
		isItemTerm := g.testsItems(term)
		if isItemTerm {
			itemTerms = append(itemTerms, term)
		}
		return isItemTerm
	}
	allWhere, allFilter := rql.Conjoin(slices.Clone(where)), rql.Conjoin(slices.Clone(filter))
	if !pl.namesIndex {
		where = slices.DeleteFunc(where, takeItemTerm)
	}
	filter = slices.DeleteFunc(filter, takeItemTerm)
	pl.planFrom(&q.From, input)
	pl.conditionMentions[0] = len(pl.mentions)
	pl.planMatches(input, q, rql.Conjoin(where), nil)
	input.isScan = input.isScan || input.lookup == nil && len(g.keys) > 0
	input.filter = pl.planFilter(rql.Conjoin(filter), binding.Filter, filterLimit)
	pl.conditionMentions[1] = len(pl.mentions)
	if input.lookup != nil && input.lookup.hasVectorSearch && len(g.keys) > 0 {
		pl.reject(q.GroupBy[0].Pos, "vector.search() cannot be combined with group by", "use a facet to count its results")
	}
	if itemTerms != nil {
		rql.Inspect(rql.Conjoin(itemTerms), pl.checkRightFields)
		plan.itemFilter = pl.compileFilter(rql.Conjoin(itemTerms), plan.itemBinder(g, pl.operandBinder(binding.Search)))
	}
	pl.lint(allWhere, binding.Search)
	pl.lint(allFilter, binding.Filter)
	input.series, input.scansWithScripts = pl.series, pl.hasPrograms
	return plan
}

// testsItems reports whether c has a path that may pass through an array that a key expands.
func (g *groupScope) testsItems(c rql.Condition) (found bool) {
	rql.InspectOperands(c, func(v rql.Value) {
		if path, ok := v.(*rql.Path); ok {
			found = found || g.startsLikeKey(new(g.pl.scope.Bind(path, binding.Search)))
		}
	})
	return found && !requiresIndex(c)
}

// startsLikeKey reports whether the first name of f is that of a key that expands arrays.
func (g *groupScope) startsLikeKey(f *binding.Field) bool {
	isArraySlot := f.Slot > 0 && g.pl.loads[f.Slot-1].array
	return !f.Path.HasPosition() && slices.ContainsFunc(g.keys, func(k groupKey) bool {
		return k.computed == nil && k.source.Slot == f.Slot && !k.Array && (isArraySlot || k.source.Path.CommonSteps(f.Path) > 0)
	})
}

func (plan *grouping) addKeys(g *groupScope) {
	var computedNames []string
	for i := range g.keys {
		if k := &g.keys[i]; k.computed == nil {
			plan.pathKeys, plan.spec.Keys = append(plan.pathKeys, k), append(plan.spec.Keys, k.name)
			g.pl.project(&k.source)
		} else {
			plan.computedKeys = append(plan.computedKeys, g.pl.compileExpression(k.computed, plan.itemBinder(g, g.pl.projectingBinder())))
			computedNames = append(computedNames, k.name)
		}
	}
	plan.spec.Keys = append(plan.spec.Keys, computedNames...)
}

func (plan *grouping) addAggregates(g *groupScope) {
	plan.spec.CountField = index.RequiredField{Kind: index.Count}.Name()
	for i := range g.aggregates {
		a := &g.aggregates[i]
		column := aggregation.Aggregate{Name: a.name}
		switch {
		case a.call != nil:
			g.pl.planComputedAggregate(&column, a.call, plan.itemBinder(g, g.pl.projectingBinder()))
		case a.Kind == index.Count:
			continue
		default:
			g.pl.project(&a.argument)
			column.Argument, column.Initial.Op = plan.itemOperand(g, &a.argument), a.Kind.Operator()
		}
		plan.spec.Aggregates = append(plan.spec.Aggregates, column)
	}
}

// planComputedAggregate plans an aggregate that no index can keep.
func (pl *planner) planComputedAggregate(a *aggregation.Aggregate, c *rql.Call, bind bindFunc) {
	if rql.ContainsValue(c.Args[0], rql.IsAggregate) {
		pl.reject(c.Args[0].Position(), "an aggregate cannot contain another one", "compute with their results instead: sum(Total) / count()")
	}
	var err error
	if a.Argument, err = condition.NewArgument(c.Args[0], pl.conditionScope(bind)); err != nil {
		pl.fail(err)
	}
	switch kind, _ := index.AggregateKind(c.Name); {
	case c.IsDistinct:
		a.Function = aggregation.CountDistinct
	case kind == index.Count:
		a.Function = aggregation.Count
	case kind != index.Plain:
		a.Initial.Op = kind.Operator()
	default:
		percent := 50.0
		if len(c.Args) > 1 {
			percent = pl.evalNumber(c.Args[1], "a percentage from 0 to 100", 0, 100)
		}
		a.Function, a.Fraction = aggregation.Percentile, numeric.FromFloat(percent).Mul(numeric.New(1, -2))
		if f, ok := a.Argument.(*binding.Field); ok {
			pl.lintUse(lint.Percentile, f)
		}
	}
}

// itemBinder applies itemOperand to the fields that bind returns.
func (plan *grouping) itemBinder(g *groupScope, bind bindFunc) bindFunc {
	return func(v rql.Value) (condition.Operand, error) {
		operand, err := bind(v)
		if f, ok := operand.(*binding.Field); ok && err == nil {
			return plan.itemOperand(g, f), nil
		}
		return operand, err
	}
}

// itemOperand returns the operand that reads f in the rows that the keys make of a document.
func (plan *grouping) itemOperand(g *groupScope, f *binding.Field) condition.Operand {
	if len(f.Path) == 0 || !g.startsLikeKey(f) {
		return f
	}
	plan.itemFields = append(plan.itemFields, f)
	return itemOperand{f, len(plan.itemFields) - 1}
}

// itemOperand is a field in which an array that a key expands has only the item of the current row.
type itemOperand struct {
	field *binding.Field
	index int // in grouping.itemFields
}

func (o itemOperand) Any(r *binding.Row, fn func(jsondoc.Value) bool) bool {
	if r.Items == nil {
		return o.field.Any(r, fn)
	}
	return !r.Items.Visit(o.index, func(found jsondoc.Value) bool {
		return found.Flatten(func(v jsondoc.Value) bool { return !fn(v) })
	})
}

func (o itemOperand) Exists(r *binding.Row) bool {
	if r.Items == nil {
		return o.field.Exists(r)
	}
	return !r.Items.Visit(o.index, func(jsondoc.Value) bool { return false })
}

func (o itemOperand) Value(r *binding.Row) (value jsondoc.Value) {
	if r.Items == nil {
		return o.field.Value(r)
	}
	if r.Items.Visit(o.index, func(v jsondoc.Value) bool {
		isFirst := len(value.Raw()) == 0
		value = v
		return isFirst
	}) {
		return value
	}
	text := []byte{'['}
	o.Any(r, func(v jsondoc.Value) bool {
		text = append(v.AppendJSON(text), ',')
		return false
	})
	return r.Parse(append(bytes.TrimSuffix(text, []byte{','}), ']'))
}
