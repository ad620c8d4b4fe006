package etl

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// deadLetterKey returns the key of the dead letter that an item has, or would get.
func (s *session) deadLetterKey(it *item) deadletter.Key {
	switch {
	case it.retryFingerprint != "":
		return it.retryKey
	case s.pipe.loadOptions.Transform.Revisions:
		return deadletter.Key{ID: it.change.ID, Revision: it.change.ChangeVector, Deleted: it.change.Deleted, Script: s.pipe.name}
	}
	return deadletter.Key{ID: it.change.ID, Script: s.pipe.name}
}

// removeOutdatedDeadLetters removes the dead letters of documents that the feed has delivered
// again, and sets hadDeadLetter on their items. It keeps a dead letter if the item has failed too,
// has only counters or time series, or is an older version than the one that failed.
//
// It runs before the load, because a destination may commit the position together with the batch.
// After a crash right after that commit, the document would never be read again, and its dead
// letter would remain. Removing the dead letter early is safe: the document is either sent or gets
// a new one.
func (s *session) removeOutdatedDeadLetters(ctx context.Context, b *batch) error {
	var keys []deadletter.Key
	var toRetry deadletter.Selection
	err := s.options.DB.View(func(tx *storage.ReadTx) error {
		if isEmpty, err := s.deadLetters.IsEmpty(tx); isEmpty || err != nil {
			return err
		}
		for i := range b.items {
			it := &b.items[i]
			if it.retryFingerprint != "" {
				continue
			}
			letter, ok, err := s.deadLetters.Get(tx, s.deadLetterKey(it))
			if err != nil {
				return err
			}
			switch it.hadDeadLetter = ok; {
			case !ok || it.failure != nil || it.isExtensionOnly || isOlderVersion(it.change.ChangeVector, letter.ChangeVector):
			case it.omitsSeries():
				toRetry.IDs = append(toRetry.IDs, letter.ID)
			default:
				keys = append(keys, letter.Key())
			}
		}
		return nil
	})
	for chunk := range slices.Chunk(keys, writesMax) {
		if err == nil {
			err = s.writeToSource(ctx, &deadletter.Record{Task: s.task.Key, Remove: chunk})
		}
	}
	// These dead letters cannot simply be removed. The change that failed may have been to a time
	// series, which the new item does not include in full. A retry sends the whole series.
	if err == nil && len(toRetry.IDs) > 0 {
		_, err = s.deadLetters.Retry(ctx, toRetry, s.options.Now())
	}
	return err
}

// recordDeadLetters writes a dead letter for each failed item, and removes the dead letters of
// retries that succeeded. It also updates b.hasNewDeadLetters, s.deadLettersLeft and s.lastFailure,
// which checkFailures uses.
func (s *session) recordDeadLetters(ctx context.Context, b *batch, items []*item) error {
	items = slices.DeleteFunc(slices.Clone(items), func(it *item) bool { return it.failure == nil && it.retryFingerprint == "" })
	for chunk := range slices.Chunk(items, writesMax) {
		record := deadletter.Record{Task: s.task.Key}
		if err := s.options.DB.View(func(tx *storage.ReadTx) error {
			for _, it := range chunk {
				if it.failure == nil {
					record.Remove = append(record.Remove, it.retryKey)
					continue
				}
				letter, err := s.newDeadLetter(tx, it)
				if err != nil {
					return err
				}
				if record.Put = append(record.Put, letter); it.retryFingerprint == "" && !it.hadDeadLetter {
					b.hasNewDeadLetters, s.deadLettersLeft = true, s.deadLettersLeft-1
				}
				s.lastFailure = letter.Error
			}
			return nil
		}); err != nil {
			return err
		}
		if err := s.writeToSource(ctx, &record); err != nil {
			return err
		}
	}
	return nil
}

// newDeadLetter returns the dead letter for a failed item. It reads the document again for the dead
// letter's Input, so that batches need not keep a copy of each document. If the document has
// changed since, Input stays empty; the feed is about to deliver the new version, which removes or
// replaces the dead letter.
func (s *session) newDeadLetter(tx storage.Tx, it *item) (deadletter.Entry, error) {
	c := &it.change
	letter := deadletter.Entry{
		ID: c.ID, ChangeVector: c.ChangeVector, Revision: s.deadLetterKey(it).Revision != "", Deleted: c.Deleted,
		Origin: c.Collection, Script: s.pipe.name,
		Step: it.failure.step, Error: it.failure.message, Line: it.failure.line, Tries: 1, FailedAt: s.options.Now().UTC(), Dead: true,
	}
	row, ok, err := s.cursor.GetVersion(tx, c.ID, feed.Version{ChangeVector: c.ChangeVector, Deleted: c.Deleted})
	if it.isExtensionOnly {
		// record the document's current version, because a retry sends the whole document
		letter.ChangeVector = row.ChangeVector
	}
	if ok && !row.Deleted && row.ChangeVector == letter.ChangeVector {
		if letter.Input = string(row.Data.Root().Raw()); len(letter.Input) > InputBytesMax {
			letter.Input = strings.ToValidUTF8(letter.Input[:InputBytesMax], "") + "…"
		}
	}
	return letter, err
}

// writeToSource runs a command on the source database, after confirming that this node still owns
// the task. If the session has already opened its cursor, writeToSource then calls
// Cursor.NoteWrite, so that the next load waits until another replica has the write.
func (s *session) writeToSource(ctx context.Context, cmd database.Command) error {
	if err := s.ownership.Confirm(ctx); err != nil {
		return err
	}
	if err := s.options.DB.Do(ctx, cmd); err != nil {
		return fmt.Errorf("write to the source database: %w", err)
	}
	if s.cursor == nil {
		return nil
	}
	return s.cursor.NoteWrite()
}
