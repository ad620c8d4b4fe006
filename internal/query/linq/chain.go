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
// The last clause has no name yet. Whatever follows it assigns a name to its result.
func (c *compiler) clauses(n node) []clause {
	switch n := n.(type) {
	case *queryNode:
		first := n.clauses[0]
		all := c.clauses(first.value)
		all[len(all)-1].name = first.name
		return append(all, n.clauses[1:]...)
	case *callNode:
		m, ok := n.callee.(*memberNode)
		if !ok {
			break
		}
		args := n.args
		if class, ok := m.target.(*nameNode); ok && isEnumerable(class.name) && len(args) > 0 {
			m, args = &memberNode{m.pos, args[0], m.name}, args[1:]
		}
		if all, ok := c.methodClauses(n, m, args); ok {
			return all
		}
	}
	return []clause{{pos: pos(n.at()), kind: fromClause, value: n}}
}

// methodClauses converts the call m(args) to clauses, if there are equivalent ones.
func (c *compiler) methodClauses(n *callNode, m *memberNode, args []node) ([]clause, bool) {
	switch m.name {
	case "ToList", "ToArray", "AsEnumerable", "AsQueryable":
		return c.clauses(m.target), len(args) == 0
	case "Select", "Where", "SelectMany", "GroupBy", "OrderBy", "OrderByDescending", "ThenBy", "ThenByDescending":
	default:
		return nil, false
	}
	lambdas := make([]*lambdaNode, len(args))
	for i, a := range args {
		if cast, ok := a.(*castNode); ok {
			a = cast.value
		}
		l, ok := a.(*lambdaNode)
		if !ok || len(l.params) > 1 && (i == 0 || m.name == "GroupBy" && i < len(args)-1) {
			return nil, false
		}
		lambdas[i] = l
	}
	if lambdasMax := map[string]int{"SelectMany": 2, "GroupBy": 3}[m.name]; len(lambdas) == 0 || len(lambdas) > max(1, lambdasMax) {
		return nil, false
	}
	return c.appendMethod(n.pos, m, lambdas), true
}

// appendMethod returns the clauses of m's receiver, followed by the clauses for the method.
func (c *compiler) appendMethod(at pos, m *memberNode, lambdas []*lambdaNode) []clause {
	all := slices.Clone(c.clauses(m.target))
	fn := lambdas[0]
	item := &nameNode{at, fn.params[0]}
	all[len(all)-1].name = item.name
	switch m.name {
	case "Select":
		return append(all, clause{pos: at, kind: selectClause, value: fn.body})
	case "Where":
		all = append(all, clause{pos: at, kind: whereClause, value: fn.body})
	case "SelectMany":
		return appendSelectMany(at, append(all, clause{kind: nestClause}), c.clauses(fn.body), item, lambdas[1:])
	case "GroupBy":
		return appendGroupBy(at, all, fn, lambdas[1:])
	default:
		descending := m.name == "OrderByDescending" || m.name == "ThenByDescending"
		all = append(all, clause{pos: at, kind: orderClause, value: fn.body, descending: descending})
	}
	return append(all, clause{pos: at, kind: selectClause, value: item})
}

// appendGroupBy appends the clauses for GroupBy. selectors holds the optional element selector and
// result selector.
func appendGroupBy(at pos, all []clause, key *lambdaNode, others []*lambdaNode) []clause {
	g := clause{pos: at, kind: groupClause, key: key.body, value: &nameNode{at, key.params[0]}}
	if len(others) > 0 && len(others[0].params) == 1 {
		all = append(all, clause{pos: at, kind: letClause, name: others[0].params[0], value: g.value})
		g.value, others = others[0].body, others[1:]
	}
	if len(others) == 0 || len(others[0].params) != 2 {
		return append(all, g)
	}
	result := others[0]
	g.name = result.params[1]
	all = append(all, g, clause{pos: at, kind: letClause, name: result.params[0], value: &memberNode{at, &nameNode{at, g.name}, "Key"}})
	return append(all, clause{pos: at, kind: selectClause, value: result.body})
}

// appendSelectMany appends the clauses for SelectMany, which iterates over inner for each item.
// resultSelector holds the optional result selector.
func appendSelectMany(at pos, all, inner []clause, item node, result []*lambdaNode) []clause {
	all = append(all, inner...)
	if len(result) == 0 {
		return all
	}
	params := result[0].params
	if len(params) > 1 {
		all[len(all)-1].name = params[1]
	}
	all = append(all, clause{pos: at, kind: letClause, name: params[0], value: item})
	return append(all, clause{pos: at, kind: selectClause, value: result[0].body})
}
