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
	var negatives [embedding.DimensionsMax / 8]byte
	sums := kernel.Residual(negatives[:], x, c, c.scale())
	for j, bits := range negatives[:len(x)/8] {
		column[2*j*kernel.GroupBytes] |= ^bits & 15 << (shift & 4)
		column[(2*j+1)*kernel.GroupBytes] |= ^bits >> 4 << (shift & 4)
	}
	factor := sums.Squares / max(sums.Absolutes, math.SmallestNonzeroFloat32)
	closeness := c.closeness(x)

	e := p.entry(i)
	embedding.PutFloat(e[offOffset:], closeness-c.halfSquare()-factor*sums.SignedCenter*c.scale()+bias)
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

// bounds holds an upper bound of the dot product for each member of a partition.
type bounds struct {
	members []float32
	blocks  []float32 // the largest bound in each block
}

// block returns the bounds in block n, and the position of the first one.
func (b *bounds) block(n int) (members []float32, first int) {
	first = n * kernel.BlockCodes
	return b.members[first:min(first+kernel.BlockCodes, len(b.members))], first
}

// computeBounds sets b to the estimates for the members of p, plus the given number of standard
// deviations.
func (e *estimator) computeBounds(b *bounds, p *partition, at probe, deviations float32) {
	const floatError = 1e-5
	variance := codeVariance*max(0, e.square-2*at.closeness) + e.roundingVariance
	c := kernel.Coefficients{
		Base:      at.dot + floatError,
		Slope:     e.slope,
		Intercept: e.intercept + deviations*float32(math.Sqrt(float64(variance))),
	}
	padded := p.blockCount() * kernel.BlockCodes
	b.members = slices.Grow(b.members[:0], padded)[:p.len()]
	b.blocks = b.blocks[:0]
	var sums [kernel.BlockCodes]int32
	for first := 0; first < padded; first += kernel.BlockCodes {
		bits, entries := p.block(first)
		kernel.Scan(&sums, e.table, bits)
		largest := kernel.Estimate((*[kernel.BlockCodes]float32)(b.members[first:padded]), &sums, entries, &c)
		if used := b.members[first:]; len(used) < kernel.BlockCodes {
			_, largest = findLargest(used)
		}
		b.blocks = append(b.blocks, largest)
	}
}

// findLargest returns the position and value of the largest score, or 0 and noScore if none is larger.
func findLargest(scores []float32) (position int, largest float32) {
	largest = noScore
	for i, score := range scores {
		if score > largest {
			position, largest = i, score
		}
	}
	return position, largest
}
