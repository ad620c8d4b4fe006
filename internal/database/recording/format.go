package recording

// Version is the format version that this package writes, and the only one that it reads.
const Version = 1

// magic starts every file: "rookrecd", little-endian.
const magic uint64 = 0x646365726b6f6f72

// Offsets in the file header, followed by offsets in an entry. All numbers are little-endian.
const (
	magicOff         = 0  // u64
	versionOff       = 8  // u16, then 6 zero bytes
	startedOff       = 16 // i64, nanoseconds since 1970
	databaseOff      = 24 // DatabaseIDBytes of text, then 2 zero bytes
	headerHashOff    = 48 // u64, XXH3-64 of the bytes before it
	HeaderBytes      = 56
	databaseEnd      = databaseOff + DatabaseIDBytes
	entrySizeOff     = 0  // u32, length of the body
	kindOff          = 4  // u8, see Kind
	outcomeOff       = 5  // u8, 0 if committed, else the fault.Kind of the error plus 1; then 2 zero bytes
	txOff            = 8  // u64, the transaction
	completedAtOff   = 16 // i64, completion time in nanoseconds since 1970
	entryHashOff     = 24 // u64, XXH3-64 of the bytes before it and the body
	entryHeaderBytes = 32
)

// DatabaseIDBytes is the length of a database ID.
const DatabaseIDBytes = 22

// Kind identifies the command in an entry. Its values are part of the format.
type Kind uint8

// The kinds, with their fields. Numbers are 8 bytes, big-endian.
const (
	Other        Kind = 0 // cannot be replayed; no fields
	Put          Kind = 1 // requested ID, stored ID, precondition, separator, document as JSON text
	Delete       Kind = 2 // ID, precondition
	DeletePrefix Kind = 3 // prefix
	Batch        Kind = 4 // one field per command: its kind in one byte, then its fields
	NextHiLo     Kind = 5 // tag, last size, last range at (nanoseconds since 1970, or empty), last max
	ReturnHiLo   Kind = 6 // tag, last, end
	// Counters has the document ID, followed by one field per operation: its kind in one byte (0
	// get, 1 increment, 2 put, 3 delete), the delta or value, and the name.
	Counters     Kind = 7
	ChangeSeries Kind = 10 // ID, name, deleted ranges (first and last time), appended entries, increments
	CopySeries   Kind = 11 // ID, name, ID and name of the target, first and last time

	kindEnd Kind = 12
)
