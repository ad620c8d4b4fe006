package bundle

import (
	"iter"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// Series returns a view of a time series, which may be a rollup series, and its record: a summary
// with its name, number of entries and time range. It returns false if the series or the document
// does not exist.
func (s *Store) Series(tx storage.Tx, id, name string) (timeseries.View, seriesstore.Record, bool, error) {
	key := foldID(id)
	r, ok, err := s.series.Record(tx, key, name)
	if ok {
		ok, err = s.Exists(tx, key)
	}
	if err != nil || !ok {
		return timeseries.View{}, r, false, err
	}
	return s.series.View(tx, key, name), r, true, nil
}

// SeriesRecords yields the records of a document's time series, sorted by name. It yields nothing
// if the document does not exist. The sequence ends at the first error.
func (s *Store) SeriesRecords(tx storage.Tx, id string) iter.Seq2[seriesstore.Record, error] {
	key := foldID(id)
	return ifDocumentExists(s, tx, key, s.series.Records(tx, key))
}

// ifDocumentExists yields the extensions in items if their document exists, and hides them
// otherwise.
func ifDocumentExists[T any](s *Store, tx storage.Tx, key []byte, items iter.Seq2[T, error]) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		exists := false
		for item, err := range items {
			if !exists && err == nil {
				if exists, err = s.Exists(tx, key); !exists && err == nil {
					return
				}
			}
			if !yield(item, err) || err != nil {
				return
			}
		}
	}
}

// SegmentsSince yields the segments, of all time series, that were written after the given etag;
// see seriesstore.Store.Since. A segment is a row with consecutive entries of one series.
func (s *Store) SegmentsSince(tx storage.Tx, after int64) iter.Seq2[seriesstore.SegmentInfo, error] {
	return s.series.Since(tx, after)
}

// SpansSince yields the time ranges that may have changed after the given etag; see
// seriesstore.Store.SpansSince.
func (s *Store) SpansSince(tx storage.Tx, after int64) iter.Seq2[seriesstore.ChangedSpan, error] {
	return s.series.SpansSince(tx, after)
}

// DeletedRanges yields the time series ranges that were deleted after etag, oldest first. The
// sequence ends at the first error.
func (s *Store) DeletedRanges(tx storage.Tx, etag int64) iter.Seq2[seriesstore.DeletedRange, error] {
	return s.series.DeletedRanges(tx, etag)
}

// SeriesStats returns the totals of all time series.
func (s *Store) SeriesStats(tx storage.Tx) seriesstore.Stats { return s.series.Stats(tx) }

// seriesSnapshot returns the summary of a document's time series that a revision stores: a JSON
// object with the number of entries and the first and last timestamp of each series, by name.
func (s *Store) seriesSnapshot(tx storage.Tx, key []byte) ([]byte, error) {
	list := []byte{}
	for r, err := range s.series.Records(tx, key) {
		if err != nil {
			return nil, err
		}
		list = append(list, ',')
		list = append(jsondoc.AppendString(list, r.Name), `:{"Count":`...)
		list = strconv.AppendInt(list, int64(r.Entries), 10)
		list = r.Start.Append(append(list, `,"Start":"`...))
		list = r.End.Append(append(list, `","End":"`...))
		list = append(list, `"}`...)
	}
	if len(list) == 0 {
		return []byte(`{}`), nil
	}
	list[0] = '{'
	return append(list, '}'), nil
}
