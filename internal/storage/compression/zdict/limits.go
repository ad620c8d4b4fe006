package zdict

import "github.com/klauspost/compress/zstd"

// Limits of values and dictionaries.
const (
	// CompressBytesMin is the shortest value that is compressed. For a shorter one, the header and
	// the time to call the compressor cost more than compression can save.
	CompressBytesMin = 64
	// DictionaryValueBytesMax is the longest value that should be compressed with a dictionary.
	// Longer values have enough internal redundancy, and the encoder would have to clear all its
	// tables after each one. Encoder does not check this limit; package compression applies it.
	DictionaryValueBytesMax = 32 << 10
	// RawBytesMax is the longest value that is compressed, and the largest decompressed size that a
	// header may declare. Longer values are stored plain, because reading them would need a
	// disproportionate amount of memory.
	RawBytesMax = 64 << 20
	// DictionaryBytes is the content size of a trained dictionary. On 1 KiB documents, doubling it
	// gains less than 1%, and halving it loses 3%.
	DictionaryBytes = 32 << 10
	// DictionaryBytesMax is the longest dictionary that can be read. It leaves headroom for other
	// training methods.
	DictionaryBytesMax = 1 << 20
	// NameBytesMax is the maximum length of Dictionary.Name.
	NameBytesMax = 512
	// CopiesBytesMax is the largest file of dictionary copies (see Copies) that can be read.
	CopiesBytesMax = 1 << 30

	// SampleBytesMax limits how much of one value is used for training, so that long values do not
	// crowd out others.
	SampleBytesMax = 2 << 10
	// SamplesMin is the minimum number of training samples. Fewer would give an overfitted
	// dictionary.
	SamplesMin = 64

	// FastBytesMin is the shortest value that is worth compressing without a dictionary.
	FastBytesMin = 2 << 10

	// compactSegmentBytes is the length of the pieces of samples in a compact dictionary. A fourth or
	// four times as much changes the size of orders by less than a tenth.
	compactSegmentBytes = 256

	// SegmentedBytesMin is the shortest value that EncodeFast divides into segments.
	SegmentedBytesMin = 2 * segmentBytesMax
	// ReencodeSpareBytes is the capacity beyond the previous stored form with which ReencodeFast does
	// not grow its buffer for a small change. It needs the space to compress one segment.
	ReencodeSpareBytes = segmentBytesMax + 4<<10
	// segmentBytesMax limits the part of a value in one segment. Up to this size, S2 needs only two
	// bytes for an offset. segmentBytesMin keeps repeated changes from fragmenting a value.
	segmentBytesMax = 64 << 10
	segmentBytesMin = 16 << 10
	// paddingReserveBytes is the padding of a changed segment that could not keep its stored length.
	paddingReserveBytes = 128

	// savingsDivisor sets the minimum saving, one eighth of the value, that justifies decompressing
	// it on every read.
	savingsDivisor = 8
	// blockBytesMax is the maximum decompressed size of a zstd block (RFC 8878, section 3.1.1.2.4),
	// and blockStoredBytesMin its minimum stored size.
	blockBytesMax       = 128 << 10
	blockStoredBytesMin = 4
	// fastExpansionMax is an upper bound on the output per byte of an S2 block: five bytes can
	// encode a repeat of just over 2^24 bytes.
	fastExpansionMax = 4 << 20
	// windowBytes is the window size of the encoder without a dictionary. It limits the encoder's
	// memory to about twice that.
	windowBytes = 1 << 20
	// dictionaryWindowBytes covers a dictionary and a value of DictionaryValueBytesMax.
	dictionaryWindowBytes = 128 << 10
	// frameBufferBytesMax limits the scratch buffer that a decoder keeps between values.
	frameBufferBytesMax = 64 << 10
	// decodeSlackBytes is how far the decoder's fast loop may write past the end of the value.
	decodeSlackBytes = 16

	// encodeOverheadBytes is the space that the encoder may need beyond the value's length, for the
	// frame and block headers.
	encodeOverheadBytes = 32

	// encoderLevel is the zstd compression level. With a dictionary, the fastest level is not only
	// faster: it also gave smaller output in measurements, with a third of the memory.
	encoderLevel = zstd.SpeedFastest
)
