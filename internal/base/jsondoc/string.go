package jsondoc

import (
	"math/bits"
	"unicode/utf8"
)

const (
	// ones has the low bit of each byte set, and highs has the high bit of each byte set.
	ones  = 0x0101010101010101
	highs = 0x8080808080808080
)

// specialBytes returns a mask whose lowest set bit is the high bit of the first byte of x that a
// string scan must examine: a quote, a backslash, a control character, or a non-ASCII byte. Higher
// bytes may be false positives, because a subtraction borrows from the next byte. See S. E.
// Anderson, "Bit Twiddling Hacks": determine if a word has a zero byte.
func specialBytes(x uint64) uint64 {
	quote := (x ^ '"'*ones) - ones
	backslash := (x ^ '\\'*ones) - ones
	control := x - ' '*ones
	return (quote | backslash | control | x) & highs
}

// scanString scans the string whose opening quote is at offset i, and returns the offset after its
// closing quote.
func (p *Parser) scanString(i int) (int, error) {
	start := i
	buf := p.buf
	i++
	for {
		m := specialBytes(le64(buf[i : i+8]))
		if m == 0 {
			i += 8
			continue
		}
		i += bits.TrailingZeros64(m) / 8
		switch c := buf[i]; {
		case c == '"':
			return i + 1, nil
		case c >= utf8.RuneSelf:
			_, size := utf8.DecodeRune(p.buf[i:p.inputBytes])
			if size <= 1 {
				return 0, p.utf8Error(i)
			}
			i += size
		case c == '\\':
			end, err := p.scanEscape(i, start)
			if err != nil {
				return 0, err
			}
			i = end
		default:
			return 0, p.controlCharError(i, start)
		}
	}
}

// scanEscape scans the escape at offset i, replaces it with its canonical form, and returns the
// offset after it. start is the offset of the string.
func (p *Parser) scanEscape(i, start int) (int, error) {
	var r rune
	end := i + 2
	switch c := p.buf[i+1]; c {
	case '"', '\\', 'b', 'f', 'n', 'r', 't':
		return end, nil // already canonical
	case '/':
		r = '/'
	case 'u':
		unit, ok := hex4(p.buf[i+2:])
		if !ok {
			return 0, p.escapeError(i, start)
		}
		r, end = unit, i+6
		if isHighSurrogate(r) && p.buf[end] == '\\' && p.buf[end+1] == 'u' {
			if low, ok := hex4(p.buf[end+2:]); ok && isLowSurrogate(low) {
				r, end = joinSurrogates(r, low), end+6
			}
		}
	default:
		return 0, p.escapeError(i, start)
	}
	p.replaceEscape(i, end, r)
	return end, nil
}

// replaceEscape replaces the escape from offset i to end of the input with the canonical form of r,
// the character that it encodes. The canonical form is never longer than the escape.
func (p *Parser) replaceEscape(i, end int, r rune) {
	var form [8]byte
	canonical := appendRune(form[:0], r)
	p.compactTo(i)
	p.gap += end - i - len(canonical)
	p.compacted = end
	copy(p.buf[end-p.gap-len(canonical):], canonical)
}

// hex4 parses the four hexadecimal digits at the start of b. It does not check the length of b, so
// b must either have at least four bytes or end with a zero byte, as the padded input does. A zero
// byte is not a digit, and so ends the parsing.
func hex4(b []byte) (rune, bool) {
	var r rune
	for k := range 4 {
		c := b[k]
		switch {
		case '0' <= c && c <= '9':
			c -= '0'
		case 'a' <= c && c <= 'f':
			c -= 'a' - 10
		case 'A' <= c && c <= 'F':
			c -= 'A' - 10
		default:
			return 0, false
		}
		r = r<<4 | rune(c)
	}
	return r, true
}

// Surrogates: The Unicode Standard, section 3.9, D91.
const (
	highSurrogateMin = 0xD800
	lowSurrogateMin  = 0xDC00
	lowSurrogateMax  = 0xDFFF
)

func isHighSurrogate(r rune) bool { return highSurrogateMin <= r && r < lowSurrogateMin }
func isLowSurrogate(r rune) bool  { return lowSurrogateMin <= r && r <= lowSurrogateMax }
func isSurrogate(r rune) bool     { return highSurrogateMin <= r && r <= lowSurrogateMax }

func joinSurrogates(high, low rune) rune {
	return 0x10000 + (high-highSurrogateMin)<<10 + (low - lowSurrogateMin)
}
