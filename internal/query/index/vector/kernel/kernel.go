package kernel

import (
	"encoding/binary"
	"math"
	"slices"
)

const (
	// BlockCodes is the number of codes that Scan processes at once.
	BlockCodes = 32
	// GroupDimensions is the number of dimensions that one table lookup covers.
	GroupDimensions = 4
	// GroupBytes is the size of the table for one group, and of a block's codes for that group.
	GroupBytes = 16
	// EntryBytes is the size of each code's entry for Estimate.
	EntryBytes = 20

	// stride is the number of elements that one iteration of an assembly loop consumes.
	stride = 32
	// scanBytesMax is the length up to which a sum of table entries fits into 16 bits.
	scanBytesMax = 256 * GroupBytes
)

// acceleratedLength returns how many of n elements an assembly loop can process.
func acceleratedLength(n int) int {
	if !isAccelerated() {
		return 0
	}
	return n &^ (stride - 1)
}

// Dot returns the dot product of x and the little-endian floats at the start of y.
func Dot(x []float32, y []byte) (sum float32) {
	n := acceleratedLength(len(x))
	if y = y[:4*len(x)]; n > 0 {
		sum = dot(&x[0], &y[0], n)
	}
	return sum + dotGeneric(x[n:], y[4*n:])
}

func dotGeneric(x []float32, y []byte) (sum float32) {
	for i, n := range x {
		sum += n * math.Float32frombits(binary.LittleEndian.Uint32(y[4*i:4*i+4]))
	}
	return sum
}

// DotInt8 returns the dot product of x and the signed bytes at the start of y.
func DotInt8(x []float32, y []byte) (sum float32) {
	n := acceleratedLength(len(x))
	if y = y[:len(x)]; n > 0 {
		sum = dotInt8(&x[0], &y[0], n)
	}
	return sum + dotInt8Generic(x[n:], y[n:])
}

func dotInt8Generic(x []float32, y []byte) (sum float32) {
	for i, n := range x {
		sum += n * float32(int8(y[i]))
	}
	return sum
}

// Scan adds up the table entries that each code of a block selects (André et al., "Cache locality is
// not enough", 2015). For each group, table has 16 entries and codes has 16 bytes. Byte i holds the
// index for code i in its low four bits, and the index for code i+16 in its high four bits. The
// number of groups must be even.
func Scan(sums *[BlockCodes]int32, table, codes []byte) {
	clear(sums[:])
	if codes = codes[:len(table)]; !isAccelerated() {
		scanGeneric(sums, table, codes)
		return
	}
	for i := 0; i < len(table); i += scanBytesMax {
		scan(sums, &table[i], &codes[i], min(len(table)-i, scanBytesMax))
	}
}

func scanGeneric(sums *[BlockCodes]int32, table, codes []byte) {
	for off := 0; off < len(table); off += GroupBytes {
		entries := (*[GroupBytes]byte)(table[off:])
		for i, pair := range (*[GroupBytes]byte)(codes[off:]) {
			sums[i] += int32(entries[pair&15])
			sums[i+GroupBytes] += int32(entries[pair>>4])
		}
	}
}

// Coefficients holds the terms of Estimate that all codes share.
type Coefficients struct{ Base, Slope, Intercept float32 }

// Estimate sets out[i] to Base + offset + factor·(Slope·sums[i] + Intercept), and returns the largest
// result. offset and factor are the two little-endian floats at the start of entry i.
func Estimate(out *[BlockCodes]float32, sums *[BlockCodes]int32, entries []byte, c *Coefficients) float32 {
	if entries = entries[:BlockCodes*EntryBytes]; isAccelerated() {
		return estimate(out, sums, &entries[0], c)
	}
	return estimateGeneric(out, sums, entries, c)
}

func estimateGeneric(out *[BlockCodes]float32, sums *[BlockCodes]int32, entries []byte, c *Coefficients) float32 {
	for i := range out {
		offset := math.Float32frombits(binary.LittleEndian.Uint32(entries[i*EntryBytes:]))
		factor := math.Float32frombits(binary.LittleEndian.Uint32(entries[i*EntryBytes+4:]))
		out[i] = c.Base + offset + factor*(c.Slope*float32(sums[i])+c.Intercept)
	}
	return slices.Max(out[:])
}

// Prefetch asks the processor to start loading data into its cache.
func Prefetch(data []byte) {
	if isAccelerated() && len(data) > 0 {
		prefetch(&data[0], len(data))
	}
}
