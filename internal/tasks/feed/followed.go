package feed

import (
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// followed is how far a task has come in the feed of this replica.
type followed struct {
	o        *FollowerOptions
	task     Task
	position position
	unread   bool // the position cannot be read: the task stays where it was
	parser   parser

	key    bundle.BookmarkKey
	at     int64 // up to this etag nothing waits
	passed int   // rows since the bookmark

	consumer *database.Consumer // nil unless tombstones stay for it
	overdue  bool
}

func (t *followed) wantsTombstones() bool {
	return (t.task.Source.Deletes || t.task.Source.hasParts()) && !t.task.Source.Revisions
}

// take follows the task as it is now.
func (t *followed) take(ctx context.Context, task Task) (err error) {
	if task.Position != t.task.Position {
		t.position, err = decode(task.Position)
		t.unread = err != nil
	}
	if t.task = task; !t.wantsTombstones() {
		t.release()
	} else if t.consumer == nil {
		return t.register(ctx)
	}
	return err
}

func (t *followed) register(ctx context.Context) (err error) {
	t.consumer, err = t.o.DB.Follow(ctx, t.task.Name)
	return err
}

func (t *followed) release() {
	if t.consumer != nil {
		t.consumer.Close()
		t.consumer, t.overdue = nil, false
	}
}

// moveOn passes over what was handled, and adds to marks if that was much. more says that it has not come to the end of that.
func (t *followed) moveOn(ctx context.Context, marks setBookmarks) (more bool, err error) {
	if t.unread {
		return false, nil
	}
	if err := t.o.DB.View(func(tx *storage.ReadTx) (err error) {
		more, err = t.visit(tx)
		return err
	}); err != nil {
		return false, err
	}
	if t.consumer != nil {
		return more, t.hold(ctx)
	}
	if t.passed >= bookmarkRows && t.position.epoch != 0 {
		marks[t.key], t.passed = t.at, 0
	}
	return more, nil
}

func (t *followed) visit(tx storage.Tx) (more bool, err error) {
	store, source := t.o.DB.Store(), t.task.Source
	bookmark, read, err := t.position.resume(tx, store, source)
	if err != nil {
		return false, err
	}
	if key := source.bookmark(t.position.epoch); key != t.key {
		t.key, t.at, t.passed = key, 0, 0
	}
	if t.at = max(t.at, bookmark); len(t.position.reach) == 0 && read > t.at { // no owner could take anything back
		t.at, t.passed = read, t.passed+int(min(read-t.at, bookmarkRows))
	}
	rows := 0
	for step, err := range source.steps(tx, store, t.at) {
		if err != nil {
			return false, err
		}
		if isFinal, err := t.position.isFinal(source, step, &t.parser, read); err != nil {
			return false, err
		} else if !isFinal {
			t.at = step.etag - 1
			return false, nil
		}
		t.at = step.etag
		t.passed++
		if rows++; rows == visitRows {
			return true, nil
		}
	}
	last, err := store.LastEtag(tx)
	t.at = max(t.at, last)
	return false, err
}

// hold has tombstones stay from where the task is, up to the limit.
func (t *followed) hold(ctx context.Context) error {
	if t.at < t.consumer.Position() { // it was restarted, and consumers never go back
		t.release()
		if err := t.o.DB.Unfollow(ctx, t.task.Name); err != nil {
			return err
		}
		if err := t.register(ctx); err != nil {
			return err
		}
	}
	held, err := t.consumer.HeldBack()
	if err == nil && t.at > t.consumer.Position() && (held > 0 || t.passed >= bookmarkRows) {
		marks := setBookmarks{}
		if t.position.epoch != 0 {
			marks[t.key] = t.at
		}
		if err = t.consumer.Take(ctx, t.at, marks); err == nil {
			t.passed = 0
			held, err = t.consumer.HeldBack()
		}
	}
	if err != nil {
		return err
	}
	overdue, why := held > t.o.HeldTombstonesMax, ""
	if overdue {
		why = fmt.Sprintf("More than %d deletes behind: tombstones no longer stay for it", t.o.HeldTombstonesMax)
	}
	if overdue && !t.overdue {
		t.o.Logger.Warn("a task is too far behind for tombstones to stay, and may miss deletes", "db", t.o.DB.Name(), "task", t.task.Name, "tombstones", held)
		if t.position.epoch != 0 { // else it has sent nothing that a delete could be about
			if err := t.o.DB.Do(ctx, setBookmarks{overdueMark(t.key): 1}); err != nil {
				return err
			}
		}
	}
	t.overdue = overdue
	t.consumer.Stand(why)
	t.consumer.Abandon(overdue)
	return nil
}
