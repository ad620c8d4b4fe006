package linq

import "slices"

// clauses converts n, a query or a method chain, to the clauses of a single query. For example,
//
//	docs.Users.Where(u => u.Age > 3)
//
// becomes
//
//	from u in docs.Users where u.Age > 3 select u
//
// The last clause that is returned has no name, because the variable for its results is named only
// by the code that consumes them: the lambda of the next method, or an enclosing from clause. The
// caller sets that name. In the example, the clause for docs.Users gets the name u from the lambda
// of Where.
func (c *compiler) clauses(n node) []clause {
	n = skipCasts(n)
	switch n := n.(type) {
	case *queryNode:
		first := n.clauses[0]
		result := c.clauses(first.value)
		result[len(result)-1].name = first.name
		return append(result, n.clauses[1:]...)
	case *callNode:
		m, ok := n.callee.(*memberNode)
		if !ok {
			break
		}
		args := n.args
		if class, ok := m.target.(*nameNode); ok && isEnumerable(class.name) && len(args) > 0 {
			m, args = &memberNode{m.pos, args[0], m.name}, args[1:]
		}
		if result, ok := c.methodClauses(n, m, args); ok {
			return result
		}
	}
	return []clause{{pos: pos(n.offset()), kind: fromClause, value: n}}
}

// methodClauses converts a call of the method m with args to clauses. It returns false if there are
// no equivalent clauses, as for a lambda that also takes the item's index. Only a result selector,
// which is the last lambda of SelectMany or GroupBy, may have two parameters.
func (c *compiler) methodClauses(n *callNode, m *memberNode, args []node) ([]clause, bool) {
	switch m.name {
	case "ToList", "ToArray", "AsEnumerable", "AsQueryable":
		return c.clauses(m.target), len(args) == 0
	case "Cast", "OfType":
		if _, converts := lookupConversion(n.typ); converts && n.typ != "dynamic" && n.typ != "object" {
			return nil, false
		}
		return c.clauses(m.target), len(args) == 0
	case "Select", "Where", "SelectMany", "GroupBy", "OrderBy", "OrderByDescending", "ThenBy", "ThenByDescending":
	default:
		return nil, false
	}
	lambdas := make([]*lambdaNode, len(args))
	for i, a := range args {
		l, ok := skipCasts(a).(*lambdaNode)
		if !ok || len(l.params) == 0 || len(l.params) > 1 && (i == 0 || m.name == "GroupBy" && i < len(args)-1) {
			return nil, false
		}
		lambdas[i] = l
	}
	if lambdasMax := map[string]int{"SelectMany": 2, "GroupBy": 3}[m.name]; len(lambdas) == 0 || len(lambdas) > max(1, lambdasMax) {
		return nil, false
	}
	return c.appendMethod(n.pos, m, lambdas), true
}

// appendMethod returns the clauses of m's receiver, followed by the clauses for the method. Where
// and the ordering methods do not change the items, so their clauses end with a select of the item
// itself. For SelectMany, a nestClause keeps the item visible while the clauses of the inner list
// run.
func (c *compiler) appendMethod(off pos, m *memberNode, lambdas []*lambdaNode) []clause {
	result := slices.Clone(c.clauses(m.target))
	fn := lambdas[0]
	item := &nameNode{off, fn.params[0]}
	result[len(result)-1].name = item.name
	switch m.name {
	case "Select":
		if block, ok := fn.body.(*blockNode); ok {
			return append(result, block.clauses...)
		}
		return append(result, clause{pos: off, kind: selectClause, value: fn.body})
	case "Where":
		result = append(result, clause{pos: off, kind: whereClause, value: fn.body})
	case "SelectMany":
		return appendSelectMany(off, append(result, clause{kind: nestClause}), c.clauses(fn.body), item, lambdas[1:])
	case "GroupBy":
		return appendGroupBy(off, result, fn, lambdas[1:])
	default:
		descending := m.name == "OrderByDescending" || m.name == "ThenByDescending"
		result = append(result, clause{pos: off, kind: orderClause, value: fn.body, descending: descending})
	}
	return append(result, clause{pos: off, kind: selectClause, value: item})
}

// appendGroupBy appends the clauses for GroupBy to result. selectors holds the optional element
// selector, x => …, and the optional result selector, (key, group) => …. Each selector names its
// own parameters, so let clauses bind those names to the item and to the group's key.
func appendGroupBy(off pos, result []clause, key *lambdaNode, selectors []*lambdaNode) []clause {
	group := clause{pos: off, kind: groupClause, key: key.body, value: &nameNode{off, key.params[0]}}
	if len(selectors) > 0 && len(selectors[0].params) == 1 {
		result = append(result, clause{pos: off, kind: letClause, name: selectors[0].params[0], value: group.value})
		group.value, selectors = selectors[0].body, selectors[1:]
	}
	if len(selectors) == 0 || len(selectors[0].params) != 2 {
		return append(result, group)
	}
	resultSelector := selectors[0]
	group.name = resultSelector.params[1]
	result = append(result, group, clause{pos: off, kind: letClause, name: resultSelector.params[0], value: &memberNode{off, &nameNode{off, group.name}, "Key"}})
	return append(result, clause{pos: off, kind: selectClause, value: resultSelector.body})
}

// appendSelectMany appends the clauses for SelectMany to result. For each item, the query continues
// with the clauses in inner, which iterate over the list that the first lambda returns.
// resultSelector holds the optional result selector, (item, innerItem) => …, whose first parameter
// a let clause binds to the outer item.
func appendSelectMany(off pos, result, inner []clause, item node, resultSelector []*lambdaNode) []clause {
	result = append(result, inner...)
	if len(resultSelector) == 0 {
		return result
	}
	params := resultSelector[0].params
	if len(params) > 1 {
		result[len(result)-1].name = params[1]
	}
	result = append(result, clause{pos: off, kind: letClause, name: params[0], value: item})
	return append(result, clause{pos: off, kind: selectClause, value: resultSelector[0].body})
}
