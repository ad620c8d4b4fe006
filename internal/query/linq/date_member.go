package linq

import (
	"strings"

	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// dateMember returns the member of a date with the given lowercase C# name. It uses the date's
// wall-clock time, even if that is not UTC.
func dateMember(v value, name string) (value, bool) {
	t := v.time()
	n := 0
	switch name {
	case "year":
		n = t.Year()
	case "month":
		n = int(t.Month())
	case "day":
		n = t.Day()
	case "hour":
		n = t.Hour()
	case "minute":
		n = t.Minute()
	case "second":
		n = t.Second()
	case "millisecond":
		n = t.Nanosecond() / 1_000_000
	case "microsecond":
		n = t.Nanosecond() / 1000 % 1000
	case "dayofyear":
		n = t.YearDay()
	case "daynumber":
		n = int(v.num / ticksPerDay)
	case "dayofweek":
		return enumValue(t.Weekday().String(), int(t.Weekday())), true
	case "kind":
		return enumValue(dateKinds[v.scale], int(v.scale)), true
	case "ticks":
		return intValue(v.num), true
	default:
		return derivedDateMember(v, name)
	}
	return intValue(int64(n)), true
}

// derivedDateMember returns the members of a date that are not simple components, such as Date,
// TimeOfDay and Offset.
func derivedDateMember(v value, name string) (value, bool) {
	switch name {
	case "date": // a DateTime, whose zone is known only if it is UTC
		d := value{kind: date, num: v.num - v.num%ticksPerDay}
		if v.scale == zoneUTC {
			d.scale = zoneUTC
		}
		return d, true
	case "timeofday":
		return value{kind: timeSpan, num: v.num % ticksPerDay}, true
	case "utcdatetime", "localdatetime": // Local time is UTC, so that all replicas agree.
		return value{kind: date, num: v.utcTicks(), scale: zoneUTC}, true
	case "datetime":
		return value{kind: date, num: v.num}, true
	case "utcticks":
		return intValue(v.utcTicks()), true
	case "offset":
		return value{kind: timeSpan, num: v.offsetTicks()}, true
	}
	return value{}, false
}

// enumText, in value.scale of a string, marks an enum constant such as DayOfWeek.Monday. value.text
// is then the constant's name, and value.num its number.
const enumText int8 = 1

func enumValue(name string, number int) value {
	return value{kind: text, text: name, scale: enumText, num: int64(number)}
}

// dateKinds lists the constants of DateTimeKind, in the order of zoneUnknown, zoneUTC and zoneOffset.
var dateKinds = []string{"Unspecified", "Utc", "Local"}

// withEnums adds the constants of the enums that have numbers to table.
func withEnums(table map[string]value) map[string]value {
	for name, style := range dotnet.NumberStyles() {
		table["NumberStyles."+name] = intValue(int64(style))
	}
	for enum, names := range map[string][]string{
		"DayOfWeek":         {"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"},
		"CalendarWeekRule":  {"FirstDay", "FirstFullWeek", "FirstFourDayWeek"},
		"NormalizationForm": {"FormC", "FormD", "FormKC", "FormKD"},
		"DateTimeKind":      dateKinds,
		"UnicodeCategory":   unicodeCategories,
	} {
		for i, name := range names {
			name, _, _ = strings.Cut(name, ":")
			table[enum+"."+name] = enumValue(name, i)
		}
	}
	return table
}

// spanMember returns the member of a time span with the given lowercase C# name.
func spanMember(v value, name string) (value, bool) {
	unit, isTotal := int64(0), true
	switch name {
	case "ticks":
		return intValue(v.num), true
	case "totaldays":
		unit = ticksPerDay
	case "totalhours":
		unit = ticksPerHour
	case "totalminutes":
		unit = ticksPerMinute
	case "totalseconds":
		unit = ticksPerSecond
	case "totalmilliseconds":
		unit = ticksPerSecond / 1000
	default:
		isTotal = false
	}
	if isTotal {
		return ratio(intValue(v.num).withType(doubleType), intValue(unit)), true
	}
	switch name {
	case "days":
		return intValue(v.num / ticksPerDay), true
	case "hours":
		return intValue(v.num / ticksPerHour % 24), true
	case "minutes":
		return intValue(v.num / ticksPerMinute % 60), true
	case "seconds":
		return intValue(v.num / ticksPerSecond % 60), true
	case "milliseconds":
		return intValue(v.num / (ticksPerSecond / 1000) % 1000), true
	}
	return value{}, false
}

// spanOrTimeOfDayMember returns a member of a time span or a time of day. The two cannot be distinguished in
// strings, but that does no harm: the only member that they share, Ticks, has the same meaning for
// both.
func spanOrTimeOfDayMember(v value, name string) (value, bool) {
	if m, ok := spanMember(v, name); ok {
		return m, true
	}
	switch name {
	case "hour", "minute", "second", "millisecond", "microsecond":
		return dateMember(v, name)
	}
	return value{}, false
}
