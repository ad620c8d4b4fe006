package dotnet

import (
	"math"
	"strings"

	"github.com/rookerydb/rookery/internal/base/ticks"
)

const (
	ticksPerSecond = 10_000_000
	ticksPerMinute = 60 * ticksPerSecond
	ticksPerHour   = 60 * ticksPerMinute
	ticksPerDay    = 24 * ticksPerHour
)

// FormatSpan formats a time span with a pattern such as hh\:mm, in which runs of d, h, m, s and f
// represent its components, and other characters must be escaped or quoted. The empty layout and
// .NET's standard formats c, t and T select the format of ticks.Append.
func (c *Culture) FormatSpan(length int64, layout string) (string, bool) {
	if layout == "" || layout == "c" || layout == "t" || layout == "T" {
		return string(ticks.Append(nil, length)), true
	}
	if layout == "g" || layout == "G" {
		return strings.Replace(formatGeneralSpan(length, layout), ".", c.orInvariant().Number.Point, 1), true
	}
	return formatSpanPattern(length, layout)
}

func formatSpanPattern(length int64, layout string) (string, bool) {
	absTicks := max(length, -max(length, -math.MaxInt64))
	var b strings.Builder
	for i := 0; i < len(layout); {
		c, n := layout[i], 1
		if c == '\\' && i+1 < len(layout) {
			b.WriteByte(layout[i+1])
			i += 2
			continue
		}
		for i+n < len(layout) && layout[i+n] == c {
			n++
		}
		switch c {
		case 'd':
			b.WriteString(zeroPad(int(absTicks/ticksPerDay), n))
		case 'h':
			b.WriteString(zeroPad(int(absTicks/ticksPerHour%24), n))
		case 'm':
			b.WriteString(zeroPad(int(absTicks/ticksPerMinute%60), n))
		case 's':
			b.WriteString(zeroPad(int(absTicks/ticksPerSecond%60), n))
		case 'f':
			b.WriteString(zeroPad(int(absTicks%ticksPerSecond), 7)[:min(n, 7)])
		case 'F':
			b.WriteString(strings.TrimRight(zeroPad(int(absTicks%ticksPerSecond), 7)[:min(n, 7)], "0"))
		case '%': // This marks a single letter as a pattern.
		case '\'', '"':
			end := strings.IndexByte(layout[i+1:], c)
			if end < 0 {
				return "", false
			}
			b.WriteString(layout[i+1 : i+1+end])
			n = end + 2
		default:
			return "", false
		}
		i += n
	}
	return b.String(), true
}

// formatGeneralSpan implements the format G, and the format g, which omits what is zero.
func formatGeneralSpan(length int64, layout string) string {
	pattern := `d\:hh\:mm\:ss\.fffffff`
	if layout == "g" {
		pattern = `d\:h\:mm\:ss\.FFFFFFF`
	}
	s, _ := formatSpanPattern(length, pattern)
	if layout == "g" {
		s = strings.TrimSuffix(strings.TrimPrefix(s, "0:"), ".")
	}
	if length < 0 {
		return "-" + s
	}
	return s
}
