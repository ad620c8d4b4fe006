package btree

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/storage/page"
)

// Branch and leaf pages are slotted pages. The slot array follows the header and grows upward to
// page.Lower. Each slot is the u16 offset of an entry, in key order. Entries grow downward from the
// end of the page to page.Upper.
//
// Both kinds of pages use the same entry format. In a branch page, the value is the child's 8-byte
// page number, and the first entry has an empty key that counts as less than all others. Integers
// are little-endian.
const (
	slotBytes = 2

	keyBytesOff   = 0 // u16, length of the key
	valueBytesOff = 2 // u16, length of the value in the entry; overflowBit may be set
	keyOff        = 4 // the key, then the value

	entryHeaderBytes = keyOff
	overflowBit      = 0x8000 // the value is a reference to an overflow run
	// size of a child's page number, the value of an entry in a branch
	childBytes = 8
)

// Field offsets in a reference to an overflow run, which an entry stores in place of a long value.
const (
	refNoOff    = 0 // u64, first page of the run
	refBytesOff = 8 // u32, length of the value
	// size of the whole reference
	refBytes = 12
)

// An overflowRef locates a long value: no is the first page of the value's overflow run, and bytes
// is the length of the value.
type overflowRef struct {
	no    page.No
	bytes int
}

// encode encodes r into dst, which must be refBytes long.
func (r overflowRef) encode(dst []byte) {
	binary.LittleEndian.PutUint64(dst[refNoOff:], uint64(r.no))
	binary.LittleEndian.PutUint32(dst[refBytesOff:], uint32(r.bytes))
}

// decodeRef is the inverse of overflowRef.encode. src must be refBytes long.
func decodeRef(src []byte) overflowRef {
	return overflowRef{
		no:    page.No(binary.LittleEndian.Uint64(src[refNoOff:])),
		bytes: int(binary.LittleEndian.Uint32(src[refBytesOff:])),
	}
}
