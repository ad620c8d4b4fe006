package seriesstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// Drop deletes all series of a document that is being deleted. For each series it stores a deleted
// range that spans the current entries, so that other replicas learn which entries were deleted
// with the document. These ranges outlive the document, as its tombstone does, and get their etags
// from stamp.
func (s *Store) Drop(tx *storage.WriteTx, document []byte, stamp StampFunc) error {
	var records []Record // collected first, because the tree must not change during iteration
	for r, err := range s.Records(tx, document) {
		if err != nil {
			return err
		}
		records = append(records, r)
	}
	for i := range records {
		r := &records[i]
		w := s.resetWriter(tx, SeriesID{Document: document, Name: r.Name})
		n, err := loadNote(tx, w.seriesKey)
		if err != nil {
			return err
		}
		w.round = n.round
		if err := s.dropSegments(tx, w.seriesKey); err != nil {
			return err
		}
		tombstone := rangeTombstone{from: r.Start, to: r.End, round: w.round}
		if err := s.addTombstone(tx, bytes.Clone(w.seriesKey), tombstone, stamp); err != nil {
			return err
		}
	}
	prefix := seriesrow.AppendDocumentPrefix(nil, document)
	if err := deletePrefix(tx, expiredTree, prefix); err != nil {
		return err
	}
	return s.dropRecords(tx, prefix)
}

// DropEmptyRecords deletes the records of a document's series that have no entries left.
func (s *Store) DropEmptyRecords(tx *storage.WriteTx, document []byte) error {
	var empty [][]byte // collected first, because the tree must not change during iteration
	for r, err := range s.scanRecords(tx, seriesrow.AppendDocumentPrefix(nil, document), true, func(r *Record) bool { return r.Document == string(document) }) {
		if err != nil {
			return err
		}
		if r.Entries == 0 {
			empty = append(empty, seriesrow.AppendSeriesKey(nil, document, r.Name))
		}
	}
	for _, seriesKey := range empty {
		if err := s.dropRecords(tx, seriesKey); err != nil {
			return err
		}
	}
	return nil
}

// removeSeries deletes a whole series without decoding its entries. It stores no deleted range: if
// one is needed, the caller stores it.
func (s *Store) removeSeries(tx *storage.WriteTx, w *segmentWriter, r *Record, mode writeMode) (WriteResult, error) {
	_, vector, err := s.stamp(tx)
	if err != nil {
		return WriteResult{}, err
	}
	result := WriteResult{Changed: true, Removed: true, Name: r.Name, Vector: string(vector)}
	if !mode.keepsRollups() {
		r.changedSinceRollup = r.changedSinceRollup.union(span{from: r.Start, to: r.End})
	}
	return result, s.finishEmptySeries(tx, w.seriesKey, r, mode)
}

// finishEmptySeries cleans up a series that has no live entries left. It deletes the segments, and
// normally the record too. If both of these conditions hold, it keeps the record until the deletion
// has been propagated to the rollups:
//   - The entries were deleted, as opposed to removed by retention or repair.
//   - The series has been rolled up. That is, the record holds a rule fingerprint (a local rollup),
//     or a rollup series exists (written by another replica).
func (s *Store) finishEmptySeries(tx *storage.WriteTx, seriesKey []byte, r *Record, mode writeMode) error {
	if err := s.dropSegments(tx, seriesKey); err != nil {
		return err
	}
	keepRecord := !mode.keepsRollups()
	var err error
	if keepRecord && r.ruleFingerprint == 0 {
		if keepRecord, err = hasRollups(tx, seriesKey); err != nil {
			return err
		}
	}
	if keepRecord {
		r.Entries = 0
		err = s.putRecord(tx, seriesKey, r)
	} else {
		err = s.dropRecords(tx, seriesKey)
	}
	if err != nil || mode.keepsRollups() {
		return err
	}
	return s.dropUnusedLastExpired(tx, seriesKey)
}

// hasRollups reports whether any rollup of a series has a record. The name of a rollup is the name
// of the series, a separator and the name of a policy, so one prefix finds them all.
func hasRollups(tx storage.Tx, seriesKey []byte) (bool, error) {
	tree, ok := tx.Tree(recordsTree)
	if !ok {
		return false, nil
	}
	document, name, _ := seriesrow.SplitSeriesKey(seriesKey)
	prefix := append(seriesrow.AppendDocumentPrefix(nil, []byte(document)), timeseries.RollupName(name, "")...)
	c := tree.Cursor()
	return c.Seek(prefix) && bytes.HasPrefix(c.Key(), prefix), c.Err()
}

// dropSegments deletes the segments of all series whose keys start with prefix. It raises
// s.writer.round to the highest round in those segments, so that a deleted range stored afterwards
// covers all their entries.
func (s *Store) dropSegments(tx *storage.WriteTx, prefix []byte) error {
	for {
		var keys [][]byte // collected first, because the table must not change during iteration
		for row, err := range s.segments.AscendPrefix(tx, "", prefix) {
			if err != nil {
				return err
			}
			keys = append(keys, append(bytes.Clone(row.Field(seriesrow.FieldSeriesKey)), row.Field(seriesrow.FieldKey)...))
			// A corrupt segment is deleted too; only its round is unknown.
			if segment, err := timeseries.Open(row.Field(seriesrow.FieldData)); err == nil {
				s.writer.round = max(s.writer.round, segment.MaxRound())
			}
			if len(keys) == dropRowsBatch {
				break
			}
		}
		for _, key := range keys {
			if _, err := s.segments.Delete(tx, key); err != nil {
				return err
			}
		}
		if len(keys) < dropRowsBatch {
			return nil
		}
	}
}

// dropRecords deletes the records of all series whose keys start with prefix.
func (s *Store) dropRecords(tx *storage.WriteTx, prefix []byte) error {
	return deletePrefix(tx, recordsTree, prefix)
}

// deletePrefix deletes the keys that start with prefix from the named tree, if it exists.
func deletePrefix(tx *storage.WriteTx, treeName string, prefix []byte) error {
	for {
		view, ok := tx.Tree(treeName)
		if !ok {
			return nil
		}
		c := view.Cursor()
		if !c.Seek(prefix) || !bytes.HasPrefix(c.Key(), prefix) {
			return c.Err()
		}
		tree, err := tx.WriteTree(treeName)
		if err != nil {
			return err
		}
		if _, err := tree.Delete(bytes.Clone(c.Key())); err != nil {
			return err
		}
	}
}
