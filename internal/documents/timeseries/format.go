package timeseries

import (
	"encoding/binary"
	"math"
)

// A segment consists of a header, a summary block for each column, the tags, and a bit stream.
// Column i consists of value i of every entry that has such a value. Numbers are little-endian. See
// also docs/internals/format/timeseries.md. The tables give the offset and size of each field in
// bytes.
//
//	 0  1  version: 1, or 2 if any entry has a round above 0
//	 1  1  columns: the largest number of values in an entry, 0 to 32
//	 2  2  number of entries, including dead ones; at least 1
//	 4  2  number of live entries
//	 6  8  start: time of the first entry, in milliseconds since 1970
//	14  4  span: milliseconds from the first entry to the last
//	18  4  step: milliseconds between the last two entries; 0 with one entry
//	22  1  number of values in the last entry; 0 if it is dead
//	23  1  tag of the last entry: 1-based index in the tag list, or 0 for none
//	24  1  number of tags
//	25  2  length of the stream in bits
//	27  4  version 2 only: round of the last entry
//	31  4  version 2 only: highest round
//
// Each column block summarizes the live entries. It also holds the column's latest window, so that
// a Builder can append without decoding the stream. A window is the range of bits that the stream
// stores of the XOR of two consecutive values; the other bits of the XOR are zero.
//
//	 0  8  first value
//	 8  8  last value
//	16  8  minimum; NaN only if all values are
//	24  8  maximum; NaN only if all values are
//	32  8  sum
//	40  2  number of values
//	42  1  window: leading zero bits
//	43  1  window: width in bits; 0 if there is no window yet
//
// Each tag is a length byte followed by its bytes. The stream comes last, padded with zero bits.
//
// For each entry the stream holds a shape (the number of values and the tag), a time and the
// values, each relative to the previous entry. An entry's step is the number of milliseconds since
// the previous entry. It is unrelated to a decimal step, which is a difference between two values
// (see decimal.go). Before the first entry, the time is start, the step is 0, the shape has no
// values and no tag, the round is 0, and each column's previous value is its first value.
//
//	shape   0                  same as the previous entry
//	        1 vvvvvv ttttttt   number of values (0 means dead), tag
//	        1 111111 rrrrrrr   version 2 only: the round from here on; if r is 127, the round
//	                           follows in 32 bits. The actual shape comes next.
//	time    the difference between this step and the previous one, in two's complement
//	        0                  no difference
//	        10                 7 bits follow
//	        110                12 bits follow
//	        1110               20 bits follow
//	        1111               32 bits follow
//	value   the XOR with the column's previous value, or a decimal step
//	        0                  same value
//	        10                 the XOR bits within the current window follow
//	        110 lllll wwwwww   a new window (leading zero bits, width minus one), then its bits
//	        111 dd cc          a number of units to add follows, in two's complement of 5, 8, 12
//	                           or 18 bits according to c. A unit is 1, 1/10, 1/100 or 1/1000
//	                           according to d, and the previous value is first rounded to units.
const (
	segmentVersion = 1
	roundsVersion  = 2 // the segment has entries with a round above 0

	versionOff    = 0
	columnsOff    = 1
	entriesOff    = 2
	liveOff       = 4
	startOff      = 6
	spanOff       = 14
	stepOff       = 18
	lastValuesOff = 22
	lastTagOff    = 23
	tagsOff       = 24
	bitsOff       = 25
	headerBytes   = 27

	lastRoundOff      = 27
	maxRoundOff       = 31
	roundsHeaderBytes = 35 // header size in version 2

	firstOff    = 0
	lastOff     = 8
	minOff      = 16
	maxOff      = 24
	sumOff      = 32
	countOff    = 40
	leadingOff  = 42
	widthOff    = 43
	columnBytes = 44

	shapeValuesBits = 6
	shapeTagBits    = 7
	shapeBits       = 1 + shapeValuesBits + shapeTagBits

	// roundCode is an escape code in the values field of a shape, which is otherwise at most
	// ValuesMax. It means that the tag field holds a round.
	roundCode = 1<<shapeValuesBits - 1
	// longRound, as the round in the tag field, means that the actual round follows in 32 bits.
	longRound    = 1<<shapeTagBits - 1
	roundBitsMax = shapeBits + 32

	leadingBits   = 5
	widthBits     = 6
	newWindowBits = leadingBits + widthBits
	// valueBitsMax is the size of the largest value: the prefix 110, a new window, and 64 bits.
	valueBitsMax  = 3 + newWindowBits + 64
	decimalsBits  = 2
	unitClassBits = 2
	// timeBitsMax is the size of the largest time: the prefix 1111 and 32 bits.
	timeBitsMax = 4 + 32

	// entryBitsMin is the size of the smallest entry: a dead one with the same shape and step as
	// the previous entry.
	entryBitsMin = 2
)

// timeBits are the widths in bits for the difference between two time steps. A prefix with i+1 one
// bits selects timeBits[i]. The milliseconds of clock jitter fit into 7 bits, network jitter into
// 12, and a gap of a few minutes into 20.
var timeBits = [4]int{7, 12, 20, 32}

// unitBits are the widths in bits for the number of units in a decimal step. They hold any number
// of one, two, three and five decimal digits, respectively.
var unitBits = [1 << unitClassBits]int{5, 8, 12, 18}

// header is the decoded header of a segment. The table at the top of this file describes its
// fields. In particular, lastValueCount is the number of values in the last entry, and lastTag is
// the 1-based index of that entry's tag.
type header struct {
	columnCount, entries, live int
	start                      Instant
	span, step                 int64
	lastValueCount, lastTag    int
	tagCount, streamBits       int
	hasRounds                  bool // the segment has version 2
	lastRound, maxRound        uint32
}

// sizeBytes returns the encoded size of the header.
func (h header) sizeBytes() int {
	if h.hasRounds {
		return roundsHeaderBytes
	}
	return headerBytes
}

func (h header) end() Instant { return h.start + Instant(h.span) }

func appendHeader(dst []byte, h header) []byte {
	version := byte(segmentVersion)
	if h.hasRounds {
		version = roundsVersion
	}
	dst = append(dst, version, byte(h.columnCount))
	dst = binary.LittleEndian.AppendUint16(dst, uint16(h.entries))
	dst = binary.LittleEndian.AppendUint16(dst, uint16(h.live))
	dst = binary.LittleEndian.AppendUint64(dst, uint64(h.start))
	dst = binary.LittleEndian.AppendUint32(dst, uint32(h.span))
	dst = binary.LittleEndian.AppendUint32(dst, uint32(h.step))
	dst = append(dst, byte(h.lastValueCount), byte(h.lastTag), byte(h.tagCount))
	dst = binary.LittleEndian.AppendUint16(dst, uint16(h.streamBits))
	if h.hasRounds {
		dst = binary.LittleEndian.AppendUint32(dst, h.lastRound)
		dst = binary.LittleEndian.AppendUint32(dst, h.maxRound)
	}
	return dst
}

// decodeHeader decodes the header at the start of src, and checks the ranges of its fields. The
// error is a *CorruptError.
func decodeHeader(src []byte) (header, error) {
	if len(src) < headerBytes || len(src) > SegmentBytesMax {
		return header{}, &CorruptError{Reason: "invalid segment length"}
	}
	h := header{
		columnCount: int(src[columnsOff]),
		entries:     int(binary.LittleEndian.Uint16(src[entriesOff:])), live: int(binary.LittleEndian.Uint16(src[liveOff:])),
		start: Instant(binary.LittleEndian.Uint64(src[startOff:])),
		span:  int64(binary.LittleEndian.Uint32(src[spanOff:])), step: int64(binary.LittleEndian.Uint32(src[stepOff:])),
		lastValueCount: int(src[lastValuesOff]), lastTag: int(src[lastTagOff]),
		tagCount: int(src[tagsOff]), streamBits: int(binary.LittleEndian.Uint16(src[bitsOff:])),
		hasRounds: src[versionOff] == roundsVersion,
	}
	if h.hasRounds {
		if len(src) < roundsHeaderBytes {
			return header{}, &CorruptError{Reason: "invalid segment length"}
		}
		h.lastRound, h.maxRound = binary.LittleEndian.Uint32(src[lastRoundOff:]), binary.LittleEndian.Uint32(src[maxRoundOff:])
	}
	switch {
	case src[versionOff] != segmentVersion && !h.hasRounds:
		return header{}, &CorruptError{Off: versionOff, Reason: "unknown version"}
	case h.lastRound > h.maxRound || h.hasRounds && h.maxRound == 0:
		return header{}, &CorruptError{Off: lastRoundOff, Reason: "rounds"}
	case h.columnCount > ValuesMax || h.columnCount == 0 && h.live > 0:
		return header{}, &CorruptError{Off: columnsOff, Reason: "invalid number of columns"}
	case h.entries == 0 || h.entries > EntriesMax || h.entries*entryBitsMin > h.streamBits:
		return header{}, &CorruptError{Off: entriesOff, Reason: "invalid number of entries"}
	case h.live > h.entries:
		return header{}, &CorruptError{Off: liveOff, Reason: "more live entries than entries"}
	case !h.start.inRange():
		return header{}, &CorruptError{Off: startOff, Reason: "start outside the years 1 to 9999"}
	case h.span > SpanMax || !h.end().inRange():
		return header{}, &CorruptError{Off: spanOff, Reason: "span"}
	case h.step > h.span:
		return header{}, &CorruptError{Off: stepOff, Reason: "step longer than the span"}
	case h.tagCount > TagsMax:
		return header{}, &CorruptError{Off: tagsOff, Reason: "invalid number of tags"}
	case h.lastValueCount > h.columnCount:
		return header{}, &CorruptError{Off: lastValuesOff, Reason: "last entry with more values than columns"}
	case h.lastTag > h.tagCount:
		return header{}, &CorruptError{Off: lastTagOff, Reason: "last entry with an unknown tag"}
	}
	return h, nil
}

// window is the range of bits in which consecutive values of a column have differed.
type window struct{ leading, width int }

func appendColumn(dst []byte, c Column, w window) []byte {
	for _, v := range [...]float64{c.First, c.Last, c.Min, c.Max, c.Sum} {
		dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(v))
	}
	dst = binary.LittleEndian.AppendUint16(dst, uint16(c.Count))
	return append(dst, byte(w.leading), byte(w.width))
}

// decodeColumn decodes a column block. src must hold at least columnBytes.
func decodeColumn(src []byte) (Column, window) {
	number := func(off int) float64 { return math.Float64frombits(binary.LittleEndian.Uint64(src[off:])) }
	c := Column{
		First: number(firstOff), Last: number(lastOff), Min: number(minOff), Max: number(maxOff), Sum: number(sumOff),
		Count: int(binary.LittleEndian.Uint16(src[countOff:])),
	}
	return c, window{leading: int(src[leadingOff]), width: int(src[widthOff])}
}
