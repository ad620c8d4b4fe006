package linq

import "time"

// dateMethods are the methods of dates, times of day and time spans. They also apply to strings in
// those formats.
var dateMethods = map[string]builtin{
	"AddDays":         {"v", func(c call) value { return c.addUnits(ticksPerDay) }},
	"AddHours":        {"v", func(c call) value { return c.addUnits(ticksPerHour) }},
	"AddMinutes":      {"v", func(c call) value { return c.addUnits(ticksPerMinute) }},
	"AddSeconds":      {"v", func(c call) value { return c.addUnits(ticksPerSecond) }},
	"AddMilliseconds": {"v", func(c call) value { return c.addUnits(ticksPerSecond / 1000) }},
	"AddTicks":        {"v", func(c call) value { return c.addUnits(1) }},
	"AddMonths":       {"v", func(c call) value { return c.addMonths(1) }},
	"AddYears":        {"v", func(c call) value { return c.addMonths(12) }},
	"Add":             {"v", func(c call) value { return c.plus(c.off, asTime(c.this()), c.arg(1)) }},
	"Subtract":        {"v", func(c call) value { return c.minus(c.off, asTime(c.this()), c.arg(1)) }},
	"Negate":          {"", func(c call) value { return c.mapSpan(func(n int64) int64 { return -n }) }},
	"Duration":        {"", func(c call) value { return c.mapSpan(func(n int64) int64 { return max(n, -n) }) }},
	"IsBetween":       {"vv", isBetween},

	"ToDateTime":             {"v", combineDateAndTime},
	"ToTimeSpan":             {"", func(c call) value { return c.convert(toTimeSpan, "time") }},
	"ToUniversalTime":        {"", toUniversalTime},
	"ToLocalTime":            {"", func(c call) value { return c.thisDateMember("localdatetime") }},
	"ToShortDateString":      {"", func(c call) value { return c.stringResult(formatOrEmpty(asTime(c.this()), "MM/dd/yyyy")) }},
	"ToLongDateString":       {"", func(c call) value { return c.stringResult(c.format(c.this(), "D")) }},
	"ToShortTimeString":      {"", func(c call) value { return c.stringResult(c.format(c.this(), "t")) }},
	"ToLongTimeString":       {"", func(c call) value { return c.stringResult(c.format(c.this(), "T")) }},
	"GetWeekOfYear":          {"vvv", weekOfYear},
	"ToOffset":               {"v", toOffset},
	"ToUnixTimeSeconds":      {"", func(c call) value { return c.toUnix(ticksPerSecond) }},
	"ToUnixTimeMilliseconds": {"", func(c call) value { return c.toUnix(ticksPerSecond / 1000) }},
}

// asTime converts a string to a date or a time span if it has that format, and a dateOnly to a
// date.
func asTime(v value) value {
	if d, ok := toDateTime(v); ok {
		return d
	}
	if s, ok := toTimeSpan(v); ok && v.kind == text {
		return s
	}
	return v
}

// thisDate returns the receiver as a date. It returns false if the receiver is null or is not a
// date; the latter also fails the run.
func (c call) thisDate() (value, bool) {
	d, ok := toDate(c.this())
	if !ok && !c.this().isNull() {
		c.fail(c.off, "expected a date, found %s", c.this().kind)
	}
	return d, ok
}

// thisDateMember returns a member of the receiver, which is a date.
func (c call) thisDateMember(name string) value {
	d, ok := c.thisDate()
	if !ok {
		return value{}
	}
	m, _ := dateMember(d, name)
	return m
}

// addUnits adds the argument to the receiver, which is a date or a time of day. unit is the number
// of ticks in one unit of the argument. A dateOnly stays a dateOnly only for AddDays with an
// integer, and otherwise becomes a date.
func (c call) addUnits(unit int64) value {
	if c.this().isNull() || c.arg(1).isNull() {
		return value{}
	}
	delta := truncate(multiply(c.number(1), intValue(unit)))
	if clock, ok := toTimeOnly(c.this()); ok && !c.isDate() {
		return value{kind: clock.kind, num: wrapToDay(clock.num + delta.int()%ticksPerDay)}
	}
	d, ok := c.thisDate()
	if !ok {
		return value{}
	}
	if delta.kind != smallDecimal || magnitude(delta.num) > dateTicksMax {
		return c.fail(c.off, "the date is outside of the years 1 to 9999")
	}
	if unit != ticksPerDay || delta.num%ticksPerDay != 0 {
		d.kind = date
	}
	return c.checkDateRange(c.off, d.withTicks(d.num+delta.num))
}

// isDate reports whether the receiver is a date.
func (c call) isDate() bool { _, ok := toDate(c.this()); return ok }

// addMonths adds the argument to a date. unit is the number of months in one unit of the argument:
// 1 for AddMonths and 12 for AddYears. The day is clamped to the length of the resulting month. An
// argument above 120,000, the months in 10,000 years, is always out of range.
func (c call) addMonths(unit int) value {
	d, ok := c.thisDate()
	if !ok || c.arg(1).isNull() {
		return value{}
	}
	n := c.number(1).int()
	if magnitude(n) > 120_000 {
		return c.fail(c.off, "the date is outside of the years 1 to 9999")
	}
	t := d.time()
	months := t.Year()*12 + int(t.Month()) - 1 + int(n)*unit
	year, month := months/12, months%12+1
	if year < 1 || year > 9999 || months < 0 {
		return c.fail(c.off, "the date is outside of the years 1 to 9999")
	}
	dayOfMonth := min(t.Day(), monthLength(year, month))
	return d.withTicks(dateValue(time.Date(year, time.Month(month), dayOfMonth, 0, 0, 0, 0, time.UTC)).num + d.num%ticksPerDay)
}

// mapSpan applies fn to the ticks of the receiver, which is a time span.
func (c call) mapSpan(fn func(int64) int64) value {
	s := c.convert(castToTimeSpan, "time span")
	if s.isNull() {
		return s
	}
	return value{kind: timeSpan, num: fn(s.num)}
}

// isBetween reports whether a time of day is in the range from the first argument up to, but
// excluding, the second. The range may wrap around midnight.
func isBetween(c call) value {
	var ticks [3]int64
	for i := range ticks {
		t, ok := toTimeOnly(c.arg(i))
		if !ok {
			return boolValue(false)
		}
		ticks[i] = t.num
	}
	return boolValue(wrapToDay(ticks[0]-ticks[1]) < wrapToDay(ticks[2]-ticks[1]))
}

// combineDateAndTime implements DateOnly.ToDateTime.
func combineDateAndTime(c call) value {
	d, ok := c.thisDate()
	t, isTime := toTimeOnly(c.arg(1))
	if !ok || !isTime {
		return value{}
	}
	return value{kind: date, num: d.num - d.num%ticksPerDay + t.num}
}

// toUniversalTime converts a date to UTC. A DateTimeOffset keeps its type.
func toUniversalTime(c call) value {
	if d, ok := c.thisDate(); ok && d.scale == zoneOffset {
		return withOffset(d.utcTicks(), 0)
	}
	return c.thisDateMember("utcdatetime")
}

// toOffset returns the same instant with the given offset from UTC.
func toOffset(c call) value {
	d, ok := c.thisDate()
	offset, isSpan := toTimeSpan(c.arg(1))
	if !ok || !isSpan {
		return value{}
	}
	return c.checkDateRange(c.off, withOffset(d.utcTicks()+offset.num, offset.num))
}

// withOffset returns the date with the given wall-clock time and offset from UTC, both in ticks.
func withOffset(ticks, offset int64) value {
	return value{kind: date, num: ticks, scale: zoneOffset, high: uint32(int32(offset / ticksPerMinute))}
}

// toUnix returns the time from 1970 to the date, rounded down. unit is the number of ticks in one
// unit of the result.
func (c call) toUnix(unit int64) value {
	d, ok := c.thisDate()
	if !ok {
		return value{}
	}
	unixTicks := d.utcTicks() - unixEpochSeconds*ticksPerSecond
	return intValue((unixTicks - (unixTicks%unit+unit)%unit) / unit)
}

// fromUnix returns the date for a Unix time, which is the argument. unit is the number of ticks in
// one unit of the argument.
func (c call) fromUnix(unit int64) value {
	ticks := c.calculate(c.off, c.this(), intValue(unit), multiply)
	if ticks.isNull() {
		return ticks
	}
	if magnitude(ticks.int()) > dateTicksMax {
		return c.fail(c.off, "the date is outside of the years 1 to 9999")
	}
	return c.checkDateRange(c.off, withOffset(ticks.int()+unixEpochSeconds*ticksPerSecond, 0))
}

func daysInMonth(c call) value {
	year, month := c.number(0).int(), c.number(1).int()
	if year < 1 || year > 9999 || month < 1 || month > 12 {
		return c.fail(c.off, "invalid month")
	}
	return intValue(int64(monthLength(int(year), int(month))))
}

// weekOfYear implements Calendar.GetWeekOfYear(date, rule, firstDayOfWeek) for the Gregorian calendar.
// The days before the first week belong to the last week of the previous year.
func weekOfYear(c call) value {
	c.args = c.args[1:]
	d, ok := c.thisDate()
	if !ok {
		return value{}
	}
	rule, firstDay := c.number(1).int(), c.number(2).int()
	if rule < 0 || rule > 2 || firstDay < 0 || firstDay > 6 {
		return c.fail(c.off, "GetWeekOfYear needs a CalendarWeekRule and a DayOfWeek")
	}
	firstWeekDaysMin := [...]int{1, 7, 4}[rule]
	for t := d.time(); ; t = t.AddDate(0, 0, -t.YearDay()) {
		lastDayOfWeek := t.YearDay() + 6 - (int(t.Weekday())-int(firstDay)+7)%7
		if lastDayOfWeek >= firstWeekDaysMin {
			return intValue(int64((lastDayOfWeek-firstWeekDaysMin)/7 + 1))
		}
	}
}

// isoWeekFunction returns a function of the class ISOWeek, whose result pick selects.
func isoWeekFunction(pick func(year, week int) int) builtin {
	return builtin{"v", func(c call) value {
		d, ok := c.thisDate()
		if !ok {
			return value{}
		}
		return intValue(int64(pick(d.time().ISOWeek())))
	}}
}
