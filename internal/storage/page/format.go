package page

import "encoding/binary"

// Sizes of a page and its parts.
const (
	// SizeBytes is the size of a page, which is the unit covered by one checksum. Any offset within
	// a page fits in 16 bits.
	SizeBytes = 8192
	// HeaderBytes is the size of the header at the start of every page. An overflow run has a
	// header only in its first page.
	HeaderBytes  = 64
	PayloadBytes = SizeBytes - HeaderBytes // 8128
)

// Offsets of the header fields. All numbers are little-endian.
const (
	numberOff   = 0  // u64, the page's own number
	kindOff     = 8  // u8, see Kind
	flagsOff    = 9  // u8, meaning depends on the kind; currently zero for all kinds
	lowerOff    = 10 // u16, offset of the end of the area that grows up from the header (slots, keys)
	upperOff    = 12 // u16, offset of the start of the area that grows down from the end (entries)
	deadOff     = 14 // u16, number of bytes in the entry area (see upperOff) that no entry uses any more
	overflowOff = 16 // u32, length of the value in an overflow run, which is always below 4 GiB
	txOff       = 20 // u64, the transaction that wrote this version
	ownerOff    = 28 // u64, the structure that the page belongs to, or 0 if unknown; see Owner
	macOff      = 36 // 128 bits: XXH3-64 and eight zero bytes in unencrypted files, the AEAD tag in encrypted ones
	nonceOff    = 52 // 96 bits: zero in unencrypted files

	macBytes      = 16
	nonceBytes    = 12
	checksumBytes = 8 // part of the MAC field that holds the checksum in unencrypted files
)

// Kind identifies what a page holds.
type Kind uint8

// The page kinds. Zero is not a kind, so a page of all zeros is never valid. Package btree
// describes both kinds of trees, package section the sections, and package freespace the bitmaps.
const (
	Branch        Kind = 1 // inner node of a B+tree
	Leaf          Kind = 2 // leaf of a B+tree
	FixedBranch   Kind = 3 // inner node of a B+tree whose keys and values have a fixed size
	FixedLeaf     Kind = 4 // leaf of a B+tree whose keys and values have a fixed size
	SectionHeader Kind = 5 // first page of a section, which is a group of pages that hold table rows
	SectionData   Kind = 6 // page of a section, with rows that are addressed through slots
	Overflow      Kind = 7 // first page of a run that holds one large value; the other pages have no header
	Bitmap        Kind = 8 // allocation bitmap, with one bit for each page in a range of the file
)

// String returns the kind in lower-case words.
func (k Kind) String() string {
	switch k {
	case Branch:
		return "branch"
	case Leaf:
		return "leaf"
	case FixedBranch:
		return "fixed branch"
	case FixedLeaf:
		return "fixed leaf"
	case SectionHeader:
		return "section header"
	case SectionData:
		return "section data"
	case Overflow:
		return "overflow"
	case Bitmap:
		return "bitmap"
	default:
		return "unknown"
	}
}

// Init sets the page number and kind, and resets the flags, lower, upper, dead and overflow fields
// to their values for an empty page.
//
// It leaves the transaction, owner, MAC and nonce fields unchanged. The code that allocates and
// seals pages sets the transaction, MAC and nonce, and the structure that uses the page may set the
// owner.
func Init(p []byte, no No, k Kind) {
	h := p[:HeaderBytes]
	binary.LittleEndian.PutUint64(h[numberOff:], uint64(no))
	h[kindOff] = byte(k)
	h[flagsOff] = 0
	binary.LittleEndian.PutUint16(h[lowerOff:], HeaderBytes)
	binary.LittleEndian.PutUint16(h[upperOff:], SizeBytes)
	binary.LittleEndian.PutUint16(h[deadOff:], 0)
	binary.LittleEndian.PutUint32(h[overflowOff:], 0)
}

// The accessors below read or write one header field of p, which must have at least HeaderBytes
// bytes.

// Number returns the page's own number.
func Number(p []byte) No { return No(binary.LittleEndian.Uint64(p[numberOff:])) }

// KindOf returns the kind stored in the header, which may be an unknown value.
func KindOf(p []byte) Kind { return Kind(p[kindOff]) }

// Flags returns the kind-specific flags.
func Flags(p []byte) uint8 { return p[flagsOff] }

// SetFlags sets the kind-specific flags.
func SetFlags(p []byte, flags uint8) { p[flagsOff] = flags }

// Lower returns the page offset of the end of the area that grows up from the header.
func Lower(p []byte) int { return int(binary.LittleEndian.Uint16(p[lowerOff:])) }

// SetLower sets the offset that Lower returns. off is between 0 and SizeBytes.
func SetLower(p []byte, off int) { binary.LittleEndian.PutUint16(p[lowerOff:], uint16(off)) }

// Upper returns the page offset of the start of the area that grows down from the end of the page.
func Upper(p []byte) int { return int(binary.LittleEndian.Uint16(p[upperOff:])) }

// SetUpper sets the offset that Upper returns. off is between 0 and SizeBytes.
func SetUpper(p []byte, off int) { binary.LittleEndian.PutUint16(p[upperOff:], uint16(off)) }

// DeadBytes returns the number of bytes at or above Upper that no entry uses any more.
func DeadBytes(p []byte) int { return int(binary.LittleEndian.Uint16(p[deadOff:])) }

// SetDeadBytes sets the count that DeadBytes returns. n is between 0 and PayloadBytes.
func SetDeadBytes(p []byte, n int) { binary.LittleEndian.PutUint16(p[deadOff:], uint16(n)) }

// OverflowBytes returns the length of the value in the overflow run that starts at p, or zero for
// other pages.
func OverflowBytes(p []byte) int { return int(binary.LittleEndian.Uint32(p[overflowOff:])) }

// SetOverflowBytes sets the length of the value in an overflow run. n is at most OverflowBytesMax.
func SetOverflowBytes(p []byte, n int) { binary.LittleEndian.PutUint32(p[overflowOff:], uint32(n)) }

// Tx returns the ID of the transaction that wrote this version of the page.
func Tx(p []byte) uint64 { return binary.LittleEndian.Uint64(p[txOff:]) }

// SetTx sets the ID of the transaction that wrote this version of the page.
func SetTx(p []byte, id uint64) { binary.LittleEndian.PutUint64(p[txOff:], id) }

// Owner returns the ID of the structure that the page belongs to, or 0 if it is unknown. Only
// package section sets it, to the number of the section's header page.
func Owner(p []byte) uint64 { return binary.LittleEndian.Uint64(p[ownerOff:]) }

// SetOwner sets the ID of the structure that the page belongs to.
func SetOwner(p []byte, owner uint64) { binary.LittleEndian.PutUint64(p[ownerOff:], owner) }

// MAC returns the 16-byte checksum or authentication tag field. The slice points into p.
func MAC(p []byte) []byte { return p[macOff : macOff+macBytes] }

// StoredChecksum returns the checksum that Seal stored in a page of an unencrypted file.
func StoredChecksum(p []byte) uint64 { return binary.LittleEndian.Uint64(MAC(p)) }

// Nonce returns the 12-byte nonce field. The slice points into p.
func Nonce(p []byte) []byte { return p[nonceOff : nonceOff+nonceBytes] }

// Payload returns the part of a page or run that follows the header. The slice points into run.
func Payload(run []byte) []byte { return run[HeaderBytes:] }
