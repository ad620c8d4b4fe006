package archive

// Version is the format that this code writes, and the latest that it reads.
const Version = 1

// A packed file is a header and frames. Numbers are little-endian. Magic, version and the header's checksum stay where they are in all
// later versions.
const (
	magic = "rookbkup"

	versionOff  = 8  // 2 bytes
	contentOff  = 10 // 1
	cipherOff   = 11 // 1: a crypt.Algorithm, 0 without encryption
	keyIDOff    = 16 // 8
	saltOff     = 24 // 32
	headSumOff  = 56 // 8: XXH3-64 of all before it
	headerBytes = 64
)

// A frame is these fields, and then the stored bytes.
const (
	frameSumOff    = 0  // 8 bytes: XXH3-64 of the rest of the frame, with the frame's number as the seed
	storedOff      = 8  // 4
	rawOff         = 12 // 4
	codecOff       = 16 // 1
	flagsOff       = 17 // 1
	frameHeadBytes = 18

	lastFrame = 1 // a flag
)

// content is what a packed file holds, so that none is taken for another.
type content uint8

const (
	pagesContent content = iota + 1
	logContent
	streamContent
	documentContent // the inside of an encrypted manifest or timeline file
)

// How the bytes of one frame are compressed.
const (
	storedCodec = iota
	s2Codec
	zstdCodec
)

// A record in a log file is these fields, and then its bytes.
const (
	recordTxOff     = 0  // 8 bytes
	recordHashOff   = 8  // 8
	recordPrevOff   = 16 // 8
	recordTimeOff   = 24 // 8: nanoseconds since 1970, 0 if unknown
	recordLengthOff = 32 // 4
	recordHeadBytes = 36
)
