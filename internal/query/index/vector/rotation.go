package vector

import (
	"math"
	"math/bits"
	"sync"

	"github.com/rookerydb/rookery/internal/query/embedding"
)

const rotationRounds = 3

// rotationSigns returns the pseudo-random factors 1 and -1 of each round. They are part of the
// stored format, and come from Knuth's linear congruential generator for MMIX.
var rotationSigns = sync.OnceValue(func() *[rotationRounds][embedding.DimensionsMax]float32 {
	var signs [rotationRounds][embedding.DimensionsMax]float32
	var state uint64
	for round := range signs {
		for i := range signs[round] {
			state = state*6364136223846793005 + 1442695040888963407
			signs[round][i] = 1 - 2*float32(state>>63)
		}
	}
	return &signs
})

// rotate applies a fixed orthogonal transformation that spreads a vector evenly over its
// dimensions, so that their signs are equally informative. len(x) must be a multiple of 64.
//
// Each round flips signs and applies a Walsh-Hadamard transform. That transform needs a power of two
// of dimensions, so the rounds alternate between the first and the last ones.
func rotate(x []float32) {
	n := 1 << (bits.Len(uint(len(x))) - 1)
	scale := float32(1 / math.Sqrt(float64(n)))
	for round := range rotationRounds {
		part := x[round%2*(len(x)-n):][:n]
		transformOctets(part, rotationSigns()[round][:n], scale)
		span := 8
		for ; span*4 <= n; span *= 4 {
			combineFour(part, span)
		}
		for i, b := range part[span:] {
			a := part[i]
			part[i], part[span+i] = a+b, a-b
		}
	}
}

// transformOctets multiplies x by signs and scale, and transforms each run of eight elements.
func transformOctets(x, signs []float32, scale float32) {
	for i := 0; i < len(x); i += 8 {
		v, s := (*[8]float32)(x[i:]), (*[8]float32)(signs[i:])
		a, b, c, d := hadamard4(v[0]*s[0], v[1]*s[1], v[2]*s[2], v[3]*s[3])
		e, f, g, h := hadamard4(v[4]*s[4], v[5]*s[5], v[6]*s[6], v[7]*s[7])
		v[0], v[1], v[2], v[3] = (a+e)*scale, (b+f)*scale, (c+g)*scale, (d+h)*scale
		v[4], v[5], v[6], v[7] = (a-e)*scale, (b-f)*scale, (c-g)*scale, (d-h)*scale
	}
}

// combineFour merges every four transforms of length span into one.
func combineFour(x []float32, span int) {
	for ; len(x) > 0; x = x[4*span:] {
		a, b, c, d := x[:span], x[span:][:span], x[2*span:][:span], x[3*span:][:span]
		for i := range a {
			a[i], b[i], c[i], d[i] = hadamard4(a[i], b[i], c[i], d[i])
		}
	}
}

func hadamard4(a, b, c, d float32) (_, _, _, _ float32) {
	return (a + b) + (c + d), (a - b) + (c - d), (a + b) - (c + d), (a - b) - (c - d)
}
