package linq

import (
	"strings"
	"time"
)

// parseExact parses a date with a pattern. It is the inverse of formatDate.
func parseExact(c call) value {
	if c.this().isNull() {
		return value{}
	}
	r := dateReader{rest: c.textOf(0), fields: map[byte]int{'y': 1, 'M': 1, 'd': 1}}
	layout := c.textOf(1)
	if p, ok := datePatterns[layout]; ok {
		layout = p
	}
	v, ok := r.read(layout)
	if !ok {
		return c.fail(c.at, "%.40q is not a date of the form %s", c.textOf(0), layout)
	}
	return v
}

// dateParser parses a string according to a date pattern.
type dateReader struct {
	rest   string
	fields map[byte]int // by pattern letter; f holds ticks, and p is 12 for PM
	zone   value        // a date of which only the zone is used
}

func (r *dateReader) read(layout string) (value, bool) {
	for i := 0; i < len(layout); {
		c, n := layout[i], 1
		for i+n < len(layout) && layout[i+n] == c {
			n++
		}
		var ok bool
		switch {
		case strings.IndexByte("yMdHhmsfFtKz", c) >= 0:
			ok = r.part(c, n)
		case c == '\\' && i+1 < len(layout):
			n = 2
			ok = r.accept(layout[i+1 : i+2])
		case c == '\'' || c == '"':
			end := strings.IndexByte(layout[i+1:], c)
			if end < 0 {
				return value{}, false
			}
			n = end + 2
			ok = r.accept(layout[i+1 : i+1+end])
		default:
			ok = r.accept(layout[i : i+n])
		}
		if !ok {
			return value{}, false
		}
		i += n
	}
	return r.date()
}

func (r *dateReader) accept(s string) (ok bool) {
	r.rest, ok = strings.CutPrefix(r.rest, s)
	return ok
}

// parseComponent parses the component that a run of n letters c specifies.
func (r *dateReader) part(c byte, n int) bool {
	switch c {
	case 'M', 'd':
		if n > 2 {
			return r.name(c, n)
		}
	case 't':
		if len(r.rest) < min(n, 2) {
			return false
		}
		if r.rest[0]|0x20 == 'p' {
			r.fields['p'] = 12
		}
		r.rest = r.rest[min(n, 2):]
		return true
	case 'K', 'z':
		return r.offset(c == 'K')
	case 'f', 'F':
		ticks, size := 0, 0
		for ; size < n && size < len(r.rest) && isDigit(r.rest[size]); size++ {
			ticks = 10*ticks + int(r.rest[size]-'0')
		}
		for range 7 - min(size, 7) {
			ticks *= 10
		}
		r.fields['f'], r.rest = ticks, r.rest[size:]
		return n <= 7 && (size == n || c == 'F')
	}
	size := 0
	for size < max(n, 2) && size < len(r.rest) && isDigit(r.rest[size]) {
		size++
	}
	r.fields[c] = parseDigits(r.rest[:size])
	if c == 'y' && n <= 2 {
		r.fields[c] += 2000
		if r.fields[c] >= 2050 {
			r.fields[c] -= 100
		}
	}
	r.rest = r.rest[size:]
	return size > 0 && (size >= n)
}

// parseName parses the name of a month, or skips the name of a weekday.
func (r *dateReader) name(c byte, n int) bool {
	for i := range 12 {
		name := time.Month(i + 1).String()
		if c == 'd' {
			name = time.Weekday(i % 7).String()
		}
		if n == 3 {
			name = name[:3]
		}
		if len(r.rest) >= len(name) && strings.EqualFold(r.rest[:len(name)], name) {
			if r.rest = r.rest[len(name):]; c == 'M' {
				r.fields[c] = i + 1
			}
			return true
		}
	}
	return false
}

// parseZone parses a zone such as Z or +01:00. If optional is set, the zone may be missing.
func (r *dateReader) offset(optional bool) bool {
	if r.accept("Z") {
		r.zone.scale = zoneUTC
		return true
	}
	if len(r.rest) < len("+01:00") {
		return optional
	}
	minutes, ok := parseOffset(r.rest[:6])
	if ok {
		r.zone.scale, r.zone.high, r.rest = zoneOffset, uint32(minutes), r.rest[6:]
	}
	return ok || optional
}

// result returns the parsed date, and reports whether it is valid and all input was consumed.
func (r *dateReader) date() (value, bool) {
	f := r.fields
	hour := f['H']
	if h, ok := f['h']; ok {
		hour = h%12 + f['p']
	}
	v, ok := newDateTime([]value{
		intValue(int64(f['y'])), intValue(int64(f['M'])), intValue(int64(f['d'])), intValue(int64(hour)),
		intValue(int64(f['m'])), intValue(int64(f['s'])),
	})
	v.num, v.scale, v.high = v.num+int64(f['f']), r.zone.scale, r.zone.high
	return v, ok && r.rest == "" && v.utcTicks() >= 0 && v.utcTicks() <= dateTicksMax
}
