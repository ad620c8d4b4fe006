package vector

import (
	"math"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/vector/kernel"
)

// A centroid is a point in the rotated space: a signed byte for each dimension, then the scale of
// these bytes and half of the squared length, as floats. The rounding adds no error to searches,
// because codes are relative to the rounded point.
type centroid []byte

const centroidTrailerBytes = 2 * embedding.FloatBytes

func newCentroid(x []float32) centroid {
	c := append(embedding.Encode(x, embedding.Int8).Data, make([]byte, embedding.FloatBytes)...)
	scale := embedding.Float(c[len(x):]) / math.MaxInt8
	squares := 0
	for _, b := range c[:len(x)] {
		squares += int(int8(b)) * int(int8(b))
	}
	embedding.PutFloat(c[len(x):], scale)
	embedding.PutFloat(c[len(x)+embedding.FloatBytes:], float32(squares)*scale*scale/2)
	return c
}

func (c centroid) scale() float32      { return embedding.Float(c[len(c)-centroidTrailerBytes:]) }
func (c centroid) halfSquare() float32 { return embedding.Float(c[len(c)-embedding.FloatBytes:]) }

func (c centroid) dot(x []float32) float32 { return kernel.DotInt8(x, c) * c.scale() }

// closeness returns (|x|² − |x−c|²)/2, which is greatest for the centroid that is nearest to x.
func (c centroid) closeness(x []float32) float32 { return c.dot(x) - c.halfSquare() }

// decode writes the point to x, and returns x.
func (c centroid) decode(x []float32) []float32 {
	scale := c.scale()
	for i, b := range c[:len(x)] {
		x[i] = float32(int8(b)) * scale
	}
	return x
}
