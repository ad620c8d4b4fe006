package feed

import (
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// taskTracker tracks how far a task's saved position extends in this replica's change feed.
type taskTracker struct {
	options     *FollowerOptions
	task        Task
	position    position
	undecodable bool // the position cannot be decoded, so the tracker does not advance
	parser      parser

	bookmarkKey       bundle.BookmarkKey
	etag              int64 // no row up to this etag is pending
	rowsSinceBookmark int   // rows skipped since the last bookmark

	consumer *database.Consumer // nil unless tombstones are retained for the task
	// overTombstoneLimit is set while the task has more retained tombstones than HeldTombstonesMax.
	overTombstoneLimit bool
}

// wantsTombstones reports whether tombstones and other deletion markers must be retained for the
// task, because it reads deletes, counters or time series. A task that reads revisions needs none,
// because a delete is a revision too.
func (t *taskTracker) wantsTombstones() bool {
	return (t.task.Source.Deletes || t.task.Source.hasExtensions()) && !t.task.Source.Revisions
}

// update switches the tracker to the task's current source and position, and opens or closes the
// database.Consumer that retains the task's tombstones.
func (t *taskTracker) update(ctx context.Context, task Task) (err error) {
	if task.Position != t.task.Position {
		t.position, err = decode(task.Position)
		t.undecodable = err != nil
	}
	if t.task = task; !t.wantsTombstones() {
		t.closeConsumer()
	} else if t.consumer == nil {
		return t.openConsumer(ctx)
	}
	return err
}

func (t *taskTracker) openConsumer(ctx context.Context) (err error) {
	t.consumer, err = t.options.DB.OpenConsumer(ctx, t.task.Name)
	return err
}

func (t *taskTracker) closeConsumer() {
	if t.consumer != nil {
		t.consumer.Close()
		t.consumer, t.overTombstoneLimit = nil, false
	}
}

// advance skips handled rows, and queues a bookmark once it has skipped enough rows. For a task
// whose tombstones are retained, retainTombstones writes the bookmark instead. more reports that
// advance stopped before the end of the handled rows.
func (t *taskTracker) advance(ctx context.Context, bookmarks setBookmarks) (more bool, err error) {
	if t.undecodable {
		return false, nil
	}
	if err := t.options.DB.View(func(tx *storage.ReadTx) (err error) {
		more, err = t.scan(tx)
		return err
	}); err != nil {
		return false, err
	}
	if t.consumer != nil {
		return more, t.retainTombstones(ctx)
	}
	if t.rowsSinceBookmark >= bookmarkRows && t.position.epoch != 0 {
		bookmarks[t.bookmarkKey], t.rowsSinceBookmark = t.etag, 0
	}
	return more, nil
}

// scan advances t.etag over at most scanRowsMax handled rows.
func (t *taskTracker) scan(tx storage.Tx) (more bool, err error) {
	store, source := t.options.DB.Store(), t.task.Source
	bookmark, closedEtag, err := t.position.resumeEtags(tx, store, source)
	if err != nil {
		return false, err
	}
	if key := source.bookmarkKey(t.position.epoch); key != t.bookmarkKey {
		t.bookmarkKey, t.etag, t.rowsSinceBookmark = key, 0, 0
	}
	// If listedBound is empty, a later owner has nothing to remove from the position (see
	// position.retract). The rows up to closedEtag then stay handled whichever replica takes over,
	// and can be skipped without reading them.
	if t.etag = max(t.etag, bookmark); len(t.position.listedBound) == 0 && closedEtag > t.etag {
		t.etag, t.rowsSinceBookmark = closedEtag, t.rowsSinceBookmark+int(min(closedEtag-t.etag, bookmarkRows))
	}
	rows := 0
	pins := storage.NewScanPins(tx)
	for step, err := range source.steps(tx, store, t.etag) {
		if err != nil {
			return false, err
		}
		if isFinal, err := t.position.isFinal(source, step, &t.parser, closedEtag); err != nil {
			return false, err
		} else if !isFinal {
			t.etag = step.etag - 1
			return false, nil
		}
		t.etag = step.etag
		t.rowsSinceBookmark++
		if rows++; rows == scanRowsMax || pins.Full() {
			return true, nil
		}
	}
	last, err := store.LastEtag(tx)
	t.etag = max(t.etag, last)
	return false, err
}

// retainTombstones moves the task's database.Consumer to t.etag, so that only the later tombstones
// are retained, and writes the bookmark with it. To save writes, it does so only if tombstones are
// retained or a bookmark is due. If more than HeldTombstonesMax tombstones remain, it marks the
// consumer as overdue, which allows them to be purged, and records that under missedDeletesKey.
func (t *taskTracker) retainTombstones(ctx context.Context) error {
	if t.etag < t.consumer.Position() { // the task was restarted, and a consumer cannot move backward
		t.closeConsumer()
		if err := t.options.DB.RemoveConsumer(ctx, t.task.Name); err != nil {
			return err
		}
		if err := t.openConsumer(ctx); err != nil {
			return err
		}
	}
	retained, err := t.consumer.RetainedTombstones()
	if err == nil && t.etag > t.consumer.Position() && (retained > 0 || t.rowsSinceBookmark >= bookmarkRows) {
		bookmarks := setBookmarks{}
		if t.position.epoch != 0 {
			bookmarks[t.bookmarkKey] = t.etag
		}
		if err = t.consumer.Acknowledge(ctx, t.etag, bookmarks); err == nil {
			t.rowsSinceBookmark = 0
			retained, err = t.consumer.RetainedTombstones()
		}
	}
	if err != nil {
		return err
	}
	overdue, reason := retained > t.options.HeldTombstonesMax, ""
	if overdue {
		reason = fmt.Sprintf("More than %d deletes behind: tombstones are no longer retained for it", t.options.HeldTombstonesMax)
	}
	if overdue && !t.overTombstoneLimit {
		t.options.Logger.Warn("task is too far behind to retain its tombstones and may miss deletes", "db", t.options.DB.Name(),
			"task", t.task.Name, "tombstones", retained)
		if t.position.epoch != 0 { // epoch 0 means that the task has sent nothing yet, so it cannot miss a delete
			if err := t.options.DB.Do(ctx, setBookmarks{missedDeletesKey(t.bookmarkKey): 1}); err != nil {
				return err
			}
		}
	}
	t.overTombstoneLimit = overdue
	t.consumer.SetStallReason(reason)
	t.consumer.SetRetentionExceeded(overdue)
	return nil
}
