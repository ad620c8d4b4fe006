package seriesstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// Drop deletes all series of a document that is deleted itself. Deleted ranges tell others of what it has seen, and stay, as tombstones do; they get their etags from stamp.
func (s *Store) Drop(tx *storage.WriteTx, document []byte, stamp Stamp) error {
	var gone []Record // the tree must not change while it is walked through
	for r, err := range s.Records(tx, document) {
		if err != nil {
			return err
		}
		gone = append(gone, r)
	}
	for i := range gone {
		r := &gone[i]
		w := s.begin(tx, Place{Document: document, Name: r.Name})
		n, err := noteOf(tx, w.place)
		if err != nil {
			return err
		}
		w.round = n.round
		if err := s.dropSegments(tx, w.place); err != nil {
			return err
		}
		if err := s.keepDeleted(tx, bytes.Clone(w.place), span{from: r.Start, to: r.End}, w.round, stamp); err != nil {
			return err
		}
	}
	return s.dropRecords(tx, seriesrow.AppendDocument(nil, document))
}

// DropGone forgets the series of a document that have no entries any more.
func (s *Store) DropGone(tx *storage.WriteTx, document []byte) error {
	var gone [][]byte // the tree must not change while it is walked through
	for r, err := range s.records(tx, seriesrow.AppendDocument(nil, document), true, func(r *Record) bool { return r.Document == string(document) }) {
		if err != nil {
			return err
		}
		if r.Entries == 0 {
			gone = append(gone, seriesrow.AppendPlace(nil, document, r.Name))
		}
	}
	for _, place := range gone {
		if err := s.dropRecords(tx, place); err != nil {
			return err
		}
	}
	return nil
}

// remove deletes a series whole, without reading it.
func (s *Store) remove(tx *storage.WriteTx, w *writer, r *Record, how manner) (Outcome, error) {
	_, vector, err := s.stamp(tx)
	if err != nil {
		return Outcome{}, err
	}
	out := Outcome{Changed: true, Went: true, Name: r.Name, Vector: string(vector)}
	if !how.keepsRollups() {
		r.touched = r.touched.and(span{from: r.Start, to: r.End})
	}
	return out, s.leave(tx, w.place, r, how)
}

// leave ends a series without entries. If it was rolled up, here or where it was copied from, and somebody deleted it, its record stays until that is told to what it
// was rolled up into.
func (s *Store) leave(tx *storage.WriteTx, place []byte, r *Record, how manner) error {
	if err := s.dropSegments(tx, place); err != nil {
		return err
	}
	stays := !how.keepsRollups()
	if stays && r.mark == 0 {
		var err error
		if stays, err = hasRollups(tx, place); err != nil {
			return err
		}
	}
	if !stays {
		return s.dropRecords(tx, place)
	}
	r.Entries = 0
	return s.putRecord(tx, place, r)
}

// hasRollups says whether a series was rolled up into others that are there. Their places follow its own.
func hasRollups(tx storage.Tx, place []byte) (bool, error) {
	tree, ok := tx.Tree(recordsTree)
	if !ok {
		return false, nil
	}
	document, name, _ := seriesrow.SplitPlace(place)
	prefix := append(seriesrow.AppendDocument(nil, []byte(document)), timeseries.RollupName(name, "")...)
	c := tree.Cursor()
	return c.Seek(prefix) && bytes.HasPrefix(c.Key(), prefix), c.Err()
}

// dropSegments deletes the segments of all series whose places begin with prefix.
func (s *Store) dropSegments(tx *storage.WriteTx, prefix []byte) error {
	for {
		var keys [][]byte // the table must not change while it is walked through
		for row, err := range s.segments.AscendPrefix(tx, "", prefix) {
			if err != nil {
				return err
			}
			keys = append(keys, append(bytes.Clone(row.Field(seriesrow.FieldPlace)), row.Field(seriesrow.FieldKey)...))
			if segment, err := timeseries.Open(row.Field(seriesrow.FieldData)); err == nil { // a damaged one can be deleted too
				s.writing.round = max(s.writing.round, segment.Round())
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

// dropRecords deletes the records of all series whose places begin with prefix.
func (s *Store) dropRecords(tx *storage.WriteTx, prefix []byte) error {
	for {
		view, ok := tx.Tree(recordsTree)
		if !ok {
			return nil
		}
		c := view.Cursor()
		if !c.Seek(prefix) || !bytes.HasPrefix(c.Key(), prefix) {
			return c.Err()
		}
		tree, err := tx.WriteTree(recordsTree)
		if err != nil {
			return err
		}
		if _, err := tree.Delete(bytes.Clone(c.Key())); err != nil {
			return err
		}
	}
}
