package linq

import (
	"encoding/base64"
	"strings"

	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// staticFunctions holds the supported static functions of .NET classes, by class and function name.
// The type builtin explains the signatures.
var staticFunctions = withClasses(map[string]builtin{
	"Enumerable.Range":  {"vv", numberRange},
	"Enumerable.Repeat": {"vv", repeatValue},
	"Enumerable.Empty":  {"", func(call) value { return listValue([]value{}) }},
	"Array.Empty":       {"", func(call) value { return listValue([]value{}) }},
	"Array.IndexOf":     {"vv", textMethods["IndexOf"].impl},

	"SpatialIndex.Generate":   {"vV", createSpatialField},
	"NoTracking.LoadDocument": {"vV", func(c call) value { return c.load(c.mapCtx.Peek) }},

	"DateTime.Parse":            {"vVV", func(c call) value { return c.convert(toDateTime, "date") }},
	"DateTimeOffset.Parse":      {"vVV", func(c call) value { return c.convert(toDateTimeOffset, "date") }},
	"DateTime.ParseExact":       {"vvVV", parseExact},
	"DateTimeOffset.ParseExact": {"vvVV", parseExact},
	"DateOnly.ParseExact":       {"vvVV", func(c call) value { c.args[0] = parseExact(c); return c.convert(toDateOnly, "date") }},
	"TimeOnly.ParseExact":       {"vvVV", func(c call) value { c.args[0] = parseExact(c); return c.convert(toTimeOnly, "time") }},
	"DateTime.SpecifyKind":      {"vv", specifyKind},
	"TimeSpan.Compare":          {"vv", textMethods["CompareTo"].impl},
	"DateTime.DaysInMonth":      {"vv", daysInMonth},
	"DateTime.IsLeapYear":       {"v", func(c call) value { return boolValue(monthLength(int(c.number(0).int()), 2) == 29) }},
	"DateTime.Compare":          {"vv", textMethods["CompareTo"].impl},
	"DateOnly.FromDateTime":     {"v", func(c call) value { return c.convert(toDateOnly, "date") }},
	"TimeOnly.FromDateTime":     {"v", func(c call) value { return c.convert(toTimeOnly, "time") }},
	"TimeOnly.FromTimeSpan":     {"v", func(c call) value { return c.convert(toTimeOnly, "time") }},

	"DateTimeOffset.FromUnixTimeSeconds":      {"v", func(c call) value { return c.fromUnix(ticksPerSecond) }},
	"DateTimeOffset.FromUnixTimeMilliseconds": {"v", func(c call) value { return c.fromUnix(ticksPerSecond / 1000) }},

	"TimeSpan.FromDays":         {"v", func(c call) value { return c.spanFromUnits(ticksPerDay) }},
	"TimeSpan.FromHours":        {"v", func(c call) value { return c.spanFromUnits(ticksPerDay / 24) }},
	"TimeSpan.FromMinutes":      {"v", func(c call) value { return c.spanFromUnits(60 * ticksPerSecond) }},
	"TimeSpan.FromSeconds":      {"v", func(c call) value { return c.spanFromUnits(ticksPerSecond) }},
	"TimeSpan.FromMilliseconds": {"v", func(c call) value { return c.spanFromUnits(ticksPerSecond / 1000) }},
	"TimeSpan.FromTicks":        {"v", func(c call) value { return c.spanFromUnits(1) }},

	"ISOWeek.GetYear":       isoWeekFunction(func(year, _ int) int { return year }),
	"ISOWeek.GetWeekOfYear": isoWeekFunction(func(_, week int) int { return week }),

	"CharUnicodeInfo.GetUnicodeCategory": {"v", unicodeCategory},
	"char.GetUnicodeCategory":            {"v", unicodeCategory},

	"object.Equals": {"vv", func(c call) value { return boolValue(equal(c.this(), c.arg(1))) }},
	"double.IsNaN":  {"v", func(call) value { return boolValue(false) }}, // NaN never occurs

	"Convert.ToString":         {"vV", convertToString},
	"Convert.ToBase64String":   {"v", func(c call) value { return c.stringResult(base64.StdEncoding.EncodeToString(c.bytesArg(0))) }},
	"Convert.FromBase64String": {"v", func(c call) value { return c.bytesResult(c.bytesArg(0)) }},
	"Convert.ToChar":           {"v", func(c call) value { return c.convert(toChar, "character") }},
	"Convert.ToBoolean":        {"v", convertToBoolean},
	"Convert.ToDateTime":       {"vV", func(c call) value { return c.convert(toDateTime, "date") }},
})

// withClasses adds the functions of whole classes to table, under each of the classes' C# names.
func withClasses(table map[string]builtin) map[string]builtin {
	for _, class := range []struct {
		names     []string
		functions map[string]builtin
	}{
		{[]string{"string", "String"}, stringFunctions},
		{[]string{"char", "Char"}, charFunctions},
		{[]string{"Math", "decimal", "Decimal"}, mathFunctions},
		{[]string{"decimal", "Decimal"}, decimalFunctions},
		{[]string{"Path"}, pathFunctions},
		{[]string{"Regex"}, regexFunctions},
		{[]string{"Convert"}, numberConversions()},
	} {
		for name, b := range class.functions {
			for _, className := range class.names {
				table[className+"."+name] = b
			}
		}
	}
	return table
}

// numberConversions returns the functions of the class Convert that produce numbers.
func numberConversions() map[string]builtin {
	all := map[string]builtin{}
	for names, convert := range map[string]conversion{
		"Int16 Int32 Int64 UInt16 UInt32 UInt64 Byte SByte": toRoundedInteger, "Decimal": toDecimal, "Double Single": toDouble,
	} {
		for name := range strings.FieldsSeq(names) {
			all["To"+name] = builtin{"vV", func(c call) value { return c.convertToNumber(name, convert) }}
		}
	}
	return all
}

// stringFunctions are the static functions of the class string.
var stringFunctions = map[string]builtin{
	"Format":             {"v*", formatString},
	"Concat":             {"*", concat},
	"Join":               {"v*", join},
	"IsNullOrEmpty":      {"v", func(c call) value { return boolValue(c.textArg(0) == "") }},
	"IsNullOrWhiteSpace": {"v", func(c call) value { return boolValue(strings.TrimSpace(c.textArg(0)) == "") }},
	"Equals":             {"vvV", textMethods["Equals"].impl},
	"Compare":            {"vvV", compareStrings},
	"CompareOrdinal":     {"vv", func(c call) value { return intValue(int64(comparer{isOrdinal: true}.compare(c.this(), c.arg(1)))) }},
}

// compareStrings implements string.Compare. The third argument is ignoreCase or a StringComparison.
func compareStrings(c call) value {
	return intValue(int64(comparerOf(c.arg(2)).compare(c.this(), c.arg(1))))
}

// ordinalComparison, in value.num of a StringComparison, selects the order of character codes.
const ordinalComparison = 4

// spanFromUnits implements TimeSpan.FromDays and similar functions. unit is the number of ticks in
// one unit of the argument.
func (c call) spanFromUnits(unit int64) value {
	return ticksToSpan(c.calculate(c.off, c.this(), intValue(unit), multiply))
}

// convert converts the first argument. typeName names the target type in errors. Null stays null.
func (c call) convert(convert conversion, typeName string) value {
	if c.this().isNull() {
		return value{}
	}
	v, ok := convert(c.this())
	if !ok {
		return c.fail(c.off, "%.40q is not a %s", c.textArg(0), typeName)
	}
	return v
}

// tryConvert converts the first argument, or returns a missing value if that fails.
func (c call) tryConvert(convert conversion) value {
	if v, ok := convert(c.this()); ok {
		return v
	}
	return value{}
}

func concat(c call) value {
	if len(c.args) == 1 && c.this().kind == list {
		c.args = c.items()
	}
	var b strings.Builder
	for i := range c.args {
		if s := c.textArg(i); c.reserveStringBytes(c.off, len(s)) {
			b.WriteString(s)
		}
	}
	return textValue(b.String())
}

// join implements string.Join. The first argument separates the other arguments, or the items of a
// list.
func join(c call) value {
	items := c.args[1:]
	if len(items) == 1 && (items[0].kind == list || items[0].isNull()) {
		items = c.collectItems(items[0])
	}
	if len(items) == 3 && items[0].kind == list && items[1].isNumber() && items[2].isNumber() {
		items = c.collectItems(getRange(call{run: c.run, off: c.off, args: items}))
	}
	var b strings.Builder
	for i, v := range items {
		s := formatOrEmpty(v, "")
		if !c.reserveStringBytes(c.off, len(s)+len(c.this().text)) {
			break
		}
		if i > 0 {
			b.WriteString(c.textArg(0))
		}
		b.WriteString(s)
	}
	return textValue(b.String())
}

// formatString implements string.Format, with placeholders such as {0} and {1:format}.
func formatString(c call) value {
	if c.this().isNull() && len(c.args) > 1 { // The first argument is the invariant culture.
		c.args = c.args[1:]
	}
	rest, args := c.textArg(0), c.args[1:]
	if len(args) == 1 && args[0].kind == list && args[0].isComputed() {
		args = args[0].parts.items
	}
	var b strings.Builder
	for {
		before, offset := cutAtPlaceholder(rest)
		b.WriteString(before)
		if offset == len(rest) {
			return c.newString(c.off, b.String())
		}
		placeholder, after, ok := strings.Cut(rest[offset+1:], "}")
		number, width, layout, valid := dotnet.CutPlaceholder(placeholder)
		i := parseDigits(number)
		if !ok || !valid || number == "" || i < 0 || i >= len(args) {
			return c.fail(c.off, "the format has no value for {%.20s}", placeholder)
		}
		b.WriteString(c.formatPlaceholder(args[i], width, layout))
		rest = after
	}
}
