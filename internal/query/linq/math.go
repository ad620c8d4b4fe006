package linq

import (
	"math"

	dec "github.com/rookerydb/rookery/internal/query/linq/decimal"
)

// mathFunctions are the functions of the class Math. Abs, Sign, Min, Max, Clamp and the rounding
// functions keep numbers exact. The others compute in float64.
var mathFunctions = map[string]builtin{
	"Abs": {"v", func(c call) value {
		return c.applyNumeric(func(v value) value {
			if compareNumbers(v, intValue(0)) < 0 {
				return negate(v)
			}
			return v
		})
	}},
	"Round": {"vVV", round},
	"Floor": {"v", func(c call) value {
		return c.applyNumeric(func(v value) value { return roundToPlaces(v, 0, dec.Down) })
	}},
	"Ceiling":  {"v", func(c call) value { return c.applyNumeric(func(v value) value { return roundToPlaces(v, 0, dec.Up) }) }},
	"Truncate": {"v", func(c call) value { return c.applyNumeric(truncate) }},
	"Sign": {"v", func(c call) value {
		return c.applyNumeric(func(v value) value { return intValue(int64(compareNumbers(v, intValue(0)))) })
	}},
	"Max": {"vv", func(c call) value { return c.calculate(c.off, c.this(), c.arg(1), greater) }},
	"Min": {"vv", func(c call) value { return c.calculate(c.off, c.this(), c.arg(1), lesser) }},
	"Clamp": {"vvv", func(c call) value {
		return c.calculate(c.off, c.calculate(c.off, c.this(), c.arg(1), greater), c.arg(2), lesser)
	}},

	"Sqrt": floatFunction(math.Sqrt), "Cbrt": floatFunction(math.Cbrt), "Exp": floatFunction(math.Exp),
	"Log10": floatFunction(math.Log10), "Log2": floatFunction(math.Log2),
	"Sin": floatFunction(math.Sin), "Cos": floatFunction(math.Cos), "Tan": floatFunction(math.Tan),
	"Asin": floatFunction(math.Asin), "Acos": floatFunction(math.Acos), "Atan": floatFunction(math.Atan),
	"Sinh": floatFunction(math.Sinh), "Cosh": floatFunction(math.Cosh), "Tanh": floatFunction(math.Tanh),
	"Atan2": {"vv", func(c call) value { return c.applyFloats(math.Atan2) }},
	"Pow":   {"vv", func(c call) value { return c.applyFloats(math.Pow) }},
	"Log": {"vV", func(c call) value {
		if len(c.args) > 1 {
			return c.applyFloats(func(v, base float64) float64 { return math.Log(v) / math.Log(base) })
		}
		return floatFunction(math.Log).impl(c)
	}},
}

// decimalFunctions are the functions of the class decimal that Math lacks.
var decimalFunctions = map[string]builtin{
	"Add": {"vv", func(c call) value { return c.calculate(c.off, c.this(), c.arg(1), add) }},
	"Subtract": {"vv", func(c call) value {
		return c.calculate(c.off, c.this(), c.arg(1), func(a, b value) value { return add(a, negate(b)) })
	}},
	"Multiply":  {"vv", func(c call) value { return c.calculate(c.off, c.this(), c.arg(1), multiply) }},
	"Divide":    {"vv", func(c call) value { return c.checkedDivide(c.off, c.this(), c.arg(1), ratio) }},
	"Remainder": {"vv", func(c call) value { return c.checkedDivide(c.off, c.this(), c.arg(1), remainder) }},
	"Negate":    {"v", func(c call) value { return c.applyNumeric(negate) }},
	"Compare":   {"vv", func(c call) value { return intValue(int64(compareForSort(c.this(), c.arg(1)))) }},
}

func greater(a, b value) value {
	if compareNumbers(a, b) < 0 {
		a, b = b, a
	}
	return a.withType(max(a.typ, b.typ))
}

func lesser(a, b value) value {
	if compareNumbers(a, b) > 0 {
		a, b = b, a
	}
	return a.withType(max(a.typ, b.typ))
}

// applyNumeric applies fn to the first argument, which must be a number or null.
func (c call) applyNumeric(fn func(value) value) value {
	return c.calculate(c.off, c.this(), intValue(0), func(v, _ value) value { return fn(v) })
}

// floatFunction returns a builtin that applies a float64 function.
func floatFunction(fn func(float64) float64) builtin {
	return builtin{"v", func(c call) value {
		return c.applyNumeric(func(v value) value { return doubleValue(fn(v.float())) })
	}}
}

// applyFloats applies a float64 function to both arguments.
func (c call) applyFloats(fn func(a, b float64) float64) value {
	return c.calculate(c.off, c.this(), c.arg(1), func(a, b value) value { return doubleValue(fn(a.float(), b.float())) })
}

// roundings maps the names of .NET's MidpointRounding to rounding modes.
var roundings = map[string]dec.Rounding{
	"ToEven": dec.ToEven, "AwayFromZero": dec.AwayFromZero, "ToZero": dec.ToZero, "ToNegativeInfinity": dec.Down,
	"ToPositiveInfinity": dec.Up,
}

// round implements Math.Round. Its optional arguments are the number of fractional digits, by
// default 0, and a constant of MidpointRounding. By default, halves are rounded to even, as in
// .NET.
func round(c call) value {
	places, mode := int64(0), dec.ToEven
	for i := 1; i < len(c.args); i++ {
		v := c.arg(i)
		if namedMode, ok := roundings[v.text]; ok {
			mode = namedMode
			continue
		}
		places = c.number(i).int()
	}
	if places < 0 || places > dec.ScaleMax {
		return c.fail(c.off, "the number of digits to round to must be between 0 and %d", dec.ScaleMax)
	}
	return c.applyNumeric(func(v value) value { return roundToPlaces(v, int(places), mode) })
}
