package cell

import (
	"bytes"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// date is a parsed date cell. If kind is AmbiguousDate, day holds the first number.
type date struct {
	kind                 Kinds
	year, month, day     int
	hasTime, hasZone     bool
	hour, minute, second int
	fraction             []byte // including the decimal point
	offset               int    // seconds east of UTC
}

// AppendDate appends a date as a JSON string in ISO 8601. A date that is already in ISO 8601 is
// unchanged. Any other date with a time zone is converted to UTC, so that dates sort as strings.
//
// order is DayFirst or MonthFirst, and decides the meaning of a date such as 01/02/2024. A date
// that is valid only in the other order is rejected. If order is 0, a date is accepted only if it
// has a single meaning, as 31/01/2024 and 01/01/2024 have.
func AppendDate(dst, cell []byte, order Kinds) (_ []byte, ok bool) {
	d, ok := parseDate(cell)
	switch {
	case !ok, d.kind == AmbiguousDate && order == 0 && d.day != d.month, d.kind.Has(DayFirst|MonthFirst) && order != 0 && d.kind != order:
		return dst, false
	case d.kind == ISODate:
		return append(append(append(dst, '"'), cell...), '"'), true
	case d.kind == AmbiguousDate && order == MonthFirst:
		d.day, d.month = d.month, d.day
	}
	at := time.Date(d.year, time.Month(d.month), d.day, d.hour, d.minute, d.second-d.offset, 0, time.UTC)
	if at.Year() < 1 || at.Year() > 9999 {
		return dst, false
	}
	dst = append(dst, '"')
	if !d.hasTime {
		return append(at.AppendFormat(dst, time.DateOnly), '"'), true
	}
	start := len(dst)
	dst = append(at.AppendFormat(dst, "2006-01-02T15:04:05"), d.fraction...)
	if d.hasZone { // use seven fractional digits, as clients do
		if d.fraction == nil {
			dst = append(dst, '.')
		}
		for len(dst)-start < timestamp.TextBytes-1 {
			dst = append(dst, '0')
		}
		dst = append(dst, 'Z')
	}
	return append(dst, '"'), true
}

// dateScanner parses a date. failed is set once an expected part is missing, and stays set.
type dateScanner struct {
	rest   []byte
	failed bool
}

func (s *dateScanner) scanNumber(digitsMin, digitsMax int) (value int) {
	n := min(countDigits(s.rest), digitsMax)
	for _, c := range s.rest[:n] {
		value = value*10 + int(c-'0')
	}
	s.rest, s.failed = s.rest[n:], s.failed || n < digitsMin
	return value
}

// accept consumes and returns the next byte if it is in oneOf. Otherwise it returns 0.
func (s *dateScanner) accept(oneOf string) byte {
	if len(s.rest) == 0 || strings.IndexByte(oneOf, s.rest[0]) < 0 {
		return 0
	}
	c := s.rest[0]
	s.rest = s.rest[1:]
	return c
}

func (s *dateScanner) expect(oneOf string) byte {
	c := s.accept(oneOf)
	s.failed = s.failed || c == 0
	return c
}

func (s *dateScanner) scanWord() []byte {
	n := 0
	for n < len(s.rest) && isLetter(s.rest[n]) {
		n++
	}
	word := s.rest[:n]
	s.rest = s.rest[n:]
	return word
}

// parseMonth returns the number of the month with the given English name or three-letter
// abbreviation, or 0.
func parseMonth(name []byte) int {
	for m := time.January; m <= time.December && len(name) >= 3; m++ {
		if full := m.String(); name[0]|0x20 == full[0]|0x20 &&
			(strings.EqualFold(string(name), full[:3]) || strings.EqualFold(string(name), full)) {
			return int(m)
		}
	}
	return 0
}

// parseDate parses a date with a four-digit year. With two digits, the century would be a guess.
func parseDate(cell []byte) (d date, ok bool) {
	if len(cell) < len("1/1/2024") {
		return d, false
	}
	s := dateScanner{rest: cell}
	s.scanDate(&d)
	if !s.failed && len(s.rest) > 0 {
		s.scanTime(&d)
	}
	if s.failed || len(s.rest) > 0 || d.year == 0 || d.month < 1 || d.month > 12 || d.day < 1 || d.hour > 23 ||
		d.minute > 59 || d.second > 59 {
		return d, false
	}
	return d, d.day <= 28 || time.Date(d.year, time.Month(d.month), d.day, 0, 0, 0, 0, time.UTC).Day() == d.day
}

func (s *dateScanner) scanDate(d *date) {
	d.kind = SpelledDate
	switch n := countDigits(s.rest); n {
	case 0: // Jan 31, 2024
		d.month = parseMonth(s.scanWord())
		s.expect(" ")
		d.day = s.scanNumber(1, 2)
		s.accept(",")
		s.expect(" ")
		d.year = s.scanNumber(4, 4)
	case 4: // 2024-01-31
		before := len(s.rest)
		d.year = s.scanNumber(4, 4)
		separator := s.expect("-/.")
		d.month = s.scanNumber(1, 2)
		s.failed = s.expect("-/.") != separator || s.failed
		d.day = s.scanNumber(1, 2)
		if separator == '-' && before-len(s.rest) == len(time.DateOnly) {
			d.kind = ISODate
		}
	default:
		s.scanDateWithYearLast(d)
	}
}

func (s *dateScanner) scanDateWithYearLast(d *date) {
	d.day = s.scanNumber(1, 2)
	separator := s.expect("-/. ")
	if countDigits(s.rest) == 0 { // 31 Jan 2024
		d.month = parseMonth(s.scanWord())
	} else {
		d.kind, d.month, s.failed = AmbiguousDate, s.scanNumber(1, 2), s.failed || separator == ' '
		if d.day > 12 {
			d.kind = DayFirst
		} else if d.month > 12 {
			d.kind, d.day, d.month = MonthFirst, d.month, d.day
		}
	}
	s.failed = s.expect("-/. ") != separator || s.failed
	d.year = s.scanNumber(4, 4)
}

// scanTime parses the time of day and the zone. A date of kind ISODate keeps that kind only if the
// time is strict ISO 8601 too: it follows a T, has seconds, and any zone follows directly and is
// not just hours. Otherwise the kind becomes PostgresTime or SQLTime.
func (s *dateScanner) scanTime(d *date) {
	s.accept(",")
	hasT := s.expect(" T") == 'T'
	d.hasTime, d.hour = true, s.scanNumber(1, 2)
	s.expect(":")
	d.minute = s.scanNumber(2, 2)
	hasSeconds := s.accept(":") != 0
	if hasSeconds {
		d.second = s.scanNumber(2, 2)
		if from := s.rest; s.accept(".") != 0 {
			s.scanNumber(1, 9)
			d.fraction = from[:len(from)-len(s.rest)]
		}
	}
	spaceBeforeZone := s.accept(" ") != 0
	hoursOnly := s.scanZone(d)
	switch {
	case d.kind != ISODate, hasT && hasSeconds && !spaceBeforeZone && !hoursOnly:
	case hoursOnly && !hasT:
		d.kind = PostgresTime
	default:
		d.kind = SQLTime
	}
}

// scanZone parses the time zone or AM/PM after the time of day. It reports whether it found an
// offset without minutes.
func (s *dateScanner) scanZone(d *date) (hoursOnly bool) {
	if sign := s.accept("+-"); sign != 0 {
		d.hasZone, d.offset = true, 3600*s.scanNumber(2, 2)
		if hoursOnly = len(s.rest) == 0; !hoursOnly {
			s.accept(":")
			d.offset += 60 * s.scanNumber(2, 2)
		}
		if s.accept(":") != 0 { // seconds occur in local mean time, which predates time zones
			d.offset += s.scanNumber(2, 2)
		}
		if s.failed = s.failed || d.offset >= 24*3600; sign == '-' {
			d.offset = -d.offset
		}
		return hoursOnly
	}
	switch word := string(bytes.ToUpper(s.scanWord())); word {
	case "":
	case "Z", "UTC":
		d.hasZone = true
	case "AM", "PM":
		s.failed = s.failed || d.hour < 1 || d.hour > 12
		if d.hour %= 12; word == "PM" {
			d.hour += 12
		}
	default:
		s.failed = true
	}
	return false
}
