package linq

import (
	"slices"
	"strings"
)

// collectionMethods are the methods of .NET's arrays, lists, dictionaries and nullable values.
var collectionMethods = map[string]builtin{
	"Exists":     {"f", func(c call) value { return boolValue(len(c.matchingItems()) > 0) }},
	"TrueForAll": {"f", func(c call) value { return boolValue(len(c.matchingItems()) == len(c.items())) }},
	"Find":       {"f", firstMatch}, "FindLast": {"f", lastMatch},
	"FindAll": {"f", func(c call) value { return listValue(c.matchingItems()) }},
	"FindIndex": {"f", func(c call) value {
		return c.indexWhere(func(v value) bool { return c.lambdas[0].call1(c.run, v).isTrue() })
	}},
	"ConvertAll": {"f", func(c call) value { return listMethods["Select"].impl(c) }},
	"GetRange":   {"vv", getRange},

	"ContainsKey": {"v", func(c call) value { _, ok := c.lookupEntry(); return boolValue(ok) }},
	"ContainsValue": {"v", func(c call) value {
		return boolValue(slices.ContainsFunc(c.items(), func(pair value) bool { return equal(pair.part(1), c.arg(1)) }))
	}},
	"GetValueOrDefault": {"VV", valueOrDefault},
}

// indexWhere returns the index of the first item that satisfies fn, or -1.
func (c call) indexWhere(fn func(value) bool) value {
	return intValue(int64(slices.IndexFunc(c.items(), fn)))
}

func getRange(c call) value {
	items := c.items()
	start, n := c.number(1).int(), c.number(2).int()
	if size := int64(len(items)); start < 0 || n < 0 || start > size || n > size-start {
		return c.fail(c.off, "a range of %d items at index %d is outside the list", n, start)
	}
	return listValue(items[start : start+n])
}

// lookupEntry looks up the first argument in the receiver, which is a dictionary.
func (c call) lookupEntry() (value, bool) {
	if c.this().kind != object {
		return value{}, false
	}
	return c.this().field(c.textArg(1))
}

// valueOrDefault implements GetValueOrDefault. For a dictionary, it returns the value for a key, or
// else the second argument. For a nullable value, it returns the value, or else the argument, or
// zero.
func valueOrDefault(c call) value {
	this := c.this()
	if this.kind == object && len(c.args) > 1 {
		if v, ok := c.lookupEntry(); ok {
			return v
		}
		return c.arg(2)
	}
	switch {
	case !this.isNull():
		return this
	case len(c.args) == 1:
		return intValue(0)
	case len(c.args) == 2 && c.arg(1).kind == text:
		// Strings are not Nullable, so the argument is a key and the receiver is a missing
		// dictionary.
		return value{}
	}
	return c.arg(len(c.args) - 1)
}

// dictionaryValues returns the values of a dictionary.
func dictionaryValues(v value) []value {
	if v.kind != object {
		return nil
	}
	all := make([]value, v.len())
	for i := range all {
		all[i] = v.part(i)
	}
	return all
}

// dictionaryKeys returns the keys of a dictionary.
func dictionaryKeys(v value) []value {
	all := make([]value, v.len())
	for i := range all {
		all[i] = v.key(i)
	}
	return all
}

// numberRange implements Enumerable.Range.
func numberRange(c call) value {
	start := c.number(0).int()
	return c.generate(1, func(i int64) value { return intValue(start + i) })
}

// repeatValue implements Enumerable.Repeat.
func repeatValue(c call) value {
	v := c.this()
	return c.generate(1, func(int64) value { return v })
}

// generate returns a list of fn's results. lengthArg is the index of the argument that gives the
// length.
func (c call) generate(lengthArg int, fn func(i int64) value) value {
	all := []value{}
	for i := range c.number(lengthArg).int() {
		if !c.step(c.off) {
			return value{}
		}
		all = append(all, fn(i))
	}
	return listValue(all)
}

func (n *collectionNode) isDictionary() bool {
	return strings.HasSuffix(n.typ, "Dictionary") || n.typ == "SortedList" || n.typ == "Hashtable"
}

// collection compiles a new collection. Its argument is a capacity, or a collection to copy.
func (c *compiler) collection(n *collectionNode) expr {
	args := append([]node{&arrayNode{pos: n.pos, items: n.items}}, n.args...)
	return c.builtinCall(&callNode{pos: n.pos, args: args}, "new "+n.typ, builtin{"vV", func(c call) value {
		all := c.items()
		if source := c.arg(1); !source.isNumber() {
			all = append(c.collectItems(source), all...)
		}
		if n.isDictionary() {
			return newDictionary(all)
		}
		if strings.HasSuffix(n.typ, "Set") {
			all = c.unique(all)
		}
		switch n.typ {
		case "SortedSet":
			slices.SortStableFunc(all, compareForSort)
		case "Stack":
			slices.Reverse(all)
		}
		return listValue(all)
	}}, nil)
}

// newDictionary returns the object with the given key-value pairs. The last value of a key wins.
func newDictionary(pairs []value) value {
	o, positions := &parts{items: []value{}, keys: []value{}}, map[string]int{}
	for _, pair := range pairs {
		key := member(pair, memberName{name: "Key"})
		name, v := formatOrEmpty(key, ""), member(pair, memberName{name: "Value"})
		if i, ok := positions[name]; ok {
			o.items[i] = v
			continue
		}
		positions[name] = len(o.items)
		o.keys = append(o.keys, key)
		o.names, o.items = append(o.names, name), append(o.items, v)
	}
	return value{kind: object, parts: o}
}

func toLookup(c call) value {
	return value{kind: list, parts: &parts{items: c.comparer.groupByKey(c.keyedItems()), isLookup: true}}
}

func (v value) isLookup() bool { return v.parts != nil && v.parts.isLookup }

// findGroup returns the group of a lookup that has the given key, or else an empty list.
func (r *run) findGroup(off int, lookup, key value) value {
	for _, group := range lookup.parts.items {
		if !r.step(off) || equal(*group.parts.key, key) {
			return group
		}
	}
	return listValue([]value{})
}
