package rql

import (
	"reflect"
	"slices"
)

// A Condition is a predicate for [Builder.Where]. The methods of [Expression] create conditions,
// and [And], [Or] and [Not] combine them. The values in a condition are encoded as JSON when the
// query runs. A comparison also accepts an [Expression] as its value.
type Condition struct {
	predicate fragment
	operator  string // "and" or "or" to combine the operands; empty if predicate is set
	operands  []Condition
}

// And returns a condition that holds if all of the conditions hold. With no conditions, it always
// holds.
func And(conditions ...Condition) Condition { return combine("and", "true", conditions) }

// Or returns a condition that holds if any of the conditions holds. With no conditions, it never
// holds.
func Or(conditions ...Condition) Condition { return combine("or", "false", conditions) }

// combine joins the operands with operator. If there are no operands, it returns the RQL literal
// ifEmpty.
func combine(operator, ifEmpty string, operands []Condition) Condition {
	switch len(operands) {
	case 0:
		return Condition{predicate: literal(ifEmpty)}
	case 1:
		return operands[0]
	}
	return Condition{operator: operator, operands: slices.Clone(operands)}
}

// Not returns the negation of c.
func Not(c Condition) Condition { return Condition{predicate: functionCall("not ", c.writeStandalone)} }

// Exact returns a condition like c in which string comparisons are case-sensitive, and vector
// searches compare every vector.
func Exact(c Condition) Condition {
	return Condition{predicate: functionCall("exact", c.writeStandalone)}
}

// Boost returns a condition like c whose score is multiplied by factor.
func Boost(c Condition, factor float64) Condition {
	return Condition{predicate: functionCall("boost", c.writeStandalone, parameter(factor))}
}

func (c Condition) writeStandalone(w *writer) { c.write(w, "") }

// write writes c as an operand of the outer operator, which is empty at the top level. It omits the
// parentheses if the operators are equal, so a chain that was built in a loop does not nest.
func (c Condition) write(w *writer, outer string) {
	if c.operator == "" {
		w.write(c.predicate)
		return
	}
	if outer != "" && outer != c.operator {
		w.text.WriteString("(")
		defer w.text.WriteString(")")
	}
	for i, operand := range c.operands {
		if i > 0 {
			w.text.WriteString(" " + c.operator + " ")
		}
		operand.write(w, c.operator)
	}
}

func (e Expression) compare(operator string, value any) Condition {
	return Condition{predicate: join(e.fragment, literal(operator), operand(value))}
}

// Equal returns the condition e = value. Strings are compared case-insensitively, except inside
// [Exact]. A nil value matches null.
func (e Expression) Equal(value any) Condition { return e.compare(" = ", value) }

// NotEqual returns the condition e != value.
func (e Expression) NotEqual(value any) Condition { return e.compare(" != ", value) }

// Less returns the condition e < value.
func (e Expression) Less(value any) Condition { return e.compare(" < ", value) }

// LessOrEqual returns the condition e <= value.
func (e Expression) LessOrEqual(value any) Condition { return e.compare(" <= ", value) }

// Greater returns the condition e > value.
func (e Expression) Greater(value any) Condition { return e.compare(" > ", value) }

// GreaterOrEqual returns the condition e >= value.
func (e Expression) GreaterOrEqual(value any) Condition { return e.compare(" >= ", value) }

// Between returns a condition that holds if e is between low and high, inclusive.
func (e Expression) Between(low, high any) Condition {
	return Condition{predicate: join(e.fragment, literal(" between "), operand(low), literal(" and "), operand(high))}
}

// In returns a condition that holds if e equals any of the values. With no values, it never holds.
// A value that is a slice is expanded to its elements.
func (e Expression) In(values ...any) Condition { return e.membership(" in (", values) }

// AllIn returns a condition that holds if e is an array that contains all of the values. A value
// that is a slice is expanded to its elements.
func (e Expression) AllIn(values ...any) Condition { return e.membership(" all in (", values) }

// membership returns the condition for In or AllIn. operator includes the opening parenthesis of
// the list. A slice is sent as one parameter, which the server expands.
func (e Expression) membership(operator string, values []any) Condition {
	values = slices.Clone(values)
	return Condition{predicate: func(w *writer) {
		w.write(join(e.fragment, literal(operator)))
		writeList(w, "", values, func(value any) fragment {
			if v := reflect.ValueOf(value); v.Kind() == reflect.Slice && v.IsNil() {
				value = []any{} // a nil slice would be encoded as null, and match null
			}
			return operand(value)
		})
		w.text.WriteString(")")
	}}
}

// StartsWith returns a condition that holds if e is a string that starts with prefix.
func (e Expression) StartsWith(prefix string) Condition {
	return Condition{predicate: functionCall("startsWith", e.fragment, parameter(prefix))}
}

// EndsWith returns a condition that holds if e is a string that ends with suffix.
func (e Expression) EndsWith(suffix string) Condition {
	return Condition{predicate: functionCall("endsWith", e.fragment, parameter(suffix))}
}

// Exists returns a condition that holds for documents that have the field e.
func (e Expression) Exists() Condition {
	return Condition{predicate: functionCall("exists", e.fragment)}
}

// Search returns a full-text search condition that matches any of the words in terms.
func (e Expression) Search(terms string) Condition {
	return Condition{predicate: functionCall("search", e.fragment, parameter(terms))}
}

// SearchAll returns a full-text search condition that matches only if all of the words in terms
// occur.
func (e Expression) SearchAll(terms string) Condition {
	return Condition{predicate: functionCall("search", e.fragment, parameter(terms), literal("and"))}
}
