package decimal

import "strconv"

// Append appends d as a JSON number without an exponent, such as 12.5.
func (d Decimal) Append(dst []byte) []byte {
	if d.negative {
		dst = append(dst, '-')
	}
	high, low := d.coefficient().quo(powersOfTen[chunkDigits])
	var buf [40]byte
	digits := buf[:0]
	if high.low != 0 {
		digits = strconv.AppendUint(digits, high.low, 10)
		digits = appendPadded(digits, low, chunkDigits)
	} else {
		digits = strconv.AppendUint(digits, low, 10)
	}
	point := len(digits) - int(d.scale)
	if d.scale == 0 {
		return append(dst, digits...)
	}
	if point <= 0 {
		dst = append(dst, "0."...)
		for range -point {
			dst = append(dst, '0')
		}
		return append(dst, digits...)
	}
	dst = append(append(dst, digits[:point]...), '.')
	return append(dst, digits[point:]...)
}

// appendPadded appends n, padded with leading zeros to the given number of digits.
func appendPadded(dst []byte, n uint64, digits int) []byte {
	for digits--; digits > 0 && n < powersOfTen[digits]; digits-- {
		dst = append(dst, '0')
	}
	return strconv.AppendUint(dst, n, 10)
}

func (d Decimal) String() string { return string(d.Append(nil)) }

// Parse parses a number in JSON syntax, and rounds it half to even if it has more digits than a
// Decimal holds. ok is false if s is not a number, is too large, or is so small that a float64
// would be more precise. An exponent beyond ±400 is treated as out of range, unless the number is
// zero, as in 0e999.
func Parse(s string) (d Decimal, ok bool) {
	var coeff uint192
	i, scale, sawPoint, sticky, sawDigit := 0, 0, false, false, false
	negative := len(s) > 0 && s[0] == '-'
	if negative {
		i++
	}
	for ; i < len(s); i++ {
		c := s[i]
		if c == '.' && !sawPoint {
			sawPoint = true
			continue
		}
		if c < '0' || c > '9' {
			break
		}
		sawDigit = true
		// coeff already has more digits than a Decimal keeps, so the digit is skipped. sticky
		// records for the function fit whether any skipped digit was nonzero, which affects
		// rounding.
		if coeff.bitLen() > 128 {
			sticky = sticky || c != '0'
			if !sawPoint {
				scale--
			}
			continue
		}
		coeff = coeff.mulPow10(1).add(uint192{low: uint64(c - '0')})
		if sawPoint {
			scale++
		}
	}
	if i < len(s) && s[i]|0x20 == 'e' {
		e, err := strconv.Atoi(s[i+1:])
		if err != nil || e < -400 || e > 400 {
			return Decimal{}, sawDigit && err == nil && coeff == (uint192{})
		}
		scale, i = scale-e, len(s)
	}
	if !sawDigit || i < len(s) {
		return Decimal{}, false
	}
	if coeff == (uint192{}) {
		return Decimal{}, true
	}
	return fit(coeff, scale, negative, sticky)
}
