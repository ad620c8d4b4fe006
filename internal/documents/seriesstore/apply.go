package seriesstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// ApplySegment merges a segment row from another replica. The row must have passed
// seriesrow.SegmentProblem. collection is the lowercase collection of the document, or empty if
// there is no document. The local series need not be split into segments at the same times as the
// other replica's. Entries that were deleted here stay deleted, unless they were written again in a
// later round.
//
// The rows that ApplySegment writes get new etags, and the merge of both change vectors. No local
// write is added to the vector, so that all replicas converge to the same one.
func (s *Store) ApplySegment(tx *storage.WriteTx, r *table.Row, collection string) (WriteResult, error) {
	seriesKey, vector := bytes.Clone(r.Field(seriesrow.FieldSeriesKey)), bytes.Clone(r.Field(seriesrow.FieldVector))
	document, name, _ := seriesrow.SplitSeriesKey(seriesKey)
	tombstones, err := s.listTombstones(tx, seriesKey, 0)
	if err != nil {
		return WriteResult{}, err
	}
	kind := timeseries.KindOf(name)
	key, err := timeseries.DecodeKey(r.Field(seriesrow.FieldKey))
	if err != nil {
		return WriteResult{}, err
	}
	incoming, err := openIncoming(kind, key, r.Field(seriesrow.FieldData), tombstones)
	if err != nil {
		return WriteResult{}, err
	}
	id := SeriesID{Document: []byte(document), Collection: collection, Name: name}
	if _, exists, err := s.Record(tx, id.Document, name); err != nil || !exists && !incoming.HasLive() {
		return WriteResult{Name: name}, err // a series without live entries has no segments
	}
	first, last := incoming.KeyRange(kind)
	touched := span{from: first.At, to: last.At}
	w := s.resetWriter(tx, id)
	if key, old, err := w.AtOrBefore(first); err != nil {
		return WriteResult{}, err
	} else if old != nil && key == first && incoming.Extends(old) {
		// The incoming segment extends a local one, so only its new entries need to be rolled up.
		segment, _ := timeseries.Open(old)
		touched.from = segment.End()
	}
	result, err := s.applyChange(tx, id, touched, modeReplicate, func(series *timeseries.Series) (timeseries.Change, error) {
		w.remoteVector = vector
		return series.MergeIncoming(&incoming)
	})
	if err != nil || result.Removed {
		return result, err
	}
	// The new record holds the name, so remove it from any note that MergeName left.
	if result.Created {
		if err := updateNote(tx, seriesKey, func(n *note) { n.name = "" }); err != nil {
			return result, err
		}
	}
	if !result.Changed && changevector.IsReceived(vector) {
		// A segment from another cluster has a new vector on each arrival. Merging that vector
		// when no entry changed would still be a write, and the clusters would send it back and
		// forth forever.
		return result, nil
	}
	vectorsChanged, err := s.mergeVectors(tx, id, first, last, vector)
	result.Changed = result.Changed || vectorsChanged
	return result, err
}

// openIncoming opens a segment from another replica. Its entries in deleted ranges become dead, and
// its entries in expired ranges are removed.
func openIncoming(
	kind timeseries.Kind, key timeseries.Key, data []byte, tombstones []rangeTombstone,
) (timeseries.IncomingSegment, error) {
	var deleted, expired []rangeTombstone
	for _, t := range tombstones {
		switch {
		case t.to < key.At: // The range precedes the segment, so it is no reason to decode it.
		case t.isExpired:
			expired = append(expired, t)
		default:
			deleted = append(deleted, t)
		}
	}
	incoming, err := timeseries.OpenIncoming(kind, key, data, newDeletionFilter(deleted))
	if err == nil && len(expired) > 0 {
		err = incoming.RemoveFunc(newDeletionFilter(expired))
	}
	return incoming, err
}

// newDeletionFilter returns a function that reports whether one of the tombstones deletes an entry.
// It returns nil if there are no tombstones.
func newDeletionFilter(tombstones []rangeTombstone) func(timeseries.Entry) bool {
	if len(tombstones) == 0 {
		return nil
	}
	return func(e timeseries.Entry) bool {
		for i := range tombstones {
			if tombstones[i].deletes(e) {
				return true
			}
		}
		return false
	}
}

// mergeVectors merges vector into the change vectors of the segments that cover the keys from first
// to last, starting with the segment at or before first. It reports whether any of these vectors
// has changed.
func (s *Store) mergeVectors(tx *storage.WriteTx, id SeriesID, first, last timeseries.Key, vector []byte) (changed bool, err error) {
	w := s.resetWriter(tx, id)
	w.remoteVector = vector
	key, segment, err := w.AtOrBefore(first)
	if err == nil && segment == nil {
		key, segment, err = w.After(first)
	}
	for err == nil && segment != nil && key.Compare(last) <= 0 {
		var merged []byte
		if err = w.saveReplacedVector(w.rowKey(key)); err == nil {
			merged, err = changevector.AppendMerged(nil, w.replacedVector, vector)
		}
		if err == nil && !bytes.Equal(merged, w.replacedVector) {
			changed, err = true, w.Put(key, bytes.Clone(segment))
		}
		if err == nil {
			key, segment, err = w.After(key)
		}
	}
	return changed, err
}

// ApplyDeletedRange applies a deleted range from another replica. The row must have passed
// seriesrow.DeletedRangeProblem. The range is also stored, because entries in it may still arrive
// from a third replica.
//
// If a stored range already covers the incoming one, only their change vectors are merged. If the
// incoming range is also from another cluster, nothing is written, for the same reason as in
// ApplySegment.
//
// The stored range gets a new etag, but no local write is added to its change vector. The branch
// for mutation.AddVectorEntryOnMerge, which adds one, is a deliberate bug for mutation testing.
func (s *Store) ApplyDeletedRange(tx *storage.WriteTx, r *table.Row, collection string) (WriteResult, error) {
	seriesKey := bytes.Clone(r.Field(seriesrow.FieldSeriesKey))
	document, name, _ := seriesrow.SplitSeriesKey(seriesKey)
	tombstone, err := decodeTombstone(r)
	if err != nil {
		return WriteResult{}, err
	}
	tombstones, err := s.listTombstones(tx, seriesKey, 0)
	if err != nil {
		return WriteResult{}, err
	}
	for i := range tombstones {
		if stored := &tombstones[i]; stored.covers(&tombstone) {
			merged, err := changevector.AppendMerged(nil, stored.vector, tombstone.vector)
			if err != nil || bytes.Equal(merged, stored.vector) || changevector.IsReceived(tombstone.vector) {
				return WriteResult{Name: name}, err
			}
			tombstone = *stored
			tombstone.vector = merged
			break
		}
	}
	if tombstone.isExpired {
		if err := raiseLastExpired(tx, seriesKey, tombstone.to); err != nil {
			return WriteResult{}, err
		}
	}
	result, err := s.applyTombstone(tx, SeriesID{Document: []byte(document), Collection: collection, Name: name}, &tombstone)
	if err != nil {
		return result, err
	}
	etag, localVector, err := s.stamp(tx)
	if err != nil {
		return result, err
	}
	if tombstone.etag = encodeEtag(etag); mutation.Is(mutation.AddVectorEntryOnMerge) {
		tombstone.vector, err = changevector.AppendMerged(nil, tombstone.vector, localVector)
		if err != nil {
			return result, err
		}
	}
	result.Changed = true
	return result, s.putTombstone(tx, seriesKey, &tombstone, tombstones)
}

// applyTombstone deletes the stored entries that a tombstone from another replica applies to.
func (s *Store) applyTombstone(tx *storage.WriteTx, id SeriesID, t *rangeTombstone) (WriteResult, error) {
	record, exists, err := s.Record(tx, id.Document, id.Name)
	if err != nil || !exists {
		return WriteResult{Name: id.Name}, err
	}
	if t.isExpired {
		return s.removeAsOnOtherReplica(tx, id, t.span, func(series *timeseries.Series) (timeseries.Change, error) {
			return series.RemoveFunc(t.from, t.to, t.deletes)
		})
	}
	touched := span{from: max(t.from, record.Start), to: min(t.to, record.End)}
	if touched.empty() {
		return WriteResult{Name: id.Name}, nil
	}
	return s.applyChange(tx, id, touched, modeReplicate, func(series *timeseries.Series) (timeseries.Change, error) {
		s.writer.remoteVector = t.vector
		return series.DeleteUpToRound(touched.from, touched.to, t.round)
	})
}

// MergeName records the casing of a series' name on another replica, since segment rows hold only
// the lowercase name. Replicas converge on the casing that sorts first. MergeName reports whether
// the local series was renamed.
//
// It also stores collection in the series' record. If the series has no record yet, the name is
// kept in a note until the first segment arrives.
func (s *Store) MergeName(tx *storage.WriteTx, document []byte, collection, name string) (renamed bool, err error) {
	seriesKey := seriesrow.AppendSeriesKey(nil, document, name)
	r, exists, err := s.loadRecord(tx, seriesKey)
	if err != nil {
		return false, err
	}
	if !exists {
		return false, updateNote(tx, seriesKey, func(n *note) {
			if n.name == "" || name < n.name {
				n.name = name
			}
		})
	}
	if r.Name <= name && r.Collection == collection {
		return false, nil
	}
	renamed = name < r.Name
	r.Name, r.Collection = min(r.Name, name), collection
	return renamed, s.putRecord(tx, seriesKey, &r)
}
