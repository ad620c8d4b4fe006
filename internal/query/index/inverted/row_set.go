package inverted

import (
	"encoding/binary"
	"iter"
	"math"
	"math/bits"
	"slices"
)

// rowSet is an immutable set of rows. It is a sorted list while it is sparse, and otherwise a
// bitmap over all rows.
type rowSet struct {
	list  []uint32
	bits  []uint64 // nil if the set is a list
	count int
	// isUniversal marks the set of all rows, which has neither list nor bits. It supports only has,
	// and can be the argument of the method and.
	isUniversal bool
	// mayHave, if it is set in the universal set, lets has reject rows that the caller would discard.
	mayHave func(row uint32) bool
}

// listDensityDivisor limits a list to 1/32 of all rows. At that density, the 32-bit numbers of a
// list take as much memory as a bitmap.
const listDensityDivisor = 32

// rowSetBuilder collects rows into a rowSet, like Lucene's DocIdSetBuilder.
type rowSetBuilder struct {
	rowLimit uint32 // all row numbers are less than this
	list     []uint32
	sorted   bool // list is strictly ascending so far
	bits     []uint64
}

func newRowSetBuilder(rowLimit uint32) *rowSetBuilder {
	return &rowSetBuilder{rowLimit: rowLimit, sorted: true}
}

// add adds a row.
func (r *rowSetBuilder) add(row uint32) {
	if row >= r.rowLimit {
		return // the posting is corrupt; Check reports it
	}
	if r.bits != nil {
		r.bits[row/64] |= 1 << (row % 64)
		return
	}
	if n := len(r.list); n > 0 && r.list[n-1] >= row {
		r.sorted = false
	}
	r.list = append(r.list, row)
	if len(r.list) > int(r.rowLimit)/listDensityDivisor {
		r.toBitmap()
	}
}

// addBlock adds the rows of a stored block with the given block number. rows is a list, a bitmap,
// or the single byte of a full block; see block.go.
func (r *rowSetBuilder) addBlock(block uint32, rows []byte) {
	base := block << blockBits
	if !isBitmapBlock(rows) {
		r.addList(base, rows)
		return
	}
	if r.bits == nil {
		r.toBitmap()
	}
	words := r.bits[min(int(base/64), len(r.bits)):]
	if len(rows) == 1 {
		for i := range min(len(words), blockRows/64) {
			words[i] = math.MaxUint64
		}
		return
	}
	for i := range min(len(words), blockRows/64) {
		words[i] |= binary.LittleEndian.Uint64(rows[i*8:])
	}
}

// addList adds the rows of a list block. base is the first row number that the block covers.
func (r *rowSetBuilder) addList(base uint32, rows []byte) {
	if len(rows) < 2 {
		return
	}
	last := base | uint32(binary.LittleEndian.Uint16(rows[len(rows)-2:]))
	switch {
	case last >= r.rowLimit:
		return // the posting is corrupt; Check reports it
	case r.bits == nil && len(r.list)+len(rows)/2 > int(r.rowLimit)/listDensityDivisor:
		r.toBitmap()
	case r.bits == nil && len(r.list) > 0 && r.list[len(r.list)-1] >= base:
		r.sorted = false
	}
	if words := r.bits; words != nil {
		for i := 1; i < len(rows); i += 2 {
			row := base | uint32(rows[i-1]) | uint32(rows[i])<<8
			if word := int(row / 64); word < len(words) {
				words[word] |= 1 << (row % 64)
			}
		}
		return
	}
	list := r.list
	if len(list)+len(rows)/2 > cap(list) {
		list = slices.Grow(list, len(list)+len(rows)/2) // append grows a long list in small steps
	}
	for i := 1; i < len(rows); i += 2 {
		list = append(list, base|uint32(rows[i-1])|uint32(rows[i])<<8)
	}
	r.list = list
}

// addIntersection adds the rows of b that are also in s.
func (r *rowSetBuilder) addIntersection(b postingBlock, s *rowSet) {
	base := b.number << blockBits
	if !isBitmapBlock(b.rows) {
		for rows := b.rows; len(rows) > 1; rows = rows[2:] {
			if row := base | uint32(binary.LittleEndian.Uint16(rows)); s.has(row) {
				r.add(row)
			}
		}
		return
	}
	var rows bitmap
	rows.add(b.rows)
	for i, word := range rows {
		if wordIndex := int(base/64) + i; s.bits != nil && wordIndex < len(s.bits) {
			word &= s.bits[wordIndex]
		}
		for ; word != 0; word &= word - 1 {
			if row := base + uint32(i*64+bits.TrailingZeros64(word)); s.has(row) {
				r.add(row)
			}
		}
	}
}

func (r *rowSetBuilder) addBlocks(blocks []postingBlock) *rowSetBuilder {
	for _, b := range blocks {
		r.addBlock(b.number, b.rows)
	}
	return r
}

func (r *rowSetBuilder) addSet(s rowSet) {
	if s.bits == nil {
		for _, row := range s.list {
			r.add(row)
		}
		return
	}
	if r.bits == nil {
		r.toBitmap()
	}
	for i, word := range s.bits {
		r.bits[i] |= word
	}
}

// toBitmap converts the list to a bitmap.
func (r *rowSetBuilder) toBitmap() {
	r.bits = make([]uint64, (r.rowLimit+63)/64)
	for _, row := range r.list {
		r.bits[row/64] |= 1 << (row % 64)
	}
	r.list = nil
}

// build returns the collected set.
func (r *rowSetBuilder) build() rowSet {
	if r.bits == nil && !r.sorted && len(r.list) > int(r.rowLimit/64)/8 {
		r.toBitmap() // cheaper than sorting, once the list has more than one row per eight words of the bitmap
	}
	if r.bits != nil {
		return rowSet{bits: r.bits, count: countBits(r.bits)}
	}
	if !r.sorted {
		slices.Sort(r.list)
		r.list = slices.Compact(r.list)
	}
	return rowSet{list: r.list, count: len(r.list)}
}

func countBits(words []uint64) int {
	n := 0
	for _, word := range words {
		n += bits.OnesCount64(word)
	}
	return n
}

// newListSet returns the set of the given rows, which must be in strictly ascending order.
func newListSet(rows []uint32) rowSet { return rowSet{list: rows, count: len(rows)} }

// asBitmap returns s in the form that is fastest for has.
func (s rowSet) asBitmap(rowLimit uint32) rowSet {
	if s.bits != nil {
		return s
	}
	builder := rowSetBuilder{rowLimit: rowLimit, list: s.list}
	builder.toBitmap()
	return rowSet{bits: builder.bits, count: s.count}
}

func (s *rowSet) sizeBytes() int { return rowNumberBytes*cap(s.list) + 8*len(s.bits) }

func (s *rowSet) has(row uint32) bool {
	if s.bits != nil {
		return int(row/64) < len(s.bits) && s.bits[row/64]&(1<<(row%64)) != 0
	}
	if s.isUniversal {
		return s.mayHave == nil || s.mayHave(row)
	}
	_, ok := slices.BinarySearch(s.list, row)
	return ok
}

// all yields the rows in ascending order.
func (s *rowSet) all() iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		for _, row := range s.list {
			if !yield(row) {
				return
			}
		}
		for i, word := range s.bits {
			for ; word != 0; word &= word - 1 {
				if !yield(uint32(i*64 + bits.TrailingZeros64(word))) {
					return
				}
			}
		}
	}
}

// and returns the rows that are in both sets.
func (s rowSet) and(t rowSet) rowSet {
	if t.isUniversal {
		return s
	}
	if s.bits != nil && t.bits != nil {
		return s.combine(t, func(a, b uint64) uint64 { return a & b })
	}
	return s.filter(t, true)
}

// without returns the rows of s that are not in t.
func (s rowSet) without(t rowSet) rowSet {
	if s.count == 0 || t.count == 0 {
		return s
	}
	if s.bits != nil && t.bits != nil {
		return s.combine(t, func(a, b uint64) uint64 { return a &^ b })
	}
	if s.bits == nil {
		return s.filter(t, false)
	}
	remaining := slices.Clone(s.bits)
	for _, row := range t.list {
		remaining[row/64] &^= 1 << (row % 64)
	}
	return rowSet{bits: remaining, count: countBits(remaining)}
}

func (s rowSet) combine(t rowSet, op func(a, b uint64) uint64) rowSet {
	words := make([]uint64, len(s.bits))
	for i := range words {
		words[i] = op(s.bits[i], t.bits[i])
	}
	return rowSet{bits: words, count: countBits(words)}
}

// filter returns the intersection of s and t if keepCommon is set, and otherwise the rows of s that
// are not in t. For an intersection, one set must be a list, and filter iterates over the shorter
// list. For a difference, s must be a list.
func (s rowSet) filter(t rowSet, keepCommon bool) rowSet {
	if keepCommon && (s.bits != nil || t.bits == nil && len(t.list) < len(s.list)) {
		s, t = t, s
	}
	rows := make([]uint32, 0, len(s.list))
	if t.bits != nil {
		for _, row := range s.list {
			if t.has(row) == keepCommon {
				rows = append(rows, row)
			}
		}
		return newListSet(rows)
	}
	others := t.list
	for _, row := range s.list {
		others = others[gallop(others, row):]
		if (len(others) > 0 && others[0] == row) == keepCommon {
			rows = append(rows, row)
		}
	}
	return newListSet(rows)
}

// gallop returns the number of rows in list that are less than row. It uses an exponential search,
// which is fast if the result is small.
func gallop(list []uint32, row uint32) int {
	end := 1
	for end <= len(list) && list[end-1] < row {
		end *= 2
	}
	from := end / 2
	i, _ := slices.BinarySearch(list[from:min(end, len(list))], row)
	return from + i
}
