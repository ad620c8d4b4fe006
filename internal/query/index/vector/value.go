package vector

import (
	"encoding/binary"
	"math"
	"math/bits"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/vector/kernel"
)

// A value is a vector in its stored form, in which a cosine needs only a dot product. A Single has
// length 1. An Int8 ends with the inverse of its length, in place of its scale.

// decodeUnit writes v with length 1 to x, padded with zeros. It returns the factor that it has
// applied, which is 0 for the zero vector.
func decodeUnit(x []float32, v embedding.Vector) float32 {
	clear(x[v.Dimensions:])
	v.Decode(x)
	var sum float64 // the square of a float32 may overflow a float32
	for i := 0; i < len(x); i += 4 {
		n := (*[4]float32)(x[i:])
		a, b, c, d := float64(n[0]), float64(n[1]), float64(n[2]), float64(n[3])
		sum += (a*a + b*b) + (c*c + d*d)
	}
	if sum == 0 {
		return 0
	}
	factor := 1 / math.Sqrt(sum)
	if factor > math.MaxFloat32 { // all components are subnormal
		scaleBy(x, 1<<32)
		factor /= 1 << 32
	}
	scaleBy(x, float32(factor))
	return float32(factor)
}

func scaleBy(x []float32, factor float32) {
	for i := range x {
		x[i] *= factor
	}
}

// appendValue appends the stored form of v, given the results of decodeUnit.
func appendValue(dst []byte, v embedding.Vector, unit []float32, factor float32) []byte {
	dst = append(dst, v.Data...)
	switch value := dst[len(dst)-len(v.Data):]; v.Type {
	case embedding.Binary:
	case embedding.Int8:
		embedding.PutFloat(value[v.Dimensions:], factor)
	default:
		for i, n := range unit[:v.Dimensions] {
			embedding.PutFloat(value[i*embedding.FloatBytes:], n)
		}
	}
	return dst
}

// cosine returns the cosine of a stored value and the query q, whose unit vector is unit.
func cosine(q *embedding.Vector, unit []float32, value []byte) float32 {
	switch unit = unit[:q.Dimensions]; q.Type {
	case embedding.Binary:
		return 1 - 2*float32(hammingDistance(q.Data, value))/float32(q.Dimensions)
	case embedding.Int8:
		return kernel.DotInt8(unit, value) * embedding.Float(value[q.Dimensions:])
	default:
		return kernel.Dot(unit, value)
	}
}

func hammingDistance(a, b []byte) (distance int) {
	for ; len(a) >= 8; a, b = a[8:], b[8:] {
		distance += bits.OnesCount64(binary.LittleEndian.Uint64(a) ^ binary.LittleEndian.Uint64(b))
	}
	for i := range a {
		distance += bits.OnesCount8(a[i] ^ b[i])
	}
	return distance
}
