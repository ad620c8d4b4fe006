package linq

import (
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/ticks"
	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// formatOrEmpty is like format, but returns "" for an unknown layout. Null is formatted as "".
func formatOrEmpty(v value, layout string) string {
	s, _ := format(v, layout, nil)
	return s
}

// format formats v as .NET would with the given layout. A layout is a .NET format string: either a
// standard format such as "d" or "F2", or a pattern such as yyyy-MM-dd. format returns false if the
// layout is not supported.
//
// With an empty layout, dates are formatted as they are stored in documents. With any other layout,
// a string that looks like a date or a time span is formatted as one. culture may be nil.
func format(v value, layout string, culture *dotnet.Culture) (string, bool) {
	if len(layout) > layoutBytesMax {
		return "", false
	}
	isDefault := layout == "" && culture == nil
	switch v.kind {
	case missing, null:
		return "", true
	case text:
		if isDefault {
			return v.text, true
		}
		return formatText(v, layout, culture)
	case boolean:
		if v.num == 1 {
			return "True", true
		}
		return "False", true
	case smallDecimal, wideDecimal, double:
		n := dotnet.Number{Text: string(appendNumber(nil, v)), IsDouble: v.kind == double || v.typ == doubleType}
		if isDefault && !n.IsDouble {
			return n.Text, true
		}
		return culture.FormatNumber(n, layout)
	case date, dateOnly:
		if isDefault {
			return string(appendDate(nil, v)), true
		}
		return formatDate(v, layout, culture), true
	case timeOnly:
		if isDefault {
			return string(appendTimeOnly(nil, v)), true
		}
		return formatDate(v, layout, culture), true
	case timeSpan:
		return culture.FormatSpan(v.num, layout)
	default:
		if v.scale == printsAsText {
			return v.text, true
		}
		return string(appendJSON(nil, v)), true
	}
}

// formatText formats a string as the date, time span, enum constant or GUID that it represents.
func formatText(v value, layout string, culture *dotnet.Culture) (string, bool) {
	if d, ok := parseDate(v.text); ok {
		return formatDate(d, layout, culture), true
	}
	if n, ok := ticks.Parse(v.text); ok {
		s, ok := culture.FormatSpan(n, layout)
		if clock, isTime := toTimeOnly(v); !ok && isTime && strings.ContainsAny(layout, "Ht") {
			return formatDate(clock, layout, culture), true
		}
		return s, ok
	}
	if v.scale == enumText && strings.EqualFold(layout, "d") {
		return strconv.FormatInt(v.num, 10), true
	}
	return dotnet.FormatGUID(v.text, layout), true
}

// formatDate formats a date or a time of day.
func formatDate(v value, layout string, culture *dotnet.Culture) string {
	switch isRoundTrip := layout == "o" || layout == "O"; {
	case isRoundTrip && v.kind != date:
		return formatOrEmpty(v, "")
	case layout != "":
	case v.kind == dateOnly:
		layout = "d"
	case v.kind == timeOnly:
		layout = "t"
	}
	t := v.time()
	if v.scale == zoneOffset {
		t = v.withTicks(v.utcTicks()).time().In(time.FixedZone("", int(v.offsetTicks()/ticksPerSecond)))
	}
	return culture.FormatDate(t, v.scale != zoneUnknown, layout)
}

// format formats v in the culture of the call, or fails the run.
func (c call) format(v value, layout string) string {
	s, ok := format(v, layout, c.culture)
	if !ok {
		c.fail(c.off, "the format %.40q is not known", layout)
	}
	return s
}

// formatPlaceholder formats v for a placeholder such as {0,-4:F1}. The result is padded with spaces
// to the width: on the left if the width is positive, and on the right if it is negative.
func (c call) formatPlaceholder(v value, width int, layout string) string {
	s := c.format(v, layout)
	padding := max(0, max(width, -width)-dotnet.Length(s))
	if !c.reserveStringBytes(c.off, len(s)+padding) {
		return ""
	}
	if width < 0 {
		return s + strings.Repeat(" ", padding)
	}
	return strings.Repeat(" ", padding) + s
}
