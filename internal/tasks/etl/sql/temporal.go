package sql

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// timeSpan matches a TimeSpan or a TimeOnly of .NET. Its groups are the sign, the days, the hours,
// and the rest. Package timespan does not apply, because it covers only a hundred years.
var timeSpan = regexp.MustCompile(`^(-?)(?:(\d{1,8})[.:])?(\d{1,2})(:\d\d:\d\d(?:\.\d+)?)$`)

// appendDuration appends a time span with its days converted to hours. PostgreSQL would read the
// days of "1.02:03:04" as the decimal number 1.02. Other strings are passed through for the server
// to validate.
func (c Column) appendDuration(dst []byte, text string) []byte {
	match := timeSpan.FindStringSubmatch(text)
	if match == nil {
		return append(dst, text...)
	}
	days, _ := strconv.ParseInt(match[2], 10, 64) // 0 if there are no days
	hours, _ := strconv.ParseInt(match[3], 10, 64)
	dst = fmt.Appendf(dst, "%s%02d", match[1], 24*days+hours)
	return c.appendTruncated(dst, match[4])
}

// isoDate matches the forms of ISO 8601 and SQL. Its groups are the date, the hours and minutes,
// the seconds, the zone up to its hours, and the minutes of the zone.
var isoDate = regexp.MustCompile(`^(\d{4}-\d\d-\d\d)[Tt ](\d\d:\d\d)(:\d\d(?:\.\d+)?)? ?([Zz]|[-+]\d\d|$):?(\d\d)?$`)

// normalizeDate rewrites a date that isoDate matches in the form of RFC 3339.
func normalizeDate(text string) string {
	match := isoDate.FindStringSubmatch(text)
	if match == nil {
		return text
	}
	zone := unicode15.ToUpper(match[4])
	if len(zone) > 1 || match[5] != "" {
		zone += ":" + cmp.Or(match[5], "00")
	}
	return match[1] + "T" + match[2] + cmp.Or(match[3], ":00") + zone
}

// appendDate converts an ISO 8601 date to a form that all servers parse. The
// servers would otherwise drop the zone offset of a time, or reject it. A Date column gets the date
// as it is written, a ZonedTimestamp column the time with its offset, and a Timestamp column the
// time in UTC. Other strings are passed through for the server to validate.
func (c Column) appendDate(dst []byte, text string) ([]byte, error) {
	at, err := timestamp.Parse(text)
	if err != nil {
		text = normalizeDate(text)
		at, err = timestamp.Parse(text)
	}
	switch {
	case err != nil && timeSpan.MatchString(text): // MySQL would read 10:11:12 as 2010-11-12.
		return nil, fmt.Errorf("column %q takes dates, not the time %s", c.Name, text)
	case err != nil:
		return append(dst, text...), nil
	case c.Kind == Date:
		return append(dst, text[:len("2006-01-02")]...), nil
	case c.Kind == ZonedTimestamp:
		return c.appendTruncated(dst, text), nil
	case at.UTC().Year() < 1 || at.UTC().Year() > 9999:
		return nil, fmt.Errorf("column %q: in UTC, %s is outside the years 1 to 9999", c.Name, text)
	}
	// Truncate the fraction, as appendTruncated does. timestamp.Append writes seven digits.
	end := len(dst) + len("2006-01-02T15:04:05")
	if c.FractionDigits > 0 {
		end += 1 + min(c.FractionDigits, 7)
	}
	return timestamp.Append(dst, at)[:end], nil
}

// appendTruncated appends a time with at most c.FractionDigits fractional digits. The servers would
// round instead, and so move the last instant of a day, or of the year 9999, into the next one.
func (c Column) appendTruncated(dst []byte, text string) []byte {
	seconds, rest, _ := strings.Cut(text, ".")
	zone := strings.TrimLeft(rest, "0123456789")
	dst = append(dst, seconds...)
	if digits := min(len(rest)-len(zone), c.FractionDigits); digits > 0 {
		dst = append(append(dst, '.'), rest[:digits]...)
	}
	return append(dst, zone...)
}
