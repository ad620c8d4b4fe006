package jsondoc

import (
	"math"
	"strconv"
)

// safeDigitsMax is the number of integer digits up to which a number without an exponent needs no
// call to checkRange. Such a number cannot overflow a float64, whose maximum is about 1.8e308.
const safeDigitsMax = 300

// scanNumber scans the number at offset i (RFC 8259, section 6), and returns the offset after it.
// The number keeps its spelling. A well-formed number is rejected only if it overflows a float64.
// The loops need no test for the end of the input, because zero bytes follow it (see padBytes).
func (p *Parser) scanNumber(i int) (int, error) {
	buf := p.buf
	start := i
	if buf[i] == '-' {
		i++
	}
	digitsStart := i
	for isDigit(buf[i]) {
		i++
	}
	if i == digitsStart || buf[digitsStart] == '0' && i > digitsStart+1 {
		return 0, p.numberError(start, i)
	}
	integerDigits := i - digitsStart
	if buf[i] == '.' {
		i++
		fractionStart := i
		for isDigit(buf[i]) {
			i++
		}
		if i == fractionStart {
			return 0, p.numberError(start, i)
		}
	}
	if buf[i]|0x20 == 'e' {
		return p.scanExponent(start, i+1)
	}
	if integerDigits > safeDigitsMax {
		return p.checkRange(start, i)
	}
	return i, nil
}

// scanExponent scans the exponent of the number at start. i is the offset after the "e" or "E";
// scanNumber matches both by setting the bit 0x20, which converts an ASCII letter to lower case.
func (p *Parser) scanExponent(start, i int) (int, error) {
	if c := p.buf[i]; c == '+' || c == '-' {
		i++
	}
	digitsStart := i
	for isDigit(p.buf[i]) {
		i++
	}
	if i == digitsStart {
		return 0, p.numberError(start, i)
	}
	return p.checkRange(start, i)
}

// checkRange returns end if the number from start to end is a finite float64, and an error
// otherwise.
func (p *Parser) checkRange(start, end int) (int, error) {
	f, _ := strconv.ParseFloat(string(p.buf[start:end]), 64)
	if math.IsInf(f, 0) {
		return 0, p.numberRangeError(start, end)
	}
	return end, nil
}

// isDigit needs only one comparison, because the subtraction wraps around for bytes below '0'.
func isDigit(c byte) bool { return c-'0' <= 9 }
