package shoptest

import (
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"

	"pgregory.net/rapid"
)

// condition is the RQL text of a condition, with a function that evaluates it. Here and in field
// and ordering, T is the type of the items that the query selects from: document or group.
type condition[T any] struct {
	text    string
	matches func(T) bool
}

// field is a field that conditions can refer to: its name in the query, a function that returns its
// values, and a pool of literals to compare it with.
type field[T any] struct {
	name   string
	values func(T) []any
	pool   []string
	exists func(T) bool // if nil, the field exists wherever it has values
}

func (f field[T]) existsIn(x T) bool {
	if f.exists != nil {
		return f.exists(x)
	}
	return len(f.values(x)) > 0
}

// orderFields returns the fields of orders that queries use, with the alias o.
func orderFields() []field[document] {
	newField := func(path string, pool []string) field[document] {
		return field[document]{
			"o." + path, func(d document) []any { return valuesAt(d.body, path) }, pool,
			func(d document) bool { return existsAt(d.body, path) },
		}
	}
	return []field[document]{
		newField("At.Year", []string{`2023`, `2024`, `"2024"`, `null`}), newField("Company", companies), newField("Freight", numbers),
		newField("Size", numbers), newField("ShipTo.City", cities), newField("Lines[].P", products),
		newField("Tags", []string{`"x"`, `"Y"`, `1`, `null`}),
	}
}

// drawCondition draws a condition nested at most depth levels. Of the eight shapes, 0 to 4 are a
// single comparison, 5 is "and", 6 is "or", and 7 is "not".
func drawCondition[T any](t *rapid.T, fields []field[T], depth int) condition[T] {
	shape := 0
	if depth > 0 {
		shape = rapid.IntRange(0, 7).Draw(t, "shape")
	}
	switch shape {
	case 5, 6:
		a, b := drawCondition(t, fields, depth-1), drawCondition(t, fields, depth-1)
		if shape == 5 {
			return condition[T]{"(" + a.text + ") and (" + b.text + ")", func(x T) bool { return a.matches(x) && b.matches(x) }}
		}
		return condition[T]{"(" + a.text + ") or (" + b.text + ")", func(x T) bool { return a.matches(x) || b.matches(x) }}
	case 7:
		a := drawCondition(t, fields, depth-1)
		return condition[T]{"not (" + a.text + ")", func(x T) bool { return !a.matches(x) }}
	}
	return drawComparison(t, oneOf(t, fields, "field"))
}

// drawComparison draws a comparison of f with literals from its pool, or the condition exists(f).
// For <, <=, > and >=, the literal null is replaced by an arbitrary number, 7. The operator !=
// matches only if the field exists.
func drawComparison[T any](t *rapid.T, f field[T]) condition[T] {
	// Skip the arrays in the pool, because no value equals an array. The empty string stays: it has
	// no special meaning, not even as the bound of a range.
	pool := slices.DeleteFunc(slices.Clone(f.pool), func(v string) bool { return v[0] == '[' })
	a := oneOf(t, pool, "value")
	anyValue := func(predicate func(v any) bool) func(T) bool {
		return func(x T) bool { return slices.ContainsFunc(f.values(x), predicate) }
	}
	equal := anyValue(func(v any) bool { return equals(v, decode(a)) })
	operators := []string{"=", "=", "=", "!=", "in", "<", "<=", ">", ">=", "exists"}
	// Drop the last operator: exists(…) applies only to fields, not to function calls.
	if strings.HasSuffix(f.name, ")") {
		operators = operators[:9]
	}
	switch op := oneOf(t, operators, "operator"); op {
	case "=":
		return condition[T]{f.name + " = " + a, equal}
	case "!=":
		return condition[T]{f.name + " != " + a, func(x T) bool { return f.existsIn(x) && !equal(x) }}
	case "in":
		b := oneOf(t, pool, "other value")
		return condition[T]{
			f.name + " in (" + a + ", " + b + ")", anyValue(func(v any) bool { return equals(v, decode(a)) || equals(v, decode(b)) }),
		}
	case "exists":
		return condition[T]{"exists(" + f.name + ")", f.existsIn}
	default:
		if a == "null" {
			a = "7"
		}
		return condition[T]{f.name + " " + op + " " + a, anyValue(func(v any) bool {
			c, ok := compare(v, decode(a))
			return ok && (c < 0 && op[0] == '<' || c > 0 && op[0] == '>' || c == 0 && strings.HasSuffix(op, "="))
		})}
	}
}

// equals reports whether the document value v equals queryValue.
func equals(v, queryValue any) bool {
	if v == nil || queryValue == nil {
		return v == nil && queryValue == nil
	}
	c, ok := compare(v, queryValue)
	return ok && c == 0
}

// compare compares v according to the type of queryValue. If queryValue is a number, v must be a
// number too. Otherwise the results of comparableText are compared. ok is false if the two cannot
// be compared.
func compare(v, queryValue any) (c int, ok bool) {
	if n := toRat(queryValue); n != nil {
		number := toRat(v)
		if number == nil {
			return 0, false
		}
		return number.Cmp(n), true
	}
	a, ok := comparableText(v)
	b, queryHasText := comparableText(queryValue)
	return strings.Compare(a, b), ok && queryHasText
}

// ordering is one item of an order by clause, with a function that returns the sort key.
type ordering[T any] struct {
	text string
	key  func(T) sortKey
}

var digitsPattern = regexp.MustCompile(`[0-9]+`)

func drawOrdering[T any](t *rapid.T, f field[T]) ordering[T] {
	sortType := oneOf(t, []string{"", " as string", " as long", " as double", " as alphaNumeric"}, "as")
	byNumber := sortType == " as long" || sortType == " as double"
	return ordering[T]{f.name + sortType, func(x T) sortKey {
		if sortType == "" {
			return defaultSortKey(f.values(x))
		}
		key := typedSortKey(f.values(x), byNumber, sortType == " as long")
		if sortType == " as alphaNumeric" {
			key.text = digitsPattern.ReplaceAllStringFunc(key.text, func(run string) string { return fmt.Sprintf("%40s", run) })
			// Replace the padding with zeros, so that runs of digits sort as numbers. No generated
			// string contains spaces of its own.
			key.text = strings.ReplaceAll(key.text, " ", "0")
		}
		return key
	}}
}

// drawOrderBy draws a direction for each ordering. It returns the order by clause, which is empty
// if there are no orderings, and a function that returns the sort keys of an item.
func drawOrderBy[T any](t *rapid.T, orderings []ordering[T]) (text string, keys func(T) []sortKey) {
	text = " order by "
	desc := make([]bool, len(orderings))
	for i, o := range orderings {
		if i > 0 {
			text += ", "
		}
		if text += o.text; oneIn(t, 3, "descending") {
			text += " desc"
			desc[i] = true
		}
	}
	if len(orderings) == 0 {
		text = ""
	}
	return text, func(x T) []sortKey {
		sortKeys := make([]sortKey, len(orderings))
		for i, o := range orderings {
			sortKeys[i] = o.key(x)
			sortKeys[i].desc = desc[i]
		}
		return sortKeys
	}
}

// intKey returns a sort key that orders rows by n.
func intKey(n int) sortKey { return sortKey{present: true, number: big.NewRat(int64(n), 1)} }

// drawPage draws the page of results that the query requests, if any.
func (q *Query) drawPage(t *rapid.T) {
	q.Size = -1
	if oneIn(t, 3, "a page") {
		q.Start, q.Size = rapid.IntRange(0, 6).Draw(t, "start"), rapid.IntRange(0, 6).Draw(t, "size")
	}
}
