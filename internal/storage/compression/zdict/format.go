package zdict

// A stored value has one of four formats: plain, compressed (with zstd, by an Encoder), fast (with
// S2, by EncodeFast) or compact (with package rlz). All formats in this file are also documented in
// docs/internals/format/compression.md.
//
//	plain       off  bytes  field
//	              0      1  kind, 0xC0
//	              1      …  the value
//
//	compressed  off  bytes  field
//	              0      1  kind, 0xC1
//	              1    1…5  dictionary ID as a varint, 0 for none
//	              …    1…4  length of the value as a varint, 1 to RawBytesMax
//	              …      …  the blocks of a zstd frame (RFC 8878), without header and checksum
//
//	fast        off  bytes  field
//	              0      1  kind, 0xC2
//	              1      …  an S2 block, which starts with the value's length as a varint,
//	                        1 to RawBytesMax
//
// A compact value has the kind 0xC3, the other header fields of a compressed one, and an rlz block.
//
// The zstd frame header is omitted because it adds no information and would take 5% of a small
// document. The kinds differ from the first byte of an encoded document (0xD1), so a field of a
// table row can hold either a stored value or an uncompressed document.
const (
	kindPlain      = 0xC0
	kindCompressed = 0xC1
	kindFast       = 0xC2
	kindCompact    = 0xC3
)

// The S2 block of a long value may consist of segments, none of which refers to another. S2 has no
// element for metadata or padding, but the tag of a short literal can be written in 1 to 5 bytes.
// A segment stores its first bytes as literals, and uses the sizes of their tags for both purposes.
//
//	off   bytes  field
//	  0       6  marker: a one-byte literal with a tag of 5 bytes, which s2.Encode never writes
//	  6     119  17 digits in base 4, lowest first. Digit d is two one-byte literals, with tags
//	             of 1+d and 4-d bytes. The low 17 bits are the decoded length of the segment,
//	             and the high 17 bits are its stored length.
//	125  61…360  60 bytes in as many literals as the padding requires
//	  …       …  the elements that s2.Encode writes for the remaining bytes, or one literal
const (
	tagBytesMax          = 5
	shortLiteralBytesMax = 60      // the longest literal whose length fits in a tag of one byte
	longLiteralTag       = 61 << 2 // starts a literal whose length, minus 1, follows in two bytes

	segmentMarker      = "\xFC\x00\x00\x00\x00"
	segmentLengthBits  = 17
	headerDigits       = segmentLengthBits // two lengths, at two bits per digit
	digitBytes         = 7
	segmentHeaderBytes = len(segmentMarker) + 1 + headerDigits*digitBytes

	// headerLiterals and paddingLiterals count the value's bytes in the header and in the padding.
	headerLiterals  = 1 + 2*headerDigits
	paddingLiterals = shortLiteralBytesMax
)

// A dictionary record is an encoded Dictionary, as package compression stores it in the
// environment, and as it appears in a file of copies (see below). Integers are little-endian.
//
//	off  bytes  field
//	  0      1  version: 1, or 2 for a compact dictionary
//	  1      3  zero
//	  4      4  ID, from 1
//	  8      8  training time in Unix milliseconds, signed
//	 16      4  number of training samples
//	 20      4  compression ratio measured at training, in thousandths
//	 24      4  length of the name
//	 28      4  length of the dictionary
//	 32      8  checksum: XXH3-64 of all other bytes
//	 40      …  name, then the dictionary (RFC 8878, section 5; in version 2, only its content)
const (
	recordVersion        = 1
	compactRecordVersion = 2

	recordVersionOff   = 0
	recordZeroOff      = 1
	recordIDOff        = 4
	recordTrainedOff   = 8
	recordSamplesOff   = 16
	recordRatioOff     = 20
	recordNameBytesOff = 24
	recordDictBytesOff = 28
	recordChecksumOff  = 32
	recordHeaderBytes  = 40
)

// A file of copies holds a backup copy of every dictionary of an environment; see Copies. Integers
// are little-endian.
//
//	off  bytes  field
//	  0      8  magic "rookdict"
//	  8      4  version, 1
//	 12      4  flags: 1 = the body is encrypted
//	 16      8  stored length of the body
//	 24      8  checksum: XXH3-64 of all other bytes
//	 32      …  body: next dictionary ID (4), number of dictionaries (4),
//	            then for each the length of its record (4) and the record
//
// An encrypted body is the output of the environment's Sealer, with bytes 0 to 15 as associated
// data.
const (
	copiesMagic   = "rookdict"
	copiesVersion = 1

	flagSealed = 1

	copiesMagicOff        = 0
	copiesVersionOff      = 8
	copiesFlagsOff        = 12
	copiesBodyLengthOff   = 16
	copiesChecksumOff     = 24
	copiesHeaderBytes     = 32
	copiesAssociatedBytes = 16

	bodyNextOff     = 0
	bodyCountOff    = 4
	bodyHeaderBytes = 8
	lengthBytes     = 4
)
