package journal

import "github.com/rookerydb/rookery/internal/base/vfs"

// PageBytes is the size of a page. Package storage asserts that it equals page.SizeBytes.
const PageBytes = 8192

// BlockBytes is the alignment of records, which are padded to a multiple of it, as files opened
// with vfs.WriteThrough require.
const BlockBytes = vfs.AlignBytes

// HeaderBytes is the length of a record header.
const HeaderBytes = 256

// Version is the record format that this code writes, and the only one that it reads.
const Version = 1

// magic is the first field of every record: "rookjrnl" in little-endian order.
const magic uint64 = 0x6c6e726a6b6f6f72

// Offsets of the header fields. All numbers are little-endian. The magic, version, environment and
// journal fields keep their offsets in all future versions, so that an older program can recognize
// a newer record and report that it cannot read it.
const (
	magicOff    = 0   // u64
	hashOff     = 8   // u64, XXH3-64 of everything from versionOff to the end of the stored payload
	versionOff  = 16  // u16
	flagsOff    = 18  // u16, see flagCompressed
	stateLenOff = 20  // u16, length of Header.State
	envOff      = 24  // 16 bytes, environment ID
	journalOff  = 40  // u64, number of the journal file
	txOff       = 48  // u64, transaction ID
	prevOff     = 56  // u64, hash of the previous record, which chains the records
	storedOff   = 64  // u64, length of the stored payload that follows the header
	rawOff      = 72  // u64, length of the payload after decompression
	nextPageOff = 80  // u64, number of pages that the data file needs after this transaction
	stateOff    = 96  // StateBytesMax bytes reserved for Header.State
	tagOff      = 224 // 16 bytes, authentication tag; the associated data is the header with hash and tag zeroed
	nonceOff    = 240 // 12 bytes
	cipherOff   = 252 // u8, encryption algorithm; 0 for a plaintext payload
)

// flagCompressed marks a payload that is compressed as a single block in the S2 format, an
// extension of Snappy.
const flagCompressed = 1
