package column

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sort"
)

const (
	// BucketsMax limits the buckets of a Column, because it stores their numbers in bytes.
	BucketsMax = 256
	// blockRows is the number of rows that Set copies together.
	blockRows = 4096
)

// A Column holds the bucket of each row. Bucket 0 has the rows without a value, and the values
// below the first bound. Any number of goroutines may read a Column that is no longer changed.
type Column struct {
	bounds     [][]byte // bounds[i] is the least value of bucket i+1
	blocks     []*block // a nil block has only bucket 0
	generation uint64   // the Column may change the blocks that have this generation
}

type block struct {
	generation uint64
	buckets    [blockRows]byte
}

// Clone returns a copy of c that shares its memory until Set changes it. c must not be changed
// afterwards.
func (c *Column) Clone() *Column {
	return &Column{bounds: c.bounds, blocks: slices.Clone(c.blocks), generation: c.generation + 1}
}

// Bucket returns the bucket that contains value.
func (c *Column) Bucket(value []byte) int {
	return sort.Search(len(c.bounds), func(i int) bool { return bytes.Compare(c.bounds[i], value) > 0 })
}

// Bound returns the least value of a bucket other than 0, or nil if there is no such bucket.
func (c *Column) Bound(bucket int) []byte {
	if bucket < 1 || bucket > len(c.bounds) {
		return nil
	}
	return c.bounds[bucket-1]
}

// CoveredBuckets returns the buckets [first, end) whose values are all in [from, to). The other
// values of that range are in the buckets first-1 and end. If the range is narrow, first exceeds end.
func (c *Column) CoveredBuckets(from, to []byte) (first, end int) {
	first, _ = slices.BinarySearchFunc(c.bounds, from, bytes.Compare)
	return first + 1, c.Bucket(to)
}

// Get returns the bucket of a row.
func (c *Column) Get(row uint32) int {
	if i := int(row / blockRows); i < len(c.blocks) && c.blocks[i] != nil {
		return int(c.blocks[i].buckets[row%blockRows])
	}
	return 0
}

// Set changes the bucket of a row.
func (c *Column) Set(row uint32, bucket int) {
	i := int(row / blockRows)
	if i >= len(c.blocks) {
		c.blocks = append(c.blocks, make([]*block, i+1-len(c.blocks))...)
	}
	switch b := c.blocks[i]; {
	case b == nil:
		c.blocks[i] = &block{generation: c.generation}
	case b.generation != c.generation:
		c.blocks[i] = &block{generation: c.generation, buckets: b.buckets}
	}
	c.blocks[i].buckets[row%blockRows] = byte(bucket)
}

// Select sets the bits of the rows whose buckets are in [first, end), where 0 < first < end. Bit i
// of words[k] belongs to row 64*k+i. Rows beyond words are ignored.
func (c *Column) Select(words []uint64, first, end int) {
	const wordsPerBlock = blockRows / 64
	low, limit := uint64(first)*everyByte, uint64(end-first)*everyByte
	for i, b := range c.blocks {
		if b == nil {
			continue
		}
		for k := range min(wordsPerBlock, len(words)-i*wordsPerBlock) {
			buckets := (*[64]byte)(b.buckets[k*64:])
			var word uint64
			for shift := 0; shift < 64; shift += 8 {
				word |= lessMask(subtractBytes(binary.LittleEndian.Uint64(buckets[shift:]), low), limit) << shift
			}
			words[i*wordsPerBlock+k] |= word
		}
	}
}

// The functions below work on the eight bytes of a word at once; see Hacker's Delight, section 2-18.
const (
	everyByte = 0x0101010101010101
	highBits  = 0x80 * everyByte
)

// subtractBytes returns x-y modulo 256 for each byte.
func subtractBytes(x, y uint64) uint64 {
	return ((x | highBits) - (y &^ highBits)) ^ ((x ^ ^y) & highBits)
}

// lessMask returns a mask in which bit i is set if byte i of x is less than byte i of y.
func lessMask(x, y uint64) uint64 {
	const gatherHighBits = 0x0002040810204081
	lowBitsAtLeast := (x | highBits) - (y &^ highBits)
	isLess := (^x&y | ^(x^y)&^lowBitsAtLeast) & highBits
	return isLess * gatherHighBits >> 56
}

// A Builder builds a Column from the rows of each value, in ascending order of the values.
type Builder struct {
	column        Column
	rowsPerBucket int
	bucketRows    int // rows in the current bucket
}

// splitsMax is the number of buckets that a Builder reserves for calls of Split.
const splitsMax = 8

// NewBuilder returns a Builder for about the given number of rows.
func NewBuilder(rows int) *Builder {
	return &Builder{rowsPerBucket: rows/(BucketsMax-splitsMax) + 1}
}

// Split starts a new bucket at bound, unless there are BucketsMax already. bound must be greater
// than all earlier values and bounds, and not greater than the next value.
func (b *Builder) Split(bound []byte) {
	if len(b.column.bounds) < BucketsMax-1 {
		b.column.bounds = append(b.column.bounds, bytes.Clone(bound))
		b.bucketRows = 0
	}
}

// IsBucketFull reports whether the caller should call Split before the next value.
func (b *Builder) IsBucketFull() bool { return b.bucketRows >= b.rowsPerBucket }

// Add adds a row to the current bucket.
func (b *Builder) Add(row uint32) {
	b.column.Set(row, len(b.column.bounds))
	b.bucketRows++
}

// Column returns the result. The Builder must not be used afterwards.
func (b *Builder) Column() *Column { return &b.column }
