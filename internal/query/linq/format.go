package linq

import (
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/query/ticks"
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
			return formatSpan(n, layout)
		}
		return v.text, true
	case boolean:
		if v.num == 1 {
			return "True", true
		}
		return "False", true
	case smallDecimal, wideDecimal, double:
		if layout == "" {
			return string(appendNumber(nil, v)), true
		}
		return formatNumber(v, layout)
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
		return formatSpan(v.num, layout)
	default:
		return string(appendJSON(nil, v)), true
	}
}

// datePatterns holds .NET's standard date formats for the invariant culture.
var datePatterns = map[string]string{
	"d": "MM/dd/yyyy", "D": "dddd, dd MMMM yyyy", "t": "HH:mm", "T": "HH:mm:ss", "s": "yyyy-MM-ddTHH:mm:ss",
	"g": "MM/dd/yyyy HH:mm", "G": "MM/dd/yyyy HH:mm:ss",
	"o": "yyyy-MM-ddTHH:mm:ss.fffffffK", "O": "yyyy-MM-ddTHH:mm:ss.fffffffK", "u": "yyyy-MM-dd HH:mm:ssZ",
	"Y": "yyyy MMMM", "y": "yyyy MMMM", "M": "MMMM dd", "m": "MMMM dd",
}

// formatDate formats a date with a .NET pattern such as yyyy-MM-dd, in which each sequence of equal
// letters represents a component.
func formatDate(v value, layout string) string {
	if p, ok := datePatterns[layout]; ok {
		layout = p
	}
	t := v.time()
	var b strings.Builder
	for i := 0; i < len(layout); {
		c := layout[i]
		n := 1
		for i+n < len(layout) && layout[i+n] == c {
			n++
		}
		if c == '\'' || c == '"' {
			if end := strings.IndexByte(layout[i+1:], c); end >= 0 {
				b.WriteString(layout[i+1 : i+1+end])
				i += end + 2
				continue
			}
		}
		if c == 'K' || c == 'z' {
			b.WriteString(formatZone(v, c, n))
		} else {
			b.WriteString(formatComponent(t, c, n, layout[i:i+n]))
		}
		i += n
	}
	return b.String()
}

// formatZone formats the date's offset from UTC for the pattern letter c, which is K or z, repeated
// n times. For K, a UTC date gives Z and a date of unknown zone gives "".
func formatZone(v value, c byte, n int) string {
	if c == 'K' && v.scale != zoneOffset {
		return map[int8]string{zoneUTC: "Z"}[v.scale]
	}
	minutes, sign := int(int32(v.high)), "+"
	if minutes < 0 {
		minutes, sign = -minutes, "-"
	}
	if c == 'z' && n < 3 {
		return sign + zeroPad(minutes/60, n)
	}
	return sign + zeroPad(minutes/60, 2) + ":" + zeroPad(minutes%60, 2)
}

// formatComponent formats the component for the pattern letter c, repeated n times. If c is not a
// pattern letter, it returns the given literal text, which is those n characters.
func formatComponent(t time.Time, c byte, n int, literal string) string {
	switch c {
	case 'y':
		if n <= 2 {
			return zeroPad(t.Year()%100, n)
		}
		return zeroPad(t.Year(), n)
	case 'M':
		return formatNameOrNumber(t.Month().String(), int(t.Month()), n)
	case 'd':
		return formatNameOrNumber(t.Weekday().String(), t.Day(), n)
	case 'H':
		return zeroPad(t.Hour(), min(n, 2))
	case 'h':
		return zeroPad((t.Hour()+11)%12+1, min(n, 2))
	case 'm':
		return zeroPad(t.Minute(), min(n, 2))
	case 's':
		return zeroPad(t.Second(), min(n, 2))
	case 'f':
		return zeroPad(t.Nanosecond()/100, 7)[:min(n, 7)]
	case 't':
		return t.Format("PM")[:min(n, 2)]
	}
	return literal
}

// formatNameOrNumber formats a month or day whose pattern letter is repeated n times: as a number
// for one or two, as an abbreviation for three, and as the full name for more.
func formatNameOrNumber(name string, number, n int) string {
	switch {
	case n <= 2:
		return zeroPad(number, n)
	case n == 3:
		return name[:3]
	}
	return name
}

// zeroPad formats n with leading zeros to at least the given number of digits.
func zeroPad(n, digits int) string {
	s := strconv.Itoa(n)
	return strings.Repeat("0", max(0, digits-len(s))) + s
}
