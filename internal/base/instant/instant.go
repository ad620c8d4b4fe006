// Package instant reads and writes instants as clients and documents have them.
//
// They are written in one way (Append) and read in several (Parse, ParseDate): with any fraction of a second or none, and with Z, an offset, or neither, which is UTC.
// Dates in definitions of indexes in C# follow other rules: those of .NET, in package linq.
package instant

import (
	"fmt"
	"time"
)

const (
	tick     = 100 * time.Nanosecond // what the last of seven digits counts
	zoneless = "2006-01-02T15:04:05" // a fraction is read all the same
)

// Append appends t as clients read it: UTC, 7 digits of a second, Z. It allocates nothing.
func Append(dst []byte, t time.Time) []byte {
	t = t.UTC()
	year, month, day := t.Date()
	hour, minute, second := t.Clock()
	ticks := t.Nanosecond() / int(tick)
	dst = append(dst, "0000-00-00T00:00:00.0000000Z"...)
	text := (*[28]byte)(dst[len(dst)-28:])
	putPair(text, 0, year/100)
	putPair(text, 2, year)
	putPair(text, 5, int(month))
	putPair(text, 8, day)
	putPair(text, 11, hour)
	putPair(text, 14, minute)
	putPair(text, 17, second)
	text[20] += byte(ticks / 1e6)
	putPair(text, 21, ticks/1e4)
	putPair(text, 23, ticks/1e2)
	putPair(text, 25, ticks)
	return dst
}

// putPair writes the last two digits of n, which is not negative.
func putPair(text *[28]byte, at, n int) {
	pair := uint32(n) % 100
	text[at], text[at+1] = '0'+byte(pair/10), '0'+byte(pair%10)
}

// Parse reads a date with a time of day.
func Parse(text string) (time.Time, error) { return parse(text, time.RFC3339, zoneless) }

// ParseDate reads what Parse reads, and a date alone, which is its midnight.
func ParseDate(text string) (time.Time, error) {
	return parse(text, time.RFC3339, zoneless, time.DateOnly)
}

func parse(text string, layouts ...string) (at time.Time, err error) {
	for _, layout := range layouts {
		if at, err = time.Parse(layout, text); err == nil {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("parse a date: %w", err)
}
