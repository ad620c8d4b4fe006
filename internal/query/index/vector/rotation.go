package vector

import (
	"math"
	"math/bits"
	"sync"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/vector/kernel"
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
		kernel.Hadamard(x[round%2*(len(x)-n):][:n], rotationSigns()[round][:], scale)
	}
}
