package dotnet

import (
	"strconv"
	"strings"
	"time"
)

// datePatterns holds .NET's standard date formats for the invariant culture.
var datePatterns = map[string]string{
	"d": "MM/dd/yyyy", "D": "dddd, dd MMMM yyyy", "t": "HH:mm", "T": "HH:mm:ss", "s": "yyyy-MM-ddTHH:mm:ss",
	"g": "MM/dd/yyyy HH:mm", "G": "MM/dd/yyyy HH:mm:ss",
	"o": "yyyy-MM-ddTHH:mm:ss.fffffffK", "O": "yyyy-MM-ddTHH:mm:ss.fffffffK", "u": "yyyy-MM-dd HH:mm:ssZ",
	"Y": "yyyy MMMM", "y": "yyyy MMMM", "M": "MMMM dd", "m": "MMMM dd",
	"f": "dddd, dd MMMM yyyy HH:mm", "F": "dddd, dd MMMM yyyy HH:mm:ss", "U": "dddd, dd MMMM yyyy HH:mm:ss",
	"r": "ddd, dd MMM yyyy HH:mm:ss 'GMT'", "R": "ddd, dd MMM yyyy HH:mm:ss 'GMT'",
}

// FormatDate formats a date with a .NET pattern such as yyyy-MM-dd, in which each sequence of equal
// letters represents a component. hasZone is false for a date whose time zone is unknown.
func FormatDate(t time.Time, hasZone bool, layout string) string {
	if len(layout) == 1 && strings.Contains("uUrR", layout) {
		t = t.UTC()
	}
	if p, ok := datePatterns[layout]; ok {
		layout = p
	}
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
		switch {
		case c == '\\' && i+1 < len(layout):
			b.WriteByte(layout[i+1])
			n = 2
		case c == '%', c == 'K' && !hasZone:
		case c == '.' && strings.HasPrefix(layout[i:], ".F"): // The point is as optional as the fraction.
			n = len(layout[i:]) - len(strings.TrimLeft(layout[i+1:], "F"))
			b.WriteString(strings.TrimSuffix("."+formatComponent(t, 'F', n-1, ""), "."))
		case c == 'K', c == 'z':
			b.WriteString(formatZone(t, c, n))
		default:
			b.WriteString(formatComponent(t, c, n, layout[i:i+n]))
		}
		i += n
	}
	return b.String()
}

// formatZone formats the date's offset from UTC for the pattern letter c, which is K or z, repeated
// n times. For K, a UTC date gives Z.
func formatZone(t time.Time, c byte, n int) string {
	if c == 'K' && t.Location() == time.UTC {
		return "Z"
	}
	_, seconds := t.Zone()
	minutes, sign := seconds/60, "+"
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
	case 'F':
		return strings.TrimRight(formatComponent(t, 'f', n, literal), "0")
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
