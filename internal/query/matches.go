package query

import (
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// planMatches plans how the rows that satisfy where are found and ordered. The terms of where that an
// index or the document store can answer go there, and the residual terms are tested on what they find.
// Likewise, the rows are sorted in memory if the index cannot order them.
func (pl *planner) planMatches(p *Plan, q *rql.Query, where rql.Condition, order []orderTerm) {
	where, residual := pl.splitWhere(where)
	items := orderItems(order)
	if pl.needsSort(order) {
		items = nil
	}
	if pl.needsIndex(q, where, items) {
		p.lookup = pl.planLookup(q, where, items)
	} else {
		p.access, p.order = pl.planAccessPath(where), pl.planStoreOrder(items)
	}
	if len(items) < len(order) {
		p.sort = pl.planSort(order)
		pl.conditionMentions[0] = len(pl.mentions)
	}
	if residual != nil {
		pl.checkResidual(q, p, residual)
	}
	p.isScan = p.lookup == nil && (residual != nil || p.sort != nil)
	if p.isGroupingInput || pl.scope.JoinSlots != nil {
		residual = pl.planStages(p, residual)
	}
	p.residual = pl.planFilter(residual, binding.Search, nil)
}

// splitWhere separates the residual terms of c from the others. Either result may be nil.
func (pl *planner) splitWhere(c rql.Condition) (others, residual rql.Condition) {
	if c == nil || !pl.scans && !pl.isResidual(c) {
		return c, nil
	}
	var otherTerms, residualTerms []rql.Condition
	for _, term := range rql.AppendConjuncts(nil, c) {
		if pl.scans && (otherTerms != nil || !pl.isStoreCondition(term)) || pl.isResidual(term) {
			residualTerms = append(residualTerms, term)
		} else {
			otherTerms = append(otherTerms, term)
		}
	}
	return rql.Conjoin(otherTerms), rql.Conjoin(residualTerms)
}

// isResidual reports whether c has a part that no index can answer.
func (pl *planner) isResidual(c rql.Condition) (isResidual bool) {
	rql.InspectOperands(c, func(v rql.Value) { isResidual = isResidual || !pl.isIndexable(v) })
	rql.Inspect(c, func(c rql.Condition) { isResidual = isResidual || pl.isComputedTest(c) })
	if isResidual || pl.namesIndex {
		return isResidual
	}
	rql.Inspect(c, func(c rql.Condition) {
		for _, v := range rql.Comparands(c) {
			isResidual = isResidual || rql.IsField(v) && rql.IsField(rql.Subject(c))
		}
		isResidual = isResidual || pl.isDeclaredCall(rql.Subject(c))
		switch c.(type) {
		case *rql.CallCondition:
			isResidual = true
		case *rql.Exact, *rql.Search: // An index has the keys of groups only as whole values in lower case.
			isResidual = isResidual || pl.groups != nil
		}
	})
	return isResidual
}

// isIndexable reports whether an index on the rows can hold the values of an operand. That includes
// invalid operands, which the translator rejects.
func (pl *planner) isIndexable(v rql.Value) bool {
	var f binding.Field
	path, isPath := v.(*rql.Path)
	switch call, _ := v.(*rql.Call); {
	case pl.groups != nil && pl.groups.computedColumn(v) != nil:
		return false
	case pl.groups != nil:
		f, _ = pl.groups.bind(v, binding.Search)
	case isPath && (len(pl.loads) > 0 || path.Segments[0].Quoted || len(path.Segments) > 1):
		f = pl.scope.Bind(path, binding.Search)
	case call != nil && call.Name == "id":
		f, _ = pl.scope.BindID(call)
	}
	return f.IsIndexable() && !(pl.namesIndex && len(f.Path) > 1 && f.IsMetadata())
}

// checkResidual rejects residual terms where their result would be misleading.
func (pl *planner) checkResidual(q *rql.Query, p *Plan, residual rql.Condition) {
	const what = "a condition on a loaded document, on two fields or on a computed value"
	switch {
	case hasSummaries(q.Select):
		pl.reject(residual.Position(), "facets and suggestions cannot be combined with "+what,
			"use group by, or query an index that computes the condition")
	case p.lookup != nil && p.lookup.hasVectorSearch:
		pl.reject(residual.Position(), "vector.search() cannot choose its candidates by "+what,
			"to test the candidates that it has found, move the condition to filter")
	}
	rql.Inspect(residual, func(c rql.Condition) {
		pl.checkRightFields(c)
		if name := indexFunction(c); name != "" {
			pl.reject(c.Position(), name+"() needs an index, which cannot answer "+what,
				"apply it to a field of the documents themselves, and join it to the other conditions with and")
		}
	})
	if !pl.namesIndex {
		return
	}
	uncomputed := rql.Rewrite(residual, func(c rql.Condition) rql.Condition {
		if pl.isComputedTest(c) {
			return nil
		}
		return c
	})
	rql.InspectOperands(uncomputed, func(v rql.Value) {
		if path, ok := v.(*rql.Path); ok && pl.isIndexable(v) {
			pl.reject(path.Pos, fmt.Sprintf("the index field %s cannot be in one term with metadata or a loaded document", path.Text()),
				"join the two with and, or use filter, which reads the fields of the documents")
		}
	})
}

// checkRightFields calls checkRightField for the values that c compares its subject with. In an
// expression, that concerns the start of what looks like an ID, such as orders/1-A.
func (pl *planner) checkRightFields(c rql.Condition) {
	for _, v := range rql.Comparands(c) {
		for rql.IsCall(v, "-") && rql.IsCall(v.(*rql.Call).Args[0], "/") || rql.IsCall(v, "/") {
			v = v.(*rql.Call).Args[0]
		}
		if pl.groups == nil {
			pl.checkRightField(v)
		}
	}
}

// checkRightField rejects a bare name on the right of a comparison unless a document has that field.
// It is more likely a string without quotes.
func (pl *planner) checkRightField(v rql.Value) {
	path, ok := v.(*rql.Path)
	if !ok || len(path.Segments) > 1 {
		return
	}
	if f := pl.scope.Bind(path, binding.Search); f.Slot == 0 && len(f.Path) > 0 && !pl.isStored(f.Path) {
		pl.reject(path.Pos, fmt.Sprintf("%s is read as a field, but no document has it", path.Text()),
			"if it is a string, put it in quotes")
	}
}

// needsIndex reports whether the document store cannot find the rows for where in the given order.
func (pl *planner) needsIndex(q *rql.Query, where rql.Condition, order []rql.OrderItem) bool {
	return pl.namesIndex || pl.groups != nil || where != nil && !pl.isStoreCondition(where) ||
		!pl.isStoreOrder(order) || hasSummaries(q.Select)
}

// isStoreOrder reports whether the document store can produce the order: either none, or by ID.
func (pl *planner) isStoreOrder(items []rql.OrderItem) bool {
	if len(items) != 1 {
		return len(items) == 0
	}
	by, ok := items[0].By.(*rql.Call)
	return ok && pl.isID(by) && items[0].As <= rql.OrderString
}

// planStoreOrder plans an order by clause that isStoreOrder has accepted.
func (pl *planner) planStoreOrder(items []rql.OrderItem) rowOrder {
	switch {
	case len(items) == 0:
		return orderNatural
	case items[0].Desc:
		return orderIDDesc
	}
	return orderIDAsc
}

// indexFunction returns the name of the function c if it cannot be tested on a document, and otherwise "".
func indexFunction(c rql.Condition) string {
	switch c := c.(type) {
	case *rql.Spatial:
		return c.Func.String()
	case *rql.VectorSearch:
		return "vector.search"
	case *rql.MoreLikeThis:
		return "moreLikeThis"
	case *rql.Match:
		if c.Func == rql.Lucene {
			return c.Func.String()
		}
	}
	return ""
}

// requiresIndex reports whether c has a part that cannot be tested on a document.
func requiresIndex(c rql.Condition) (requires bool) {
	rql.Inspect(c, func(c rql.Condition) { requires = requires || indexFunction(c) != "" })
	return requires
}

// ranks reports whether c gives its matches different scores.
func ranks(c rql.Condition) (ranks bool) {
	rql.Inspect(c, func(c rql.Condition) {
		switch c.(type) {
		case *rql.Search, *rql.Boost, *rql.Fuzzy:
			ranks = true
		}
	})
	return ranks
}

// CanScan reports whether p can also run without its auto-index, by reading all documents of the
// source. It cannot if the results are ranked, or need facets, locations or vectors.
func (p *Plan) CanScan() bool { return p.scanPlan() != nil }

// scanPlan returns the plan that gives the results of p without an index, or nil if there is none.
func (p *Plan) scanPlan() *Plan {
	p.scanOnce.Do(func() {
		if p.Requirements() == nil || p.extras != nil && (p.extras.explanations || len(p.extras.highlights) > 0) {
			return
		}
		pl := newPlanner(p.query, p.params, p.env)
		pl.scans, pl.storedPaths = true, p.storedPaths
		scan, err := pl.plan(p.query)
		if err != nil || scan.NeedsIndex() {
			return
		}
		byScore := slices.ContainsFunc(scan.sort, func(k sortKey) bool { return k.isScore })
		isRanked := len(p.query.OrderBy) == 0 && scan.grouping == nil || byScore || pl.readsScore
		if !isRanked || !ranks(p.query.Where) {
			p.scan = scan
		}
	})
	return p.scan
}
