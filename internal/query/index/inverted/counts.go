package inverted

import (
	"encoding/binary"
	"iter"
)

// Scoring needs two kinds of counts per row: the length of a field in words, and the frequency of a
// term if it is greater than one. Counts are stored in separate blocks of 512 rows, so that an
// update writes little. A block is a sorted list with three bytes for each row that has a count.
// The three bytes form a little-endian integer, with the row's offset in the block in the low 9
// bits and the count in the upper 15.
const (
	countBlockBits = 9
	countBytes     = 3
	countMax       = 1<<(8*countBytes-countBlockBits) - 1 // larger counts are clamped
)

// countEntry is the count of one row.
type countEntry struct {
	row uint32
	n   int // 0 means that no count is stored
}

func (c countEntry) block() uint32 { return c.row >> countBlockBits }

// appendCounts appends the block that results from applying changes to old. The changes must be
// sorted and belong to that block.
func appendCounts(dst, old []byte, changes []countEntry) []byte {
	for _, c := range changes {
		offset := c.row & (1<<countBlockBits - 1)
		for len(old) >= countBytes && countOffset(old) < offset {
			dst, old = append(dst, old[:countBytes]...), old[countBytes:]
		}
		if len(old) >= countBytes && countOffset(old) == offset {
			old = old[countBytes:]
		}
		if c.n > 0 {
			dst = appendCount(dst, c)
		}
	}
	return append(dst, old...)
}

func appendCount(dst []byte, c countEntry) []byte {
	v := c.row&(1<<countBlockBits-1) | uint32(min(c.n, countMax))<<countBlockBits
	return append(dst, byte(v), byte(v>>8), byte(v>>16))
}

// countOffset returns the position within its block of the row whose count is at the start of b.
func countOffset(b []byte) uint32 { return (uint32(b[0]) | uint32(b[1])<<8) & (1<<countBlockBits - 1) }

// decodeCounts yields the counts in a stored block.
func decodeCounts(block uint32, stored []byte) iter.Seq[countEntry] {
	return func(yield func(countEntry) bool) {
		for ; len(stored) >= countBytes; stored = stored[countBytes:] {
			v := uint32(stored[0]) | uint32(stored[1])<<8 | uint32(stored[2])<<16
			if !yield(countEntry{block<<countBlockBits | v&(1<<countBlockBits-1), int(v >> countBlockBits)}) {
				return
			}
		}
	}
}

// lengthStats holds the number of rows that have a full-text field, and their total length in
// words.
type lengthStats struct{ rows, words int64 }

func (l lengthStats) mean() float64 { return float64(l.words) / float64(max(l.rows, 1)) }

// appendLengthStats appends l as two 8-byte integers. It appends nothing if no row has the field,
// so that the stored value is deleted.
func appendLengthStats(dst []byte, l lengthStats) []byte {
	if l.rows == 0 {
		return dst
	}
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(dst, uint64(l.rows)), uint64(l.words))
}

func decodeLengthStats(src []byte) (l lengthStats, err error) {
	if len(src) == 0 {
		return l, nil
	}
	if len(src) != 16 {
		return l, &FormatError{What: "word count", Reason: "invalid length"}
	}
	return lengthStats{int64(binary.LittleEndian.Uint64(src)), int64(binary.LittleEndian.Uint64(src[8:]))}, nil
}
