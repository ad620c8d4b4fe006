// Package timespan converts between durations and the time spans that clients write, which have
// the form [days.]hours:minutes:seconds[.fraction].
//
// All conversions saturate: a duration longer than Max becomes Max. Clients use huge values, such
// as the largest time span of .NET, to mean "forever".
package timespan

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

const (
	day = 24 * time.Hour
	// tick is the resolution of time spans in .NET, and the unit of the seventh digit of the
	// fraction.
	tick = 100 * time.Nanosecond

	// Max is the longest duration that this package returns, about a hundred years. It is well
	// below the limit of time.Duration, so that callers can add two such durations or double one.
	Max = 36_500 * day
)

// FromUnits returns n times unit, limited to the range from -Max to Max. The unit must be positive.
func FromUnits(n int64, unit time.Duration) time.Duration {
	switch limit := int64(Max / unit); {
	case n > limit:
		return Max
	case n < -limit:
		return -Max
	}
	return time.Duration(n) * unit
}

// Parse reads a time span and reports whether it is valid. Each part consists of digits only, so
// the result is never negative. A part may exceed its range on a clock: "48:00:00" is two days.
func Parse(text string) (time.Duration, bool) {
	p, ok := split(text)
	if !ok {
		return 0, false
	}
	return p.duration()
}

// ParseClock is like Parse, but requires the hours to be below 24, and the minutes and seconds to
// be below 60, as in a time of day. The days are still unlimited.
func ParseClock(text string) (time.Duration, bool) {
	p, ok := split(text)
	if !ok {
		return 0, false
	}
	if _, err := time.Parse(time.TimeOnly, p.hours+":"+p.minutes+":"+p.seconds); err != nil {
		return 0, false
	}
	return p.duration()
}

// ParseStored is like Parse, but also reads what earlier releases accepted and stored: parts with a
// sign, as in "1.-5:00:00", and seconds in any floating-point notation. The sum of such parts must
// be positive.
//
// As an exception, a sum of -Max or less reads as Max. An earlier release may have accepted and
// stored such a time span, because it overflowed to a positive duration.
func ParseStored(text string) (time.Duration, bool) {
	if d, ok := Parse(text); ok {
		return d, true
	}
	p, ok := split(text)
	if !ok {
		return 0, false
	}
	seconds, err := strconv.ParseFloat(p.seconds+p.fraction, 64)
	if err != nil {
		return 0, false
	}
	for _, part := range p.integerParts() {
		n, err := strconv.ParseInt(part.text, 10, 32)
		if err != nil {
			return 0, false
		}
		seconds += float64(n) * part.unit.Seconds()
	}
	switch {
	case seconds >= Max.Seconds(), seconds <= -Max.Seconds():
		return Max, true
	case seconds > 0:
		return time.Duration(seconds * float64(time.Second)), true
	}
	return 0, false
}

// Format writes d as clients do, with days and a fraction only if they are not zero. A negative
// duration is written as zero.
func Format(d time.Duration) string {
	d = max(d, 0)
	text := fmt.Sprintf("%02d:%02d:%02d", d/time.Hour%24, d/time.Minute%60, d/time.Second%60)
	if d >= day {
		text = fmt.Sprintf("%d.%s", d/day, text)
	}
	if ticks := d % time.Second / tick; ticks > 0 {
		text += fmt.Sprintf(".%07d", ticks)
	}
	return text
}

// FormatFull is like Format, but always writes the days and all seven digits of the fraction.
func FormatFull(d time.Duration) string {
	d = max(d, 0)
	return fmt.Sprintf("%d.%02d:%02d:%02d.%07d",
		d/day, d/time.Hour%24, d/time.Minute%60, d/time.Second%60, d%time.Second/tick)
}

// parts holds the unchecked parts of a time span.
type parts struct {
	days, hours, minutes, seconds string
	fraction                      string // includes the point; empty if there is none
}

// part is a count of some unit.
type part struct {
	text string
	unit time.Duration
}

// split cuts text into its parts without validating them. It fails unless text has exactly two
// colons.
func split(text string) (p parts, ok bool) {
	fields := strings.SplitN(text, ":", 4)
	if len(fields) != 3 {
		return p, false
	}
	p = parts{days: "0", hours: fields[0], minutes: fields[1], seconds: fields[2]}
	if days, hours, found := strings.Cut(p.hours, "."); found {
		p.days, p.hours = days, hours
	}
	if i := strings.IndexByte(p.seconds, '.'); i >= 0 {
		p.seconds, p.fraction = p.seconds[:i], p.seconds[i:]
	}
	return p, true
}

// integerParts returns the parts that cannot have a fraction.
func (p parts) integerParts() []part {
	return []part{{p.days, day}, {p.hours, time.Hour}, {p.minutes, time.Minute}}
}

// duration returns the sum of the parts, limited to Max. Digits of the fraction beyond the ninth
// are dropped. It fails if a part is empty or contains anything but digits.
func (p parts) duration() (time.Duration, bool) {
	all := append(p.integerParts(), part{p.seconds, time.Second})
	if p.fraction != "" {
		digits := p.fraction[1:]
		if !isDigits(digits) {
			return 0, false
		}
		all = append(all, part{(digits + "00000000")[:9], time.Nanosecond})
	}
	var sum time.Duration
	for _, part := range all {
		if !isDigits(part.text) {
			return 0, false
		}
		// The only possible error is overflow, for which ParseInt returns the largest int64.
		n, _ := strconv.ParseInt(part.text, 10, 64)
		sum = min(sum+FromUnits(n, part.unit), Max)
	}
	return sum, true
}

func isDigits(s string) bool { return s != "" && strings.Trim(s, "0123456789") == "" }
