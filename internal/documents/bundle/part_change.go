package bundle

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// These read changes of the kinds Counters, TimeSeries and DeletedRanges.

// Owner returns the id of the document, and the name of the time series, both in lower case.
func (c *Change) Owner() (id, series string) {
	if c.Kind == Counters {
		return string(bytes.TrimSuffix(c.Row.Field(countrow.FieldDocument), []byte{0})), ""
	}
	id, series, _ = seriesrow.SplitPlace(c.Row.Field(seriesrow.FieldPlace))
	return id, series
}

// Span returns the first and the last time of a segment, or of a deleted range.
func (c *Change) Span() (from, to timeseries.Instant, err error) {
	if c.Kind == DeletedRanges {
		return seriesrow.DecodeRange(c.Row.Field(seriesrow.FieldFrom), c.Row.Field(seriesrow.FieldTo))
	}
	segment, err := timeseries.Open(c.Row.Field(seriesrow.FieldData))
	if err != nil {
		return 0, 0, err
	}
	return segment.Start(), segment.End(), nil
}

// CountersOfChange yields the counters of a group, also those that were deleted. The sequence ends at its first error.
func (s *Store) CountersOfChange(c *Change) iter.Seq2[counter.Counter, error] {
	return s.counters.OfRow(&c.Row)
}

// StoredSeries is Series, also for a document that is not there: one in conflict keeps its series.
func (s *Store) StoredSeries(tx storage.Tx, id, name string) (view timeseries.View, spelled string, ok bool, err error) {
	key := foldedID(id)
	r, ok, err := s.series.Record(tx, key, name)
	return s.series.View(tx, key, name), r.Name, ok, err
}

// SeriesWrittenBefore tells whether a series has a segment that was last written before an etag.
func (s *Store) SeriesWrittenBefore(tx storage.Tx, id, name string, etag int64) (bool, error) {
	return s.series.WrittenBefore(tx, foldedID(id), name, etag)
}
