package timeseries

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"
)

// Unit is the unit of a TimeValue.
type Unit uint8

// The units. UnitNone means unlimited, and is used for retention.
const (
	UnitNone Unit = iota
	UnitSecond
	UnitMonth
)

var unitNames = [...]string{"None", "Second", "Month"}

func (u Unit) String() string { return unitNames[u] }

// MarshalText returns the name that clients use for u.
func (u Unit) MarshalText() ([]byte, error) { return []byte(u.String()), nil }

// UnmarshalText parses a case-insensitive name. The error is an *InvalidError.
func (u *Unit) UnmarshalText(text []byte) error {
	for i, name := range unitNames {
		if strings.EqualFold(name, string(text)) {
			*u = Unit(i)
			return nil
		}
	}
	return invalidf("unknown time unit %q: use None, Second or Month", text)
}

// TimeValue is a duration in seconds or calendar months, or an unlimited one.
type TimeValue struct {
	Value int32
	Unit  Unit
}

// Unlimited returns the unlimited duration.
func Unlimited() TimeValue { return TimeValue{Value: math.MaxInt32, Unit: UnitNone} }

// Frame returns the Frame of length v, which must not be unlimited.
func (v TimeValue) Frame() Frame {
	if v.Unit == UnitMonth {
		return Frame{Months: int(v.Value)}
	}
	return Frame{Millis: int64(v.Value) * millisPerSecond}
}

// Before subtracts v from the given time, and returns at least InstantMin. Months are calendar
// months. If the resulting month lacks the day, its last day is used.
func (v TimeValue) Before(at Instant) Instant {
	switch v.Unit {
	case UnitSecond:
		return max(InstantMin, at-Instant(int64(v.Value)*millisPerSecond))
	case UnitMonth:
		return max(InstantMin, monthsBefore(at, int(v.Value)))
	default:
		return InstantMin
	}
}

func monthsBefore(at Instant, months int) Instant {
	t := at.Time()
	firstOfMonth := time.Date(t.Year(), t.Month()-time.Month(months), 1, 0, 0, 0, 0, time.UTC)
	daysMax := firstOfMonth.AddDate(0, 1, -1).Day()
	midnight := time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC)
	return InstantOf(firstOfMonth.AddDate(0, 0, min(t.Day(), daysMax)-1)) + at - InstantOf(midnight)
}

// bounds returns a lower and an upper bound for the length of v in seconds. They differ only if v
// is in months, whose length varies.
func (v TimeValue) bounds() (minSeconds, maxSeconds int64) {
	switch v.Unit {
	case UnitSecond:
		return int64(v.Value), int64(v.Value)
	case UnitMonth:
		years, months := int64(v.Value/monthsPerYear), int64(v.Value%monthsPerYear)
		return (years*365 + months*28) * secondsPerDay, (years*366 + months*31) * secondsPerDay
	default:
		return math.MaxInt64, math.MaxInt64
	}
}

// compare returns -1, 0 or 1 if v is shorter than, equal to or longer than o. It returns an
// *InvalidError if one value is in months, the other is in seconds, and their bounds overlap, as
// for one month and 30 days.
func (v TimeValue) compare(o TimeValue) (int, error) {
	if v.Unit == o.Unit && v.Unit != UnitNone {
		return cmp.Compare(v.Value, o.Value), nil
	}
	minSeconds, maxSeconds := v.bounds()
	otherMin, otherMax := o.bounds()
	switch {
	case maxSeconds < otherMin:
		return -1, nil
	case minSeconds > otherMax:
		return 1, nil
	case v.Unit == o.Unit:
		return 0, nil
	}
	return 0, v.incomparableError(o)
}

// coversFrame reports whether a retention of v keeps entries until a frame of the given length can
// be rolled up. That usually means that v is at least as long as the frame.
//
// For a frame in months, a retention in seconds only has to reach the frame's lower bound, such as
// 28 days for one month. In a longer month, Rule.Cutoff keeps the entries until the frame ends. The
// opposite case, a retention in months and a frame in seconds, has no such allowance: if their
// bounds overlap, coversFrame returns the error of compare, as clients expect.
func (v TimeValue) coversFrame(frame TimeValue) (bool, error) {
	if v.Unit == UnitSecond && frame.Unit == UnitMonth {
		minSeconds, _ := frame.bounds()
		return int64(v.Value) >= minSeconds, nil
	}
	order, err := v.compare(frame)
	return order >= 0, err
}

func (v TimeValue) incomparableError(o TimeValue) error {
	return invalidf("unable to compare %s with %s, since a month might have different number of days", v, o)
}

// String formats v in words. Months are written like "2 years 3 months". Seconds are written as
// days, hours, minutes and seconds. A unit is used only if the remaining time is longer than that
// unit, so 60 seconds is "60 seconds", and 61 is "1 minute 1 second".
func (v TimeValue) String() string {
	switch v.Unit {
	case UnitSecond:
		return secondsInWords(int64(v.Value))
	case UnitMonth:
		return joinWords(countInWords(int64(v.Value/monthsPerYear), "year"), countInWords(int64(v.Value%monthsPerYear), "month"))
	default:
		return "unlimited"
	}
}

func secondsInWords(remaining int64) string {
	var words []string
	for _, unit := range []struct {
		seconds int64
		name    string
	}{{secondsPerDay, "day"}, {60 * 60, "hour"}, {60, "minute"}} {
		if remaining > unit.seconds {
			words = append(words, countInWords(remaining/unit.seconds, unit.name))
			remaining %= unit.seconds
		}
	}
	return joinWords(append(words, countInWords(remaining, "second"))...)
}

// countInWords returns a text like "1 day" or "2 days", or "" for 0.
func countInWords(n int64, unit string) string {
	switch n {
	case 0:
		return ""
	case 1:
		return "1 " + unit
	}
	return fmt.Sprintf("%d %ss", n, unit)
}

func joinWords(words ...string) string {
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}
