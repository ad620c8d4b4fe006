package seriesstore

import (
	"bytes"
	"encoding/binary"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// View returns a view of a series. A missing series has no entries. The view reads from pages of
// tx, and is valid as long as they are.
func (s *Store) View(tx storage.Tx, document []byte, name string) timeseries.View {
	return timeseries.NewView(&segmentSource{store: s, tx: tx, seriesKey: seriesrow.AppendSeriesKey(nil, document, name)},
		timeseries.KindOf(name))
}

// RowVersion is the etag and the change vector of a segment or a deleted range. Vector points into
// a page.
type RowVersion struct {
	Etag   int64
	Vector []byte
}

// RowVersions yields the versions of all segments and deleted ranges of the document with the given
// lowercase ID. The sequence stops at the first error.
func (s *Store) RowVersions(tx storage.Tx, document []byte) iter.Seq2[RowVersion, error] {
	return func(yield func(RowVersion, error) bool) {
		prefix := seriesrow.AppendDocumentPrefix(nil, document)
		for _, t := range [...]struct {
			table        *table.Table
			etag, vector int
		}{
			{s.segments, seriesrow.FieldEtag, seriesrow.FieldVector},
			{s.deletedRanges, seriesrow.FieldDeletedEtag, seriesrow.FieldDeletedVector},
		} {
			for row, err := range t.table.AscendPrefix(tx, "", prefix) {
				if err != nil {
					yield(RowVersion{}, err)
					return
				}
				etag := int64(binary.BigEndian.Uint64(row.Field(t.etag)))
				if !yield(RowVersion{Etag: etag, Vector: row.Field(t.vector)}, nil) {
					return
				}
			}
		}
	}
}

// DeletedRange is a time range of a series in which all entries were deleted. Both ends are
// inclusive.
type DeletedRange struct {
	Document, Name string // in lowercase
	Etag           int64
	From, To       timeseries.Instant
}

// DeletedRanges yields the ranges that were deleted after etag, oldest first. It omits the ranges
// that retention has removed. The sequence stops at the first error.
func (s *Store) DeletedRanges(tx storage.Tx, etag int64) iter.Seq2[DeletedRange, error] {
	return func(yield func(DeletedRange, error) bool) {
		for row, err := range s.deletedRanges.Ascend(tx, etagIndex, encodeEtag(etag+1)) {
			if err == nil && seriesrow.IsExpired(row.Field(seriesrow.FieldTo)) {
				continue
			}
			var r DeletedRange
			if err == nil {
				var deleted span
				deleted, err = decodeDeletedSpan(&row)
				r.From, r.To = deleted.from, deleted.to
			}
			if err == nil {
				r.Document, r.Name, _ = seriesrow.SplitSeriesKey(row.Field(seriesrow.FieldSeriesKey))
				r.Etag = int64(binary.BigEndian.Uint64(row.Field(seriesrow.FieldDeletedEtag)))
			}
			if !yield(r, err) || err != nil {
				return
			}
		}
	}
}

// CountDeletedRanges counts the ranges that were deleted after an etag, without reading them.
func (s *Store) CountDeletedRanges(tx storage.Tx, after int64) (int64, error) {
	return s.deletedRanges.CountFrom(tx, etagIndex, uint64(after)+1)
}

// HasAny reports whether the database has any time series. It takes constant time.
func (s *Store) HasAny(tx storage.Tx) bool { return s.segments.Count(tx) > 0 }

// Stats holds row counts across all series.
type Stats struct {
	Segments, DeletedRanges int64
}

// Stats returns the row counts without reading any rows.
func (s *Store) Stats(tx storage.Tx) Stats {
	return Stats{Segments: int64(s.segments.Count(tx)), DeletedRanges: int64(s.deletedRanges.Count(tx))}
}

// SegmentInfo identifies a segment and its last write.
type SegmentInfo struct {
	Document string // lowercase ID
	Name     string // lowercase name of the series
	Key      timeseries.Key
	Etag     int64
}

// Since yields the segments that were written after an etag, oldest first. A removed segment is not
// yielded, but one of its neighbors is, unless the entire series was removed. The sequence stops at
// the first error.
func (s *Store) Since(tx storage.Tx, after int64) iter.Seq2[SegmentInfo, error] {
	return func(yield func(SegmentInfo, error) bool) {
		for row, err := range s.segments.Ascend(tx, etagIndex, encodeEtag(after+1)) {
			var info SegmentInfo
			if err == nil {
				info, err = decodeSegmentInfo(&row)
			}
			if !yield(info, err) || err != nil {
				return
			}
		}
	}
}

// HasSegmentWrittenBefore reports whether a series has a segment that was last written before an
// etag.
func (s *Store) HasSegmentWrittenBefore(tx storage.Tx, document []byte, name string, etag int64) (bool, error) {
	for row, err := range s.segments.AscendPrefix(tx, "", seriesrow.AppendSeriesKey(nil, document, name)) {
		var info SegmentInfo
		if err == nil {
			info, err = decodeSegmentInfo(&row)
		}
		if err != nil || info.Etag < etag {
			return err == nil, err
		}
	}
	return false, nil
}

// SegmentRows returns the undecoded rows of the segments that were written after an etag, in etag
// order.
func (s *Store) SegmentRows(tx storage.Tx, after int64) (table.Sequence, error) {
	return s.segments.Sequence(tx, etagIndex, uint64(after)+1)
}

// DeletedRangeRows is like SegmentRows, for deleted ranges.
func (s *Store) DeletedRangeRows(tx storage.Tx, after int64) (table.Sequence, error) {
	return s.deletedRanges.Sequence(tx, etagIndex, uint64(after)+1)
}

func decodeSegmentInfo(row *table.Row) (info SegmentInfo, err error) {
	seriesKey, ok := row.Field(seriesrow.FieldSeriesKey), false
	if info.Document, info.Name, ok = seriesrow.SplitSeriesKey(seriesKey); !ok {
		return info, &CorruptError{Where: segmentsTable, SeriesKey: string(seriesKey), Reason: "invalid series key"}
	}
	info.Etag = int64(binary.BigEndian.Uint64(row.Field(seriesrow.FieldEtag)))
	info.Key, err = timeseries.DecodeKey(row.Field(seriesrow.FieldKey))
	return info, err
}

// segmentSource is a timeseries.Source for the segments of one series.
type segmentSource struct {
	store     *Store
	tx        storage.Tx
	seriesKey []byte
	key       []byte // scratch buffer for a primary key
}

func (s *segmentSource) rowKey(key timeseries.Key) []byte {
	s.key = timeseries.AppendKey(append(s.key[:0], s.seriesKey...), key)
	return s.key
}

// AtOrBefore returns the last segment whose key is at most key.
func (s *segmentSource) AtOrBefore(key timeseries.Key) (timeseries.Key, []byte, error) {
	row, ok, err := s.store.segments.LastUpTo(s.tx, s.seriesKey, s.rowKey(key))
	if !ok {
		return timeseries.Key{}, nil, err
	}
	return s.decodeRow(&row, nil)
}

// Before returns the last segment whose key is less than key.
func (s *segmentSource) Before(key timeseries.Key) (timeseries.Key, []byte, error) {
	from := s.rowKey(key)
	for row, err := range s.store.segments.Descend(s.tx, "", from) {
		if err == nil && bytes.Equal(row.Field(seriesrow.FieldKey), from[len(s.seriesKey):]) &&
			bytes.Equal(row.Field(seriesrow.FieldSeriesKey), s.seriesKey) {
			continue
		}
		return s.decodeRow(&row, err)
	}
	return timeseries.Key{}, nil, nil
}

// After returns the first segment whose key is greater than key.
func (s *segmentSource) After(key timeseries.Key) (timeseries.Key, []byte, error) {
	s.key = append(s.rowKey(key), 0) // the smallest possible key after key
	row, ok, err := s.store.segments.FirstFrom(s.tx, s.seriesKey, s.key)
	if !ok {
		return timeseries.Key{}, nil, err
	}
	return s.decodeRow(&row, nil)
}

// decodeRow returns the segment in row, or no segment if the row belongs to another series.
func (s *segmentSource) decodeRow(row *table.Row, err error) (timeseries.Key, []byte, error) {
	if err != nil || !bytes.Equal(row.Field(seriesrow.FieldSeriesKey), s.seriesKey) {
		return timeseries.Key{}, nil, err
	}
	key, err := timeseries.DecodeKey(row.Field(seriesrow.FieldKey))
	return key, row.Field(seriesrow.FieldData), err
}
