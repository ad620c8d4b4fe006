package subscription

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// retrySync is the dispatcher's state for keeping the queue in sync with the retries and dead
// letters in the database, which together are called records. The dispatcher applies its own writes
// before it reads again, so any difference comes from a user or a previous owner. Dead letters are
// not kept in memory.
type retrySync struct {
	// list holds the subscription's records.
	list       deadletter.List
	snapshotAt time.Time // when fill took its last snapshot of the database
	syncedTo   int64     // the last etag of that snapshot
	hasRecords bool      // the list had records in that snapshot
	// the database may have retries that are not in the queue, and that recheck must load
	hasUnloadedRetries bool
	needsRecheck       bool      // the queue may have retries whose records were removed, for example by a user
	checkedAt          time.Time // time of the last recheck; monotonic
	clearedTo          int64     // the records of documents deleted up to this etag have been cleared

	// These channels are closed by the first write after that snapshot: recordWritten by a write of
	// a record, and sourceWritten by a write to the subscribed collection.
	recordWritten, sourceWritten <-chan struct{}
}

// syncRetries updates the retries in the queue to match the snapshot tx. It loads the records
// written since the previous snapshot. Finding removed records takes a lookup for every queued
// retry, so it leaves that to recheck, which runs at most once per recheckInterval.
func (d *dispatcher) syncRetries(tx storage.Tx) error {
	store, since := d.hub.opts.DB.Store(), d.syncedTo
	isEmpty, err := d.list.IsEmpty(tx)
	if err != nil {
		return err
	}
	if d.syncedTo, err = store.LastEtag(tx); err != nil {
		return err
	}
	if d.hasRecords = !isEmpty; isEmpty && len(d.queue.storedRetries) == 0 {
		d.hasUnloadedRetries, d.needsRecheck = false, false
		return nil
	}
	if since > 0 {
		changed, err := store.Documents().ChangeFeed().CollectionChanged(tx, deadletter.Collection, since)
		if err != nil {
			return err
		}
		d.needsRecheck = d.needsRecheck || changed
		for record, err := range d.list.Since(tx, since) {
			if err == nil {
				err = d.loadRecord(tx, &record)
			}
			if err != nil {
				return err
			}
		}
	}
	if (d.needsRecheck || d.hasUnloadedRetries) && time.Since(d.checkedAt) >= recheckInterval {
		return d.recheck(tx)
	}
	return nil
}

// recheck drops the retries that are no longer in the database, and loads the retries that the
// queue lacks.
func (d *dispatcher) recheck(tx storage.Tx) error {
	defer func() { d.checkedAt = time.Now() }()
	for key, e := range d.queue.storedRetries {
		_, ok, err := d.list.Get(tx, key)
		if err != nil {
			return err
		}
		if !ok {
			d.queue.discardRetry(e)
		}
	}
	if d.needsRecheck = false; !d.hasUnloadedRetries || len(d.queue.storedRetries) >= retriesPauseThreshold {
		return nil
	}
	d.hasUnloadedRetries = false
	for record, err := range d.list.All(tx, deadletter.Retrying) {
		if err == nil {
			err = d.loadRecord(tx, &record)
		}
		if err != nil {
			return err
		}
		if len(d.queue.storedRetries) >= loadedRetriesMax {
			d.hasUnloadedRetries = true
			break
		}
	}
	return nil
}

// loadRecord passes a retry record to the queue, or schedules its removal if its document was
// changed or deleted. For a dead letter, it only drops the queued retry of the same document, if
// there is one.
func (d *dispatcher) loadRecord(tx storage.Tx, record *deadletter.Entry) error {
	q := d.queue
	key := q.recordKey(record.ID, record.ChangeVector, record.Deleted)
	e := q.storedRetries[key]
	switch {
	case record.Revision != q.revisions: // the query was changed to or from revisions after the record was written
		if !record.Dead {
			q.scheduleWrite(record.Key(), nil)
		}
		return nil
	case record.Dead:
		if e != nil {
			q.discardRetry(e)
		}
		return nil
	case e == nil && len(q.storedRetries) >= loadedRetriesMax:
		d.hasUnloadedRetries = true
		return nil
	}
	r, ok, err := d.loadRecordRow(tx, record)
	isRecent := d.hub.opts.Replicas != nil && d.snapshotAt.Sub(record.FailedAt) < missingDocumentWait
	switch {
	case err != nil:
		return err
	case ok && r.ChangeVector == record.ChangeVector:
		q.loadRetry(d.toQueueRow(&r), record.Tries, record.NextTry)
	case ok && isOlder(r.ChangeVector, record.ChangeVector), !ok && e == nil && isRecent:
		d.hasUnloadedRetries = true // the failed version has not been replicated here yet, so let recheck try again
	default:
		if e != nil {
			q.discardRetry(e)
		}
		q.scheduleWrite(key, nil)
	}
	return nil
}

// loadRecordRow returns the current row for the document of a record, and whether there is one.
//
// If the failed change was a delete, the position has already passed it. Its tombstone may
// therefore have been purged, or the ID may since have been used in another collection. Such a
// delete is delivered as the record describes it, unless the document has been recreated.
func (d *dispatcher) loadRecordRow(tx storage.Tx, record *deadletter.Entry) (feed.Row, bool, error) {
	r, ok, err := d.cursor.GetVersion(tx, record.ID, feed.Version{ChangeVector: record.ChangeVector, Deleted: record.Deleted})
	if err != nil || !record.Deleted || record.Revision || ok && !r.Deleted {
		return r, ok, err
	}
	if !ok {
		r = feed.Row{Deleted: true}
		r.ID, r.Collection, r.LastModified = record.ID, d.matcher.Collection(), record.FailedAt
	}
	r.ChangeVector = record.ChangeVector
	return r, true, nil
}

// loadEntryRow reads the row of an entry that is about to be sent. ok is false if the row has
// changed or its retry was discarded; the entry has then been removed from the queue.
func (d *dispatcher) loadEntryRow(tx storage.Tx, e *entry) (r feed.Row, ok bool, err error) {
	if !e.storedAsRetry {
		if r, ok, err = d.cursor.Get(tx, e.id, e.etag); err == nil && (!ok || r.Etag != e.etag) {
			d.queue.supersede(e)
			return r, false, nil
		}
		return r, ok, err
	}
	record, ok, err := d.list.Get(tx, d.queue.recordKey(e.id, e.vector, e.deleted))
	if err != nil || !ok {
		d.queue.discardRetry(e)
		return r, false, err
	}
	if r, ok, err = d.loadRecordRow(tx, &record); err == nil && (!ok || r.ChangeVector != e.vector) {
		d.queue.supersede(e)
		return r, false, nil
	}
	return r, ok, err
}

// reconcileWithRecord compares a feed row with the record for its document, if there is one. If the
// record refers to this version or a later one, reconcileWithRecord makes the queue skip the row,
// and returns true. Otherwise the record is outdated, and its removal is scheduled.
func (d *dispatcher) reconcileWithRecord(tx storage.Tx, r *feed.Row) (isStored bool, err error) {
	if !d.hasRecords {
		return false, nil
	}
	key := d.queue.recordKey(r.ID, r.ChangeVector, r.Deleted)
	record, ok, err := d.list.Get(tx, key)
	switch {
	case err != nil || !ok:
		return false, err
	case record.ChangeVector == r.ChangeVector || isOlder(r.ChangeVector, record.ChangeVector):
		d.queue.skip(r.Etag)
		return true, nil
	}
	d.queue.scheduleWrite(key, nil)
	return false, nil
}

// clearRecordsOfDeleted schedules the removal of the records of deleted documents. This is needed
// only if the subscription's feed omits deletes, because reconcileWithRecord handles them
// otherwise. more reports that there are further deletes to check.
func (d *dispatcher) clearRecordsOfDeleted(tx storage.Tx) (more bool, err error) {
	if d.hasRecords && !d.options.Deletes && !d.queue.revisions {
		rows := 0
		for removed, err := range d.hub.opts.DB.Store().RemovedDocuments(tx, d.matcher.Collection(), d.clearedTo) {
			if err == nil {
				err = d.clearRecordIfDeleted(tx, removed.ID)
			}
			if rows, d.clearedTo = rows+1, removed.Etag; err != nil || rows == fillRowsMax {
				return true, err
			}
		}
	}
	d.clearedTo = d.syncedTo
	return false, nil
}

func (d *dispatcher) clearRecordIfDeleted(tx storage.Tx, id string) error {
	key := d.queue.recordKey(id, "", false)
	record, ok, err := d.list.Get(tx, key)
	if err != nil || !ok {
		return err
	}
	r, ok, err := d.cursor.GetVersion(tx, id, feed.Version{ChangeVector: record.ChangeVector})
	if err == nil && (!ok || r.Deleted) {
		d.queue.supersedeDocument(id)
		d.queue.scheduleWrite(key, nil)
	}
	return err
}

// isOlder reports whether the first change vector precedes the second. It returns false if either
// is invalid.
func isOlder(a, b string) bool {
	vectorA, errA := changevector.Parse(a)
	vectorB, errB := changevector.Parse(b)
	order, _ := changevector.CompareStates(vectorA, vectorB)
	return errA == nil && errB == nil && order == changevector.Before
}

// writeRecords applies the queue's writes of retries and dead letters to the database. Before each
// transaction, it checks that this node still owns the task (Task.Confirm). Afterwards it notifies
// the cursor (feed.Cursor.NoteWrite), so that the next save waits until another replica has the
// records.
func (d *dispatcher) writeRecords(ctx context.Context, writes map[deadletter.Key]*deadletter.Entry) error {
	if len(writes) == 0 {
		return nil
	}
	var failed []*deadletter.Entry
	for keys := range slices.Chunk(slices.SortedFunc(maps.Keys(writes), compareKeys), writesMax) {
		cmd := deadletter.Record{Task: d.def.ID}
		for _, key := range keys {
			record := writes[key]
			if record == nil {
				cmd.Remove = append(cmd.Remove, key)
				continue
			}
			if cmd.Put = append(cmd.Put, *record); record.Tries > 0 && len(failed) < recentErrorsMax {
				failed = append(failed, record)
			}
		}
		if err := d.task.Confirm(ctx); err != nil {
			return err
		}
		if err := d.hub.opts.DB.Do(ctx, &cmd); err != nil {
			return fmt.Errorf("store failed deliveries: %w", err)
		}
	}
	if err := d.cursor.NoteWrite(); err != nil {
		return err
	}
	d.hub.mu.Lock()
	defer d.hub.mu.Unlock()
	for _, record := range failed {
		d.recordErrorLocked(record.ID, record.Error)
	}
	return nil
}

func compareKeys(a, b deadletter.Key) int {
	order := cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Revision, b.Revision))
	switch {
	case order != 0 || a.Deleted == b.Deleted:
		return order
	case a.Deleted:
		return -1
	}
	return 1
}
