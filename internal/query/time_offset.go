package query

import (
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/expr"
)

// The units of an offset of now(), from the largest to the smallest.
const (
	unitYear = iota
	unitMonth
	unitDay
	unitHour
	unitMinute
	unitSecond
	unitCount
)

var offsetUnitNames = [unitCount][]string{
	{"y", "year", "years"},
	{"mo", "month", "months"},
	{"d", "day", "days"},
	{"h", "hour", "hours"},
	{"m", "min", "mins", "minute", "minutes"},
	{"s", "sec", "secs", "second", "seconds"},
}

// offsetDigitsMax keeps the amounts of an offset far from overflowing.
const offsetDigitsMax = 10

// timeOffset is the argument of now(), such as "-1y6mo".
type timeOffset struct {
	amounts  [unitCount]int64 // negative for the past
	smallest int              // the smallest unit that the text names
}

// parseTimeOffset parses an optional sign, followed by amounts of units from the largest to the
// smallest. It ignores case, and spaces between the parts.
func parseTimeOffset(text string) (o timeOffset, ok bool) {
	rest, isPast := strings.CutPrefix(unicode15.ToLower(strings.TrimSpace(text)), "-")
	if !isPast {
		rest = strings.TrimPrefix(rest, "+")
	}
	for o.smallest = -1; rest != ""; {
		var digits, name string
		digits, rest = cutRun(rest, unicode.IsDigit)
		name, rest = cutRun(rest, unicode.IsLetter)
		unit := slices.IndexFunc(offsetUnitNames[:], func(names []string) bool { return slices.Contains(names, name) })
		amount, err := strconv.ParseInt(digits, 10, 64)
		if err != nil || len(digits) > offsetDigitsMax || unit <= o.smallest {
			return o, false
		}
		if isPast {
			amount = -amount
		}
		o.amounts[unit], o.smallest = amount, unit
	}
	return o, o.smallest >= 0
}

// cutRun skips spaces, and then cuts off the characters that belong to a class.
func cutRun(text string, inClass func(rune) bool) (run, rest string) {
	text = strings.TrimSpace(text)
	rest = strings.TrimLeftFunc(text, inClass)
	return text[:len(text)-len(rest)], rest
}

// apply adds the offset to t in UTC, and rounds down to the smallest unit. A day beyond the end of the
// new month becomes its last. ok is false if the year is not from 1 to 9999.
func (o timeOffset) apply(t time.Time) (_ time.Time, ok bool) {
	const yearMax = 9999
	a := &o.amounts
	if t, ok = expr.AddMonths(t.UTC(), 12*a[unitYear]+a[unitMonth]); !ok {
		return t, false
	}
	t = time.Unix(t.Unix()+((a[unitDay]*24+a[unitHour])*60+a[unitMinute])*60+a[unitSecond], 0).UTC()
	parts := [unitCount]int{t.Year(), int(t.Month()), t.Day(), t.Hour(), t.Minute(), t.Second()}
	start := [unitCount]int{unitMonth: 1, unitDay: 1}
	copy(parts[o.smallest+1:], start[o.smallest+1:])
	rounded := time.Date(parts[unitYear], time.Month(parts[unitMonth]), parts[unitDay],
		parts[unitHour], parts[unitMinute], parts[unitSecond], 0, time.UTC)
	return rounded, t.Year() >= 1 && t.Year() <= yearMax
}
