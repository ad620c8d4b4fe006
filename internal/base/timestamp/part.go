package timestamp

import (
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// AppendPart appends one component of the date in text to dst, as JSON. The components have their
// .NET names, matched case-insensitively, and are computed in UTC:
//   - Year, Month, Day, Hour, Minute, Second, Millisecond and DayOfYear are numbers.
//   - Ticks is the number of 100-nanosecond intervals since January 1 of year 1.
//   - DayOfWeek is the English name of the day.
//   - Date is the start of the day, as a timestamp without a zone.
//
// ok is false if text is not a date or name is not a component.
func AppendPart(dst, text []byte, name string) (_ []byte, ok bool) {
	if !isPart(name) || len(text) < len(time.DateOnly) || text[4] != '-' {
		return dst, false
	}
	at, err := ParseDate(string(text))
	if err != nil {
		return dst, false
	}
	at = at.UTC()
	switch unicode15.ToLower(name) {
	case "dayofweek":
		return strconv.AppendQuote(dst, at.Weekday().String()), true
	case "date":
		return at.Truncate(24*time.Hour).AppendFormat(dst, `"2006-01-02T15:04:05.0000000"`), true
	}
	return strconv.AppendInt(dst, numericPart(at, unicode15.ToLower(name)), 10), true
}

func isPart(name string) bool {
	for _, part := range [...]string{
		"Year", "Month", "Day", "Hour", "Minute", "Second", "Millisecond", "DayOfYear", "DayOfWeek", "Ticks", "Date",
	} {
		if strings.EqualFold(part, name) {
			return true
		}
	}
	return false
}

// numericPart returns the numeric component with the given lower-case name. The caller has
// validated the name, so the default case is "ticks".
func numericPart(at time.Time, part string) int64 {
	switch part {
	case "year":
		return int64(at.Year())
	case "month":
		return int64(at.Month())
	case "day":
		return int64(at.Day())
	case "hour":
		return int64(at.Hour())
	case "minute":
		return int64(at.Minute())
	case "second":
		return int64(at.Second())
	case "millisecond":
		return int64(at.Nanosecond()) / int64(time.Millisecond)
	case "dayofyear":
		return int64(at.YearDay())
	default:
		const secondsToUnix = 62_135_596_800 // from January 1 of year 1, the origin of ticks, to 1970
		return (at.Unix()+secondsToUnix)*int64(time.Second/tick) + int64(at.Nanosecond())/int64(tick)
	}
}
