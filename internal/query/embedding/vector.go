package embedding

import (
	"encoding/binary"
	"math"
	"slices"
	"strings"
)

// Type is the encoding of a vector. Indexes store these numbers.
type Type uint8

// The types of vectors.
const (
	Unspecified Type = iota
	// Single has a little-endian float32 for each dimension.
	Single
	// Int8 has round(x·127/max|x|) for each dimension, followed by max|x| as a float32.
	Int8
	// Binary has a bit for each dimension, which is set if x ≥ 0, starting at the highest bit.
	Binary
)

// FloatBytes is the size of a float32.
const FloatBytes = 4

var typeNames = [...]string{"", "Single", "Int8", "Binary"}

func (t Type) String() string { return typeNames[t] }

// ParseType returns the type with the given name, ignoring case. The empty name is Unspecified.
func ParseType(name string) (Type, bool) {
	i := slices.IndexFunc(typeNames[:], func(known string) bool { return strings.EqualFold(known, name) })
	return Type(max(i, 0)), i >= 0
}

// SizeBytes returns the size of a vector of this type.
func (t Type) SizeBytes(dimensions int) int {
	switch t {
	case Int8:
		return dimensions + FloatBytes
	case Binary:
		return (dimensions + 7) / 8
	default:
		return dimensions * FloatBytes
	}
}

// Score converts the cosine of two vectors of this type to the score that a query reports, and to a
// similarity from 0 to 1. For Binary, both are the share of equal bits.
func (t Type) Score(cosine float32) (score, similarity float64) {
	similarity = (float64(cosine) + 1) / 2
	if t == Binary {
		return similarity, similarity
	}
	return float64(cosine), similarity
}

// A Vector is an encoded vector of finite numbers.
type Vector struct {
	Type       Type
	Dimensions int
	Data       []byte
}

// Encode returns x as a vector of type t. Unspecified means Single.
func Encode(x []float32, t Type) Vector {
	v := Vector{Type: max(t, Single), Dimensions: len(x), Data: make([]byte, t.SizeBytes(len(x)))}
	switch t {
	case Int8:
		encodeInt8(v.Data, x)
	case Binary:
		for i, n := range x {
			if n >= 0 {
				v.Data[i/8] |= 0x80 >> (i % 8)
			}
		}
	default:
		for i, n := range x {
			PutFloat(v.Data[i*FloatBytes:], n)
		}
	}
	return v
}

func encodeInt8(dst []byte, x []float32) {
	var largest float32
	for _, n := range x {
		largest = max(largest, n, -n)
	}
	if largest == 0 {
		return
	}
	scale := math.MaxInt8 / float64(largest)
	for i, n := range x {
		dst[i] = byte(int8(math.RoundToEven(float64(n) * scale)))
	}
	PutFloat(dst[len(x):], largest)
}

// Decode writes the components of v to the start of dst, and returns that part of dst. Only the
// direction is preserved: the integers of Int8 are not scaled, and bits become 1 or -1.
func (v Vector) Decode(dst []float32) []float32 {
	dst = dst[:v.Dimensions]
	switch v.Type {
	case Int8:
		for i := range dst {
			dst[i] = float32(int8(v.Data[i]))
		}
	case Binary:
		for i := range dst {
			dst[i] = float32(v.Data[i/8]>>(7-i%8)&1)*2 - 1
		}
	default:
		decodeFloats(dst, v.Data)
	}
	return dst
}

func decodeFloats(dst []float32, src []byte) {
	// Unrolling the loop saves most bounds checks.
	for ; len(dst) > 4 && len(src) > 4*FloatBytes; dst, src = dst[4:], src[4*FloatBytes:] {
		dst[0], dst[1], dst[2], dst[3] = Float(src), Float(src[4:]), Float(src[8:]), Float(src[12:])
	}
	for i := range dst {
		dst[i] = Float(src[i*FloatBytes:])
	}
}

// Convert returns v as a vector of type t, or v itself if t is Unspecified.
func (v Vector) Convert(t Type) Vector {
	if t == v.Type || t == Unspecified {
		return v
	}
	return Encode(v.Decode(make([]float32, v.Dimensions)), t)
}

// Float returns the little-endian float32 at the start of b.
func Float(b []byte) float32 { return math.Float32frombits(binary.LittleEndian.Uint32(b)) }

// PutFloat writes n to the start of b, in little-endian order.
func PutFloat(b []byte, n float32) { binary.LittleEndian.PutUint32(b, math.Float32bits(n)) }
