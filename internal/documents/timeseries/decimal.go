package timeseries

import (
	"math"
	"math/bits"
)

// Prices and measurements have few decimals, but their binary representations differ widely: 0.1
// and 0.2 share no run of bits that would make XOR encoding worthwhile. For two consecutive numbers
// with at most three decimals, the encoder can therefore store a decimal step: their difference in
// units of the last decimal. It immediately decodes each step and compares the result bit for bit,
// so correctness does not depend on any assumption about decimals.

// decimalMax limits the magnitude of the numbers that are encoded as decimal steps. Expressed in
// thousandths, such numbers are integers that a float64 holds exactly.
const decimalMax = 1e12

// cheapWindowBits is the cost in bits up to which XOR encoding is used without trying a decimal
// step, even though the step might be shorter. The reason is that the values that follow can reuse
// a new XOR window, whereas a step saves bits only once. For example, a series of integers near 70,
// such as a heart rate, takes 1.0 bytes per entry with this threshold, and 1.3 without it.
const cheapWindowBits = 24

// powersOfTen holds the power of ten for each number of decimals.
var powersOfTen = [1 << decimalsBits]float64{1, 10, 100, 1000}

// decimalStep is the difference between two numbers, in units of their last decimal.
type decimalStep struct {
	decimals int
	units    int64
	class    int // index into unitBits
}

// cost returns the encoded size of the step in bits, including its prefix of three bits.
func (s decimalStep) cost() int { return 3 + decimalsBits + unitClassBits + unitBits[s.class] }

// apply returns the result of applying the step to the given number, whose magnitude must be below
// decimalMax.
func (s decimalStep) apply(before float64) float64 {
	power := powersOfTen[s.decimals]
	return float64(int64(math.Round(before*power))+s.units) / power
}

// findDecimalStep returns the step with the fewest decimals that leads exactly from the first
// number to the second, if there is one.
func findDecimalStep(before, after float64) (decimalStep, bool) {
	if !(math.Abs(before) < decimalMax && math.Abs(after) < decimalMax) { // also true for NaN
		return decimalStep{}, false
	}
	for decimals, power := range powersOfTen {
		s := decimalStep{decimals: decimals, units: int64(math.Round(after*power)) - int64(math.Round(before*power))}
		if math.Float64bits(s.apply(before)) != math.Float64bits(after) {
			continue
		}
		// complement a negative number, so that Len64 counts its bits without the sign
		magnitude := s.units ^ s.units>>63
		bitsNeeded := 1 + bits.Len64(uint64(magnitude))
		for bitsNeeded > unitBits[s.class] {
			if s.class++; s.class == len(unitBits) {
				return decimalStep{}, false
			}
		}
		return s, true
	}
	return decimalStep{}, false
}
