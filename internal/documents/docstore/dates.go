package docstore

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// Schedule is a key in the metadata of documents that names a time, and what is to happen then.
type Schedule uint8

// The schedules.
const (
	Expiration Schedule = iota // @expires: the document is deleted
	Refresh                    // @refresh: the key is taken out, so that the document changes once
)

// schedules are the key of each in the metadata, and the tree in which documents stand by their times.
var schedules = [...]struct{ key, tree string }{
	Expiration: {"@expires", "expirations"},
	Refresh:    {"@refresh", "refreshes"},
}

// dates are the times that a document names, by schedule: in ticks, with the sign turned so that they sort as bytes. 0 is none; no year that can be written is as
// long ago.
type dates [len(schedules)]uint64

func dateOf(at time.Time) uint64 { return uint64(ticksOf(at)) ^ 1<<63 }

// readDate takes the time that the metadata names under key, if that is the key of a schedule. Null is as good as absent.
func (g *given) readDate(id string, key []byte, value jsondoc.Value) error {
	for i := range schedules {
		if string(key) != schedules[i].key || value.IsNull() {
			continue
		}
		if value.Kind() == jsondoc.String {
			if at, err := instant.ParseDate(value.Str()); err == nil {
				g.dates[i] = dateOf(at)
				return nil
			}
		}
		return &InvalidDocumentError{ID: id, Why: fmt.Sprintf("%s must be a date such as 2024-01-02T03:04:05.0000000Z, this is %.40s", key, value.Raw())}
	}
	return nil
}

// datesOf returns the times that a stored document names. What is no time, as nobody looked at it once, is none.
func datesOf(body jsondoc.Doc) (d dates) {
	meta, _ := body.Root().Field(metadataName)
	for i := range schedules {
		if value, ok := meta.Field(schedules[i].key); ok && value.Kind() == jsondoc.String {
			if at, err := instant.ParseDate(value.Str()); err == nil {
				d[i] = dateOf(at)
			}
		}
	}
	return d
}

// AwaitsRefresh tells whether the document with this body is to be touched at some time.
func AwaitsRefresh(body jsondoc.Doc) bool { return datesOf(body)[Refresh] != 0 }

// moveDates puts the document to its new times. Hardly any has one.
func (w *write) moveDates() {
	if w.err == nil && w.dates != w.oldDates {
		w.err = moveDates(w.tx, w.key, w.oldDates, w.dates)
	}
}

func moveDates(tx *storage.WriteTx, key []byte, from, to dates) error {
	for i := range schedules {
		if from[i] == to[i] {
			continue
		}
		tree, err := tx.WriteTree(schedules[i].tree)
		if err == nil && from[i] != 0 && !planted.Is(planted.KeepOldDate) {
			_, err = tree.Delete(dateKey(from[i], key))
		}
		if err == nil && to[i] != 0 {
			err = tree.Put(dateKey(to[i], key), nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// dateKey is a key in the tree of a schedule: the time, then the lower-case id.
func dateKey(date uint64, key []byte) []byte {
	return append(binary.BigEndian.AppendUint64(make([]byte, 0, 8+len(key)), date), key...)
}

// Due yields the lower-case ids of the documents whose time on a schedule has come, the longest overdue first. The sequence ends at its first error.
func (s *Store) Due(tx storage.Tx, on Schedule, now time.Time) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		tree, ok := tx.Tree(schedules[on].tree)
		if !ok {
			return
		}
		c := tree.Cursor()
		for ok := c.First(); ok && binary.BigEndian.Uint64(c.Key()) <= dateOf(now); ok = c.Next() {
			if !yield(string(c.Key()[8:]), nil) {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield("", err)
		}
	}
}

// CountDue counts what Due yields, up to most, and tells the time of the first.
func (s *Store) CountDue(tx storage.Tx, on Schedule, now time.Time, most int64) (count int64, first time.Time, err error) {
	tree, ok := tx.Tree(schedules[on].tree)
	if !ok {
		return 0, first, nil
	}
	c := tree.Cursor()
	for ok := c.First(); ok && count < most && binary.BigEndian.Uint64(c.Key()) <= dateOf(now); ok = c.Next() {
		if count++; count == 1 {
			first = timeOf(int64(binary.BigEndian.Uint64(c.Key()) ^ 1<<63))
		}
	}
	return count, first, c.Err()
}

// Touch takes the key of a schedule out of the metadata of a document, which is a write of it, and returns the document as Put does. False: there is no such document, or no such key in it.
func (s *Store) Touch(tx *storage.WriteTx, id string, on Schedule) (Document, bool, error) {
	d, ok, err := s.Get(tx, id)
	if err != nil || !ok {
		return Document{}, false, err
	}
	body, err := jsondoc.Remove(d.Data, []string{metadataName, schedules[on].key})
	if err != nil || len(body) == len(d.Data) {
		return Document{}, false, err
	}
	d, err = s.Put(tx, Put{ID: d.ID, Data: body, Automatic: true})
	return d, err == nil, err
}

// trackedKey is there in the tree of the store when all documents stand by their times. Stores of old have documents that do not.
var trackedKey = []byte("dates")

func markTracked(tx *storage.WriteTx) error {
	tree, err := tx.WriteTree(storeTree)
	if err != nil {
		return err
	}
	return tree.Put(trackedKey, []byte{1})
}

// TracksAllDates tells whether Due knows all documents. Only a store that was begun before times were tracked does not; TrackDates mends that.
func (s *Store) TracksAllDates(tx storage.Tx) (bool, error) {
	tree, ok := tx.Tree(storeTree)
	if !ok {
		return true, nil // there are no documents
	}
	_, ok, err := tree.Get(trackedKey)
	return ok, err
}

// TrackDates looks at the documents after an etag, at most most of them, for times that are not known yet. It returns the etag of the last one that it looked at,
// and done when there are no more. To the documents this is no write: nobody sees that they were looked at.
func (s *Store) TrackDates(tx *storage.WriteTx, after int64, most int) (last int64, done bool, err error) {
	last, done = after, true
	var found [][documentFields][]byte
	var named []dates
	for row, err := range s.documents.Ascend(tx, etagIndex, etagKey(nil, after+1)) {
		if most--; most < 0 {
			done = false
			break
		}
		if err == nil {
			err = checkLengths(documentsTable, &row)
		}
		if err != nil {
			return last, false, err
		}
		last = docrow.Etag(&row)
		if docrow.Is(row.Field(fieldFlags), docrow.Dated) {
			continue
		}
		body, err := s.bodyOf(tx, row.Field(fieldData))
		if err != nil {
			return last, false, err
		}
		if d := datesOf(jsondoc.Doc(body)); d != (dates{}) {
			var fields [documentFields][]byte
			for i := range fields {
				fields[i] = bytes.Clone(row.Field(i)) // pages move with the first change
			}
			found, named = append(found, fields), append(named, d)
		}
	}
	for i, fields := range found {
		fields[fieldFlags][0] |= byte(docrow.Dated >> 24)
		if err := s.documents.Put(tx, fields[:]); err != nil {
			return last, false, err
		}
		if err := moveDates(tx, fields[fieldKey], dates{}, named[i]); err != nil {
			return last, false, err
		}
	}
	if done {
		err = markTracked(tx)
	}
	return last, done, err
}

// dates compares the trees of the schedules with what the documents say.
func (c *checker) dates() {
	var want [len(schedules)]map[string]string
	for i := range want {
		want[i] = map[string]string{}
	}
	for row, err := range c.store.documents.Ascend(c.tx, "", nil) {
		if err != nil || c.stopped {
			return // the table's own check has reported it
		}
		if !docrow.Is(row.Field(fieldFlags), docrow.Dated) {
			continue
		}
		body, err := c.store.bodyOf(c.tx, row.Field(fieldData))
		if err != nil {
			continue // the check of bodies has reported it
		}
		for i, date := range datesOf(jsondoc.Doc(body)) {
			if date != 0 {
				want[i][string(dateKey(date, row.Field(fieldKey)))] = ""
			}
		}
	}
	for i := range schedules {
		c.values(schedules[i].tree, want[i])
	}
}
