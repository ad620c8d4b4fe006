package ticks

import (
	"fmt"
	"math"
)

// PerSecond and PerDay are the numbers of ticks in a second and in a day.
const (
	PerSecond = 10_000_000
	PerDay    = 24 * 60 * 60 * PerSecond
)

const clockBytes = len("10:30:00")

// Parse returns the length of a time span of the form [-][d.]hh:mm:ss[.fffffff]. It drops further
// fractional digits. It is cheap for other strings, and does not allocate.
func Parse[T string | []byte](s T) (ticks int64, ok bool) {
	if len(s) < clockBytes {
		return 0, false
	}
	negative := s[0] == '-'
	if negative {
		s = s[1:]
	}
	var total uint64
	if days, n := leadingNumber(s); n > 0 && n < len(s) && s[n] == '.' && days <= math.MaxInt64/PerDay {
		total, s = days*PerDay, s[n+1:]
	}
	clock, ok := parseClock(s)
	total += clock
	if negative {
		return int64(-total), ok && total <= -math.MinInt64
	}
	return int64(total), ok && total <= math.MaxInt64
}

// parseClock parses hh:mm:ss[.fffffff].
func parseClock[T string | []byte](s T) (ticks uint64, ok bool) {
	if len(s) < clockBytes || s[2] != ':' || s[5] != ':' {
		return 0, false
	}
	for i, limit := range [...]uint64{24, 60, 60} {
		part, n := leadingNumber(s[3*i:])
		if n != 2 || part >= limit {
			return 0, false
		}
		ticks = 60*ticks + part*PerSecond
	}
	fraction := s[clockBytes:]
	unit := uint64(PerSecond)
	for i := 1; i < len(fraction); i++ {
		digit := uint64(fraction[i] - '0')
		if digit > 9 {
			return 0, false
		}
		unit /= 10
		ticks += digit * unit
	}
	return ticks, len(fraction) == 0 || len(fraction) > 1 && fraction[0] == '.'
}

// leadingNumber parses up to eight digits at the start of s.
func leadingNumber[T string | []byte](s T) (number uint64, digits int) {
	for digits < min(len(s), 8) && s[digits]-'0' <= 9 {
		number = 10*number + uint64(s[digits]-'0')
		digits++
	}
	return number, digits
}

// Append appends a time span as .NET writes it, with days and a fraction only if they are not zero.
func Append(dst []byte, ticks int64) []byte {
	n := uint64(ticks)
	if ticks < 0 {
		dst, n = append(dst, '-'), -n
	}
	if n >= PerDay {
		dst = fmt.Appendf(dst, "%d.", n/PerDay)
	}
	seconds := n % PerDay / PerSecond
	dst = fmt.Appendf(dst, "%02d:%02d:%02d", seconds/3600, seconds/60%60, seconds%60)
	if fraction := n % PerSecond; fraction > 0 {
		dst = fmt.Appendf(dst, ".%07d", fraction)
	}
	return dst
}
