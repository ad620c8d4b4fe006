package seriesstore

import (
	"bytes"
	"slices"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// SegmentProbe is a segment that one replica sends to another, to ask whether the other replica
// still has its entries. This is how a reconnected replica finds the deletions it missed; see
// bundle.Probe.
type SegmentProbe struct {
	Document []byte // lowercase ID
	Name     string // in lowercase
	Segment  []byte
	Missing  []byte `json:",omitempty"` // set in the response; see timeseries.View.MissingBitmap
}

// SettledSegments reads up to segmentsMax segments, starting at the given row key, and returns the
// segments that have live entries and are settled. It also returns the key to continue at, or nil
// at the end.
//
// settledVector covers writes that the other replica is known to have received. A segment is
// settled if that vector includes all of the segment's writes in this cluster. The other replica
// must have had the entries of such a segment, so an entry that it lacks now was deleted. Entries
// have no change vectors of their own. One write that is not settled therefore excludes its entire
// segment.
func (s *Store) SettledSegments(
	tx storage.Tx, from []byte, segmentsMax int, settledVector changevector.Vector,
) (probes []SegmentProbe, next []byte, err error) {
	for row, err := range s.segments.Ascend(tx, "", from) {
		if err != nil {
			return nil, nil, err
		}
		seriesKey, data := row.Field(seriesrow.FieldSeriesKey), row.Field(seriesrow.FieldData)
		if segmentsMax--; segmentsMax < 0 {
			return probes, slices.Concat(seriesKey, row.Field(seriesrow.FieldKey)), nil
		}
		vector, err := changevector.Parse(string(row.Field(seriesrow.FieldVector)))
		if err != nil {
			return nil, nil, err
		}
		segment, err := timeseries.Open(data)
		if err != nil {
			return nil, nil, err
		}
		local := vector.Local()
		order := changevector.Compare(local, settledVector)
		isSettled := len(local) > 0 && (order == changevector.Before || order == changevector.Equal)
		if isSettled && segment.LiveEntries() > 0 {
			document, name, _ := seriesrow.SplitSeriesKey(seriesKey)
			probes = append(probes, SegmentProbe{Document: []byte(document), Name: name, Segment: bytes.Clone(data)})
		}
	}
	return probes, nil, nil
}

// RemoveMissing removes the entries of a settled segment that another replica lacks. bitmap is the
// SegmentProbe.Missing of that replica's response; see timeseries.Series.RemoveMissing.
//
// RemoveMissing does not advance the segments' change vectors. It stores no deleted range either,
// because a range would also delete concurrent entries. Rollups are not computed again: the other
// replica may have removed the entries under a retention policy, and the segments of rollups are
// probed like any others.
func (s *Store) RemoveMissing(tx *storage.WriteTx, id SeriesID, probed timeseries.Segment, bitmap []byte) (WriteResult, error) {
	if _, exists, err := s.Record(tx, id.Document, id.Name); err != nil || !exists {
		return WriteResult{Name: id.Name}, err
	}
	touched := span{from: probed.Start(), to: probed.End()}
	return s.removeAsOnOtherReplica(tx, id, touched, func(series *timeseries.Series) (timeseries.Change, error) {
		return series.RemoveMissing(probed, bitmap)
	})
}

// removeAsOnOtherReplica calls remove, which removes entries within touched that another replica no
// longer has. It changes neither the segments' change vectors nor the rollups.
func (s *Store) removeAsOnOtherReplica(tx *storage.WriteTx, id SeriesID, touched span, remove changeFunc) (WriteResult, error) {
	return s.applyChange(tx, id, touched, modeRepair, func(series *timeseries.Series) (timeseries.Change, error) {
		s.writer.remoteVector = []byte{} // empty but not nil, so that Put adds no local write to the change vectors
		change, err := remove(series)
		if err == nil && change.SegmentsChanged > 0 {
			err = s.writer.rewriteAround(touched)
		}
		return change, err
	})
}

// rewriteAround rewrites the segments in a span, and the last segment before the span. If no
// segment precedes the span, rewriteAround starts at the first segment of the series. The reason is
// that consumers of the change feed, such as query indexes, notice a removed segment only when its
// neighbor gets a new etag.
func (w *segmentWriter) rewriteAround(within span) error {
	key, segment, err := w.Before(timeseries.Key{At: within.from})
	if err == nil && segment == nil {
		key, segment, err = w.After(timeseries.Key{At: timeseries.InstantMin - 1})
	}
	for err == nil && segment != nil {
		if err := w.Put(key, bytes.Clone(segment)); err != nil {
			return err
		}
		if key, segment, err = w.After(key); key.At > within.to {
			break
		}
	}
	return err
}
