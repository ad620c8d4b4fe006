package timestamp

import "time"

const (
	// TextBytes is the length of the text that Append and AppendCanonical append.
	TextBytes = len("2006-01-02T15:04:05.0000000Z")

	dateTimeBytes  = len("2006-01-02T15:04:05") // length of the date and time, without fraction and zone
	fractionDigits = 7
)

// AppendCanonical appends the canonical form of the timestamp in text, which is the form that
// Append writes. Different spellings of the same instant can then be compared as bytes.
//
// The text must be a date and a time, with an optional fraction and an optional zone; without a
// zone, the time is in UTC. Only the first seven digits of the fraction are kept. For any other
// text, AppendCanonical appends nothing and returns false.
func AppendCanonical(dst, text []byte) (_ []byte, ok bool) {
	if len(text) < dateTimeBytes || text[4] != '-' || !startsWithDateTime(text) {
		return dst, false
	}
	fraction, zone, ok := cutFraction(text[dateTimeBytes:])
	if !ok {
		return dst, false
	}
	if len(fraction) == fractionDigits && len(zone) <= 1 && text[10] == 'T' {
		return append(append(dst, text[:TextBytes-1]...), 'Z'), true
	}
	start := len(dst)
	dst = append(dst, text[:dateTimeBytes]...)
	dst[start+10] = 'T'
	if len(zone) > 1 {
		if dst, ok = toUTC(dst, start, zone); !ok {
			return dst[:start], false
		}
	}
	dst = append(dst, '.')
	for i := range fractionDigits {
		digit := byte('0')
		if i < len(fraction) {
			digit = fraction[i]
		}
		dst = append(dst, digit)
	}
	return append(dst, 'Z'), true
}

// startsWithDateTime reports whether text starts with a valid calendar date and time of day. The T
// between them may be in either case. text must be at least dateTimeBytes long.
func startsWithDateTime(text []byte) bool {
	t := (*[dateTimeBytes]byte)(text)
	if t[4] != '-' || t[7] != '-' || t[10]|0x20 != 't' || t[13] != ':' || t[16] != ':' {
		return false
	}
	if t[0]-'0' > 9 || t[1]-'0' > 9 || t[2]-'0' > 9 || t[3]-'0' > 9 || t[5]-'0' > 9 || t[6]-'0' > 9 || t[8]-'0' > 9 ||
		t[9]-'0' > 9 || t[11]-'0' > 9 || t[12]-'0' > 9 || t[14]-'0' > 9 || t[15]-'0' > 9 || t[17]-'0' > 9 || t[18]-'0' > 9 {
		return false
	}
	year, month, day := twoDigits(text, 0)*100+twoDigits(text, 2), twoDigits(text, 5), twoDigits(text, 8)
	return month >= 1 && month <= 12 && day >= 1 && day <= daysInMonth(year, month) &&
		twoDigits(text, 11) < 24 && twoDigits(text, 14) < 60 && twoDigits(text, 17) < 60
}

// twoDigits returns the value of the two decimal digits that start at text[off].
func twoDigits(text []byte, off int) int { return int(text[off]-'0')*10 + int(text[off+1]-'0') }

func daysInMonth(year, month int) int {
	switch month {
	case 2:
		if year%4 == 0 && (year%100 != 0 || year%400 == 0) {
			return 29
		}
		return 28
	case 4, 6, 9, 11:
		return 30
	}
	return 31
}

// cutFraction splits the text after the seconds into the digits of the fraction and the zone. The
// zone is empty, "Z" in either case, or an offset such as "+02:00".
func cutFraction(text []byte) (fraction, zone []byte, ok bool) {
	if len(text) > 0 && text[0] == '.' {
		end := 1
		for end < len(text) && text[end]-'0' <= 9 {
			end++
		}
		fraction, text = text[1:end], text[end:]
		if len(fraction) == 0 {
			return nil, nil, false
		}
	}
	switch len(text) {
	case 0:
		return fraction, nil, true
	case 1:
		return fraction, text, text[0]|0x20 == 'z'
	case len("+02:00"):
		return fraction, text, isOffset(text)
	}
	return nil, nil, false
}

func isOffset(text []byte) bool {
	for _, i := range []int{1, 2, 4, 5} {
		if text[i]-'0' > 9 {
			return false
		}
	}
	return (text[0] == '+' || text[0] == '-') && text[3] == ':' && twoDigits(text, 1) < 24 && twoDigits(text, 4) < 60
}

// toUTC converts the date and time at dst[start:] to UTC, in place. zone is their offset from UTC,
// such as "+02:00". It fails if the resulting year is not between 0 and 9999.
func toUTC(dst []byte, start int, zone []byte) (_ []byte, ok bool) {
	at := toTime(dst[start:], nil, zone)
	if at.Year() < 0 || at.Year() > 9999 {
		return dst, false
	}
	return Append(dst[:start], at)[:start+dateTimeBytes], true
}

// Instant returns the time in UTC of a text that AppendCanonical accepts. It does not allocate.
func Instant(text []byte) (_ time.Time, ok bool) {
	if len(text) < dateTimeBytes || !startsWithDateTime(text) {
		return time.Time{}, false
	}
	fraction, zone, ok := cutFraction(text[dateTimeBytes:])
	if !ok {
		return time.Time{}, false
	}
	return toTime(text, fraction, zone), true
}

// toTime converts the valid parts of a timestamp.
func toTime(text, fraction, zone []byte) time.Time {
	ticks, offsetMinutes := 0, 0
	for i := range fractionDigits {
		if ticks *= 10; i < len(fraction) {
			ticks += int(fraction[i] - '0')
		}
	}
	if len(zone) > 1 {
		if offsetMinutes = twoDigits(zone, 1)*60 + twoDigits(zone, 4); zone[0] == '-' {
			offsetMinutes = -offsetMinutes
		}
	}
	return time.Date(twoDigits(text, 0)*100+twoDigits(text, 2), time.Month(twoDigits(text, 5)), twoDigits(text, 8),
		twoDigits(text, 11), twoDigits(text, 14)-offsetMinutes, twoDigits(text, 17), ticks*int(tick), time.UTC)
}
