package row

// Layout of a row. All integers are little-endian.
//
//	off  bytes  field
//	  0      4  magic "RKRW"
//	  4      1  version, 1
//	  5      1  row kind, which identifies the table
//	  6      1  number of fields
//	  7      1  zero
//	  8      8  checksum: XXH3-64 of the bytes from 16 to the end, seeded with bytes 0 to 7 as an integer
//	 16      …  length of each field, as a uvarint
//	  …      …  the fields, concatenated
//
// The field lengths determine the length of the whole row, so a reader that finds the magic
// anywhere can decode the row from there. docs/internals/format/table.md describes the same layout.
const (
	magic   = 0x57524b52 // "RKRW"
	version = 1

	offMagic    = 0
	offVersion  = 4
	offKind     = 5
	offFields   = 6
	offZero     = 7
	offChecksum = 8
)

// HeaderBytes is the size of the fixed part of a row. The field lengths follow it.
const HeaderBytes = 16

// Magic is the string with which every row begins. Tools search for it to find rows.
const Magic = "RKRW"
