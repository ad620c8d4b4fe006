package linq

import (
	"cmp"
	"slices"
)

// whereNeedsRows reports whether a where clause among those that follow the grouping may have another value
// for partial results than for rows. It has the same value if it reads only the key, the output, or
// aggregates that the output preserves, as in "where g.Sum(x => x.N) > 1 select new { N = g.Sum(x => x.N) }".
func whereNeedsRows(group string, clauses []clause) bool {
	last := len(clauses) - 1
	if _, selectsVariable := clauses[last].value.(*nameNode); selectsVariable {
		for last--; last > 0 && clauses[last].kind == whereClause; {
			last--
		}
		if last < 0 || clauses[last].kind != selectClause {
			last = len(clauses) - 1
		}
	}
	a := whereAnalysis{group: group, lets: map[string]node{}, preserved: map[aggregateCall]bool{}}
	for _, c := range clauses[:last] {
		if c.kind == letClause {
			a.lets[c.name] = c.value
		}
	}
	if output, ok := clauses[last].value.(*objectNode); ok {
		for _, f := range output.fields {
			if call := a.parseAggregate(f.value); call.field == f.name {
				a.preserved[call] = true
			}
		}
	}
	return slices.ContainsFunc(clauses[:last], func(c clause) bool { return c.kind == whereClause && !a.isPreserved(c.value) })
}

type whereAnalysis struct {
	group     string
	lets      map[string]node
	preserved map[aggregateCall]bool
}

// An aggregateCall is "group.method(x => x.field)".
type aggregateCall struct{ method, field string }

func (a *whereAnalysis) isPreserved(n node) bool {
	switch n := withoutCasts(n).(type) {
	case *literalNode:
		return true
	case *unaryNode:
		return a.isPreserved(n.value)
	case *binaryNode:
		return a.isPreserved(n.left) && a.isPreserved(n.right)
	case *memberNode:
		return memberOfVariable(n, a.group) == "Key" || a.isPreserved(n.target)
	}
	return a.preserved[a.parseAggregate(n)]
}

// parseAggregate returns the sum, minimum or maximum that n or its variable computes, or the zero value.
func (a *whereAnalysis) parseAggregate(n node) aggregateCall {
	if variable, ok := withoutCasts(n).(*nameNode); ok {
		n = a.lets[variable.name]
	}
	call, ok := withoutCasts(n).(*callNode)
	if !ok || len(call.args) == 0 {
		return aggregateCall{}
	}
	method := memberOfVariable(call.callee, a.group)
	if source, ok := call.args[0].(*nameNode); ok && source.name == a.group {
		method = cmp.Or(memberOfVariable(call.callee, "Enumerable"), memberOfVariable(call.callee, "DynamicEnumerable"))
	}
	selector, ok := call.args[len(call.args)-1].(*lambdaNode)
	if !ok || len(selector.params) != 1 || method != "Sum" && method != "Min" && method != "Max" {
		return aggregateCall{}
	}
	return aggregateCall{method, memberOfVariable(withoutCasts(selector.body), selector.params[0])}
}

// memberOfVariable returns "name" if n is "variable.name", and otherwise "".
func memberOfVariable(n node, variable string) string {
	if member, ok := n.(*memberNode); ok {
		if target, ok := member.target.(*nameNode); ok && target.name == variable {
			return member.name
		}
	}
	return ""
}

func withoutCasts(n node) node {
	if cast, ok := n.(*castNode); ok {
		return withoutCasts(cast.value)
	}
	return n
}
