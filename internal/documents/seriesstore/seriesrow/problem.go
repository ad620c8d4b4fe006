package seriesrow

import (
	"encoding/binary"
	"fmt"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// nameBytesMax limits the lowercase name of a series. The name of a rollup series also includes the
// name of a policy; see timeseries.RollupName. Lowercasing can make a name 50% longer.
const nameBytesMax = 3 * (timeseries.NameBytesMax + timeseries.PolicyNameBytesMax) / 2

// SegmentProblem validates a segment row. It returns the reason why no store could have written the
// row, or "" if the row is valid. It does not verify the checksum.
func SegmentProblem(r *row.Row) string {
	if reason := commonProblem(r, SegmentKind, FieldEtag, FieldVector); reason != "" {
		return reason
	}
	_, name, _ := SplitSeriesKey(r.Field(FieldSeriesKey))
	key, err := timeseries.DecodeKey(r.Field(FieldKey))
	if err != nil {
		return err.Error()
	}
	segment, err := timeseries.Open(r.Field(FieldData))
	if err == nil {
		err = segment.CheckIncoming(timeseries.KindOf(name), key)
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// DeletedRangeProblem is like SegmentProblem, for the row of a deleted range.
func DeletedRangeProblem(r *row.Row) string {
	if reason := commonProblem(r, DeletedRangeKind, FieldDeletedEtag, FieldDeletedVector); reason != "" {
		return reason
	}
	from, to, err := DecodeRange(r.Field(FieldFrom), r.Field(FieldTo))
	if err != nil {
		return err.Error()
	}
	end := r.Field(FieldTo)
	isValidEnd := len(end) == instantBytes || len(end) == instantBytes+roundBytes || IsExpired(end)
	if from > to || len(r.Field(FieldFrom)) != instantBytes || !isValidEnd {
		return "invalid range"
	}
	return ""
}

// commonProblem validates the parts common to both kinds of rows: the row kind, the number of
// fields, the series key, the etag and the change vector. It returns the problem, or "".
func commonProblem(r *row.Row, kind uint8, etagField, vectorField int) string {
	if r.Kind() != kind || r.Fields() != FieldCount {
		return fmt.Sprintf("unexpected row of kind %d with %d fields", r.Kind(), r.Fields())
	}
	seriesKey := r.Field(FieldSeriesKey)
	if reason := docrow.KeyProblem(seriesKey); reason != "" {
		return reason
	}
	if _, name, ok := SplitSeriesKey(seriesKey); !ok || len(name) > nameBytesMax || !utf8.ValidString(name) ||
		timeseries.FoldName(name) != name {
		return "invalid time series name"
	}
	if etag := r.Field(etagField); len(etag) != 8 || int64(binary.BigEndian.Uint64(etag)) <= 0 {
		return fmt.Sprintf("etag %x was never assigned", etag)
	}
	if _, err := changevector.Parse(string(r.Field(vectorField))); err != nil {
		return fmt.Sprintf("invalid change vector: %v", err)
	}
	return ""
}
