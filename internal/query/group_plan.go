package query

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/condition"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/javascript"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// splitTerms holds the terms of a condition in a query with group by, by what they test.
type splitTerms struct{ documents, groups []rql.Condition }

// planGroups plans a query with group by or with totals. An auto map-reduce index keeps the groups if
// they cover all documents and read nothing else. Otherwise the query computes them; see grouping.
func (pl *planner) planGroups(p *Plan, q *rql.Query) {
	g := pl.newGroupScope(q)
	where, filter := g.split(q, q.Where, binding.Search), g.split(q, q.Filter, binding.Filter)
	g.lintAmbiguousAggregates(q, where)
	groupCondition := rql.Conjoin(rql.AppendConjuncts(where.groups, q.Having))

	// All aggregates must be known before the groups are planned.
	pl.groups = g
	order := pl.resolveOrder(q)
	g.addAggregatesOf(q, order)

	filterLimit := q.FilterLimit
	if pl.scans || len(where.documents)+len(filter.documents) > 0 || !g.fitsIndex() {
		var documentLimit rql.Value
		if len(filter.documents) > 0 || len(g.keys) == 0 {
			documentLimit, filterLimit = filterLimit, nil
		}
		pl.groups = nil
		p.grouping = pl.planGrouping(g, q, where.documents, filter.documents, documentLimit)
		pl.groups, pl.lookupTranslator = g, nil
		p.residual = pl.planFilter(groupCondition, binding.Search, nil)
		if len(order) > 0 {
			p.sort = pl.planSort(order)
		}
	} else {
		pl.planMatches(p, q, groupCondition, order)
	}
	g.lintKeys()
	p.loads = g.planLoads(q)
	p.filter = pl.planFilter(rql.Conjoin(filter.groups), binding.Filter, filterLimit)
	pl.lint(groupCondition, binding.Search)
	pl.lint(rql.Conjoin(filter.groups), binding.Filter)
}

// split splits c, the where or filter clause of q, at its top-level "and". A term tests groups if all
// of its names are those of groups. With a having clause, only keys count as such names, and only
// if testing the groups gives the result of testing their documents.
func (g *groupScope) split(q *rql.Query, c rql.Condition, clause binding.Clause) (terms splitTerms) {
	if len(g.keys) == 0 {
		return splitTerms{documents: rql.AppendConjuncts(nil, c)}
	}
	for _, term := range rql.AppendConjuncts(nil, c) {
		var documentField, aggregate rql.Value
		rql.InspectOperands(term, func(v rql.Value) {
			switch kind := g.classify(v, clause); {
			case kind != callsAggregate && g.pl.namesIndex,
				g.pl.scope.JoinSlots != nil && g.aggregateOfField(v) != nil, // Only clients mean the aggregate.
				kind == namesKey && q.Having != nil && g.isStoredKey(v, clause) && g.pl.tellsMissingFromNull(term):
				documentField = v
			case kind == namesKey, kind == namesGroup && q.Having == nil:
			case kind == callsAggregate, kind == namesAggregate && q.Having == nil:
				aggregate = v
			default:
				documentField = v
			}
		})
		switch {
		case aggregate != nil && q.Having != nil:
			g.pl.reject(aggregate.Position(), "with having, where and filter test documents, which have no "+rql.FormatValue(aggregate),
				"move this condition to having")
		case aggregate != nil && documentField != nil:
			g.pl.reject(documentField.Position(),
				fmt.Sprintf("one condition cannot test both the field %s of documents and the aggregate %s of groups",
					rql.FormatValue(documentField), rql.FormatValue(aggregate)),
				"join the two with and, or put the condition on the aggregate into having")
		case documentField != nil:
			terms.documents = append(terms.documents, term)
		default:
			terms.groups = append(terms.groups, term)
		}
	}
	return terms
}

func (g *groupScope) isStoredKey(v rql.Value, clause binding.Clause) bool {
	path, ok := v.(*rql.Path)
	if !ok {
		return false
	}
	key := g.findKey(new(g.pl.scope.Bind(path, clause)))
	return key != nil && !key.Array
}

// tellsMissingFromNull reports whether c may treat a missing field and null differently, which are one group.
func (pl *planner) tellsMissingFromNull(c rql.Condition) (tells bool) {
	rql.Inspect(c, func(c rql.Condition) {
		compare, _ := c.(*rql.Compare)
		_, isExists := c.(*rql.Exists)
		tells = tells || isExists || compare != nil && compare.Op == rql.NotEqual || pl.isComputedTest(c)
		for _, v := range rql.Comparands(c) {
			tells = tells || rql.DependsOnRow(v) || pl.isDeclaredCall(v) || !pl.evalValue(v).Flatten(condition.ActsAsLiteral)
		}
	})
	return tells
}

// operandKind tells what an operand refers to in a query with group by.
type operandKind uint8

const (
	namesDocumentField operandKind = iota
	namesKey                       // or a document that a key refers to
	namesGroup                     // the alias of the from clause
	namesAggregate                 // by its column or its field
	callsAggregate
)

func (g *groupScope) classify(v rql.Value, clause binding.Clause) operandKind {
	f, ok := g.bind(v, clause)
	if column := g.computedColumn(v); column != nil {
		switch {
		case g.pl.isStored(binding.Steps(v.(*rql.Path))):
			return namesDocumentField
		case rql.ContainsValue(column, rql.IsAggregate):
			return namesAggregate
		}
		return namesKey
	}
	_, isCall := v.(*rql.Call)
	switch {
	case !ok, rql.IsCall(v, "id") && f.Slot == 0, f.Slot > 0 && f.Slot == g.sourceSlot:
		return namesDocumentField
	case f.Slot > 0, slices.ContainsFunc(g.keys, func(k groupKey) bool { return k.name == f.Label }):
		return namesKey
	case f.IsWholeDocument():
		return namesGroup
	case isCall:
		return callsAggregate
	}
	return namesAggregate
}

// fitsIndex reports whether a map-reduce auto-index can keep the keys and the aggregates.
func (g *groupScope) fitsIndex() bool {
	if len(g.keys) == 0 || g.pl.namesIndex || g.pl.scope.JoinSlots != nil {
		return false
	}
	return !slices.ContainsFunc(g.keys, func(k groupKey) bool { return k.computed != nil || !k.source.IsIndexable() }) &&
		!slices.ContainsFunc(g.aggregates, func(a aggregate) bool { return a.call != nil || !a.argument.IsIndexable() })
}

// readsSlot reports whether a key or an aggregate reads the documents of a slot.
func (g *groupScope) readsSlot(slot int) bool {
	return slices.ContainsFunc(g.keys, func(k groupKey) bool { return k.source.Slot == slot }) ||
		slices.ContainsFunc(g.aggregates, func(a aggregate) bool { return a.argument.Slot == slot })
}

// planLoads returns the load clause for the groups. An item that does not depend only on keys loads
// nothing there.
func (g *groupScope) planLoads(q *rql.Query) []loadItem {
	loads := slices.Clone(g.pl.loads)
	for i := range loads {
		key := g.findIDKey(i + 1)
		if key == nil && loads[i].kind == rql.Load {
			key = g.findKey(&loads[i].from.Field)
		}
		loads[i].kind, loads[i].join = rql.Load, nil
		switch {
		case loads[i].ids != nil:
		case key != nil:
			loads[i].from = field{binding.Named(key.name)}
		case !g.loadsByKey[i]:
			loads[i].ids = new(mustParse("null"))
			if q.Select != nil && q.Select.Object != nil && usesVariable(q.Select.Object.Text, loads[i].alias) {
				g.rejectLoad(q.Select.Object.Pos, loads[i].alias)
			}
		}
	}
	if g.sourceKey != nil {
		loads = append(loads, loadItem{kind: rql.Load, from: field{binding.Named(g.sourceKey.name)}})
	}
	return loads
}

// usesVariable reports whether a script reads a property of the variable with the given name.
func usesVariable(script, name string) bool {
	tokens := javascript.Tokens(script)
	for i := 1; i+1 < len(tokens); i++ {
		if tokens[i].Kind == javascript.Name && tokens[i].Text == name && !tokens[i-1].Is(".") && tokens[i+1].Is(".") {
			return true
		}
	}
	return false
}

// lintAmbiguousAggregates adds hints for a field in where that stands for its own aggregate, if where
// precedes group by. Clients never write it there, but users of SQL do, and mean the documents.
func (g *groupScope) lintAmbiguousAggregates(q *rql.Query, where splitTerms) {
	if q.Where == nil || q.Having != nil || len(q.GroupBy) == 0 || q.Where.Position().Off > q.GroupBy[0].Off {
		return
	}
	var name *rql.Path
	var meaning aggregate
	asDocuments := splitTerms{documents: slices.Clone(where.documents)}
	for _, term := range where.groups {
		isAmbiguous := false
		rql.InspectOperands(term, func(v rql.Value) {
			if a := g.aggregateOfField(v); a != nil {
				name, meaning, isAmbiguous = v.(*rql.Path), *a, true
			}
		})
		if isAmbiguous {
			asDocuments.documents = append(asDocuments.documents, term)
		} else {
			asDocuments.groups = append(asDocuments.groups, term)
		}
	}
	if name == nil {
		return
	}
	if asDocuments.groups == nil {
		anyDocument := &rql.Compare{Left: &rql.Call{Name: "count"}, Op: rql.Greater, Right: &rql.NumberLit{Text: "0"}}
		asDocuments.groups = []rql.Condition{anyDocument}
	}
	propose := func(terms splitTerms, message string) {
		hint := schema.NewHint(schema.AmbiguousName, name.Text(), "", message)
		hint.Query = g.pl.linter.Propose(func(q *rql.Query) { q.Where, q.Having = rql.Conjoin(terms.documents), rql.Conjoin(terms.groups) })
		g.pl.linter.Add(hint)
	}
	propose(asDocuments, fmt.Sprintf("%s in where is read as %s of each group. To test the documents instead, add a having clause.",
		name.Text(), meaning.name))
	propose(where, fmt.Sprintf("To keep testing %s of each group, move the condition to having.", meaning.name))
}

// aggregateOfField returns the aggregate that v stands for, if v is also the argument of that aggregate.
func (g *groupScope) aggregateOfField(v rql.Value) *aggregate {
	path, ok := v.(*rql.Path)
	if !ok || g.classify(v, binding.Search) != namesAggregate {
		return nil
	}
	bound, _ := g.bind(v, binding.Search)
	written := g.pl.scope.Bind(path, binding.Search)
	for i := range g.aggregates {
		a := &g.aggregates[i]
		readsField := a.Kind != index.Count && a.argument.Equal(&written)
		if a.call != nil {
			readsField = rql.ContainsValue(a.call, func(v rql.SelectExpr) bool {
				p, ok := v.(*rql.Path)
				return ok && written.Equal(new(g.pl.scope.Bind(p, binding.Filter)))
			})
		}
		if a.name == bound.Label && readsField {
			return a
		}
	}
	return nil
}
