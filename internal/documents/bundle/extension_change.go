package bundle

import (
	"bytes"
	"iter"

	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/counter/countrow"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// The methods in this file read changes of the kinds Counters, TimeSeries and DeletedRanges.

// DocumentAndSeries returns the document ID and the name of the time series that the change belongs
// to, both in lower case. series is empty for counters.
func (c *Change) DocumentAndSeries() (id, series string) {
	if c.Kind == Counters {
		return string(bytes.TrimSuffix(c.Row.Field(countrow.FieldDocument), []byte{0})), ""
	}
	id, series, _ = seriesrow.SplitSeriesKey(c.Row.Field(seriesrow.FieldSeriesKey))
	return id, series
}

// IsExpiredRange reports whether the change is a range that a retention policy has removed from a
// time series. Such a change concerns only the replicas of this database, because other databases
// have their own policies.
func (c *Change) IsExpiredRange() bool { return c.Kind == DeletedRanges && isExpiredRange(&c.Row) }

func isExpiredRange(r *row.Row) bool {
	return r.Kind() == seriesrow.DeletedRangeKind && seriesrow.IsExpired(r.Field(seriesrow.FieldTo))
}

// Span returns the first and the last timestamp of a segment or a deleted range.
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

// CountersInChange yields all counters in the counter group that c holds, including deleted and
// unchanged ones. The sequence ends at the first error.
func (s *Store) CountersInChange(c *Change) iter.Seq2[counter.Counter, error] {
	return s.counters.CountersInRow(&c.Row)
}

// StoredSeries returns a view of a time series and its name in the stored casing, and reports
// whether the series exists. Unlike Series, it does not require the document to exist, so it also
// finds the series of a document in conflict.
func (s *Store) StoredSeries(tx storage.Tx, id, name string) (view timeseries.View, storedName string, ok bool, err error) {
	key := foldID(id)
	r, ok, err := s.series.Record(tx, key, name)
	return s.series.View(tx, key, name), r.Name, ok, err
}

// SeriesWrittenBefore reports whether a time series has a segment that was last written before the
// given etag.
func (s *Store) SeriesWrittenBefore(tx storage.Tx, id, name string, etag int64) (bool, error) {
	return s.series.HasSegmentWrittenBefore(tx, foldID(id), name, etag)
}
