package linq

import (
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/ticks"
	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// formatOrEmpty is like format, but returns "" for an unknown layout. Null is formatted as "".
func formatOrEmpty(v value, layout string) string {
	s, _ := format(v, layout)
	return s
}

// format formats v as .NET would with the given layout. A layout is a .NET format string: either a
// standard format such as "d" or "F2", or a pattern such as yyyy-MM-dd. format returns false if the
// layout is not supported.
//
// With an empty layout, dates are formatted as they are stored in documents. With any other layout,
// a string that looks like a date or a time span is formatted as one.
func format(v value, layout string) (string, bool) {
	switch v.kind {
	case missing, null:
		return "", true
	case text:
		if layout == "" {
			return v.text, true
		}
		if d, ok := parseDate(v.text); ok {
			return formatDate(d, layout), true
		}
		if n, ok := ticks.Parse(v.text); ok {
			return dotnet.FormatSpan(n, layout)
		}
		if v.scale == enumText && strings.EqualFold(layout, "d") {
			return format(intValue(v.num), "")
		}
		return dotnet.FormatGUID(v.text, layout), true
	case boolean:
		if v.num == 1 {
			return "True", true
		}
		return "False", true
	case smallDecimal, wideDecimal, double:
		if layout == "" {
			return string(appendNumber(nil, v)), true
		}
		return dotnet.FormatNumber(formattedNumber{v}, layout)
	case date, dateOnly:
		if layout == "" {
			return string(appendDate(nil, v)), true
		}
		return formatDate(v, layout), true
	case timeOnly:
		if layout == "" {
			return string(appendTimeOnly(nil, v)), true
		}
		return formatDate(v, layout), true
	case timeSpan:
		return dotnet.FormatSpan(v.num, layout)
	default:
		return string(appendJSON(nil, v)), true
	}
}

// formatDate formats a date or a time of day.
func formatDate(v value, layout string) string {
	t := v.time()
	if v.scale == zoneOffset {
		t = v.withTicks(v.utcTicks()).time().In(time.FixedZone("", int(v.offsetTicks()/ticksPerSecond)))
	}
	return dotnet.FormatDate(t, v.scale != zoneUnknown, layout)
}

// formatPlaceholder formats v for a placeholder such as {0,-4:F1}. The result is padded with spaces
// to the width: on the left if the width is positive, and on the right if it is negative.
func (r *run) formatPlaceholder(off int, v value, width int, layout string) string {
	s, ok := format(v, layout)
	if !ok {
		r.fail(off, "the format %q is not known", layout)
	}
	padding := max(0, max(width, -width)-dotnet.Length(s))
	if !r.reserveStringBytes(off, len(s)+padding) {
		return ""
	}
	if width < 0 {
		return s + strings.Repeat(" ", padding)
	}
	return strings.Repeat(" ", padding) + s
}
