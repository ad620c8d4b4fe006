package linq

import (
	"strconv"
	"strings"
	"time"
)

// Kind timeSpan represents TimeSpan, and kind timeOnly represents TimeOnly. Both hold ticks. A
// value that comes from a string in a document is indexed as that string. A computed time span is
// indexed as ticks, and a computed time of day as a string such as 10:30:00.0000000.

// toTimeSpan converts a time span, a time of day or a string in that format to a time span.
func toTimeSpan(v value) (value, bool) {
	switch v.kind {
	case timeSpan:
		return v, true
	case timeOnly:
		return value{kind: timeSpan, num: v.num}, true
	case text:
		n, ok := parseSpan(v.text)
		return value{kind: timeSpan, num: n, json: v.json}, ok
	default:
		return value{}, false
	}
}

// toTimeOnly returns the time of day of a date, or converts a time span of less than a day. It
// accepts strings in those formats, and also a time without seconds, such as "10:30".
func toTimeOnly(v value) (value, bool) {
	if d, ok := toDate(v); ok {
		return value{kind: timeOnly, num: d.num % ticksPerDay}, true
	}
	if v.kind == text && len(v.text) == len("10:30") {
		v.text += ":00"
	}
	s, ok := toTimeSpan(v)
	s.kind = timeOnly
	return s, ok && s.num >= 0 && s.num < ticksPerDay
}

// parseSpan parses the output of appendSpan. It accepts at most 10,675,198 days, so that the ticks
// fit in an int64.
func parseSpan(s string) (ticks int64, ok bool) {
	rest := strings.TrimPrefix(s, "-")
	if len(rest) < len("10:30:00") || !isDigit(rest[0]) {
		return 0, false
	}
	days := 0
	if i := strings.IndexByte(rest, '.'); i > 0 && i < len(rest)-len("10:30:00") && rest[2] != ':' {
		if i > len("10675198") || parseDigits(rest[:i]) < 0 || parseDigits(rest[:i]) > 10_675_198 {
			return 0, false
		}
		days = parseDigits(rest[:i])
		rest = rest[i+1:]
	}
	ticks, after, ok := parseTime(rest)
	if !ok || after != "" || rest[5] != ':' {
		return 0, false
	}
	if ticks += int64(days) * ticksPerDay; s[0] == '-' {
		ticks = -ticks
	}
	return ticks, true
}

// appendSpan appends ticks in .NET's time span format: [-][d.]hh:mm:ss[.fffffff].
func appendSpan(dst []byte, ticks int64) []byte {
	n := magnitude(ticks)
	if ticks < 0 {
		dst = append(dst, '-')
	}
	if days := n / ticksPerDay; days > 0 {
		dst = append(strconv.AppendUint(dst, days, 10), '.')
	}
	dst = time.Unix(int64(n%ticksPerDay/ticksPerSecond), 0).UTC().AppendFormat(dst, time.TimeOnly)
	if rest := n % ticksPerSecond; rest > 0 {
		dst = appendFraction(dst, rest)
	}
	return dst
}

// appendFraction appends a point and the ticks within a second, as seven digits.
func appendFraction(dst []byte, ticks uint64) []byte {
	start := len(dst)
	// Adding ticksPerSecond puts a 1 before the digits, which preserves their leading zeros. The
	// point then replaces that 1.
	dst = strconv.AppendUint(dst, ticks+ticksPerSecond, 10)
	dst[start] = '.'
	return dst
}

// appendTimeOnly appends a time of day in the format that documents use: 10:30:00.0000000.
func appendTimeOnly(dst []byte, v value) []byte {
	dst = v.time().AppendFormat(dst, time.TimeOnly)
	return appendFraction(dst, uint64(v.num%ticksPerSecond))
}

// formatSpan formats a time span with a pattern such as hh\:mm, in which runs of d, h, m, s and f
// represent its components, and other characters must be escaped or quoted. The empty layout and
// .NET's standard formats c, t and T select the format of appendSpan.
func formatSpan(ticks int64, layout string) (string, bool) {
	if layout == "" || layout == "c" || layout == "t" || layout == "T" {
		return string(appendSpan(nil, ticks)), true
	}
	absTicks := int64(min(magnitude(ticks), 1<<63-1))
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
		case '\'':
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
