package kernel

import "math"

// The functions in this file need a number of elements that is a positive multiple of 32.

// AddTo adds x to sum.
func AddTo(sum, x []float32) {
	if x = x[:len(sum)]; isAccelerated() {
		addTo(&sum[0], &x[0], len(sum))
	} else {
		addToGeneric(sum, x)
	}
}

func addToGeneric(sum, x []float32) {
	for i, n := range x {
		sum[i] += n
	}
}

// Hadamard multiplies each element of x by its sign and by scale, and then applies the Walsh-Hadamard
// transform in place. len(x) must be a power of two.
func Hadamard(x, signs []float32, scale float32) {
	if signs = signs[:len(x)]; !isAccelerated() {
		hadamardGeneric(x, signs, scale)
		return
	}
	hadamard32(&x[0], &signs[0], len(x), scale)
	for span := 32; span < len(x); span *= 2 {
		for i := 0; i < len(x); i += 2 * span {
			butterfly(&x[i], &x[i+span], span)
		}
	}
}

func hadamardGeneric(x, signs []float32, scale float32) {
	for i := range x {
		x[i] *= signs[i] * scale
	}
	for span := 1; span < len(x); span *= 2 {
		for first := 0; first < len(x); first += 2 * span {
			for i := first; i < first+span; i++ {
				x[i], x[i+span] = x[i]+x[i+span], x[i]-x[i+span]
			}
		}
	}
}

// ResidualSums holds the sums that Residual computes over all dimensions.
type ResidualSums struct {
	Squares, Absolutes float32 // the sums of r² and of |r|
	SignedCenter       float32 // the sum of the center's components, negated where r is negative
}

// Residual describes r = x − scale·center, where center holds signed bytes. It sets bit i%8 of
// negatives[i/8] to the sign bit of r[i].
func Residual(negatives []byte, x []float32, center []byte, scale float32) (sums ResidualSums) {
	negatives, center = negatives[:len(x)/8], center[:len(x)]
	if !isAccelerated() {
		return residualGeneric(negatives, x, center, scale)
	}
	residual(&sums, &negatives[0], &x[0], &center[0], len(x), scale)
	return sums
}

func residualGeneric(negatives []byte, x []float32, center []byte, scale float32) (sums ResidualSums) {
	clear(negatives)
	for i := range x {
		c := float32(int8(center[i]))
		r := x[i] - float32(c*scale) // the conversion prevents a fused operation, which rounds differently
		signBit := math.Float32bits(r) >> 31
		sign := 1 - 2*float32(signBit)
		negatives[i/8] |= byte(signBit << (i % 8))
		sums.Squares += r * r
		sums.Absolutes += sign * r
		sums.SignedCenter += sign * c
	}
	return sums
}
