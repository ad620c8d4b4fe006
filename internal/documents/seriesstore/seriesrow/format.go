package seriesrow

import (
	"encoding/binary"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/timeseries"
)

// This is the disk format of time series; see also docs/internals/format/timeseries.md. Integers
// are big-endian.
//
// A series key consists of the lowercase document ID, a zero byte, the lowercase series name, and a
// zero byte. Neither IDs nor names contain control characters.
//
// The segments table:
//
//	field  bytes  content
//	    0      …  series key; the primary key is this field and the next
//	    1     8…  key of the segment; see timeseries.AppendKey
//	    2      8  etag
//	    3      …  change vector as text
//	    4      …  the segment
//
// The deleted ranges table:
//
//	field  bytes  content
//	    0      …  series key; the primary key is this field and the next
//	    1      8  etag
//	    2      …  change vector as text
//	    3      8  first deleted time, encoded as in segment keys
//	    4      8  last deleted time; followed by the highest deleted round in 4 bytes, unless that is 0
//
// In an expired range, which retention has removed, field 4 always has the round, and then the
// byte 1.
const (
	SegmentKind      = 20
	DeletedRangeKind = 21

	FieldSeriesKey = 0
	FieldKey       = 1 // this and the next three are the fields of a segment row
	FieldEtag      = 2
	FieldVector    = 3
	FieldData      = 4

	// These are the fields of a deleted range's row, after FieldSeriesKey.
	FieldDeletedEtag   = 1
	FieldDeletedVector = 2
	FieldFrom          = 3
	FieldTo            = 4

	FieldCount = 5 // number of fields in both kinds of rows

	instantBytes = 8
	roundBytes   = 4

	expiredMarker = 1
)

// AppendDocumentPrefix appends the common prefix of the keys of all of a document's series.
func AppendDocumentPrefix(dst, document []byte) []byte { return append(append(dst, document...), 0) }

// AppendSeriesKey appends the key of a series.
func AppendSeriesKey(dst, document []byte, name string) []byte {
	return append(append(AppendDocumentPrefix(dst, document), timeseries.FoldName(name)...), 0)
}

// DecodeRange decodes the first and last time of a deleted range from FieldFrom and FieldTo. A
// round at the end of FieldTo decodes as the tag of a key, and is ignored.
func DecodeRange(from, to []byte) (first, last timeseries.Instant, err error) {
	a, err := timeseries.DecodeKey(from)
	if err != nil {
		return 0, 0, err
	}
	b, err := timeseries.DecodeKey(to)
	return a.At, b.At, err
}

// AppendRangeEnd appends the content of FieldTo: the last time of a deleted range, and the highest
// round that the range deletes.
func AppendRangeEnd(dst []byte, last timeseries.Instant, round uint32) []byte {
	dst = timeseries.AppendKey(dst, timeseries.Key{At: last})
	if round > 0 {
		dst = binary.BigEndian.AppendUint32(dst, round)
	}
	return dst
}

// AppendExpiredRangeEnd is like AppendRangeEnd, for a range that retention has removed.
func AppendExpiredRangeEnd(dst []byte, last timeseries.Instant, round uint32) []byte {
	dst = timeseries.AppendKey(dst, timeseries.Key{At: last})
	return append(binary.BigEndian.AppendUint32(dst, round), expiredMarker)
}

// IsExpired reports whether FieldTo belongs to a range that retention has removed.
func IsExpired(to []byte) bool {
	return len(to) == instantBytes+roundBytes+1 && to[len(to)-1] == expiredMarker
}

// DecodeRound decodes the round of a deleted range from FieldTo.
func DecodeRound(to []byte) uint32 {
	if len(to) < instantBytes+roundBytes {
		return 0
	}
	return binary.BigEndian.Uint32(to[instantBytes:])
}

// SplitSeriesKey splits a series key into its parts. ok is false if the key is malformed.
func SplitSeriesKey(seriesKey []byte) (document, name string, ok bool) {
	document, rest, ok := strings.Cut(string(seriesKey), "\x00")
	name, trailing, terminated := strings.Cut(rest, "\x00")
	return document, name, ok && terminated && trailing == "" && document != "" && name != ""
}
