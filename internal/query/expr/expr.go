package expr

import (
	"iter"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/numeric"
)

// Operand provides values from a row. It is usually a *binding.Field or an *Expr.
type Operand interface {
	// Any reports whether fn returns true for some value in the row. No value is an array.
	Any(r *binding.Row, fn func(jsondoc.Value) bool) bool
	// Exists reports whether the row has the operand. A stored null and an empty array count as present.
	Exists(r *binding.Row) bool
	// Value returns the operand as one value, which is null if it is missing.
	Value(r *binding.Row) jsondoc.Value
}

// Expr is a computed value. Numbers pass between operators as decimals, and become JSON only on request.
type Expr struct {
	value      valueFunc
	number     numberFunc
	isNumber   bool
	isConstant bool
}

type (
	valueFunc  = func(*binding.Row) jsondoc.Value
	numberFunc = func(*binding.Row) (numeric.Decimal, bool)
)

// New returns the expression that a function computes.
func New(value func(*binding.Row) jsondoc.Value) *Expr {
	return &Expr{value: value, number: func(r *binding.Row) (numeric.Decimal, bool) { return toNumber(value(r)) }}
}

// Of returns the expression for the value of o.
func Of(o Operand) *Expr {
	if e, ok := o.(*Expr); ok {
		return e
	}
	return &Expr{value: o.Value, number: func(r *binding.Row) (numeric.Decimal, bool) { return toNumber(o.Value(r)) }}
}

// Constant returns the expression whose value is always v.
func Constant(v jsondoc.Value) *Expr {
	n, ok := toNumber(v)
	return &Expr{
		value:      func(*binding.Row) jsondoc.Value { return v },
		number:     func(*binding.Row) (numeric.Decimal, bool) { return n, ok },
		isConstant: true,
	}
}

func newNumber(number numberFunc) *Expr {
	return &Expr{number: number, isNumber: true, value: func(r *binding.Row) jsondoc.Value {
		n, ok := number(r)
		if !ok {
			return jsondoc.Value{}
		}
		var buf [numeric.TextBytes]byte
		return r.NewScalar(n.Append(buf[:0]))
	}}
}

func toNumber(v jsondoc.Value) (numeric.Decimal, bool) {
	if v.Kind() != jsondoc.Number {
		return numeric.Decimal{}, false
	}
	return numeric.Parse(v.Raw()), true
}

// Value returns the value in a row, which is valid until the row is rewound.
func (e *Expr) Value(r *binding.Row) jsondoc.Value { return e.value(r) }

// Number returns the value in a row, or false if it is not a number.
func (e *Expr) Number(r *binding.Row) (numeric.Decimal, bool) { return e.number(r) }

// IsNumber reports whether the value is a number or null in every row.
func (e *Expr) IsNumber() bool { return e.isNumber }

// Any calls fn with the value, or with its items if it is an array.
func (e *Expr) Any(r *binding.Row, fn func(jsondoc.Value) bool) bool {
	return !e.value(r).Flatten(func(v jsondoc.Value) bool { return !fn(v) })
}

// Exists reports whether the value is not null.
func (e *Expr) Exists(r *binding.Row) bool { return !e.value(r).IsNull() }

// Items yields the items of an array, nothing for null, and any other value itself.
func Items(v jsondoc.Value) iter.Seq[jsondoc.Value] {
	return func(yield func(jsondoc.Value) bool) {
		if v.Kind() == jsondoc.Array {
			v.Items()(yield)
		} else if !v.IsNull() {
			yield(v)
		}
	}
}

// AnyItem sets a variable of r to each of the Items of an array, until test returns true. It reports
// whether that has happened.
func AnyItem(r *binding.Row, array Operand, variable int, test func(*binding.Row) bool) (found bool) {
	for item := range Items(array.Value(r)) {
		if found = With(r, variable, item, test); found || !r.Step() {
			break
		}
	}
	return found
}

// With returns the result of test while a variable of r has the value v.
func With(r *binding.Row, variable int, v jsondoc.Value, test func(*binding.Row) bool) bool {
	for len(r.Variables) <= variable {
		r.Variables = append(r.Variables, jsondoc.Value{})
	}
	outer := r.Variables[variable] // A column that a condition refers to numbers its own variables.
	mark := r.Mark()
	r.Variables[variable] = v
	holds := test(r)
	r.Variables[variable] = outer
	r.Rewind(mark)
	return holds
}

// EachItem is an operand whose method Any has the values of Operand for all items of Array.
type EachItem struct {
	Operand
	Array    Operand
	Variable int
}

// Any reports whether fn returns true for a value of some item.
func (e *EachItem) Any(r *binding.Row, fn func(jsondoc.Value) bool) bool {
	return AnyItem(r, e.Array, e.Variable, func(r *binding.Row) bool { return e.Operand.Any(r, fn) })
}
