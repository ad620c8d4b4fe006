package rql

import (
	"reflect"
	"slices"
)

// Condition is what a result meets or not. The methods of Expression make one, and And, Or and Not combine them. Values become JSON when the query runs.
type Condition struct {
	test     fragment
	operator string // instead of test: "and" or "or" between terms
	terms    []Condition
}

// And is met if all conditions are, and so by everything if there are none.
func And(conditions ...Condition) Condition { return combine("and", "true", conditions) }

// Or is met if any condition is, and so by nothing if there are none.
func Or(conditions ...Condition) Condition { return combine("or", "false", conditions) }

func combine(operator, ofNone string, terms []Condition) Condition {
	switch len(terms) {
	case 0:
		return Condition{test: text(ofNone)}
	case 1:
		return terms[0]
	}
	return Condition{operator: operator, terms: slices.Clone(terms)}
}

// Not is met if c is not.
func Not(c Condition) Condition { return Condition{test: call("not ", c.whole)} }

// Exact makes the comparisons of strings in c case-sensitive.
func Exact(c Condition) Condition { return Condition{test: call("exact", c.whole)} }

func (c Condition) whole(w *writer) { c.write(w, "") }

// write writes c as a term of the operator outer, if there is one. Equal operators need no parentheses, so a chain that a loop has built does not nest.
func (c Condition) write(w *writer, outer string) {
	if c.operator == "" {
		w.write(c.test)
		return
	}
	if outer != "" && outer != c.operator {
		w.text.WriteString("(")
		defer w.text.WriteString(")")
	}
	for i, term := range c.terms {
		if i > 0 {
			w.text.WriteString(" " + c.operator + " ")
		}
		term.write(w, c.operator)
	}
}

func (e Expression) compare(operator string, value any) Condition {
	return Condition{test: join(e.fragment, text(operator), parameter(value))}
}

// Equal is "=". Strings are case-insensitive, except inside Exact; nil is null.
func (e Expression) Equal(value any) Condition { return e.compare(" = ", value) }

// NotEqual is "!=".
func (e Expression) NotEqual(value any) Condition { return e.compare(" != ", value) }

// Less is "<".
func (e Expression) Less(value any) Condition { return e.compare(" < ", value) }

// LessOrEqual is "<=".
func (e Expression) LessOrEqual(value any) Condition { return e.compare(" <= ", value) }

// Greater is ">".
func (e Expression) Greater(value any) Condition { return e.compare(" > ", value) }

// GreaterOrEqual is ">=".
func (e Expression) GreaterOrEqual(value any) Condition { return e.compare(" >= ", value) }

// Between includes both ends.
func (e Expression) Between(low, high any) Condition {
	return Condition{test: join(e.fragment, text(" between "), parameter(low), text(" and "), parameter(high))}
}

// In is met by any of the values, and by nothing if there are none. A slice counts as its items.
func (e Expression) In(values ...any) Condition { return e.among(" in (", values) }

// AllIn is met by an array that has all of the values. A slice counts as its items.
func (e Expression) AllIn(values ...any) Condition { return e.among(" all in (", values) }

func (e Expression) among(operator string, values []any) Condition {
	values = slices.Clone(values)
	return Condition{test: func(w *writer) {
		w.write(join(e.fragment, text(operator)))
		list(w, "", values, func(value any) fragment {
			if v := reflect.ValueOf(value); v.Kind() == reflect.Slice && v.IsNil() {
				value = []any{} // as JSON it would be null, and match that
			}
			return parameter(value)
		})
		w.text.WriteString(")")
	}}
}

// StartsWith is met by strings that begin with prefix.
func (e Expression) StartsWith(prefix string) Condition {
	return Condition{test: call("startsWith", e.fragment, parameter(prefix))}
}

// EndsWith is met by strings that end with suffix.
func (e Expression) EndsWith(suffix string) Condition {
	return Condition{test: call("endsWith", e.fragment, parameter(suffix))}
}

// Exists is met by documents that have the field.
func (e Expression) Exists() Condition { return Condition{test: call("exists", e.fragment)} }

// Search is a full-text search for any of the words in terms.
func (e Expression) Search(terms string) Condition {
	return Condition{test: call("search", e.fragment, parameter(terms))}
}

// SearchAll is a full-text search for all of the words in terms.
func (e Expression) SearchAll(terms string) Condition {
	return Condition{test: call("search", e.fragment, parameter(terms), text("and"))}
}
