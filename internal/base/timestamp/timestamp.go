// Package timestamp parses and formats timestamps as they appear in documents and in the client
// protocol.
//
// [Append] writes the one canonical form. [Parse] and [ParseDate] accept several: the fraction of a
// second is optional, and the zone may be Z, an offset, or absent, which means UTC.
//
// Dates in C# index definitions follow the rules of .NET instead; see package linq.
package timestamp

import (
	"fmt"
	"time"
)

const (
	tick           = 100 * time.Nanosecond // unit of the seventh fractional digit
	zonelessLayout = "2006-01-02T15:04:05" // time.Parse accepts a fraction with this layout too
)

// Append appends t in the form that clients expect: in UTC, with seven fractional digits and the
// suffix Z. The year must be between 0 and 9999. Append does not allocate, other than to grow dst.
func Append(dst []byte, t time.Time) []byte {
	t = t.UTC()
	year, month, day := t.Date()
	hour, minute, second := t.Clock()
	ticks := t.Nanosecond() / int(tick)
	dst = append(dst, "0000-00-00T00:00:00.0000000Z"...)
	text := (*[28]byte)(dst[len(dst)-28:])
	putTwoDigits(text, 0, year/100)
	putTwoDigits(text, 2, year)
	putTwoDigits(text, 5, int(month))
	putTwoDigits(text, 8, day)
	putTwoDigits(text, 11, hour)
	putTwoDigits(text, 14, minute)
	putTwoDigits(text, 17, second)
	text[20] += byte(ticks / 1e6)
	putTwoDigits(text, 21, ticks/1e4)
	putTwoDigits(text, 23, ticks/1e2)
	putTwoDigits(text, 25, ticks)
	return dst
}

// putTwoDigits writes the last two digits of n, which must not be negative, at text[at].
func putTwoDigits(text *[28]byte, at, n int) {
	pair := uint32(n) % 100
	text[at], text[at+1] = '0'+byte(pair/10), '0'+byte(pair%10)
}

// Parse parses a date with a time of day.
func Parse(text string) (time.Time, error) { return parse(text, time.RFC3339, zonelessLayout) }

// ParseDate is like Parse but also accepts a date alone, which means midnight.
func ParseDate(text string) (time.Time, error) {
	return parse(text, time.RFC3339, zonelessLayout, time.DateOnly)
}

func parse(text string, layouts ...string) (at time.Time, err error) {
	const textBytesMax = 4096 // Each error of time.Parse would hold several copies of a long text.
	if len(text) > textBytesMax {
		return time.Time{}, fmt.Errorf("parse a date: the text has %d bytes", len(text))
	}
	for _, layout := range layouts {
		if at, err = time.Parse(layout, text); err == nil {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("parse a date: %w", err)
}
