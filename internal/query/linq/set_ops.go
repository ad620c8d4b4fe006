package linq

import "slices"

// setMethods are the methods that compare or combine two lists: set operations, Zip and joins.
var setMethods = map[string]builtin{
	"Concat":    {"v", func(c call) value { return listValue(append(c.items(), c.collectItems(c.arg(1))...)) }},
	"Union":     {"v", func(c call) value { return listValue(c.unique(append(c.items(), c.collectItems(c.arg(1))...))) }},
	"Intersect": {"v", func(c call) value { return c.filterByMembership(true) }},
	"Except":    {"v", func(c call) value { return c.filterByMembership(false) }},

	"DistinctBy":  {"f", func(c call) value { return listValue(c.unique(c.items())) }},
	"UnionBy":     {"vf", func(c call) value { return listValue(c.unique(append(c.items(), c.collectItems(c.arg(1))...))) }},
	"IntersectBy": {"vf", func(c call) value { return c.filterByMembership(true) }},
	"ExceptBy":    {"vf", func(c call) value { return c.filterByMembership(false) }},

	"SequenceEqual": {"v", func(c call) value {
		return boolValue(slices.EqualFunc(c.items(), c.collectItems(c.arg(1)), c.comparer.equal))
	}},
	"Zip":       {"vF", zip},
	"Join":      {"vfff", joinLists},
	"GroupJoin": {"vfff", groupJoin},
}

// unique removes duplicates, keeping the first of each. If the call has a lambda, it compares the
// lambda's results.
func (c call) unique(items []value) []value {
	seen := make(map[string]bool, len(items))
	return slices.DeleteFunc(items, func(v value) bool {
		k := c.itemKey(v)
		duplicate := seen[k]
		seen[k] = true
		return duplicate
	})
}

// itemKey returns the equality key of an item, or of the lambda's result for it.
func (c call) itemKey(v value) string {
	if len(c.lambdas) > 0 {
		v = c.lambdas[0].call1(c.run, v)
	}
	return equalityKey(c.comparer.fold(v))
}

// filterByMembership returns the distinct items of the receiver that occur in the argument or, if
// keepMembers is false, the distinct items that do not occur in it. If the call has a lambda, the
// argument is a list of keys, and the lambda computes the key of each item.
func (c call) filterByMembership(keepMembers bool) value {
	other := map[string]bool{}
	for _, v := range c.collectItems(c.arg(1)) {
		other[equalityKey(c.comparer.fold(v))] = true
	}
	return listValue(slices.DeleteFunc(c.unique(c.items()), func(v value) bool { return other[c.itemKey(v)] != keepMembers }))
}

// tupleNames are the members of the tuples that Zip returns without a lambda.
var tupleNames = []string{"Item1", "Item2"}

// zip combines the items of two lists pairwise, until the shorter one ends.
func zip(c call) value {
	all, other := c.items(), c.collectItems(c.arg(1))
	all = all[:min(len(all), len(other))]
	for i, v := range all {
		if len(c.lambdas) > 0 {
			all[i] = c.lambdas[0].call2(c.run, v, other[i])
			continue
		}
		all[i] = value{kind: object, parts: &parts{names: tupleNames, items: []value{v, other[i]}}}
	}
	return listValue(all)
}

// joinTable groups the items of the argument by the keys that the second lambda computes. Null keys
// match nothing.
func (c call) joinTable() map[string][]value {
	byKey := map[string][]value{}
	for _, v := range c.collectItems(c.arg(1)) {
		if k := c.lambdas[1].call1(c.run, v); !k.isNull() {
			byKey[equalityKey(k)] = append(byKey[equalityKey(k)], v)
		}
	}
	return byKey
}

// joinLists implements Join. The first lambda computes the keys of the receiver's items, and the
// second the keys of the argument's items. The third is called for each pair of items with equal
// keys.
func joinLists(c call) value {
	all, byKey := []value{}, c.joinTable()
	for _, v := range c.items() {
		for _, other := range byKey[equalityKey(c.lambdas[0].call1(c.run, v))] {
			if !c.step(c.off) {
				return value{}
			}
			all = append(all, c.lambdas[2].call2(c.run, v, other))
		}
	}
	return listValue(all)
}

// groupJoin implements GroupJoin. It is like joinLists, but calls the third lambda once for each
// item of the receiver, with the list of its matching items.
func groupJoin(c call) value {
	all, byKey := c.items(), c.joinTable()
	for i, v := range all {
		matches := append([]value{}, byKey[equalityKey(c.lambdas[0].call1(c.run, v))]...)
		c.steps += len(matches)
		if !c.step(c.off) {
			return value{}
		}
		all[i] = c.lambdas[2].call2(c.run, v, listValue(matches))
	}
	return listValue(all)
}
