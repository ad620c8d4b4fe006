package expr

import (
	"math"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/numeric"
)

// roundPlacesMax is beyond the decimal places of any number.
const roundPlacesMax = 1000

// An ArgumentError reports an argument that is invalid in every row.
type ArgumentError struct {
	Index      int
	What, Hint string
}

// Call returns the expression for an operator or a scalar function, whose name and number of arguments
// the parser has checked.
func Call(name string, args []*Expr) (*Expr, *ArgumentError) {
	switch name {
	case "date_trunc", "date_part":
		return calendarCall(name, args)
	case "date_diff":
		return dateDiff(args)
	case "coalesce":
		return coalesce(args), nil
	case "lower":
		return mapString(args[0], unicode15.ToLower), nil
	case "upper":
		return mapString(args[0], unicode15.ToUpper), nil
	case "concat":
		return concat(args), nil
	case "length":
		return length(args[0]), nil
	}
	if len(args) == 1 {
		return unary(args[0], unaryOperators[name]), nil
	}
	return binary(args[0], args[1], binaryOperators[name]), nil
}

var unaryOperators = map[string]func(numeric.Decimal) numeric.Decimal{
	"-":     numeric.Decimal.Neg,
	"abs":   numeric.Decimal.Abs,
	"floor": numeric.Decimal.Floor,
	"ceil":  numeric.Decimal.Ceil,
	"round": func(x numeric.Decimal) numeric.Decimal { return x.Round(0) },
}

var binaryOperators = map[string]func(a, b numeric.Decimal) (numeric.Decimal, bool){
	"+":     func(a, b numeric.Decimal) (numeric.Decimal, bool) { return a.Add(b).Normalize() },
	"-":     func(a, b numeric.Decimal) (numeric.Decimal, bool) { return a.Sub(b).Normalize() },
	"*":     func(a, b numeric.Decimal) (numeric.Decimal, bool) { return a.Mul(b).Normalize() },
	"/":     numeric.Decimal.Div,
	"%":     numeric.Decimal.Rem,
	"round": round,
}

func round(x, digits numeric.Decimal) (numeric.Decimal, bool) {
	places := digits.Float64()
	if places != math.Trunc(places) {
		return x, false
	}
	return x.Round(int32(max(-roundPlacesMax, min(places, roundPlacesMax)))).Normalize()
}

func unary(x *Expr, op func(numeric.Decimal) numeric.Decimal) *Expr {
	return newNumber(func(r *binding.Row) (numeric.Decimal, bool) {
		n, ok := x.number(r)
		return op(n), ok
	})
}

func binary(x, y *Expr, op func(a, b numeric.Decimal) (numeric.Decimal, bool)) *Expr {
	return newNumber(func(r *binding.Row) (numeric.Decimal, bool) {
		a, ok := x.number(r)
		if !ok {
			return a, false
		}
		b, ok := y.number(r)
		if !ok {
			return b, false
		}
		return op(a, b)
	})
}

func coalesce(args []*Expr) *Expr {
	return New(func(r *binding.Row) (v jsondoc.Value) {
		for i := 0; i < len(args) && v.IsNull(); i++ {
			v = args[i].value(r)
		}
		return v
	})
}

func mapString(x *Expr, convert func(string) string) *Expr {
	return New(func(r *binding.Row) jsondoc.Value {
		v := x.value(r)
		if v.Kind() != jsondoc.String || !r.Expect(len(v.Raw())) {
			return jsondoc.Value{}
		}
		return r.NewString(convert(v.Str()))
	})
}

func concat(args []*Expr) *Expr {
	return New(func(r *binding.Row) jsondoc.Value {
		text := make([]byte, 0, 128)
		for _, arg := range args {
			mark := r.Mark()
			v := arg.value(r)
			if !r.Expect(len(text) + len(v.Raw())) {
				return jsondoc.Value{}
			}
			switch v.Kind() {
			case jsondoc.Null:
			case jsondoc.String:
				text = append(text, v.Bytes(nil)...)
			case jsondoc.Number:
				text = numeric.Parse(v.Raw()).Append(text)
			default:
				return jsondoc.Value{}
			}
			r.Rewind(mark)
			if len(text) > jsondoc.TextBytesMax {
				r.Fail(fault.Errorf(fault.TooLarge, "the result of concat() has more than %d bytes", jsondoc.TextBytesMax))
				return jsondoc.Value{}
			}
		}
		return r.NewString(string(text))
	})
}

func length(x *Expr) *Expr {
	return newNumber(func(r *binding.Row) (numeric.Decimal, bool) {
		v := x.value(r)
		if v.Kind() == jsondoc.String {
			return numeric.New(int64(utf8.RuneCount(v.Bytes(nil))), 0), true
		}
		return numeric.New(int64(v.Len()), 0), v.Kind() == jsondoc.Array
	})
}
