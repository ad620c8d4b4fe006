package linq

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// As in .NET, dates are counted in ticks of 100 nanoseconds since the start of the year 1. Kind
// date represents DateTime and DateTimeOffset, and kind dateOnly represents DateOnly. Strings in
// documents are treated as dates if they look like dates.
const (
	ticksPerSecond   = 10_000_000
	ticksPerMinute   = 60 * ticksPerSecond
	ticksPerHour     = 60 * ticksPerMinute
	ticksPerDay      = 24 * ticksPerHour
	unixEpochSeconds = 62_135_596_800 // seconds from the year 1 to 1970

	dateTicksMax = 3_155_378_975_999_999_999 // the last tick of the year 9999
)

// Time zone kinds. For a date, value.scale holds one of them.
const (
	zoneUnknown int8 = iota // compared as if it were UTC
	zoneUTC
	zoneOffset // value.high is the offset from UTC in minutes
)

// dateValue returns t as a date of unknown zone, whose wall-clock time is t in UTC.
func dateValue(t time.Time) value {
	return value{kind: date, num: (t.Unix()+unixEpochSeconds)*ticksPerSecond + int64(t.Nanosecond())/100}
}

// time returns the wall-clock time of a date.
func (v value) time() time.Time {
	return time.Unix(v.num/ticksPerSecond-unixEpochSeconds, v.num%ticksPerSecond*100).UTC()
}

// withTicks returns the date v with another wall-clock time, in the same zone.
func (v value) withTicks(n int64) value {
	return value{kind: v.kind, num: n, scale: v.scale, high: v.high}
}

// offsetTicks returns the date's offset from UTC in ticks.
func (v value) offsetTicks() int64 { return int64(int32(v.high)) * ticksPerMinute }

// utcTicks returns the date's time in UTC, in ticks.
func (v value) utcTicks() int64 { return v.num - v.offsetTicks() }

// toDate converts a date, a dateOnly or a date string to kind date or dateOnly. It returns false
// for other values.
func toDate(v value) (value, bool) {
	switch v.kind {
	case date, dateOnly:
		return v, true
	case text:
		return parseDate(v.text)
	default:
		return value{}, false
	}
}

// toDateTime is like toDate, but converts a dateOnly to midnight of that day.
func toDateTime(v value) (value, bool) {
	d, ok := toDate(v)
	if ok {
		d.kind, d.json = date, jsondoc.Value{}
	}
	return d, ok
}

// toDateTimeOffset is like toDateTime, but a date with an offset keeps its JSON, so that results
// have the offset too. That requires a notation that indexes recognize, and order by instant.
func toDateTimeOffset(v value) (value, bool) {
	d, ok := toDateTime(v)
	if ok && d.scale == zoneOffset && (v.kind == date || v.text[10] == 'T' && v.text[16] == ':') {
		d.json = v.json
	}
	return d, ok
}

// toDateOnly converts a date to a dateOnly.
func toDateOnly(v value) (value, bool) {
	d, ok := toDate(v)
	if !ok {
		return d, false
	}
	return value{kind: dateOnly, num: d.num - d.num%ticksPerDay}, true
}

// parseDate parses a date such as 2024-03-08. A time such as 10:00, 10:00:00 or 10:00:00.1234567
// may follow after T or a space, and then a zone such as Z or +01:00.
func parseDate(s string) (value, bool) {
	if len(s) < 10 || len(s) > 40 || s[4] != '-' || s[7] != '-' {
		return value{}, false
	}
	year, month, dayOfMonth := parseDigits(s[:4]), parseDigits(s[5:7]), parseDigits(s[8:10])
	if year < 1 || month < 1 || month > 12 || dayOfMonth < 1 || dayOfMonth > monthLength(year, month) {
		return value{}, false
	}
	v := value{kind: dateOnly, num: dateValue(time.Date(year, time.Month(month), dayOfMonth, 0, 0, 0, 0, time.UTC)).num}
	if len(s) == 10 {
		return v, true
	}
	if s[10] != 'T' && s[10] != ' ' {
		return value{}, false
	}
	ticks, rest, ok := parseTime(s[11:])
	if !ok {
		return value{}, false
	}
	v.kind, v.num = date, v.num+ticks
	switch rest {
	case "":
		return v, true
	case "Z", "z":
		v.scale = zoneUTC
		return v, true
	}
	minutes, ok := parseOffset(rest)
	v.scale, v.high = zoneOffset, uint32(minutes)
	return v, ok && v.utcTicks() >= 0 && v.utcTicks() <= dateTicksMax
}

// parseTime parses a time of day. It returns the ticks, and the rest of s.
func parseTime(s string) (ticks int64, rest string, ok bool) {
	if len(s) < 5 || s[2] != ':' {
		return 0, "", false
	}
	hour, minute, second := parseDigits(s[:2]), parseDigits(s[3:5]), 0
	s = s[5:]
	if len(s) >= 3 && s[0] == ':' {
		second = parseDigits(s[1:3])
		s = s[3:]
	}
	if hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 59 {
		return 0, "", false
	}
	ticks = int64(hour*3600+minute*60+second) * ticksPerSecond
	if len(s) > 1 && s[0] == '.' {
		unit := int64(ticksPerSecond)
		s = s[1:]
		for len(s) > 0 && isDigit(s[0]) {
			unit /= 10
			ticks += unit * int64(s[0]-'0')
			s = s[1:]
		}
	}
	return ticks, s, true
}

// parseOffset parses an offset such as +01:00, and returns it in minutes.
func parseOffset(s string) (int32, bool) {
	if len(s) != 6 || s[0] != '+' && s[0] != '-' || s[3] != ':' {
		return 0, false
	}
	hour, minute := parseDigits(s[1:3]), parseDigits(s[4:6])
	if hour < 0 || minute < 0 || hour > 14 || minute > 59 {
		return 0, false
	}
	n := int32(hour*60 + minute)
	if s[0] == '-' {
		n = -n
	}
	return n, true
}

// parseDigits parses a string of decimal digits. It returns -1 if s contains other characters.
func parseDigits(s string) int {
	n := 0
	for i := range len(s) {
		if !isDigit(s[i]) {
			return -1
		}
		n = 10*n + int(s[i]-'0')
	}
	return n
}

// monthLength returns the number of days in a month.
func monthLength(year, month int) int {
	return time.Date(year, time.Month(month)+1, 0, 0, 0, 0, 0, time.UTC).Day()
}

// appendDate appends v in the format that documents use, with seven fractional digits. If the zone
// is known, the time is converted to UTC and followed by Z. A dateOnly has no time.
func appendDate(dst []byte, v value) []byte {
	if v.kind == dateOnly {
		return v.time().AppendFormat(dst, time.DateOnly)
	}
	dst = v.withTicks(v.utcTicks()).time().AppendFormat(dst, "2006-01-02T15:04:05.0000000")
	if v.scale != zoneUnknown {
		dst = append(dst, 'Z')
	}
	return dst
}
