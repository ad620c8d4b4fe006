package archive

// Version is the format that this code writes, and the latest that it reads.
const Version = 1

// A packed file consists of a header followed by frames. Numbers are little-endian. The magic, the
// version and the header checksum keep their offsets in all later versions.
const (
	magic = "rookbkup"

	versionOff   = 8  // 2 bytes
	contentOff   = 10 // 1 byte: a contentType
	cipherOff    = 11 // 1 byte: a crypt.Algorithm, 0 without encryption
	keyIDOff     = 16 // 8 bytes
	saltOff      = 24 // 32 bytes
	headerSumOff = 56 // 8 bytes: XXH3-64 of the preceding bytes
	headerBytes  = 64
)

// A frame consists of these fields, followed by the stored bytes: the frame's data after
// compression and encryption.
const (
	frameSumOff      = 0  // 8 bytes: XXH3-64 of the rest of the frame, with the frame's number as the seed
	storedLengthOff  = 8  // 4 bytes: length of the stored bytes
	rawLengthOff     = 12 // 4 bytes: length before compression
	codecOff         = 16 // 1 byte: one of the codecs below
	flagsOff         = 17 // 1 byte
	frameHeaderBytes = 18

	lastFrame = 1 // flag of a file's last frame
)

// contentType identifies what a packed file holds, so that one kind of file is not mistaken for
// another.
type contentType uint8

const (
	pagesContent contentType = iota + 1
	logContent
	streamContent
	metadataContent // the payload of an encrypted manifest or timeline file
)

// The codecs with which a frame can be compressed.
const (
	uncompressedCodec = iota
	s2Codec
	zstdCodec
)

// A record in a log file consists of these fields, followed by its bytes.
const (
	recordTxOff       = 0  // 8 bytes: the transaction ID
	recordHashOff     = 8  // 8 bytes: the hash of this record
	recordPrevOff     = 16 // 8 bytes: the hash of the previous record
	recordTimeOff     = 24 // 8 bytes: nanoseconds since 1970, 0 if unknown
	recordLengthOff   = 32 // 4 bytes: the length of the record's bytes
	recordHeaderBytes = 36
)
