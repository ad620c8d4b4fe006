package dotnet

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// fixedDatePatterns holds the standard date formats that are the same in all cultures.
var fixedDatePatterns = map[string]string{
	"s": "yyyy-MM-ddTHH:mm:ss", "o": "yyyy-MM-ddTHH:mm:ss.fffffffK", "O": "yyyy-MM-ddTHH:mm:ss.fffffffK",
	"u": "yyyy-MM-dd HH:mm:ssZ", "r": "ddd, dd MMM yyyy HH:mm:ss 'GMT'", "R": "ddd, dd MMM yyyy HH:mm:ss 'GMT'",
}

// datePattern returns the pattern for a standard format, and any other layout unchanged.
func (c *Culture) datePattern(layout string) string {
	patterns := c.orInvariant().DatePatterns
	switch layout {
	case "f", "F", "U":
		return patterns["D"] + " " + patterns[map[string]string{"f": "t", "F": "T", "U": "T"}[layout]]
	case "g":
		return patterns["d"] + " " + patterns["t"]
	case "G", "":
		return patterns["d"] + " " + patterns["T"]
	case "m", "y":
		return patterns[unicode15.ToUpper(layout)]
	}
	return cmp.Or(fixedDatePatterns[layout], patterns[layout], layout)
}

// dayNumber matches a pattern that has the day of the month.
var dayNumber = regexp.MustCompile(`(^|[^d])dd?($|[^d])`)

// dateFormatter formats the components of one date.
type dateFormatter struct {
	*Culture
	time   time.Time
	months Names
}

// FormatDate formats a date with a .NET pattern such as yyyy-MM-dd, in which each sequence of equal
// letters represents a component. hasZone is false for a date whose time zone is unknown.
func (c *Culture) FormatDate(t time.Time, hasZone bool, layout string) string {
	if len(layout) == 1 && strings.Contains("uUrR", layout) {
		t = t.UTC()
	}
	if fixedDatePatterns[layout] != "" {
		c = nil
	}
	c = c.orInvariant()
	pattern := c.datePattern(layout)
	if layout == "" && t.Location() != time.UTC {
		pattern += " zzz"
	}
	f := dateFormatter{c, t, c.Months}
	if strings.Contains(pattern, "MMM") && dayNumber.MatchString(pattern) {
		f.months = c.GenitiveMonths
	}
	return f.format(pattern, hasZone)
}

func (f *dateFormatter) format(layout string, hasZone bool) string {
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
			b.WriteString(strings.TrimSuffix("."+f.formatComponent('F', n-1, ""), "."))
		case c == 'K', c == 'z':
			b.WriteString(formatZone(f.time, c, n))
		default:
			b.WriteString(f.formatComponent(c, n, layout[i:i+n]))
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
func (f *dateFormatter) formatComponent(c byte, n int, literal string) string {
	t := f.time
	switch c {
	case 'y':
		if n <= 2 {
			return zeroPad(t.Year()%100, n)
		}
		return zeroPad(t.Year(), n)
	case 'M':
		return f.months.format(int(t.Month())-1, int(t.Month()), n)
	case 'd':
		return f.Days.format(int(t.Weekday()), t.Day(), n)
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
		return strings.TrimRight(f.formatComponent('f', n, literal), "0")
	case 't':
		designator := [...]string{f.AM, f.PM}[t.Hour()/12]
		if n == 1 {
			return designator[:ByteOffset(designator, 1)]
		}
		return designator
	case 'g':
		return f.Era
	case '/':
		return strings.Repeat(f.DateSeparator, n)
	case ':':
		return strings.Repeat(f.TimeSeparator, n)
	}
	return literal
}

// format formats a month or day whose pattern letter is repeated n times: as a number
// for one or two, as an abbreviation for three, and as the full name for more.
func (names Names) format(index, number, n int) string {
	switch {
	case n <= 2:
		return zeroPad(number, n)
	case n == 3:
		return names.Short[index]
	}
	return names.Long[index]
}

// zeroPad formats n with leading zeros to at least the given number of digits.
func zeroPad(n, digits int) string {
	s := strconv.Itoa(n)
	return strings.Repeat("0", max(0, digits-len(s))) + s
}
