package linq

import (
	"slices"
	"strings"
	"time"
)

// constructors lists the types that the C# operator "new" can create, each with its valid numbers
// of arguments and its constructor. The arguments are never null.
var constructors = map[string]struct {
	args []int
	make func(args []value) (value, bool)
}{
	"DateTime":       {[]int{1, 2, 3, 4, 6, 7, 8}, newDateTime},
	"DateTimeOffset": {[]int{1, 2, 7, 8}, newDateTimeOffset},
	"DateOnly":       {[]int{3}, newDateOnly},
	"TimeOnly":       {[]int{1, 2, 3, 4}, newTimeOnly},
	"TimeSpan":       {[]int{1, 3, 4, 5}, newSpan},
	"Guid":           {[]int{1}, func(args []value) (value, bool) { return args[0], args[0].kind == text }},
}

// newValue compiles new DateTime(…) and similar expressions.
func (c *compiler) newValue(n *newNode) expr {
	if keywordForType(n.typ) == "string" {
		return c.builtinCall(&callNode{pos: n.pos, args: n.args}, "new string", builtin{"vV", newString}, nil)
	}
	if n.typ == "Uri" {
		return c.builtinCall(&callNode{pos: n.pos, args: n.args}, "new Uri", builtin{"v", newURI}, nil)
	}
	if zero := zeroValue(n.typ); len(n.args) == 1 && (zero.isNumber() || zero.kind == boolean) {
		return c.convert(n.offset(), n.typ, c.expr(n.args[0]))
	}
	evals := make([]eval, len(n.args))
	for i, a := range sortNamedComponents(n.args) {
		evals[i] = c.expr(a).eval
	}
	off := n.offset()
	if n.typ == "CultureInfo" {
		return c.fail(off, "a culture is not supported here", "only formatting and the parsing of numbers take one")
	}
	constructor, ok := constructors[n.typ]
	if !ok || !slices.Contains(constructor.args, len(evals)) {
		return c.fail(off, "'new "+n.typ+"' with these parameters is not supported",
			"use new DateTime(year, month, day) or new TimeSpan(days, hours, minutes, seconds)")
	}
	return expr{eval: func(r *run) value {
		args := make([]value, len(evals))
		for i, e := range evals {
			if args[i] = e(r); args[i].isNull() {
				return value{}
			}
		}
		v, ok := constructor.make(args)
		if !ok {
			return r.fail(off, "invalid date or time")
		}
		return v
	}}
}

// sortNamedComponents converts named arguments such as "year: 2024" to positional ones. All
// constructors of dates and times take their components from the largest to the smallest.
func sortNamedComponents(args []node) []node {
	rank := func(n node) int {
		if f, ok := n.(*fieldNode); ok {
			return strings.Index(" tick year month day hour minute second millisecond kind offset ", " "+strings.TrimSuffix(f.name, "s")+" ")
		}
		return -1
	}
	args = slices.Clone(args)
	firstNamed := len(args) // C# allows another order only after the last positional argument.
	for firstNamed > 0 && rank(args[firstNamed-1]) >= 0 {
		firstNamed--
	}
	slices.SortStableFunc(args[firstNamed:], func(a, b node) int { return rank(a) - rank(b) })
	for i, a := range args {
		if f, ok := a.(*fieldNode); ok && rank(f) >= 0 {
			args[i] = f.value
		}
	}
	return args
}

// newString implements new string(characters) and new string(character, count).
func newString(c call) value {
	if len(c.args) > 1 {
		c.args = []value{repeatValue(c)}
	}
	return concat(c)
}

// specifyKind implements DateTime.SpecifyKind.
func specifyKind(c call) value {
	d, ok := c.thisDate()
	if !ok {
		return value{}
	}
	d, _ = newDateTime([]value{intValue(d.num), c.arg(1)})
	return d
}

// toIntegers truncates args to integers. It returns false unless all are numbers.
func toIntegers(args []value) ([]int64, bool) {
	all := make([]int64, len(args))
	for i, a := range args {
		if a = a.promoted(); !a.isNumber() {
			return nil, false
		}
		all[i] = a.int()
	}
	return all, true
}

// newDateTime creates a date from ticks, from a DateOnly and a TimeOnly, or from year, month and
// day with an optional hour, minute, second and millisecond. The last argument may be a constant of
// DateTimeKind, which is represented as a string such as "Utc".
func newDateTime(args []value) (value, bool) {
	last := len(args) - 1
	if zone := args[last]; zone.kind == text && last > 0 {
		if _, isTime := toTimeOnly(zone); !isTime {
			v, ok := newDateTime(args[:last])
			if zone.text == "Utc" {
				v.scale = zoneUTC
			}
			return v, ok
		}
	}
	if len(args) == 2 {
		d, ok := toDate(args[0])
		t, isTime := toTimeOnly(args[1])
		return value{kind: date, num: d.num - d.num%ticksPerDay + t.num}, ok && isTime
	}
	components, ok := toIntegers(args)
	if !ok {
		return value{}, false
	}
	if len(components) == 1 {
		return value{kind: date, num: components[0]}, 0 <= components[0] && components[0] <= dateTicksMax
	}
	limits := [7]int64{9999, 12, 31, 23, 59, 59, 999}
	for i, v := range components {
		if i == len(limits) || v < 0 || v > limits[i] || v == 0 && i < 3 {
			return value{}, false
		}
	}
	if len(components) < 3 || int(components[2]) > monthLength(int(components[0]), int(components[1])) {
		return value{}, false
	}
	components = append(components, 0, 0, 0, 0)
	return dateValue(time.Date(int(components[0]), time.Month(components[1]), int(components[2]), int(components[3]), int(components[4]), int(components[5]),
		int(components[6])*1_000_000, time.UTC)), true
}

// newDateTimeOffset creates a date from another date, or from the arguments of newDateTime. The
// last argument may be an offset from UTC, which .NET limits to 14 hours.
func newDateTimeOffset(args []value) (value, bool) {
	last := len(args) - 1
	offset, hasOffset := toTimeSpan(args[last])
	if hasOffset && last > 0 {
		args = args[:last]
	}
	v, ok := toDateTime(args[0])
	if len(args) > 1 || !ok {
		v, ok = newDateTime(args)
	}
	switch {
	case hasOffset:
		v = withOffset(v.num, offset.num)
	case v.scale != zoneOffset:
		v = withOffset(v.num, 0)
	}
	return v, ok && magnitude(offset.num) <= 14*ticksPerHour && v.utcTicks() >= 0 && v.utcTicks() <= dateTicksMax
}

func newDateOnly(args []value) (value, bool) {
	v, ok := newDateTime(args)
	v.kind = dateOnly
	return v, ok
}

// newTimeOnly creates a time of day from ticks, or from hour, minute, second and millisecond.
func newTimeOnly(args []value) (value, bool) {
	components, ok := toIntegers(args)
	if !ok {
		return value{}, false
	}
	if len(components) == 1 {
		return value{kind: timeOnly, num: components[0]}, 0 <= components[0] && components[0] < ticksPerDay
	}
	limits, units, ticks := [4]int64{23, 59, 59, 999}, [4]int64{ticksPerHour, ticksPerMinute, ticksPerSecond, ticksPerSecond / 1000}, int64(0)
	for i, n := range components {
		if n < 0 || n > limits[i] {
			return value{}, false
		}
		ticks += n * units[i]
	}
	return value{kind: timeOnly, num: ticks}, true
}

// newSpan creates a time span from ticks, or from [days,] hours, minutes, seconds[, milliseconds].
// Each component and each partial sum is limited to 2^62 ticks, to guard against overflow.
func newSpan(args []value) (value, bool) {
	components, ok := toIntegers(args)
	if !ok {
		return value{}, false
	}
	switch len(components) {
	case 1:
		return value{kind: timeSpan, num: components[0]}, true
	case 3:
		components = append([]int64{0}, components...)
	}
	units, ticks := [5]int64{ticksPerDay, ticksPerHour, ticksPerMinute, ticksPerSecond, ticksPerSecond / 1000}, int64(0)
	for i, n := range components {
		part, fits := mulInt64(n, units[i])
		if !fits || magnitude(part) > 1<<62 {
			return value{}, false
		}
		if ticks += part; magnitude(ticks) > 1<<62 {
			return value{}, false
		}
	}
	return value{kind: timeSpan, num: ticks}, true
}
