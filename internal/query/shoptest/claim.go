package shoptest

import (
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strings"

	"pgregory.net/rapid"
)

// condition is the RQL text of a condition, with a function that evaluates it.
type claim[T any] struct {
	text  string
	holds func(T) bool
}

// field is a field that conditions can refer to: its name in the query, a function that returns its
// values, and a pool of literals to compare it with.
type field[T any] struct {
	name   string
	values func(T) []any
	pool   []string
	exists func(T) bool // if nil, the field exists wherever it has values
}

func (f field[T]) isIn(x T) bool {
	if f.exists != nil {
		return f.exists(x)
	}
	return len(f.values(x)) > 0
}

// orderFields returns the fields of orders that queries use, with the alias o.
func fieldsOfOrders() []field[document] {
	at := func(path string, pool []string) field[document] {
		return field[document]{"o." + path, func(d document) []any { return valuesAt(d.body, path) }, pool, func(d document) bool { return existsAt(d.body, path) }}
	}
	return []field[document]{
		at("At.Year", []string{`2023`, `2024`, `"2024"`, `null`}), at("Company", companies), at("Freight", numbers), at("Size", numbers), at("ShipTo.City", cities), at("Lines[].P", products), at("Tags", []string{`"x"`, `"Y"`, `1`, `null`}),
	}
}

// drawCondition draws a condition nested at most depth levels.
func claimOf[T any](t *rapid.T, fields []field[T], deep int) claim[T] {
	shape := 0
	if deep > 0 {
		shape = rapid.IntRange(0, 7).Draw(t, "shape")
	}
	switch shape {
	case 5, 6:
		a, b := claimOf(t, fields, deep-1), claimOf(t, fields, deep-1)
		if shape == 5 {
			return claim[T]{"(" + a.text + ") and (" + b.text + ")", func(x T) bool { return a.holds(x) && b.holds(x) }}
		}
		return claim[T]{"(" + a.text + ") or (" + b.text + ")", func(x T) bool { return a.holds(x) || b.holds(x) }}
	case 7:
		a := claimOf(t, fields, deep-1)
		return claim[T]{"not (" + a.text + ")", func(x T) bool { return !a.holds(x) }}
	}
	return comparison(t, oneOf(t, fields, "field"))
}

func comparison[T any](t *rapid.T, f field[T]) claim[T] {
	// Arrays are equal to nothing, so skip them. The empty string is a bound like any other.
	pool := slices.DeleteFunc(slices.Clone(f.pool), func(v string) bool { return v[0] == '[' })
	a := oneOf(t, pool, "value")
	some := func(holds func(v any) bool) func(T) bool {
		return func(x T) bool { return slices.ContainsFunc(f.values(x), holds) }
	}
	equal := some(func(v any) bool { return equals(v, decode(a)) })
	operators := []string{"=", "=", "=", "!=", "in", "<", "<=", ">", ">=", "exists"}
	if strings.HasSuffix(f.name, ")") { // exists applies only to fields, not to function calls.
		operators = operators[:9]
	}
	switch op := oneOf(t, operators, "operator"); op {
	case "=":
		return claim[T]{f.name + " = " + a, equal}
	case "!=":
		return claim[T]{f.name + " != " + a, func(x T) bool { return f.isIn(x) && !equal(x) }}
	case "in":
		b := oneOf(t, pool, "other value")
		return claim[T]{f.name + " in (" + a + ", " + b + ")", some(func(v any) bool { return equals(v, decode(a)) || equals(v, decode(b)) })}
	case "exists":
		return claim[T]{"exists(" + f.name + ")", f.isIn}
	default:
		if a == "null" {
			a = "7"
		}
		return claim[T]{f.name + " " + op + " " + a, some(func(v any) bool {
			c, ok := compare(v, decode(a))
			return ok && (c < 0 && op[0] == '<' || c > 0 && op[0] == '>' || c == 0 && strings.HasSuffix(op, "="))
		})}
	}
}

// equals reports whether the document value v equals the query value wanted.
func equals(v, wanted any) bool {
	if v == nil || wanted == nil {
		return v == nil && wanted == nil
	}
	c, ok := compare(v, wanted)
	return ok && c == 0
}

// compare compares v according to the type of the query value wanted. If wanted is a number, v must
// be a number too. Otherwise the string forms are compared.
func compare(v, wanted any) (c int, ok bool) {
	if n := numberOf(wanted); n != nil {
		have := numberOf(v)
		if have == nil {
			return 0, false
		}
		return have.Cmp(n), true
	}
	a, ok := textOf(v)
	b, ok2 := textOf(wanted)
	return strings.Compare(a, b), ok && ok2
}

// ordering is one item of an order by clause, with a function that returns the sort key.
type order[T any] struct {
	text string
	rank func(T) rank
}

var digits = regexp.MustCompile(`[0-9]+`)

func orderBy[T any](t *rapid.T, f field[T]) order[T] {
	as := oneOf(t, []string{"", " as string", " as long", " as double", " as alphaNumeric"}, "as")
	byNumber := as == " as long" || as == " as double"
	return order[T]{f.name + as, func(x T) rank {
		if as == "" {
			return rankByValue(f.values(x))
		}
		r := rankOf(f.values(x), byNumber, as == " as long")
		if as == " as alphaNumeric" {
			r.text = digits.ReplaceAllStringFunc(r.text, func(run string) string { return fmt.Sprintf("%40s", run) })
			r.text = strings.ReplaceAll(r.text, " ", "0") // No generated string contains spaces.
		}
		return r
	}}
}

// orderByClause draws a direction for each ordering. It returns the order by clause and a function
// that returns the sort keys of a value.
func ordered[T any](t *rapid.T, orders []order[T]) (text string, ranks func(T) []rank) {
	text = " order by "
	desc := make([]bool, len(orders))
	for i, o := range orders {
		if i > 0 {
			text += ", "
		}
		if text += o.text; chance(t, 3, "descending") {
			text += " desc"
			desc[i] = true
		}
	}
	if len(orders) == 0 {
		text = ""
	}
	return text, func(x T) []rank {
		all := make([]rank, len(orders))
		for i, o := range orders {
			all[i] = o.rank(x)
			all[i].desc = desc[i]
		}
		return all
	}
}

func whole(n int) rank { return rank{there: true, number: big.NewRat(int64(n), 1)} }

// drawPage draws the page of results that the query requests, if any.
func (q *Question) page(t *rapid.T) {
	q.Size = -1
	if chance(t, 3, "a page") {
		q.Start, q.Size = rapid.IntRange(0, 6).Draw(t, "start"), rapid.IntRange(0, 6).Draw(t, "size")
	}
}
