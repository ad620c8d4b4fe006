package bundle

import (
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// ApplySegment merges a time series segment from another replica. It otherwise behaves like
// ApplyCounters.
func (s *Store) ApplySegment(tx *storage.WriteTx, data []byte) (changed bool, err error) {
	r, err := decodeRemoteRow("time series", data, seriesrow.SegmentProblem)
	if err != nil {
		return false, err
	}
	segment, err := timeseries.Open(r.Field(seriesrow.FieldData))
	if err != nil {
		return false, err
	}
	return s.applySeries(tx, &r, s.series.ApplySegment, SeriesRange{From: segment.Start(), To: segment.End()}, changes.Put)
}

// ApplyDeletedRange applies a time series range that another replica has deleted. Entries written
// to the range after that delete are kept. It otherwise behaves like ApplyCounters.
func (s *Store) ApplyDeletedRange(tx *storage.WriteTx, data []byte) (changed bool, err error) {
	r, err := decodeRemoteRow("deleted ranges", data, seriesrow.DeletedRangeProblem)
	if err != nil {
		return false, err
	}
	from, to, err := seriesrow.DecodeRange(r.Field(seriesrow.FieldFrom), r.Field(seriesrow.FieldTo))
	if err != nil {
		return false, err
	}
	return s.applySeries(tx, &r, s.series.ApplyDeletedRange, SeriesRange{From: from, To: to}, changes.Delete)
}

// applySeries merges the segment or deleted range r by calling apply. If that changes the series,
// it updates the document's list of time series as needed, and records a change event of the given
// type for timeRange.
func (s *Store) applySeries(
	tx *storage.WriteTx, r *row.Row, apply func(*storage.WriteTx, *table.Row, string) (seriesstore.WriteResult, error),
	timeRange SeriesRange, event changes.EventType,
) (changed bool, err error) {
	id, name, _ := seriesrow.SplitSeriesKey(r.Field(seriesrow.FieldSeriesKey))
	doc, exists, err := s.getUnconflicted(tx, id)
	if err != nil {
		return false, err
	}
	doc.Data = nil // Data points into a page, which the first write invalidates
	out, err := apply(tx, r, string(foldID(doc.Collection)))
	if err != nil || !out.Changed {
		return false, err
	}
	if out.Created || out.Removed {
		if err := s.syncSeriesList(tx, id, name, !out.Created); err != nil {
			return false, err
		}
	}
	if !exists {
		return true, nil
	}
	s.MarkCollectionTouched(doc.Collection)
	if !isExpiredRange(r) { // Retention causes no event on the replica that applies the policy either.
		s.RecordChange(seriesEvent(&doc, out, event, timeRange))
	}
	return true, nil
}
