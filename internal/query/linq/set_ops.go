package linq

import "slices"

// setMethods are the methods that compare or combine two lists: set operations, Zip and joins.
var setMethods = map[string]builtin{
	"Concat":    {"v", func(c call) value { return listValue(append(c.items(), c.itemsOf(c.arg(1))...)) }},
	"Union":     {"v", func(c call) value { return listValue(c.unique(append(c.items(), c.itemsOf(c.arg(1))...))) }},
	"Intersect": {"v", func(c call) value { return c.filterByMembership(true) }},
	"Except":    {"v", func(c call) value { return c.filterByMembership(false) }},

	"DistinctBy":  {"f", func(c call) value { return listValue(c.unique(c.items())) }},
	"UnionBy":     {"vf", func(c call) value { return listValue(c.unique(append(c.items(), c.itemsOf(c.arg(1))...))) }},
	"IntersectBy": {"vf", func(c call) value { return c.filterByMembership(true) }},
	"ExceptBy":    {"vf", func(c call) value { return c.filterByMembership(false) }},

	"SequenceEqual": {"v", func(c call) value { return boolValue(slices.EqualFunc(c.items(), c.itemsOf(c.arg(1)), equal)) }},
	"Zip":           {"vF", zip},
	"Join":          {"vfff", joinLists},
	"GroupJoin":     {"vfff", groupJoin},
}

// unique removes duplicates, keeping the first of each. If the call has a lambda, it compares the
// lambda's results.
func (c call) unique(all []value) []value {
	seen := make(map[string]bool, len(all))
	return slices.DeleteFunc(all, func(v value) bool {
		k := c.keyOf(v)
		old := seen[k]
		seen[k] = true
		return old
	})
}

// itemKey returns the equality key of an item, or of the lambda's result for it.
func (c call) keyOf(v value) string {
	if len(c.lambda) > 0 {
		v = c.lambda[0].call1(c.run, v)
	}
	return keyOf(v)
}

// filterByMembership returns the distinct items that occur in the argument or, if keepMembers is
// false, those that do not. If the call has a lambda, the argument is a list of keys.
func (c call) filterByMembership(keepMembers bool) value {
	other := map[string]bool{}
	for _, v := range c.itemsOf(c.arg(1)) {
		other[keyOf(v)] = true
	}
	return listValue(slices.DeleteFunc(c.unique(c.items()), func(v value) bool { return other[c.keyOf(v)] != keepMembers }))
}

// tupleNames are the members of the tuples that Zip returns without a lambda.
var tupleNames = []string{"Item1", "Item2"}

// zip combines the items of two lists pairwise, until the shorter one ends.
func zip(c call) value {
	all, other := c.items(), c.itemsOf(c.arg(1))
	all = all[:min(len(all), len(other))]
	for i, v := range all {
		if len(c.lambda) > 0 {
			all[i] = c.lambda[0].call2(c.run, v, other[i])
			continue
		}
		all[i] = value{kind: object, parts: &parts{names: tupleNames, items: []value{v, other[i]}}}
	}
	return listValue(all)
}

// joinTable groups the items of the argument by the keys that the second lambda computes. Null keys
// match nothing.
func (c call) joinTable() map[string][]value {
	found := map[string][]value{}
	for _, v := range c.itemsOf(c.arg(1)) {
		if k := c.lambda[1].call1(c.run, v); !k.isNull() {
			found[keyOf(k)] = append(found[keyOf(k)], v)
		}
	}
	return found
}

// joinLists calls the third lambda for each pair of items with equal keys.
func joinLists(c call) value {
	all, found := []value{}, c.joinTable()
	for _, v := range c.items() {
		for _, other := range found[keyOf(c.lambda[0].call1(c.run, v))] {
			if !c.step(c.at) {
				return value{}
			}
			all = append(all, c.lambda[2].call2(c.run, v, other))
		}
	}
	return listValue(all)
}

// groupJoin calls the third lambda for each item, with the list of its matching items.
func groupJoin(c call) value {
	all, found := c.items(), c.joinTable()
	for i, v := range all {
		same := append([]value{}, found[keyOf(c.lambda[0].call1(c.run, v))]...)
		c.steps += len(same)
		if !c.step(c.at) {
			return value{}
		}
		all[i] = c.lambda[2].call2(c.run, v, listValue(same))
	}
	return listValue(all)
}
