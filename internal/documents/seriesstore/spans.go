package seriesstore

import (
	"iter"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// ChangedSpan is a changed segment, together with the inclusive time range from the end of the
// previous segment to the start of the next. The range of a series' first segment starts at
// InstantMin, and the range of its last segment ends at InstantMax.
type ChangedSpan struct {
	SegmentInfo
	From, To timeseries.Instant
}

// SpansSince is like Since, but also yields the time range around each segment. Outside of these
// ranges, a series that still exists has the same entries as it had at the given etag, even if some
// entries were removed without a deleted range.
func (s *Store) SpansSince(tx storage.Tx, after int64) iter.Seq2[ChangedSpan, error] {
	return func(yield func(ChangedSpan, error) bool) {
		for info, err := range s.Since(tx, after) {
			span := ChangedSpan{SegmentInfo: info, From: timeseries.InstantMin, To: timeseries.InstantMax}
			if err == nil {
				err = s.narrowSpan(tx, &span)
			}
			if !yield(span, err) || err != nil {
				return
			}
		}
	}
}

// narrowSpan sets the bounds of span to the end of the previous segment and the start of the next,
// if these exist.
func (s *Store) narrowSpan(tx storage.Tx, span *ChangedSpan) error {
	segments := segmentSource{store: s, tx: tx, seriesKey: seriesrow.AppendSeriesKey(nil, []byte(span.Document), span.Name)}
	key, data, err := segments.Before(span.Key)
	if err != nil {
		return err
	}
	if data != nil {
		before, err := timeseries.Open(data)
		if err != nil {
			return err
		}
		span.From = min(max(key.At, before.End()), span.Key.At)
	}
	if key, data, err = segments.After(span.Key); data != nil {
		span.To = key.At
	}
	return err
}
