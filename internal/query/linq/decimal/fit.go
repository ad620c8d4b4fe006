package decimal

// bitsMax is the maximum width of a coefficient.
const bitsMax = 96

// Rounding is a rounding mode.
type Rounding uint8

// The rounding modes of .NET.
const (
	ToEven       Rounding = iota // to nearest, ties to even
	AwayFromZero                 // to nearest, ties away from zero
	ToZero
	Down // toward negative infinity
	Up
)

// discarded classifies the digits that truncation removed, relative to half a unit of the last
// remaining digit.
type side uint8

const (
	exact side = iota
	below      // greater than zero, less than half
	middle
	above
)

// truncate removes the given number of trailing digits from w, and classifies them. sticky is true
// if nonzero digits after those of w have been discarded already.
func (w words) cut(digits int, more bool) (words, side) {
	at := exact
	if more {
		at = below
	}
	for digits > 0 {
		n := min(digits, chunk)
		var rest uint64
		w, rest = w.quo(powers[n])
		half := powers[n] / 2
		switch {
		case rest > half, rest == half && at != exact:
			at = above
		case rest == half:
			at = middle
		case rest != 0 || at != exact:
			at = below
		}
		digits -= n
	}
	return w, at
}

// roundsAway reports whether mode r rounds a number away from zero, given its truncated coefficient
// w and the digits that were dropped.
func (r Rounding) raises(w words, at side, negative bool) bool {
	switch r {
	case ToEven:
		return at == above || at == middle && w.low&1 == 1
	case AwayFromZero:
		return at >= middle
	case Down:
		return at != exact && negative
	case Up:
		return at != exact && !negative
	default:
		return false
	}
}

// fit returns w / 10^scale, rounded half to even to the precision of a Decimal. sticky is true if
// the exact value has further nonzero digits after those of w. fit returns false on overflow, or if
// rounding leaves fewer than float64Digits digits.
func fit(w words, scale int, negative, more bool) (Decimal, bool) {
	if scale < 0 {
		if w.bits()-scale*4 > 192 && w != (words{}) {
			return Decimal{}, false
		}
		w, scale = w.shifted(-scale), 0
	}
	drop := max(0, scale-ScaleMax)
	if over := w.bits() - bitsMax; over > 0 {
		drop = max(drop, (over-1)*30103/100000+1) // a lower bound; one more digit may be needed
	}
	kept, at := w, exact
	for drop > 0 {
		if kept, at = w.cut(drop, more); ToEven.raises(kept, at, false) {
			kept = kept.plus(words{low: 1})
		}
		if kept.bits() <= bitsMax {
			break
		}
		drop++
	}
	if scale -= drop; scale < 0 || at != exact && kept.compare(words{low: powers[digitsOfFloat-1]}) < 0 {
		return Decimal{}, false
	}
	return tidy(kept, scale, negative), true
}

// normalize returns w / 10^scale with the trailing zeros of the fraction removed.
func tidy(w words, scale int, negative bool) Decimal {
	for scale > 0 && w.low&1 == 0 {
		shorter, rest := w.quo(10)
		if rest != 0 {
			break
		}
		w, scale = shorter, scale-1
	}
	if w == (words{}) {
		return Decimal{}
	}
	return Decimal{low: w.low, high: uint32(w.mid), scale: uint8(scale), negative: negative}
}

// Round returns d rounded to at most the given number of decimal places.
func (d Decimal) Round(places int, how Rounding) (Decimal, bool) {
	drop := int(d.scale) - places
	if drop <= 0 {
		return d, true
	}
	w, at := d.words().cut(drop, false)
	if how.raises(w, at, d.negative) {
		w = w.plus(words{low: 1})
	}
	return fit(w, places, d.negative, false)
}
