package decimal

// bitsMax is the maximum width of a coefficient.
const bitsMax = 96

// Rounding is a rounding mode.
type Rounding uint8

// The rounding modes of .NET. Down and Up are the floor and the ceiling.
const (
	ToEven       Rounding = iota // to nearest, ties to even
	AwayFromZero                 // to nearest, ties away from zero
	ToZero
	Down // toward negative infinity
	Up
)

// lostFraction classifies the digits that truncation removed, relative to half a unit of the last
// remaining digit. It is exact if they were all zero.
type lostFraction uint8

const (
	exact     lostFraction = iota
	belowHalf              // greater than zero, less than half
	half
	aboveHalf
)

// truncate removes the given number of trailing digits from u, and classifies them. sticky is true
// if nonzero digits after the last digit of u have been discarded already.
func (u uint192) truncate(digits int, sticky bool) (uint192, lostFraction) {
	dropped := exact
	if sticky {
		dropped = belowHalf
	}
	for digits > 0 {
		n := min(digits, chunkDigits)
		var rem uint64
		u, rem = u.quo(powersOfTen[n])
		midpoint := powersOfTen[n] / 2
		switch {
		case rem > midpoint, rem == midpoint && dropped != exact:
			dropped = aboveHalf
		case rem == midpoint:
			dropped = half
		case rem != 0 || dropped != exact:
			dropped = belowHalf
		}
		digits -= n
	}
	return u, dropped
}

// roundsAway reports whether mode r rounds a number away from zero. coeff is the number's truncated
// coefficient, and dropped classifies the digits that the truncation removed.
func (r Rounding) roundsAway(coeff uint192, dropped lostFraction, negative bool) bool {
	switch r {
	case ToEven:
		return dropped == aboveHalf || dropped == half && coeff.low&1 == 1
	case AwayFromZero:
		return dropped >= half
	case Down:
		return dropped != exact && negative
	case Up:
		return dropped != exact && !negative
	default:
		return false
	}
}

// fit returns coeff / 10^scale, rounded half to even to the precision of a Decimal. sticky is true
// if the exact value has further nonzero digits after the last digit of coeff. fit returns false on
// overflow, or if rounding loses nonzero digits and leaves fewer than float64Digits digits.
//
// A Decimal has no negative scale, so for such a scale coeff is first multiplied by 10^-scale. The
// check that this product fits in 192 bits counts 4 bits for each factor of ten.
func fit(coeff uint192, scale int, negative, sticky bool) (Decimal, bool) {
	if scale < 0 {
		if coeff.bitLen()-scale*4 > 192 && coeff != (uint192{}) {
			return Decimal{}, false
		}
		coeff, scale = coeff.mulPow10(-scale), 0
	}
	drop := max(0, scale-ScaleMax)
	if excessBits := coeff.bitLen() - bitsMax; excessBits > 0 {
		// Convert the excess bits to digits; 30103/100000 approximates log10(2). This is a lower
		// bound, so the loop below may drop one more digit.
		drop = max(drop, (excessBits-1)*30103/100000+1)
	}
	kept, dropped := coeff, exact
	for drop > 0 {
		if kept, dropped = coeff.truncate(drop, sticky); ToEven.roundsAway(kept, dropped, false) {
			kept = kept.add(uint192{low: 1})
		}
		if kept.bitLen() <= bitsMax {
			break
		}
		drop++
	}
	if scale -= drop; scale < 0 || dropped != exact && kept.compare(uint192{low: powersOfTen[float64Digits-1]}) < 0 {
		return Decimal{}, false
	}
	return normalize(kept, scale, negative), true
}

// normalize returns coeff / 10^scale with the trailing zeros of the fraction removed.
func normalize(coeff uint192, scale int, negative bool) Decimal {
	for scale > 0 && coeff.low&1 == 0 {
		shorter, rem := coeff.quo(10)
		if rem != 0 {
			break
		}
		coeff, scale = shorter, scale-1
	}
	if coeff == (uint192{}) {
		return Decimal{}
	}
	return Decimal{low: coeff.low, high: uint32(coeff.mid), scale: uint8(scale), negative: negative}
}

// Round returns d rounded to at most the given number of decimal places. It returns false on
// overflow, which is possible only if places is negative.
func (d Decimal) Round(places int, mode Rounding) (Decimal, bool) {
	drop := int(d.scale) - places
	if drop <= 0 {
		return d, true
	}
	coeff, dropped := d.coefficient().truncate(drop, false)
	if mode.roundsAway(coeff, dropped, d.negative) {
		coeff = coeff.add(uint192{low: 1})
	}
	return fit(coeff, places, d.negative, false)
}
