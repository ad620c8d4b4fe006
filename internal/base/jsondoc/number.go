package jsondoc

import (
	"math"
	"strconv"
)

// safeDigitsMax is the number of integer digits up to which the range check is skipped. Such a
// number cannot overflow a float64, whose maximum is about 1.8e308.
const digitsSafe = 300

// scanNumber scans the number at offset i (RFC 8259, section 6), and returns the offset after it.
// The number keeps its spelling. A well-formed number is rejected only if it overflows a float64.
func (p *Parser) scanNumber(i int) (int, error) {
	buf := p.buf
	start := i
	if buf[i] == '-' {
		i++
	}
	first := i
	for isDigit(buf[i]) {
		i++
	}
	if i == first || buf[first] == '0' && i > first+1 {
		return 0, p.badNumber(start, i)
	}
	integerDigits := i - first
	if buf[i] == '.' {
		i++
		point := i
		for isDigit(buf[i]) {
			i++
		}
		if i == point {
			return 0, p.badNumber(start, i)
		}
	}
	if buf[i]|0x20 == 'e' {
		return p.scanExponent(start, i+1)
	}
	if integerDigits > digitsSafe {
		return p.checkRange(start, i)
	}
	return i, nil
}

// scanExponent scans the exponent of the number at start. i is the offset after the "e".
func (p *Parser) scanExponent(start, i int) (int, error) {
	if c := p.buf[i]; c == '+' || c == '-' {
		i++
	}
	first := i
	for isDigit(p.buf[i]) {
		i++
	}
	if i == first {
		return 0, p.badNumber(start, i)
	}
	return p.checkRange(start, i)
}

// checkRange returns end if the number from start to end is a finite float64, and an error
// otherwise.
func (p *Parser) checkRange(start, end int) (int, error) {
	f, _ := strconv.ParseFloat(string(p.buf[start:end]), 64)
	if math.IsInf(f, 0) {
		return 0, p.numberOutOfRange(start, end)
	}
	return end, nil
}

func isDigit(c byte) bool { return c-'0' <= 9 }
