package rql

// operand returns the fragment for an Expression, or a parameter for any other value.
func operand(value any) fragment {
	e, ok := value.(Expression)
	if !ok {
		return parameter(value)
	}
	return func(w *writer) {
		outer := w.inExpression
		w.inExpression = true
		w.write(e.fragment)
		w.inExpression = outer
	}
}

func compute(function string, values ...any) Expression {
	arguments := make([]fragment, len(values))
	for i, value := range values {
		arguments[i] = operand(value)
	}
	return Expression{functionCall(function, arguments...)}
}

func (e Expression) operator(sign string, value any) Expression {
	return Expression{functionCall("", join(operand(e), literal(sign), operand(value)))}
}

// Add returns e + value. Like all operands of computations, value is an [Expression] or a constant.
func (e Expression) Add(value any) Expression { return e.operator(" + ", value) }

// Sub returns e - value.
func (e Expression) Sub(value any) Expression { return e.operator(" - ", value) }

// Mul returns e * value.
func (e Expression) Mul(value any) Expression { return e.operator(" * ", value) }

// Div returns e / value, with its fraction.
func (e Expression) Div(value any) Expression { return e.operator(" / ", value) }

// Mod returns e % value.
func (e Expression) Mod(value any) Expression { return e.operator(" % ", value) }

// Abs returns the absolute value of e.
func (e Expression) Abs() Expression { return compute("abs", e) }

// Floor returns e rounded down.
func (e Expression) Floor() Expression { return compute("floor", e) }

// Ceil returns e rounded up.
func (e Expression) Ceil() Expression { return compute("ceil", e) }

// Round returns e rounded to a number of decimal places.
func (e Expression) Round(digits int) Expression { return compute("round", e, digits) }

// Lower returns e in lower case.
func (e Expression) Lower() Expression { return compute("lower", e) }

// Upper returns e in upper case.
func (e Expression) Upper() Expression { return compute("upper", e) }

// Length returns the number of items or characters of e.
func (e Expression) Length() Expression { return compute("length", e) }

// Coalesce returns e or, if that is null or missing, fallback.
func (e Expression) Coalesce(fallback any) Expression { return compute("coalesce", e, fallback) }

// Concat returns e and the values as one string.
func (e Expression) Concat(values ...any) Expression {
	return compute("concat", append([]any{e}, values...)...)
}

// DateTrunc returns the start of the unit, such as "month", that the time e has in an IANA zone.
func (e Expression) DateTrunc(unit, zone string) Expression {
	return compute("date_trunc", unit, e, zone)
}

// DatePart returns the number of the unit, such as "month", that the time e has in an IANA zone.
func (e Expression) DatePart(unit, zone string) Expression {
	return compute("date_part", unit, e, zone)
}

// DateDiff returns the time from e until to, in a unit from "second" to "day".
func (e Expression) DateDiff(unit string, to any) Expression {
	return compute("date_diff", unit, e, to)
}

// Sum returns the sum of e over a group.
func (e Expression) Sum() Expression { return compute("sum", e) }

// Avg returns the average of e over a group.
func (e Expression) Avg() Expression { return compute("avg", e) }

// Min returns the lowest value of e in a group.
func (e Expression) Min() Expression { return compute("min", e) }

// Max returns the highest value of e in a group.
func (e Expression) Max() Expression { return compute("max", e) }

// Count returns the number of values of e in a group that are not null.
func (e Expression) Count() Expression { return compute("count", e) }

// Median returns the median of e in a group.
func (e Expression) Median() Expression { return compute("median", e) }

// Percentile returns a percentile of e in a group, from 0 to 100.
func (e Expression) Percentile(percent float64) Expression { return compute("percentile", e, percent) }

// CountDistinct returns the number of different values of e in a group, apart from null.
func (e Expression) CountDistinct() Expression {
	return Expression{functionCall("count", join(literal("distinct "), operand(e)))}
}

// If returns an expression whose value is then if c holds, and otherwise the other one.
func If(c Condition, then, otherwise any) Expression {
	return Expression{join(literal("case when "), c.writeStandalone,
		literal(" then "), operand(then), literal(" else "), operand(otherwise), literal(" end"))}
}

// IsNull returns a condition that holds if e is null or missing.
func (e Expression) IsNull() Condition {
	return Condition{predicate: join(e.fragment, literal(" is null"))}
}

// Like returns a condition that holds if e matches a pattern, in which % stands for any text and _ for
// one character.
func (e Expression) Like(pattern string) Condition { return e.compare(" like ", pattern) }
