package shoptest

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"pgregory.net/rapid"
)

// group is the aggregate of the orders, or the lines of orders, that have the same keys.
type group struct {
	keys  []any
	count int
	// values holds the values of each of aggregatedFields.
	values [][]any
}

// groupKey is a key in a "group by" clause. path is relative to an order, or to one of its lines if
// perLine is true.
type groupKey struct {
	text    string // the key as written in the query
	path    string
	perLine bool
	// wholeArray is true for array(…), in which all values at path together form one key.
	wholeArray bool
}

var groupKeys = []groupKey{
	{text: "o.Company", path: "Company"},
	{text: "o.ShipTo.City", path: "ShipTo.City"},
	{text: "o.Size", path: "Size"},
	{text: "o.Lines[].P", path: "P", perLine: true},
	{text: "o.Lines[].N", path: "N", perLine: true},
	{text: "o.Tags", path: "Tags"},
	{text: "array(o.Lines[].P)", path: "Lines.P", wholeArray: true},
	{text: "o.At.Year", path: "At.Year"},
}

// groupings lists the key combinations that queries use, as positions in groupKeys. The database
// needs a separate auto-index for each combination.
var groupings = [][]int{{0}, {1}, {3}, {6}, {7}, {3, 4}, {0, 2}, {5, 3}}

// drawGroupQuery draws a query with group by.
func (s *Shop) drawGroupQuery(t *rapid.T) Query {
	var keys []groupKey
	var names []string
	for _, k := range oneOf(t, groupings, "grouping") {
		keys, names = append(keys, groupKeys[k]), append(names, groupKeys[k].text)
	}
	text := "from Orders as o group by " + strings.Join(names, ", ")
	groups := groupOrders(s.orders(), keys)
	count := field[group]{"count()", func(g group) []any { return []any{json.Number(strconv.Itoa(g.count))} }, []string{"1", "2", "3"}, nil}
	fields := []field[group]{count}
	selected := drawAggregates(t)
	for _, a := range selected {
		fields = append(fields, field[group]{a.text(), func(g group) []any { return []any{a.eval(g)} }, numbers[:11], nil})
	}
	for i, k := range keys {
		if !k.wholeArray {
			fields = append(fields, field[group]{
				k.text, func(g group) []any { return g.keys[i : i+1] }, slices.Concat(companies[:7], cities, products), nil,
			})
		}
	}
	if oneIn(t, 3, "where") {
		c := drawCondition(t, fields, 1)
		groups = slices.DeleteFunc(groups, func(g group) bool { return !c.matches(g) })
		text += " where " + c.text
	}
	var orderings []ordering[group]
	for range rapid.IntRange(0, 2).Draw(t, "orderings") {
		i := rapid.IntRange(0, len(fields)-1).Draw(t, "by")
		orderings = append(orderings, drawOrdering(t, fields[i]))
	}
	orderBy, sortKeys := drawOrderBy(t, orderings)
	q := Query{Text: text + orderBy + " select key() as K, " + aggregateColumns(selected)}
	q.drawPage(t)
	for _, g := range groups {
		projection := evalAggregates(selected, g)
		projection["K"] = g.keys[0]
		if len(keys) > 1 {
			keyObject := object{}
			for i, k := range keys {
				keyObject[strings.Replace(k.text, "o.", "", 1)] = g.keys[i]
			}
			projection["K"] = keyObject
		}
		q.Want.rows = append(q.Want.rows, row{projection: projection, sortKeys: sortKeys(g)})
	}
	return q
}

// groupOrders adds each order to the groups of its keys. If any key refers to lines, it adds each
// line of the order separately.
func groupOrders(orders []document, keys []groupKey) (groups []group) {
	indexOf := map[string]int{}
	add := func(keys []any, d document, line any) {
		name := canonicalText(keys)
		i, ok := indexOf[name]
		if !ok {
			i = len(groups)
			indexOf[name] = i
			groups = append(groups, group{keys: keys, values: make([][]any, len(aggregatedFields))})
		}
		groups[i].count++
		for k, f := range aggregatedFields {
			values := valuesAt(d.body, f.path)
			if f.perLine {
				values = valuesAt(line, f.path)
			}
			groups[i].values[k] = append(groups[i].values[k], values...)
		}
	}
	byLine := slices.ContainsFunc(keys, func(k groupKey) bool { return k.perLine })
	for _, d := range orders {
		// Unless a key refers to lines, the order is added once, with its whole array of lines.
		lines := []any{d.body["Lines"]}
		if list, ok := d.body["Lines"].([]any); ok && byLine && len(list) > 0 {
			lines = list
		}
		for _, line := range lines {
			for _, combination := range keyCombinations(d, line, keys) {
				add(combination, d, line)
			}
		}
	}
	return groups
}

// keyCombinations returns the Cartesian product of the values of the keys.
func keyCombinations(d document, line any, keys []groupKey) [][]any {
	if len(keys) == 0 {
		return [][]any{nil}
	}
	k := keys[0]
	var source any = d.body
	if k.perLine {
		source = line
	}
	values := valuesAt(source, k.path)
	if k.wholeArray && values != nil {
		values = []any{values}
	}
	if len(values) == 0 {
		values = []any{nil}
	}
	var result [][]any
	for _, v := range values {
		for _, rest := range keyCombinations(d, line, keys[1:]) {
			result = append(result, append([]any{v}, rest...))
		}
	}
	return result
}
