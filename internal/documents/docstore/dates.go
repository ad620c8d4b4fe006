package docstore

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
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

// schedules holds each schedule's metadata property, and the tree that lists documents by that
// time. trackedKey exists in the store tree if that tree covers all documents.
var schedules = [...]struct{ key, tree, trackedKey string }{
	Expiration: {"@expires", "expirations", "dates"},
	Refresh:    {"@refresh", "refreshes", "dates"},
	Archival:   {archiveAtProperty, "archivals", "archival dates"},
}

// dates holds a document's time for each schedule. A time is in ticks with the sign bit flipped, so
// that the encoding sorts correctly. 0 means none; no valid date is that early.
type dates [len(schedules)]uint64

func encodeDate(at time.Time) uint64 { return uint64(timeToTicks(at)) ^ 1<<63 }

// readDate parses value into d.dates if property belongs to a schedule. It treats null as absent.
func (d *inputDocument) readDate(id string, property []byte, value jsondoc.Value) error {
	for i := range schedules {
		if string(property) != schedules[i].key || value.IsNull() {
			continue
		}
		if value.Kind() == jsondoc.String {
			if at, err := timestamp.ParseDate(value.Str()); err == nil {
				d.dates[i] = encodeDate(at)
				return nil
			}
		}
		return &InvalidDocumentError{
			ID: id, Reason: fmt.Sprintf("%s must be a date such as 2024-01-02T03:04:05.0000000Z, not %.40s", property, value.Raw()),
		}
	}
	return nil
}

// parseDates returns the schedule times of a stored document. It ignores invalid dates, which older
// releases stored without validation.
func parseDates(body jsondoc.Doc) (d dates) {
	meta, _ := body.Root().Field(metadataProperty)
	for i := range schedules {
		if value, ok := meta.Field(schedules[i].key); ok && value.Kind() == jsondoc.String {
			if at, err := timestamp.ParseDate(value.Str()); err == nil {
				d[i] = encodeDate(at)
			}
		}
	}
	return d
}

// HasRefreshDate reports whether a document with the given body is scheduled for a refresh.
func HasRefreshDate(body jsondoc.Doc) bool { return parseDates(body)[Refresh] != 0 }

// updateSchedules updates the document's entries in the schedule trees. Few documents have any.
func (w *write) updateSchedules() {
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
		for ok := c.First(); ok && binary.BigEndian.Uint64(c.Key()) <= encodeDate(now); ok = c.Next() {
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
	for ok := c.First(); ok && count < limit && binary.BigEndian.Uint64(c.Key()) <= encodeDate(now); ok = c.Next() {
		if count++; count == 1 {
			first = ticksToTime(int64(binary.BigEndian.Uint64(c.Key()) ^ 1<<63))
		}
	}
	return count, first, c.Err()
}

// RemoveScheduleDate removes the property of a schedule from a document's metadata, as a write by
// the server (Put.Automatic), and returns the stored document. The bool is false if the document or
// the property does not exist. For Archival, it also archives the document, without a revision.
func (s *Store) RemoveScheduleDate(tx *storage.WriteTx, id string, schedule Schedule) (Document, bool, error) {
	d, ok, err := s.Get(tx, id)
	if err != nil || !ok {
		return Document{}, false, err
	}
	body, err := jsondoc.Remove(d.Data, []string{metadataProperty, schedules[schedule].key})
	if err != nil || len(body) == len(d.Data) {
		return Document{}, false, err
	}
	put := Put{ID: d.ID, Data: body, Automatic: true, Separator: NoSeparator}
	if schedule == Archival {
		put.Archive = SetArchived
		put.Restore.SkipRevision = true
		put.IndexOutput = d.Flags&FromIndex != 0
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
	var untrackedDates []dates
	for row, err := range s.documents.Ascend(tx, etagIndex, etagKey(nil, after+1)) {
		if limit--; limit < 0 {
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
		if schedule != Archival && docrow.HasAnyFlag(row.Field(fieldFlags), docrow.HasSchedule) {
			continue
		}
		body, err := s.plainBody(nil, tx, row.Field(fieldData))
		if err != nil {
			return last, false, err
		}
		if d := parseDates(jsondoc.Doc(body)); d != (dates{}) {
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
		if err := moveDates(tx, fields[fieldKey], dates{}, untrackedDates[i]); err != nil {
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
	var want [len(schedules)]map[string]string
	for i := range want {
		want[i] = map[string]string{}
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
		for i, date := range parseDates(jsondoc.Doc(body)) {
			if date != 0 {
				want[i][string(dateKey(date, row.Field(fieldKey)))] = ""
			}
		}
	}
	for i := range schedules {
		if isTracked, _ := c.store.TracksAllDates(c.tx, Schedule(i)); isTracked || Schedule(i) != Archival {
			c.compareTree(schedules[i].tree, want[i])
		}
	}
}
