package linq

// compareTimes compares a and b if they are dates, times of day or time spans, or strings in one of
// those formats.
func compareTimes(a, b value) (order int, ok bool) {
	if x, isDate := toDate(a); isDate {
		y, isDate := toDate(b)
		return compareInts(x.instant(), y.instant()), isDate
	}
	x, isSpan := toSpan(a)
	if !isSpan {
		return 0, false
	}
	y, isSpan := toSpan(b)
	return compareInts(x.num, y.num), isSpan
}

// mayBeTime is a cheap check for whether s could be a date or a time span. It runs for every string
// that is compared or concatenated.
func mayBeTime(s string) bool {
	return len(s) >= len("10:30:00") && (isDigit(s[0]) || s[0] == '-' && isDigit(s[1])) && (s[4] == '-' || s[len(s)-3] == ':' || s[len(s)-8] == '.')
}

func isTime(k kind) bool { return k == date || k == day || k == clock || k == span }

// addTimes returns a + b if a is a date, time or time span, and b is a time span. Strings in those
// formats count too.
func (r *run) plusTimes(at int, a, b value) (value, bool) {
	if a.kind == text && !mayBeTime(a.text) || b.kind == text && !mayBeTime(b.text) {
		return value{}, false
	}
	y, ok := toSpan(b)
	if !ok {
		return value{}, false
	}
	if x, ok := toDateTime(a); ok {
		return r.inRange(at, x.withTicks(x.num+y.num)), true
	}
	if a.kind == clock {
		return value{kind: clock, num: onClock(a.num + y.num)}, true
	}
	x, ok := toSpan(a)
	return value{kind: span, num: x.num + y.num}, ok
}

// subtractTimes returns a - b if both are dates, times or time spans, or strings in those formats.
// The difference of two dates is a time span.
func (r *run) minusTimes(at int, a, b value) (value, bool) {
	if x, ok := toDate(a); ok {
		if y, ok := toDate(b); ok {
			return value{kind: span, num: x.instant() - y.instant()}, true
		}
		y, ok := toSpan(b)
		x.kind = date
		return r.inRange(at, x.withTicks(x.num-y.num)), ok
	}
	x, ok := toSpan(a)
	if !ok {
		return value{}, false
	}
	y, ok := toSpan(b)
	switch {
	case a.kind == clock && b.kind == clock: // the time from b forward to a, wrapping at midnight
		return value{kind: span, num: onClock(x.num - y.num)}, true
	case a.kind == clock:
		return value{kind: clock, num: onClock(x.num - y.num)}, ok
	}
	return value{kind: span, num: x.num - y.num}, ok
}

// wrapToDay returns the time of day that is the given ticks after midnight.
func onClock(ticks int64) int64 { return (ticks%ticksPerDay + ticksPerDay) % ticksPerDay }

// ticksOf returns the ticks of a time span, or of a time span string, as a number.
func ticksOf(v value) (value, bool) {
	if v.isNumber() || v.kind == clock {
		return v, false
	}
	s, ok := toSpan(v)
	if !ok {
		return v, false
	}
	return decimalValue(s.num, 0), true
}

// mul returns a * b. One operand may be a time span.
func (r *run) times(at int, a, b value) value {
	if a.isNumber() && b.isNumber() {
		return r.finite(at, multiply(a, b))
	}
	x, one := ticksOf(a)
	y, other := ticksOf(b)
	if one == other {
		return r.calculate(at, a, b, multiply)
	}
	return spanOf(r.calculate(at, x, y, multiply))
}

// div returns a / b. A time span can be divided by a number, or by another time span.
func (r *run) over(at int, a, b value) value {
	if a.isNumber() {
		return r.divided(at, a, b, divide)
	}
	x, isSpan := ticksOf(a)
	if !isSpan {
		return r.divided(at, a, b, divide)
	}
	y, both := ticksOf(b)
	v := r.divided(at, x, y, ratio)
	if both {
		return v.as(doubleType)
	}
	return spanOf(v)
}

// spanOf converts a number of ticks to a time span.
func spanOf(v value) value {
	if v.isNull() {
		return v
	}
	return value{kind: span, num: v.int()}
}

// checkDateRange returns v, or fails if it is outside the years 1 to 9999.
func (r *run) inRange(at int, v value) value {
	if v.instant() < 0 || v.instant() > dateLast || v.num < 0 || v.num > dateLast {
		return r.fail(at, "the date is outside of the years 1 to 9999")
	}
	return v
}
