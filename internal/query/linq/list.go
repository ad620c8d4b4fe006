package linq

import (
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// methods holds all methods. The receiver is passed as the first argument.
var methods = mergeTables(listMethods, setMethods, collectionMethods, textMethods, dateMethods, indexingMethods)

func mergeTables(tables ...map[string]builtin) map[string]builtin {
	m := map[string]builtin{}
	for _, table := range tables {
		maps.Copy(m, table)
	}
	return m
}

// listMethods are the LINQ methods of a single list. The type builtin explains the signatures, such
// as "fF".
var listMethods = map[string]builtin{
	"Select": {"f", func(c call) value {
		return c.filterMap(func(v, i value) (value, bool) { return c.lambdas[0].call2(c.run, v, i), true })
	}},
	"Where": {"f", func(c call) value {
		return c.filterMap(func(v, i value) (value, bool) { return v, c.lambdas[0].call2(c.run, v, i).isTrue() })
	}},
	"SelectMany": {"fF", selectMany},

	"ToArray": {"", toList}, "ToList": {"", toList}, "AsEnumerable": {"", toList}, "Cast": {"", toList}, "OfType": {"", toList},
	"AsQueryable": {"", toList},
	"ToHashSet":   {"", distinct}, "Distinct": {"", distinct},
	"Reverse":   {"", reverse},
	"Append":    {"v", func(c call) value { return listValue(append(c.items(), c.arg(1))) }},
	"Prepend":   {"v", func(c call) value { return listValue(slices.Insert(c.items(), 0, c.arg(1))) }},
	"Take":      {"v", func(c call) value { all := c.items(); return listValue(all[:c.clampedCount(all)]) }},
	"Skip":      {"v", func(c call) value { all := c.items(); return listValue(all[c.clampedCount(all):]) }},
	"TakeLast":  {"v", func(c call) value { all := c.items(); return listValue(all[len(all)-c.clampedCount(all):]) }},
	"SkipLast":  {"v", func(c call) value { all := c.items(); return listValue(all[:len(all)-c.clampedCount(all)]) }},
	"TakeWhile": {"f", func(c call) value { all := c.items(); return listValue(all[:c.leadingCount(all)]) }},
	"SkipWhile": {"f", func(c call) value { all := c.items(); return listValue(all[c.leadingCount(all):]) }},
	"Chunk":     {"v", chunk},
	"ElementAt": {"v", elementAt}, "ElementAtOrDefault": {"v", elementAt},
	"DefaultIfEmpty": {"V", defaultIfEmpty},

	"Order": {"", func(c call) value { return c.sortItems(1) }}, "OrderDescending": {"", func(c call) value { return c.sortItems(-1) }},
	// The ordering methods have no implementation here; compiler.orderingCall compiles them.
	"OrderBy": {"f", nil}, "OrderByDescending": {"f", nil}, "ThenBy": {"f", nil}, "ThenByDescending": {"f", nil},

	"GroupBy":      {"fFF", groupBy},
	"ToLookup":     {"fF", toLookup},
	"ToDictionary": {"fF", toDictionary},

	"Aggregate": {"VfF", aggregate},

	"Any":   {"F", func(c call) value { return boolValue(len(c.matchingItems()) > 0) }},
	"All":   {"f", func(c call) value { return boolValue(len(c.matchingItems()) == len(c.items())) }},
	"Count": {"F", countMatches}, "LongCount": {"F", countMatches},
	"First": {"F", firstMatch}, "FirstOrDefault": {"FV", firstMatch}, "Single": {"F", firstMatch}, "SingleOrDefault": {"FV", firstMatch},
	"Last": {"F", lastMatch}, "LastOrDefault": {"FV", lastMatch},

	"Sum":     {"F", func(c call) value { sum, _ := c.sumAndCount(); return sum }},
	"Average": {"F", average},
	"Min":     {"F", func(c call) value { return c.minOrMax(-1) }},
	"Max":     {"F", func(c call) value { return c.minOrMax(1) }},
	"MinBy":   {"f", func(c call) value { return c.minOrMaxBy(-1) }},
	"MaxBy":   {"f", func(c call) value { return c.minOrMaxBy(1) }},
}

// collectItems returns the items of v in a new slice. Null has no items, and an object's items are
// its key-value pairs. A string's items are its characters.
func (c call) collectItems(v value) []value {
	if v.isNull() {
		return []value{}
	}
	if v.kind == text {
		v = toCharArray(call{run: c.run, off: c.off, args: []value{v}})
	}
	if v.kind != list && v.kind != object {
		c.fail(c.off, "%s has no items", v.kind)
		return []value{}
	}
	all := make([]value, 0, min(v.len(), StepsMax))
	for i := range v.len() {
		if !c.step(c.off) {
			break
		}
		all = append(all, v.item(i))
	}
	return all
}

func (c call) items() []value { return c.collectItems(c.this()) }

func toList(c call) value {
	// A string is returned unchanged in place of its list of characters, so that a following method
	// such as Reverse still sees a string.
	if v := c.this(); v.kind == list && !v.isLookup() || v.kind == text {
		return v
	}
	return listValue(c.items())
}

// filterMap returns a list of fn's results for the items of the receiver, omitting the items for
// which fn returns false. fn also gets the index of each item.
func (c call) filterMap(fn func(v, i value) (value, bool)) value {
	all := c.items()
	n := 0
	for i, item := range all {
		if v, ok := fn(item, intValue(int64(i))); ok && c.err == nil {
			all[n] = v
			n++
		}
	}
	return listValue(all[:n])
}

// reverse reverses a list, or the characters of a string.
func reverse(c call) value {
	if c.this().kind == text {
		chars := []rune(c.textArg(0))
		slices.Reverse(chars)
		return c.newString(c.off, string(chars))
	}
	all := c.items()
	slices.Reverse(all)
	return listValue(all)
}

func selectMany(c call) value {
	all := []value{}
	for i, item := range c.items() {
		for _, inner := range c.collectItems(c.lambdas[0].call2(c.run, item, intValue(int64(i)))) {
			if len(c.lambdas) > 1 {
				inner = c.lambdas[1].call2(c.run, item, inner)
			}
			all = append(all, inner)
		}
	}
	return listValue(all)
}

func distinct(c call) value { return listValue(c.unique(c.items())) }

// equalityKey returns a map key that is the same for equal values.
func equalityKey(v value) string { return string(appendEqualityKey(nil, v)) }

func appendEqualityKey(dst []byte, v value) []byte {
	switch v.kind {
	case missing, null:
		return append(dst, "null"...)
	case smallDecimal, wideDecimal, double:
		return appendNumber(dst, v.withType(decimalType)) // 1e+20 and 100000000000000000000 are equal
	case date: // Equal instants are equal, whatever their offsets.
		return appendJSON(dst, v.withTicks(v.num))
	case list, object:
		dst = append(dst, v.kind.String()...)
		for i := range v.len() {
			if len(dst) > ResultBytesMax {
				break
			}
			if v.kind == object {
				dst = append(jsondoc.AppendString(dst, v.name(i)), ':')
			}
			dst = append(appendEqualityKey(dst, v.part(i)), ',')
		}
		return append(dst, ';')
	default:
		return appendJSON(dst, v)
	}
}

// clampedCount returns the argument, clamped to the range from 0 to len(items).
func (c call) clampedCount(items []value) int {
	n := c.number(1).int()
	return int(min(max(n, 0), int64(len(items))))
}

// leadingCount returns the number of leading items that satisfy the lambda.
func (c call) leadingCount(items []value) int {
	for i, v := range items {
		if !c.lambdas[0].call2(c.run, v, intValue(int64(i))).isTrue() {
			return i
		}
	}
	return len(items)
}

// chunk splits the items into lists of the given size.
func chunk(c call) value {
	all, chunks := c.items(), []value{}
	n := c.clampedCount(all)
	if n == 0 && len(all) > 0 {
		return c.fail(c.off, "Chunk needs a size above 0")
	}
	for len(all) > 0 {
		n = min(n, len(all))
		chunks = append(chunks, listValue(all[:n:n]))
		all = all[n:]
	}
	return listValue(chunks)
}

// number returns the i-th argument. If that is not a number, it fails the run and returns 0.
func (c call) number(i int) value {
	v := c.arg(i).promoted()
	if !v.isNumber() {
		c.fail(c.off, "expected a number, found %s", v.kind)
		return intValue(0)
	}
	return v
}

func elementAt(c call) value {
	all := c.items()
	if i := c.number(1).int(); 0 <= i && i < int64(len(all)) {
		return all[i]
	}
	return value{}
}

func defaultIfEmpty(c call) value {
	all := c.items()
	if len(all) == 0 {
		all = append(all, c.arg(1))
	}
	return listValue(all)
}

// keyedItem is an item with the key of its group.
type keyedItem struct{ key, item value }

// groupBy returns the groups or, if the last lambda has two parameters, its result for each key and
// group.
func groupBy(c call) value {
	var resultSelector *lambda
	if last := len(c.lambdas) - 1; len(c.lambdas[last].slots) == 2 {
		resultSelector, c.lambdas = &c.lambdas[last], c.lambdas[:last]
	}
	all := c.comparer.groupByKey(c.keyedItems())
	for i, g := range all {
		if resultSelector != nil {
			all[i] = resultSelector.call2(c.run, *g.parts.key, g)
		}
	}
	return listValue(all)
}

// keyedItems returns the items with the keys that the first lambda computes. If there is a second
// lambda, it maps the items.
func (c call) keyedItems() []keyedItem {
	var all []keyedItem
	for _, v := range c.items() {
		p := keyedItem{c.lambdas[0].call1(c.run, v), v}
		if len(c.lambdas) > 1 {
			p.item = c.lambdas[1].call1(c.run, v)
		}
		all = append(all, p)
	}
	return all
}

// groupByKey groups the items by key, in the order of each key's first occurrence.
func (c comparer) groupByKey(pairs []keyedItem) []value {
	indexByKey := map[string]int{}
	all := []value{}
	for _, p := range pairs {
		k := equalityKey(c.fold(p.key))
		i, ok := indexByKey[k]
		if !ok {
			i = len(all)
			indexByKey[k] = i
			all = append(all, value{kind: list, parts: &parts{key: &p.key, items: []value{}}})
		}
		all[i].parts.items = append(all[i].parts.items, p.item)
	}
	return all
}

func toDictionary(c call) value {
	o, seen := &parts{items: []value{}, keys: []value{}}, map[string]bool{}
	for _, p := range c.keyedItems() {
		name := formatOrEmpty(p.key, "")
		if seen[name] {
			return c.fail(c.off, "duplicate key %.40q", name)
		}
		seen[name] = true
		o.keys = append(o.keys, p.key)
		o.names, o.items = append(o.names, name), append(o.items, p.item)
	}
	return value{kind: object, parts: o}
}

// matchingItems returns the items that satisfy the lambda, or all items if there is no lambda.
func (c call) matchingItems() []value {
	all := c.items()
	if len(c.lambdas) == 0 {
		return all
	}
	return slices.DeleteFunc(all, func(v value) bool { return !c.lambdas[0].call1(c.run, v).isTrue() })
}

func countMatches(c call) value { return intValue(int64(len(c.matchingItems()))) }

// firstMatch returns the first of the matching items. If there is none, it returns the default
// value in the argument, or else a missing value. Unlike in .NET, First and Single therefore never
// fail.
func firstMatch(c call) value {
	if all := c.matchingItems(); len(all) > 0 {
		return all[0]
	}
	return c.arg(1)
}

// lastMatch is like firstMatch, but returns the last of the matching items.
func lastMatch(c call) value {
	if all := c.matchingItems(); len(all) > 0 {
		return all[len(all)-1]
	}
	return c.arg(1)
}
