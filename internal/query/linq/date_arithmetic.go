package linq

import (
	"math"

	dec "github.com/rookerydb/rookery/internal/query/linq/decimal"
)

// compareTimes compares a and b if they are dates, times of day or time spans, or strings in one of
// those formats.
func compareTimes(a, b value) (order int, ok bool) {
	if x, isDate := toDate(a); isDate {
		y, isDate := toDate(b)
		return compareInts(x.utcTicks(), y.utcTicks()), isDate
	}
	x, isSpan := spanOperand(a, b)
	if !isSpan {
		return 0, false
	}
	y, isSpan := spanOperand(b, a)
	return compareInts(x.num, y.num), isSpan
}

// spanOperand is like toTimeSpan, but takes an integer as ticks if the other operand is a time span.
// The rows of a reduce can hold both forms: a string from a map, and ticks from an earlier reduce.
func spanOperand(v, other value) (value, bool) {
	if v.isNumber() {
		if _, ok := toTimeSpan(other); ok {
			return castToTimeSpan(v)
		}
	}
	return toTimeSpan(v)
}

// mayBeTime is a cheap check for whether s could be a date or a time span. It runs for every string
// that is compared or concatenated. It looks for the dash after a year, the colon before the
// seconds, or the dot before seven fractional digits.
func mayBeTime(s string) bool {
	return len(s) >= len("10:30:00") && (isDigit(s[0]) || s[0] == '-' && isDigit(s[1])) &&
		(s[4] == '-' || s[len(s)-3] == ':' || s[len(s)-8] == '.')
}

func isTimeKind(k kind) bool { return k == date || k == dateOnly || k == timeOnly || k == timeSpan }

// addTimes returns a + b if a is a date, time or time span, and b is a time span. Strings in those
// formats count too.
func (r *run) addTimes(off int, a, b value) (value, bool) {
	if a.kind == text && !mayBeTime(a.text) || b.kind == text && !mayBeTime(b.text) {
		return value{}, false
	}
	y, ok := spanOperand(b, a)
	if !ok {
		return value{}, false
	}
	if x, ok := toDateTime(a); ok {
		return r.checkDateRange(off, x.withTicks(x.num+y.num)), true
	}
	if a.kind == timeOnly {
		return value{kind: timeOnly, num: wrapToDay(a.num + y.num)}, true
	}
	x, ok := spanOperand(a, b)
	return value{kind: timeSpan, num: x.num + y.num}, ok
}

// subtractTimes returns a - b if both are dates, times or time spans, or strings in those formats.
// The difference of two dates is a time span, and a date minus a time span is a date.
func (r *run) subtractTimes(off int, a, b value) (value, bool) {
	if x, ok := toDate(a); ok {
		if y, ok := toDate(b); ok {
			return value{kind: timeSpan, num: x.utcTicks() - y.utcTicks()}, true
		}
		y, ok := toTimeSpan(b)
		x.kind = date
		return r.checkDateRange(off, x.withTicks(x.num-y.num)), ok
	}
	x, ok := spanOperand(a, b)
	if !ok {
		return value{}, false
	}
	y, ok := spanOperand(b, a)
	switch {
	case a.kind == timeOnly && b.kind == timeOnly: // the time from b forward to a, wrapping at midnight
		return value{kind: timeSpan, num: wrapToDay(x.num - y.num)}, true
	case a.kind == timeOnly:
		return value{kind: timeOnly, num: wrapToDay(x.num - y.num)}, ok
	}
	return value{kind: timeSpan, num: x.num - y.num}, ok
}

// wrapToDay returns the time of day that is the given ticks after midnight.
func wrapToDay(ticks int64) int64 { return (ticks%ticksPerDay + ticksPerDay) % ticksPerDay }

// spanToTicks returns the ticks of a time span, or of a time span string, as a number. For any
// other value, it returns the value itself and false.
func spanToTicks(v value) (value, bool) {
	if v.isNumber() || v.kind == timeOnly {
		return v, false
	}
	s, ok := toTimeSpan(v)
	if !ok {
		return v, false
	}
	return decimalValue(s.num, 0), true
}

// mul implements the operator *. Unlike multiply, it accepts operands of any kind, and one of them
// may be a time span.
func (r *run) mul(off int, a, b value) value {
	if a.isNumber() && b.isNumber() {
		return r.checkFinite(off, multiply(a, b))
	}
	x, aIsSpan := spanToTicks(a)
	y, bIsSpan := spanToTicks(b)
	if aIsSpan == bIsSpan {
		return r.calculate(off, a, b, multiply)
	}
	return ticksToSpan(r.calculate(off, x, y, func(x, y value) value { return doubleValue(math.RoundToEven(x.float() * y.float())) }))
}

// div implements the operator /. Unlike divide, it accepts operands of any kind and checks the
// divisor. A time span can be divided by a number, or by another time span.
func (r *run) div(off int, a, b value) value {
	if a.isNumber() {
		if r.builder.options.IntegerDivision && max(a.typ, b.typ) == storedInteger {
			a.typ, b.typ = integerType, integerType
		}
		return r.checkedDivide(off, a, b, divide)
	}
	x, isSpan := spanToTicks(a)
	if !isSpan {
		return r.checkedDivide(off, a, b, divide)
	}
	y, bIsSpan := spanToTicks(b)
	v := r.checkedDivide(off, x, y, func(x, y value) value { return doubleValue(x.float() / y.float()) })
	if bIsSpan {
		return v.withType(doubleType)
	}
	return ticksToSpan(roundToPlaces(v, 0, dec.ToEven))
}

// ticksToSpan converts a number of ticks to a time span.
func ticksToSpan(v value) value {
	if v.isNull() {
		return v
	}
	return value{kind: timeSpan, num: v.int()}
}

// checkDateRange returns v, or fails if it is outside the years 1 to 9999.
func (r *run) checkDateRange(off int, v value) value {
	if v.utcTicks() < 0 || v.utcTicks() > dateTicksMax || v.num < 0 || v.num > dateTicksMax {
		return r.fail(off, "the date is outside of the years 1 to 9999")
	}
	return v
}
