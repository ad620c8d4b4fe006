package recording

// Version is the format version that this package writes, and the only one that it reads.
const Version = 1

// magic starts every file: "rookrecd", little-endian.
const magic uint64 = 0x646365726b6f6f72

// The first group of constants holds the offsets in the file header, which is HeaderBytes long. The
// second holds the offsets in the header of an entry, which is entryHeaderBytes long and is
// followed by the body: the encoded fields. All numbers are little-endian.
const (
	magicOff       = 0  // u64
	versionOff     = 8  // u16, then 6 zero bytes
	startedOff     = 16 // i64, nanoseconds since 1970
	databaseOff    = 24 // DatabaseIDBytes of text, then 2 zero bytes
	headerHashOff  = 48 // u64, XXH3-64 of the bytes before it
	HeaderBytes    = 56
	databaseEnd    = databaseOff + DatabaseIDBytes
	entrySizeOff   = 0  // u32, length of the body
	kindOff        = 4  // u8, see Kind
	outcomeOff     = 5  // u8, 0 if committed, else the fault.Kind of the error plus 1; then 2 zero bytes
	txOff          = 8  // u64, the transaction ID
	completedAtOff = 16 // i64, completion time in nanoseconds since 1970
	// u64, XXH3-64 of the body, seeded with the XXH3-64 of the entry's bytes before this field
	entryHashOff     = 24
	entryHeaderBytes = 32
)

// DatabaseIDBytes is the length of a database ID.
const DatabaseIDBytes = 22

// Kind identifies the command in an entry. Its values are part of the format.
type Kind uint8

// The kinds of commands, each with the fields of its entries. Numbers in fields are 8 bytes,
// big-endian. The values 8 and 9 are not used. docs/internals/format/recording.md has the details.
const (
	Other Kind = 0 // cannot be replayed; no fields
	// Put contains the requested ID, the ID under which the document was stored (empty if the put
	// was rejected), the precondition, the separator of ID parts, and the document as JSON text.
	Put          Kind = 1
	Delete       Kind = 2 // ID, precondition
	DeletePrefix Kind = 3 // prefix
	Batch        Kind = 4 // one field per command: its kind in one byte, then its fields
	// NextHiLo contains the fields of docstore.HiLoRequest: the tag (the ID prefix, such as
	// "users"), the size of the client's previous range, the time of that range (nanoseconds since
	// 1970, or empty), and the highest number used.
	NextHiLo   Kind = 5
	ReturnHiLo Kind = 6 // tag as in NextHiLo, last number used, end of the range
	// Counters contains the document ID, followed by one field per operation: its kind in one byte
	// (0 get, 1 increment, 2 put, 3 delete), the delta or value, and the name.
	Counters Kind = 7
	// document ID, series name, deleted ranges (first and last time of each), appended entries,
	// increments
	ChangeSeries Kind = 10
	// source document ID and series name, target document ID and series name, first and last time
	CopySeries Kind = 11

	// kindEnd is one more than the highest kind.
	kindEnd Kind = 12
)
