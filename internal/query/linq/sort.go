package linq

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// sortKey is one key of a sort, computed by fn for each item. A sign of -1 reverses the order.
type sortKey struct {
	fn       lambda
	sign     int
	comparer comparer
}

// orderings lists the methods that sort by a lambda. The ThenBy methods add a key to the preceding
// sort.
var orderings = map[string]struct{ sign int }{"OrderBy": {1}, "OrderByDescending": {-1}, "ThenBy": {1}, "ThenByDescending": {-1}}

// orderingCall compiles n, a call of an ordering method, together with the ordering calls before
// it. All their keys form one sort.
func (c *compiler) orderingCall(n *callNode, m *memberNode) expr {
	var keys []sortKey
	for {
		args, with := c.cutComparer(n.args)
		if len(args) != 1 {
			return c.fail(n.offset(), m.name+" takes one function", "write "+m.name+"(x => x.Name)")
		}
		keys = append(keys, sortKey{c.lambda(args[0]), orderings[m.name].sign, with})
		if strings.HasPrefix(m.name, "OrderBy") {
			break
		}
		off, name := n.offset(), m.name
		if n, m = c.methodCall(m.target); n == nil || orderings[m.name].sign == 0 {
			return c.fail(off, name+" must follow OrderBy", "write OrderBy(…)."+name+"(…)")
		}
	}
	slices.Reverse(keys)
	target, off := c.expr(m.target).eval, n.offset()
	return expr{eval: func(r *run) value {
		this := target(r)
		all := call{run: r, off: off}.collectItems(this)
		r.steps += len(all) * (len(keys) - 1) // each additional key costs one step per item
		if !r.step(off) {
			return value{}
		}
		return listValue(sortByKeys(r, all, keys))
	}}
}

// methodCall returns n as a method call, even if it has the static form Enumerable.OrderBy(items,
// …). It returns nil if n is not a method call.
func (c *compiler) methodCall(n node) (*callNode, *memberNode) {
	call, ok := skipCasts(n).(*callNode)
	if !ok {
		return nil, nil
	}
	m, ok := call.callee.(*memberNode)
	if !ok {
		return nil, nil
	}
	if class, ok := c.className(m.target); ok && isEnumerable(class) && len(call.args) > 0 {
		m, call = &memberNode{m.pos, call.args[0], m.name}, &callNode{call.pos, nil, call.typ, call.args[1:]}
	}
	return call, m
}

// sortByKeys sorts items stably by keys, the first of which is the most significant.
func sortByKeys(r *run, items []value, keys []sortKey) []value {
	type keyed struct {
		keyValues []value
		item      value
	}
	if !r.reserve(len(items) * (len(keys) + 1) * valueBytes) {
		return items
	}
	rows, keyValues := make([]keyed, len(items)), make([]value, len(items)*len(keys))
	for i, v := range items {
		rows[i] = keyed{keyValues[i*len(keys) : (i+1)*len(keys)], v}
		for k := range keys {
			rows[i].keyValues[k] = keys[k].fn.call1(r, v)
		}
	}
	slices.SortStableFunc(rows, func(a, b keyed) int {
		for k := range keys {
			if n := keys[k].comparer.compare(a.keyValues[k], b.keyValues[k]); n != 0 {
				return keys[k].sign * n
			}
		}
		return 0
	})
	for i := range rows {
		items[i] = rows[i].item
	}
	return items
}

// sortItems sorts the items by their own values. A sign of -1 reverses the order.
func (c call) sortItems(sign int) value {
	all := c.items()
	slices.SortStableFunc(all, func(a, b value) int { return sign * c.comparer.compare(a, b) })
	return listValue(all)
}

// compareForSort extends compare to a total order: null comes first, and values of different kinds
// are ordered by kind. Plain strings are in the order of the invariant culture.
func compareForSort(a, b value) int {
	if a.kind == text && b.kind == text && !a.hasCode() && !b.hasCode() {
		if n, ok := compareTimes(a, b); ok {
			return n
		}
		return dotnet.Compare(a.text, b.text)
	}
	if n, ok := compare(a, b); ok {
		return n
	}
	rank := func(k kind) int64 { return int64(max(k, null)) }
	return compareInts(rank(a.kind), rank(b.kind))
}
