package bundle

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// Probe asks another replica whether it still has certain counter parts or time series entries. A
// counter part is one replica's contribution to a counter (counter.Part). A replica that returns
// after a disconnection uses a probe to find deletes that it has missed. A probe contains only
// settled parts and entries, which the other replica must have had. Any of them that it lacks now
// was therefore deleted.
//
// A returning replica finds deleted documents in another way, from a list of the other replica's
// documents (Census). That is not enough for counters: the record that a document's counters were
// deleted is purged with its tombstone, and the list does not show that a document was deleted and
// created again.
//
// Deleted ranges of time series are kept for a replica however long it is disconnected. Time series
// still need a probe, because a replica that returns with older files has lost ranges that it had
// already acknowledged.
type Probe struct {
	Counters []counter.PartRef          `json:",omitempty"`
	Segments []seriesstore.SegmentProbe `json:",omitempty"`
}

// NextCounterProbe reads up to groupsMax counter groups and returns their settled parts, which may
// be none. It also returns the row key at which the next call resumes, or nil at the end. A nil key
// starts at the first group.
func (s *Store) NextCounterProbe(
	tx storage.Tx, from []byte, groupsMax int, settled changevector.Vector,
) (Probe, []byte, error) {
	parts, next, err := s.counters.SettledParts(tx, from, groupsMax, settled)
	return Probe{Counters: parts}, next, err
}

// NextSeriesProbe is like NextCounterProbe for up to segmentsMax segments of time series.
func (s *Store) NextSeriesProbe(
	tx storage.Tx, from []byte, segmentsMax int, settled changevector.Vector,
) (Probe, []byte, error) {
	segments, next, err := s.series.SettledSegments(tx, from, segmentsMax, settled)
	return Probe{Segments: segments}, next, err
}

// FindMissing returns the parts and entries in another replica's probe that this replica lacks.
func (s *Store) FindMissing(tx storage.Tx, p Probe) (missing Probe, err error) {
	for _, ref := range p.Counters {
		has, err := s.counters.HasPart(tx, ref)
		if err != nil {
			return Probe{}, err
		}
		if !has {
			missing.Counters = append(missing.Counters, ref)
		}
	}
	for _, probe := range p.Segments {
		segment, err := openProbeSegment(probe)
		if err != nil {
			return Probe{}, err
		}
		if probe.Missing, err = s.series.View(tx, probe.Document, probe.Name).MissingBitmap(segment); err != nil {
			return Probe{}, err
		}
		if probe.Missing != nil {
			missing.Segments = append(missing.Segments, probe)
		}
	}
	return missing, nil
}

// RemoveMissing deletes the parts and entries that another replica's FindMissing has returned. It
// keeps the writes that were made here since the probe was read. After an error, the caller must
// roll back tx.
func (s *Store) RemoveMissing(tx *storage.WriteTx, missing Probe) error {
	stamp := func() (int64, []byte, error) { return s.AllocateEtag(tx) }
	for i, ref := range missing.Counters {
		if reason := (counter.Parts{ref.Part}).Problem(); reason != "" {
			return InvalidItem("the probe response has %s", reason)
		}
		if err := s.counters.RemovePart(tx, ref, stamp); err != nil {
			return err
		}
		id := string(ref.Document)
		if i+1 < len(missing.Counters) && string(missing.Counters[i+1].Document) == id {
			continue // The document's last counter updates its list.
		}
		if err := s.SyncExtensionLists(tx, id); err != nil {
			return err
		}
		doc, exists, err := s.getUnconflicted(tx, id)
		if err != nil {
			return err
		}
		if exists {
			s.MarkCollectionTouched(doc.Collection)
		}
	}
	for _, probe := range missing.Segments {
		if err := s.removeMissingEntries(tx, probe); err != nil {
			return err
		}
	}
	return nil
}

// removeMissingEntries deletes the entries of one probed segment that the other replica lacks, and
// records a change event. If the series is then empty, it updates the document's list of time
// series.
func (s *Store) removeMissingEntries(tx *storage.WriteTx, probe seriesstore.SegmentProbe) error {
	segment, err := openProbeSegment(probe)
	if err != nil {
		return err
	}
	seriesID := seriesstore.SeriesID{Document: probe.Document, Name: probe.Name}
	out, err := s.series.RemoveMissing(tx, seriesID, segment, probe.Missing)
	if err != nil || !out.Changed {
		return err
	}
	id := string(probe.Document)
	if out.Removed {
		if err := s.syncSeriesList(tx, id, probe.Name, true); err != nil {
			return err
		}
	}
	doc, exists, err := s.getUnconflicted(tx, id)
	if err != nil || !exists {
		return err
	}
	s.MarkCollectionTouched(doc.Collection)
	s.RecordChange(seriesEvent(&doc, out, changes.Delete, SeriesRange{From: segment.Start(), To: segment.End()}))
	return nil
}

// openProbeSegment validates a segment that another replica has sent in a probe or in the response
// to one.
func openProbeSegment(probe seriesstore.SegmentProbe) (timeseries.Segment, error) {
	segment, err := timeseries.Open(probe.Segment)
	if err == nil {
		err = segment.Check()
	}
	if err != nil {
		return timeseries.Segment{}, InvalidItem("a probe has an invalid segment: %v", err)
	}
	return segment, nil
}
