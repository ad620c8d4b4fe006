package docstore

import (
	"bytes"
	"encoding/binary"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/tally"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// Schedule identifies a metadata property that holds a time, and the action that is due then.
type Schedule uint8

// The schedules.
const (
	Expiration Schedule = iota // @expires: the document is deleted
	Refresh                    // @refresh: the document is written again, without the property
	Archival                   // @archive-at: the document is archived
)

// schedules holds the tree that lists documents by the time of each schedule, in the order of
// version.Dates. trackedKey exists in the store tree if that tree covers all documents.
var schedules = [...]struct{ tree, trackedKey string }{
	Expiration: {"expirations", "dates"},
	Refresh:    {"refreshes", "dates"},
	Archival:   {"archivals", "archival dates"},
}

// HasRefreshDate reports whether a document with the given body is scheduled for a refresh.
func HasRefreshDate(body jsondoc.Doc) bool { return version.ParseDates(body)[Refresh] != 0 }

func moveDates(tx *storage.WriteTx, key []byte, from, to version.Dates) error {
	for i := range schedules {
		if from[i] == to[i] {
			continue
		}
		tree, err := tx.WriteTree(schedules[i].tree)
		if err == nil && from[i] != 0 && !mutation.Is(mutation.KeepOldExpiration) {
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

// dateKey returns a key in a schedule tree: the time, followed by the lower-case ID.
func dateKey(date uint64, key []byte) []byte {
	return append(binary.BigEndian.AppendUint64(make([]byte, 0, 8+len(key)), date), key...)
}

// Due yields the lower-case IDs of the documents that are due on a schedule at now, the longest
// overdue first. The sequence ends at the first error.
func (s *Store) Due(tx storage.Tx, schedule Schedule, now time.Time) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		tree, ok := tx.Tree(schedules[schedule].tree)
		if !ok {
			return
		}
		c := tree.Cursor()
		for ok := c.First(); ok && binary.BigEndian.Uint64(c.Key()) <= version.EncodeDate(now); ok = c.Next() {
			if !yield(string(c.Key()[8:]), nil) {
				return
			}
		}
		if err := c.Err(); err != nil {
			yield("", err)
		}
	}
}

// CountDue counts the documents that Due yields, up to limit, and returns the time of the first.
func (s *Store) CountDue(tx storage.Tx, schedule Schedule, now time.Time, limit int64) (count int64, first time.Time, err error) {
	tree, ok := tx.Tree(schedules[schedule].tree)
	if !ok {
		return 0, first, nil
	}
	c := tree.Cursor()
	for ok := c.First(); ok && count < limit && binary.BigEndian.Uint64(c.Key()) <= version.EncodeDate(now); ok = c.Next() {
		if count++; count == 1 {
			first = ticksToTime(int64(binary.BigEndian.Uint64(c.Key()) ^ 1<<63))
		}
	}
	return count, first, c.Err()
}

// RemoveScheduleDate removes the property of a schedule from a document's metadata, as a write by
// the server, and returns the stored document. The bool is false if the document or
// the property does not exist. For Archival, it also archives the document, without a revision.
func (s *Store) RemoveScheduleDate(tx *storage.WriteTx, id string, schedule Schedule) (Document, bool, error) {
	d, ok, err := s.Get(tx, id)
	if err != nil || !ok {
		return Document{}, false, err
	}
	body, err := jsondoc.Remove(d.Data, []string{docrow.MetadataName, version.DateProperty(int(schedule))})
	if err != nil || len(body) == len(d.Data) {
		return Document{}, false, err
	}
	put := Put{ID: d.ID, Data: body, Source: version.Job, Separator: NoSeparator}
	if schedule == Archival {
		put.Source = version.Archival
	}
	d, err = s.Put(tx, put)
	return d, err == nil, err
}

func markDatesTracked(tx *storage.WriteTx, schedule Schedule) error {
	tree, err := tx.WriteTree(storeTree)
	if err != nil {
		return err
	}
	return tree.Put([]byte(schedules[schedule].trackedKey), []byte{1})
}

// TracksAllDates reports whether Due covers all documents. It is false for a store created before
// schedule trees existed; TrackDates upgrades such a store. For Archival, it is false until
// TrackDates has run, because an older release may write the store until archival is configured.
func (s *Store) TracksAllDates(tx storage.Tx, schedule Schedule) (bool, error) {
	tree, ok := tx.Tree(storeTree)
	if !ok {
		return true, nil // there are no documents
	}
	_, ok, err := tree.Get([]byte(schedules[schedule].trackedKey))
	return ok, err
}

// TrackDates examines up to limit documents after the given etag, and adds any with untracked dates
// to the schedule trees. It returns the etag of the last one examined, and whether it has reached
// the end. Their rows gain only docrow.HasSchedule (in the first byte of the big-endian flags) and
// keep their etags, so readers see no change.
func (s *Store) TrackDates(tx *storage.WriteTx, schedule Schedule, after int64, limit int) (last int64, done bool, err error) {
	// An older release does not remove entries from this tree.
	if _, exists := tx.Tree(schedules[Archival].tree); exists && schedule == Archival && after == 0 {
		if err := tx.Drop(schedules[Archival].tree); err != nil {
			return 0, false, err
		}
	}
	last, done = after, true
	var untrackedRows [][documentFields][]byte
	var untrackedDates []version.Dates
	for row, err := range s.documents.Ascend(tx, etagIndex, etagKey(nil, after+1)) {
		if limit--; limit < 0 {
			done = false
			break
		}
		if err == nil {
			err = docrow.CheckLengths(documentsTable, &row)
		}
		if err != nil {
			return last, false, err
		}
		last = docrow.Etag(&row)
		if schedule != Archival && docrow.HasAnyFlag(row.Field(fieldFlags), docrow.HasSchedule) {
			continue
		}
		body, err := s.plainBody(nil, tx, row.Field(fieldData))
		if err != nil {
			return last, false, err
		}
		if d := version.ParseDates(jsondoc.Doc(body)); d != (version.Dates{}) {
			var fields [documentFields][]byte
			for i := range fields {
				// the row points into a page, which the first write invalidates
				fields[i] = bytes.Clone(row.Field(i))
			}
			untrackedRows, untrackedDates = append(untrackedRows, fields), append(untrackedDates, d)
		}
	}
	for i, fields := range untrackedRows {
		fields[fieldFlags][0] |= byte(docrow.HasSchedule >> 24)
		if err := s.documents.Put(tx, fields[:]); err != nil {
			return last, false, err
		}
		if err := moveDates(tx, fields[fieldKey], version.Dates{}, untrackedDates[i]); err != nil {
			return last, false, err
		}
	}
	if done {
		err = markDatesTracked(tx, schedule)
	}
	return last, done, err
}

// checkSchedules compares the schedule trees with the metadata of the documents.
func (c *checker) checkSchedules() {
	var want [len(schedules)]tally.Expected
	for i := range want {
		want[i] = tally.Expected{}
	}
	for row, err := range c.store.documents.Ascend(c.tx, "", nil) {
		if err != nil || c.stopped {
			return // the table's Check has reported the error
		}
		if !docrow.HasAnyFlag(row.Field(fieldFlags), docrow.HasSchedule) {
			continue
		}
		body, err := c.store.plainBody(nil, c.tx, row.Field(fieldData))
		if err != nil {
			continue // the check of the bodies has reported the error
		}
		for i, date := range version.ParseDates(jsondoc.Doc(body)) {
			if date != 0 {
				want[i][string(dateKey(date, row.Field(fieldKey)))] = nil
			}
		}
	}
	for i := range schedules {
		if isTracked, _ := c.store.TracksAllDates(c.tx, Schedule(i)); isTracked || Schedule(i) != Archival {
			want[i].Compare(c.tx, schedules[i].tree, c.report)
		}
	}
}
