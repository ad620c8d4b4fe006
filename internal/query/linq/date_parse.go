package linq

import (
	"strings"
	"time"
)

// parseExact implements DateTime.ParseExact, which parses its first argument with the layout in its
// second. It is the inverse of formatDate. A year, month or day that the layout lacks is 1.
func parseExact(c call) value {
	if c.this().isNull() {
		return value{}
	}
	p := dateParser{rest: c.textArg(0), fields: map[byte]int{'y': 1, 'M': 1, 'd': 1}}
	layout := c.textArg(1)
	if pattern, ok := datePatterns[layout]; ok {
		layout = pattern
	}
	v, ok := p.parse(layout)
	if !ok {
		return c.fail(c.off, "%.40q is not a date of the form %s", c.textArg(0), layout)
	}
	return v
}

// dateParser parses a string according to a date pattern.
type dateParser struct {
	rest string
	// parsed components by pattern letter; 'f' holds the fraction in ticks, and 'p' is 12 for PM
	fields map[byte]int
	zone   value // a date of which only the zone is used
}

func (p *dateParser) parse(layout string) (value, bool) {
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
				return value{}, false
			}
			n = end + 2
			ok = p.accept(layout[i+1 : i+1+end])
		default:
			ok = p.accept(layout[i : i+n])
		}
		if !ok {
			return value{}, false
		}
		i += n
	}
	return p.result()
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
	p.fields[c] = parseDigits(p.rest[:size])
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
		p.zone.scale = zoneUTC
		return true
	}
	if len(p.rest) < len("+01:00") {
		return optional
	}
	minutes, ok := parseOffset(p.rest[:6])
	if ok {
		p.zone.scale, p.zone.high, p.rest = zoneOffset, uint32(minutes), p.rest[6:]
	}
	return ok || optional
}

// result returns the parsed date, and reports whether it is valid and all input was consumed.
func (p *dateParser) result() (value, bool) {
	f := p.fields
	hour := f['H']
	if h, ok := f['h']; ok {
		hour = h%12 + f['p']
	}
	v, ok := newDateTime([]value{
		intValue(int64(f['y'])), intValue(int64(f['M'])), intValue(int64(f['d'])), intValue(int64(hour)),
		intValue(int64(f['m'])), intValue(int64(f['s'])),
	})
	v.num, v.scale, v.high = v.num+int64(f['f']), p.zone.scale, p.zone.high
	return v, ok && p.rest == "" && v.utcTicks() >= 0 && v.utcTicks() <= dateTicksMax
}
