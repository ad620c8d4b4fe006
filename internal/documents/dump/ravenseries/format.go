package ravenseries

import (
	"encoding/binary"
	"math"

	"github.com/pierrec/lz4/v4"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// Offsets in the header of a segment.
const (
	lastTimeOffset   = 0
	entryCountOffset = 8
	tagBytesOffset   = 10
	lastTagOffset    = 12
	valueCountOffset = 13
	headerBytes      = 16
)

// Offsets in the summary of one column, which begins with five doubles.
const (
	liveCountOffset = 40
	summaryBytes    = 48
)

// Offsets in the header of the bit stream.
const (
	tailBitsOffset      = 0
	packedBytesOffset   = 4
	unpackedBytesOffset = 6
	streamHeaderBytes   = 8
)

// noTag is the tag number of an entry without a tag.
const noTag = 255

// The messages contain no numbers, so that a report can count the segments with the same error.
var (
	errLayout  = fault.Errorf(fault.Invalid, "the layout is unknown")
	errTags    = fault.Errorf(fault.Invalid, "the tags cannot be read")
	errSummary = fault.Errorf(fault.Invalid, "the entries do not match the segment's summary")
)

// Decode returns the entries of a segment in time order, including the deleted (Dead) entries. The
// times in the segment are relative to baseline. The result does not point into segment.
func Decode(segment []byte, baseline timeseries.Instant) ([]timeseries.Entry, error) {
	if len(segment) < headerBytes {
		return nil, errLayout
	}
	valueCount := int(segment[valueCountOffset])
	tagsStart := headerBytes + valueCount*summaryBytes
	tagsEnd := tagsStart + uint16At(segment, tagBytesOffset)
	if valueCount > timeseries.ValuesMax || tagsEnd+streamHeaderBytes > len(segment) {
		return nil, errLayout
	}
	tags, err := decodeTags(segment[tagsStart:tagsEnd])
	if err != nil {
		return nil, err
	}
	bits, err := unpackBits(segment[tagsEnd:])
	if err != nil {
		return nil, err
	}
	d := entryDecoder{bits: bits, columns: make([]column, valueCount), tags: tags, tag: noTag}
	entries, err := d.decodeAll(uint16At(segment, entryCountOffset), baseline)
	if err != nil {
		return nil, err
	}
	if d.offset != int64(binary.LittleEndian.Uint32(segment[lastTimeOffset:])) {
		return nil, errSummary
	}
	if d.tag != noTag && d.tag != int(segment[lastTagOffset]) {
		return nil, errSummary
	}
	for i := range valueCount {
		if !matchesSummary(entries, i, segment[headerBytes+i*summaryBytes:]) {
			return nil, errSummary
		}
	}
	return entries, nil
}

func uint16At(b []byte, offset int) int { return int(binary.LittleEndian.Uint16(b[offset:])) }

// decodeTags decodes the tag table: a record for each tag, the size of each record, and the number
// of tags. A record holds the length of the tag, its text, and a trailer that is not needed.
func decodeTags(b []byte) ([]string, error) {
	if len(b) == 0 {
		return nil, errTags
	}
	sizesStart := len(b) - 1 - int(b[len(b)-1])
	if sizesStart < 0 {
		return nil, errTags
	}
	var tags []string
	records := b[:sizesStart]
	for _, size := range b[sizesStart : len(b)-1] {
		if int(size) > len(records) {
			return nil, errTags
		}
		length, n := binary.Uvarint(records[:size])
		if n <= 0 || length >= uint64(int(size)-n) {
			return nil, errTags
		}
		tags = append(tags, string(records[n:n+int(length)]))
		records = records[size:]
	}
	if len(records) > 0 {
		return nil, errTags
	}
	return tags, nil
}

// unpackBits joins the two parts of the bit stream: an LZ4 block, and the uncompressed tail.
func unpackBits(b []byte) (bitReader, error) {
	tailBits := int64(binary.LittleEndian.Uint32(b[tailBitsOffset:]))
	tailStart := streamHeaderBytes + uint16At(b, packedBytesOffset)
	if tailBits > 8*int64(len(b)-tailStart) {
		return bitReader{}, errLayout
	}
	data := make([]byte, uint16At(b, unpackedBytesOffset))
	if n, err := lz4.UncompressBlock(b[streamHeaderBytes:tailStart], data); err != nil || n != len(data) {
		return bitReader{}, errLayout
	}
	return bitReader{data: append(data, b[tailStart:]...), end: 8*len(data) + int(tailBits)}, nil
}

// matchesSummary reports whether column i of the live entries has the first, last, largest and
// smallest value, the sum and the count that summary gives.
//
// It is not known whether a summary includes values that are NaN, so both ways are accepted.
func matchesSummary(entries []timeseries.Entry, i int, summary []byte) bool {
	var first, last, sum float64
	var count, nanCount uint32
	largest, smallest := math.Inf(-1), math.Inf(1)
	for _, e := range entries {
		if e.Dead {
			continue
		}
		if math.IsNaN(e.Values[i]) {
			nanCount++
			continue
		}
		last = e.Values[i]
		if count == 0 {
			first = last
		}
		largest, smallest = max(largest, last), min(smallest, last)
		sum += last
		count++
	}
	if want := binary.LittleEndian.Uint32(summary[liveCountOffset:]); want != count && want != count+nanCount {
		return false
	}
	if count == 0 {
		return true
	}
	for j, got := range []float64{first, last, largest, smallest, sum} {
		want := math.Float64frombits(binary.LittleEndian.Uint64(summary[8*j:]))
		isExpectedNaN := math.IsNaN(want) && (nanCount > 0 || math.IsNaN(got))
		if got != want && !isExpectedNaN {
			return false
		}
	}
	return true
}
