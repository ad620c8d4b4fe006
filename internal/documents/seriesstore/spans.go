package seriesstore

import (
	"iter"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// ChangedSpan is a segment with the time, both ends included, from the segment before it to the one behind it. That of the first one begins at InstantMin.
type ChangedSpan struct {
	Written
	From, To timeseries.Instant
}

// SpansSince is Since with those times. Outside of them a series that is there has the entries that it had at the etag, also where some went without a deleted range.
func (s *Store) SpansSince(tx storage.Tx, after int64) iter.Seq2[ChangedSpan, error] {
	return func(yield func(ChangedSpan, error) bool) {
		for w, err := range s.Since(tx, after) {
			span := ChangedSpan{Written: w, From: timeseries.InstantMin, To: timeseries.InstantMax}
			if err == nil {
				err = s.narrow(tx, &span)
			}
			if !yield(span, err) || err != nil {
				return
			}
		}
	}
}

func (s *Store) narrow(tx storage.Tx, span *ChangedSpan) error {
	segments := source{store: s, tx: tx, place: seriesrow.AppendPlace(nil, []byte(span.Document), span.Name)}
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
