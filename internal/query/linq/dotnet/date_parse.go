package dotnet

import (
	"strconv"
	"strings"
	"time"
)

// DateFields holds the components of a parsed date. Their ranges have not been checked.
type DateFields struct {
	Components [6]int // year, month, day, hour, minute and second
	Ticks      int    // the fraction of the second
	Zone       string // empty, Z, or an offset such as +01:00
}

// ParseDate is the inverse of FormatDate. A year, month or day that the layout lacks is 1.
func ParseDate(s, layout string) (DateFields, bool) {
	p := dateParser{rest: s, fields: map[byte]int{'y': 1, 'M': 1, 'd': 1}}
	ok := p.parse((*Culture)(nil).datePattern(layout))
	f := p.fields
	if h, ok := f['h']; ok {
		f['H'] = h%12 + f['p']
	}
	return DateFields{[6]int{f['y'], f['M'], f['d'], f['H'], f['m'], f['s']}, f['f'], p.zone}, ok
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// dateParser parses a string according to a date pattern.
type dateParser struct {
	rest string
	// parsed components by pattern letter; 'f' holds the fraction in ticks, and 'p' is 12 for PM
	fields map[byte]int
	zone   string
}

func (p *dateParser) parse(layout string) bool {
	for i := 0; i < len(layout); {
		c, n := layout[i], 1
		for i+n < len(layout) && layout[i+n] == c {
			n++
		}
		var ok bool
		switch {
		case strings.IndexByte("yMdHhmsfFtKz", c) >= 0:
			ok = p.parseComponent(c, n)
		case c == '\\' && i+1 < len(layout):
			n = 2
			ok = p.accept(layout[i+1 : i+2])
		case c == '\'' || c == '"':
			end := strings.IndexByte(layout[i+1:], c)
			if end < 0 {
				return false
			}
			n = end + 2
			ok = p.accept(layout[i+1 : i+1+end])
		default:
			ok = p.accept(layout[i : i+n])
		}
		if !ok {
			return false
		}
		i += n
	}
	return p.rest == ""
}

func (p *dateParser) accept(s string) (ok bool) {
	p.rest, ok = strings.CutPrefix(p.rest, s)
	return ok
}

// parseComponent parses the component that the pattern letter c, repeated n times, specifies.
// Besides the letters for year to second, t is AM or PM, f is the fraction of a second, F is a
// fraction that may be shorter, z is a zone, and K is an optional zone. A two-digit year is taken
// to be between 1950 and 2049.
func (p *dateParser) parseComponent(c byte, n int) bool {
	switch c {
	case 'M', 'd':
		if n > 2 {
			return p.parseName(c, n)
		}
	case 't':
		if len(p.rest) < min(n, 2) {
			return false
		}
		if p.rest[0]|0x20 == 'p' {
			p.fields['p'] = 12
		}
		p.rest = p.rest[min(n, 2):]
		return true
	case 'K', 'z':
		return p.parseZone(c == 'K')
	case 'f', 'F':
		ticks, size := 0, 0
		for ; size < n && size < len(p.rest) && isDigit(p.rest[size]); size++ {
			ticks = 10*ticks + int(p.rest[size]-'0')
		}
		for range 7 - min(size, 7) {
			ticks *= 10
		}
		p.fields['f'], p.rest = ticks, p.rest[size:]
		return n <= 7 && (size == n || c == 'F')
	}
	size := 0
	for size < max(n, 2) && size < len(p.rest) && isDigit(p.rest[size]) {
		size++
	}
	p.fields[c], _ = strconv.Atoi(p.rest[:size])
	if c == 'y' && n <= 2 {
		p.fields[c] += 2000
		if p.fields[c] >= 2050 {
			p.fields[c] -= 100
		}
	}
	p.rest = p.rest[size:]
	return size > 0 && (size >= n)
}

// parseName parses the name of a month if the pattern letter c is M, or skips the name of a weekday
// if it is d. The name is abbreviated if the letter is repeated exactly three times (n is 3).
func (p *dateParser) parseName(c byte, n int) bool {
	for i := range 12 {
		name := time.Month(i + 1).String()
		if c == 'd' {
			name = time.Weekday(i % 7).String()
		}
		if n == 3 {
			name = name[:3]
		}
		if len(p.rest) >= len(name) && strings.EqualFold(p.rest[:len(name)], name) {
			if p.rest = p.rest[len(name):]; c == 'M' {
				p.fields[c] = i + 1
			}
			return true
		}
	}
	return false
}

// parseZone parses a zone such as Z or +01:00. If optional is set, the zone may be missing.
func (p *dateParser) parseZone(optional bool) bool {
	if p.accept("Z") {
		p.zone = "Z"
		return true
	}
	if len(p.rest) < len("+01:00") || p.rest[0] != '+' && p.rest[0] != '-' || p.rest[3] != ':' {
		return optional
	}
	p.zone, p.rest = p.rest[:6], p.rest[6:]
	return true
}
