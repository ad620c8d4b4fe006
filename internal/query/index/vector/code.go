package vector

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/vector/kernel"
)

// Codes follow RaBitQ (Gao and Long, 2024). For a rotated vector x with the centroid c, let r = x − c.
// The code s has the signs of r, and its factor is f = |r|²/|r|₁. For a query q, f·⟨s, q−c⟩ is an
// unbiased estimate of ⟨r, q−c⟩. With offset = ⟨r,c⟩ − f·⟨s,c⟩, which is stored,
//
//	⟨x,q⟩ ≈ ⟨c,q⟩ + offset + f·⟨s,q⟩.
//
// The term ⟨s,q⟩ does not depend on c, so one lookup table serves all partitions. The rotation makes
// the components of r nearly Gaussian, and the error then has the variance f²·(1 − 2/π)·|q−c|².
const codeVariance = 1 - 2/math.Pi

// add appends the code of x, relative to c. Estimates for the code will include bias.
func (p *partition) add(m member, x []float32, c centroid, bias float32) {
	i := p.len()
	p.resize(i + 1)
	column, shift := p.column(i)
	scale := c.scale()
	var squares, absolutes float32
	var signedSum int32 // ⟨s,c⟩/scale
	for group := range len(x) / kernel.GroupDimensions {
		point := (*[kernel.GroupDimensions]float32)(x[group*kernel.GroupDimensions:])
		center := (*[kernel.GroupDimensions]byte)(c[group*kernel.GroupDimensions:])
		var signs uint32
		var groupSquares, groupAbsolutes float32
		for j := kernel.GroupDimensions - 1; j >= 0; j-- { // without branches, because signs are random
			n := int32(int8(center[j]))
			r := point[j] - float32(n)*scale
			isNegative := math.Float32bits(r) >> 31
			signs = signs<<1 | (isNegative ^ 1)
			signedSum += n * (1 - 2*int32(isNegative))
			groupSquares += r * r
			groupAbsolutes += math.Float32frombits(math.Float32bits(r) &^ (1 << 31))
		}
		squares += groupSquares
		absolutes += groupAbsolutes
		column[group*kernel.GroupBytes] |= byte(signs << (shift & 4))
	}
	factor := squares / max(absolutes, math.SmallestNonzeroFloat32)
	closeness := c.closeness(x)

	e := p.entry(i)
	embedding.PutFloat(e[offOffset:], closeness-c.halfSquare()-factor*float32(signedSum)*scale+bias)
	embedding.PutFloat(e[offFactor:], factor)
	embedding.PutFloat(e[offCloseness:], closeness)
	binary.LittleEndian.PutUint64(e[offMember:], uint64(m))
}

// An estimator estimates the dot products of a rotated query and the members of partitions.
type estimator struct {
	query  []float32
	square float32 // |q|²
	// table has the sums of the query's quantized components for each combination of four signs. For
	// a result n of kernel.Scan, ⟨s,q⟩ ≈ slope·n + intercept, with the variance roundingVariance.
	table            []byte
	slope, intercept float32
	roundingVariance float32
}

// reset prepares e for a query, which it retains.
func (e *estimator) reset(query []float32) {
	var largestBits uint32 // positive floats are ordered like their bits
	for _, n := range query {
		largestBits = max(largestBits, math.Float32bits(n)&^(1<<31))
	}
	// A component is quantized to 0..2·zeroLevel, so that the sum of four fits into a byte.
	const zeroLevel = 31
	step := max(math.Float32frombits(largestBits), 1e-20) / zeroLevel
	inverse := 1 / step
	quantize := func(n float32) uint64 { return uint64(uint32(int32(n*inverse + (zeroLevel + 0.5)))) }

	groups := len(query) / kernel.GroupDimensions
	e.table = slices.Grow(e.table[:0], groups*kernel.GroupBytes)[:groups*kernel.GroupBytes]
	var square float32
	for group := range groups {
		q := (*[kernel.GroupDimensions]float32)(query[group*kernel.GroupDimensions:])
		square += (q[0]*q[0] + q[1]*q[1]) + (q[2]*q[2] + q[3]*q[3])
		// Byte i of bitN is 1 if i has bit N. An entry adds a level if its bit is set, and
		// otherwise the level of the negated component.
		const all, bit0, bit1, bit2 = 0x0101010101010101, 0x0100010001000100, 0x0101000001010000, 0x0101010100000000
		spread := func(level, mask uint64) uint64 { return level*mask + (2*zeroLevel-level)*(all^mask) }
		low := spread(quantize(q[0]), bit0) + spread(quantize(q[1]), bit1) + spread(quantize(q[2]), bit2)
		entries := (*[kernel.GroupBytes]byte)(e.table[group*kernel.GroupBytes:])
		binary.LittleEndian.PutUint64(entries[:], low+spread(quantize(q[3]), 0))
		binary.LittleEndian.PutUint64(entries[8:], low+spread(quantize(q[3]), all))
	}
	e.query = query
	e.square = square
	e.slope = step
	e.intercept = -step * zeroLevel * float32(len(query))
	e.roundingVariance = step * step * float32(len(query)) / 12
}

// A probe is a partition with the relation of its centroid to the query.
type probe struct {
	number         partitionNo
	dot, closeness float32
}

func (e *estimator) newProbe(number partitionNo, c centroid) probe {
	dot := c.dot(e.query)
	return probe{number: number, dot: dot, closeness: dot - c.halfSquare()}
}

// upperBounds returns the estimate for each member of p, plus the given number of standard
// deviations. It reuses the memory of bounds.
func (e *estimator) upperBounds(bounds []float32, p *partition, at probe, deviations float32) []float32 {
	const floatError = 1e-5
	variance := codeVariance*max(0, e.square-2*at.closeness) + e.roundingVariance
	slope, intercept := e.slope, e.intercept+deviations*float32(math.Sqrt(float64(variance)))
	base := at.dot + floatError

	padded := p.blockCount() * kernel.BlockCodes
	bounds = slices.Grow(bounds[:0], padded)[:padded]
	var sums [kernel.BlockCodes]int32
	for first := 0; first < padded; first += kernel.BlockCodes {
		bits, rest := p.block(first)
		kernel.Scan(&sums, e.table, bits)
		entries := (*[kernel.BlockCodes * entryBytes]byte)(rest)
		out := (*[kernel.BlockCodes]float32)(bounds[first:])
		for i := range out {
			code := (*entry)(entries[i*entryBytes : (i+1)*entryBytes])
			out[i] = base + code.offset() + code.factor()*(slope*float32(sums[i])+intercept)
		}
	}
	return bounds[:p.len()]
}
