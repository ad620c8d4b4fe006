package inverted

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
)

// The posting list of a term is stored in blocks. Each block covers 8,192 consecutive row numbers
// and lists the rows among them that have the term. An update thus rewrites one small value, a rare
// term costs one small entry, and a frequent term is read in large steps.
//
// A block with up to 511 rows is a sorted list of two bytes per row, and a larger one is a bitmap
// of 1,024 bytes. docs/internals/adr/0034-inverted-index.md compares other sizes.
const (
	blockBits   = 13
	blockRows   = 1 << blockBits
	bitmapBytes = blockRows / 8
	listRowsMax = bitmapBytes/2 - 1

	// fullBlock is the one-byte encoding of a block that contains all of its rows. It is common,
	// because most fields are present in every row.
	fullBlock = 0xFF
)

// postingChange adds a row to a posting list or removes it. Changes sort by row, with a removal
// before an addition.
type postingChange uint64

func addPosting(row uint32) postingChange    { return postingChange(row)<<1 | 1 }
func removePosting(row uint32) postingChange { return postingChange(row) << 1 }

func (c postingChange) row() uint32   { return uint32(c >> 1) }
func (c postingChange) isAdd() bool   { return c&1 != 0 }
func (c postingChange) block() uint32 { return c.row() >> blockBits }

// offset returns the position of the row within its block.
func (c postingChange) offset() uint16 { return uint16(c.row() & (blockRows - 1)) }

// appendBlock appends the block that results from applying changes to old. The changes must be
// sorted and belong to that block. A row that is both removed and added is present afterwards.
// Nothing is appended if the block becomes empty.
func appendBlock(dst, old []byte, changes []postingChange) []byte {
	if isBitmapBlock(old) || len(old)/2+len(changes) > listRowsMax {
		return appendBitmapBlock(dst, old, changes)
	}
	for i := 0; i < len(changes); {
		c := changes[i]
		for i++; i < len(changes) && changes[i].row() == c.row(); i++ {
			c = changes[i] // the addition sorts after the removal and wins
		}
		for len(old) > 0 && binary.LittleEndian.Uint16(old) < c.offset() {
			dst, old = append(dst, old[0], old[1]), old[2:]
		}
		if len(old) > 0 && binary.LittleEndian.Uint16(old) == c.offset() {
			old = old[2:]
		}
		if c.isAdd() {
			dst = binary.LittleEndian.AppendUint16(dst, c.offset())
		}
	}
	return append(dst, old...)
}

// isBitmapBlock reports whether a stored block is a bitmap or a full block, rather than a list. The
// length alone decides: a full block has one byte, and a list has an even length below bitmapBytes.
func isBitmapBlock(block []byte) bool { return len(block) == bitmapBytes || len(block) == 1 }

// appendBitmapBlock is appendBlock for a block that is large or may become large. It applies the
// changes to a bitmap, and appends that in whichever encoding fits the resulting number of rows.
func appendBitmapBlock(dst, old []byte, changes []postingChange) []byte {
	var rows bitmap
	rows.add(old)
	for i, c := range changes {
		word, bit := c.offset()/64, uint64(1)<<(c.offset()%64)
		if c.isAdd() {
			rows[word] |= bit
		} else if i+1 == len(changes) || changes[i+1].row() != c.row() {
			rows[word] &^= bit
		}
	}
	return rows.appendTo(dst)
}

// bitmap has one bit for each row of a block.
type bitmap [blockRows / 64]uint64

// add adds the rows of a stored block.
func (b *bitmap) add(block []byte) {
	switch len(block) {
	case bitmapBytes:
		for i := range b {
			b[i] |= binary.LittleEndian.Uint64(block[i*8:])
		}
		return
	case 1:
		for i := range b {
			b[i] = math.MaxUint64
		}
		return
	}
	for ; len(block) > 1; block = block[2:] {
		offset := binary.LittleEndian.Uint16(block) & (blockRows - 1)
		b[offset/64] |= 1 << (offset % 64)
	}
}

// appendTo appends the rows in their stored encoding.
func (b *bitmap) appendTo(dst []byte) []byte {
	count := 0
	for _, word := range b {
		count += bits.OnesCount64(word)
	}
	if count == blockRows {
		return append(dst, fullBlock)
	}
	if count > listRowsMax {
		for _, word := range b {
			dst = binary.LittleEndian.AppendUint64(dst, word)
		}
		return dst
	}
	for i, word := range b {
		for ; word != 0; word &= word - 1 {
			dst = binary.LittleEndian.AppendUint16(dst, uint16(i*64+bits.TrailingZeros64(word)))
		}
	}
	return dst
}

// blockHas reports whether a stored block has the row at the given offset.
func blockHas(block []byte, offset uint16) bool {
	if isBitmapBlock(block) {
		return len(block) == 1 || block[offset/8]&(1<<(offset%8)) != 0
	}
	// This binary search has no branch that depends on the data, and sort.Search would mispredict half of its steps.
	first := 0
	for n := len(block) / 2; n > 1; n -= n / 2 {
		isAbove := (int(offset) - int(binary.LittleEndian.Uint16(block[2*(first+n/2):]))) >> 31 // all ones, or zero
		first += n / 2 &^ isAbove
	}
	return len(block) > 0 && binary.LittleEndian.Uint16(block[2*first:]) == offset
}

// firstInBlock returns the first row of a stored block, relative to the start of the block.
func firstInBlock(block []byte) uint16 {
	if !isBitmapBlock(block) {
		return binary.LittleEndian.Uint16(block)
	}
	var rows bitmap
	rows.add(block)
	for i, word := range rows {
		if word != 0 {
			return uint16(i*64 + bits.TrailingZeros64(word))
		}
	}
	return 0
}

// checkBlock describes what is wrong with a stored block, or returns "" if it is valid.
func checkBlock(block []byte) string {
	switch {
	case isBitmapBlock(block):
		var rows bitmap
		rows.add(block)
		if !bytes.Equal(rows.appendTo(nil), block) {
			return "non-canonical bitmap encoding"
		}
		return ""
	case len(block) == 0 || len(block)%2 != 0 || len(block)/2 > listRowsMax:
		return "invalid block length"
	}
	last := -1
	for ; len(block) > 0; block = block[2:] {
		offset := int(binary.LittleEndian.Uint16(block))
		if offset <= last || offset >= blockRows {
			return "rows out of order"
		}
		last = offset
	}
	return ""
}
