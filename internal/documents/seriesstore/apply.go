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
// there is no document. The local segments may have different bounds. Entries that were deleted
// here stay deleted, unless they were written again in a later round.
//
// The rows that ApplySegment writes get new etags, and the merge of both change vectors. No local
// write is added to the vector, so that all replicas converge to the same one.
func (s *Store) ApplySegment(tx *storage.WriteTx, r *table.Row, collection string) (WriteResult, error) {
	seriesKey, vector := bytes.Clone(r.Field(seriesrow.FieldSeriesKey)), bytes.Clone(r.Field(seriesrow.FieldVector))
	document, name, _ := seriesrow.SplitSeriesKey(seriesKey)
	tombstones, err := s.tombstonesOf(tx, seriesKey, 0)
	if err != nil {
		return WriteResult{}, err
	}
	kind := timeseries.KindOf(name)
	key, err := timeseries.DecodeKey(r.Field(seriesrow.FieldKey))
	if err != nil {
		return WriteResult{}, err
	}
	in, err := timeseries.OpenIncoming(kind, key, r.Field(seriesrow.FieldData), deletedBy(tombstones))
	if err != nil {
		return WriteResult{}, err
	}
	at := SeriesID{Document: []byte(document), Collection: collection, Name: name}
	if _, exists, err := s.Record(tx, at.Document, name); err != nil || !exists && !in.HasLive() {
		return WriteResult{Name: name}, err // a series without live entries has no segments
	}
	first, last := in.Keys(kind)
	touched := span{from: first.At, to: last.At}
	w := s.begin(tx, at)
	if key, old, err := w.AtOrBefore(first); err != nil {
		return WriteResult{}, err
	} else if old != nil && key == first && in.Extends(old) { // only the new entries need to be rolled up
		segment, _ := timeseries.Open(old)
		touched.from = segment.End()
	}
	out, err := s.change(tx, at, touched, modeReplicate, func(series *timeseries.Series) (timeseries.Change, error) {
		w.remoteVector = vector
		return series.MergeIncoming(&in)
	})
	if err != nil || out.Removed {
		return out, err
	}
	if out.Created { // the record now holds the name
		if err := updateNote(tx, seriesKey, func(n *note) { n.name = "" }); err != nil {
			return out, err
		}
	}
	if !out.Changed && changevector.IsReceived(vector) {
		return out, nil // each arrival from another cluster has a new vector, and merging it would echo forever
	}
	covered, err := s.mergeVectors(tx, at, first, last, vector)
	out.Changed = out.Changed || covered
	return out, err
}

// newDeletionFilter returns a function that reports whether one of the tombstones deletes an entry.
// It returns nil if there are no tombstones.
func deletedBy(tombstones []rangeTombstone) func(timeseries.Entry) bool {
	if len(tombstones) == 0 {
		return nil
	}
	return func(e timeseries.Entry) bool {
		for i := range tombstones {
			if g := &tombstones[i]; e.At >= g.from && e.At <= g.to && e.Round <= g.round {
				return true
			}
		}
		return false
	}
}

// mergeVectors merges vector into the change vectors of the segments between two keys. It reports
// whether any of them has changed.
func (s *Store) mergeVectors(tx *storage.WriteTx, at SeriesID, first, last timeseries.Key, vector []byte) (changed bool, err error) {
	w := s.begin(tx, at)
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
// seriesrow.DeletedProblem. The range is also stored, because entries in it may still arrive from a
// third replica.
func (s *Store) ApplyDeletedRange(tx *storage.WriteTx, r *table.Row, collection string) (WriteResult, error) {
	seriesKey := bytes.Clone(r.Field(seriesrow.FieldSeriesKey))
	document, name, _ := seriesrow.SplitSeriesKey(seriesKey)
	g := rangeTombstone{
		round: seriesrow.DecodeRound(r.Field(seriesrow.FieldTo)), vector: bytes.Clone(r.Field(seriesrow.FieldDeletedVector)),
	}
	var err error
	if g.span, err = decodeDeleted(r); err != nil {
		return WriteResult{}, err
	}
	tombstones, err := s.tombstonesOf(tx, seriesKey, 0)
	if err != nil {
		return WriteResult{}, err
	}
	for i := range tombstones {
		if known := &tombstones[i]; known.covers(&g) {
			merged, err := changevector.AppendMerged(nil, known.vector, g.vector)
			if err != nil || bytes.Equal(merged, known.vector) || changevector.IsReceived(g.vector) {
				return WriteResult{Name: name}, err
			}
			g = rangeTombstone{span: known.span, round: known.round, vector: merged}
			break
		}
	}
	out := WriteResult{Name: name}
	at := SeriesID{Document: []byte(document), Collection: collection, Name: name}
	record, exists, err := s.Record(tx, at.Document, name)
	if err != nil {
		return WriteResult{}, err
	}
	if touched := (span{from: max(g.from, record.Start), to: min(g.to, record.End)}); exists && !touched.empty() {
		out, err = s.change(tx, at, touched, modeReplicate, func(series *timeseries.Series) (timeseries.Change, error) {
			s.writer.remoteVector = g.vector
			return series.DeleteUpToRound(touched.from, touched.to, g.round)
		})
		if err != nil {
			return out, err
		}
	}
	etag, own, err := s.stamp(tx)
	if err != nil {
		return out, err
	}
	if g.etag = numberField(etag); mutation.Is(mutation.AddEntry) {
		g.vector, err = changevector.AppendMerged(nil, g.vector, own)
		if err != nil {
			return out, err
		}
	}
	out.Changed = true
	return out, s.putTombstone(tx, seriesKey, &g, tombstones)
}

// MergeName records the casing of a series' name on another replica, since segment rows hold only
// the lowercase name. Replicas converge on the casing that sorts first. MergeName reports whether
// the local series was renamed.
func (s *Store) MergeName(tx *storage.WriteTx, document []byte, collection, name string) (renamed bool, err error) {
	seriesKey := seriesrow.AppendSeriesKey(nil, document, name)
	r, exists, err := s.anyRecord(tx, seriesKey)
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
