package linq

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/ticks"
)

// Kind timeSpan represents TimeSpan, and kind timeOnly represents TimeOnly. Both hold ticks. A
// value that comes from a string in a document is indexed as that string. A computed time span is
// indexed as ticks, and a computed time of day as a string such as 10:30:00.0000000.

// markedSpan, in value.scale of a time span, means that it was read from a row of a reduce. Such a
// time span also counts as its ticks where only a number is valid, as in TimeSpan.FromTicks(row.T).
const markedSpan int8 = 1

// toTimeSpan converts a time span, a time of day or a string in that format to a time span.
func toTimeSpan(v value) (value, bool) {
	switch v.kind {
	case timeSpan:
		return v, true
	case timeOnly:
		return value{kind: timeSpan, num: v.num}, true
	case text:
		n, ok := ticks.Parse(v.text)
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

// castToTimeSpan is like toTimeSpan, but also accepts ticks, such as the sum of several time
// spans, and the short forms that TimeSpan.Parse reads, such as "1:30" and "2" for two days.
func castToTimeSpan(v value) (value, bool) {
	if v.kind == smallDecimal && v.scale == 0 {
		return value{kind: timeSpan, num: v.num}, true
	}
	if s, ok := toTimeSpan(v); ok || v.kind != text {
		return s, ok
	}
	m := shortSpan.FindStringSubmatch(strings.TrimSpace(v.text))
	if m == nil {
		return value{}, false
	}
	return toTimeSpan(textValue(fmt.Sprintf("%s%01s.%02s:%02s:%02s%s", m[1], m[2]+m[3], m[4], m[5], m[6], m[7])))
}

// shortSpan captures the sign, and then either days alone, or days, hours, minutes, seconds and
// fraction.
var shortSpan = regexp.MustCompile(`^(-?)(?:(\d+)|(?:(\d+)[.:])??(\d+):(\d+)(?::(\d+)(\.\d+)?)?)$`)

// appendFraction appends a point and n, the ticks within a second, as seven digits.
func appendFraction(dst []byte, n uint64) []byte {
	start := len(dst)
	// Adding ticksPerSecond puts a 1 before the digits, which preserves their leading zeros. The
	// point then replaces that 1.
	dst = strconv.AppendUint(dst, n+ticksPerSecond, 10)
	dst[start] = '.'
	return dst
}

// appendTimeOnly appends a time of day in the format that documents use: 10:30:00.0000000.
func appendTimeOnly(dst []byte, v value) []byte {
	dst = v.time().AppendFormat(dst, time.TimeOnly)
	return appendFraction(dst, uint64(v.num%ticksPerSecond))
}
