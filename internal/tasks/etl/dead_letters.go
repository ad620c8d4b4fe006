package etl

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// deadLetterKey returns the key of the dead letter that an item has, or would get.
func (s *session) keyOf(it *item) deadletter.Key {
	switch {
	case it.retry != "":
		return it.letter
	case s.pipe.target.Transform.Revisions:
		return deadletter.Key{ID: it.change.ID, Revision: it.change.ChangeVector, Script: s.pipe.name}
	}
	return deadletter.Key{ID: it.change.ID, Script: s.pipe.name}
}

// removeOutdatedDeadLetters removes the dead letters of documents that the feed has delivered
// again. It runs before the load, because after the load the row may never be read again. That is
// safe: the row is either sent or gets a new dead letter.
func (s *session) clearOutdated(ctx context.Context, b *batch) error {
	var keys []deadletter.Key
	var toRetry deadletter.Selection
	err := s.o.DB.View(func(tx *storage.ReadTx) error {
		if isEmpty, err := s.deadLetters.IsEmpty(tx); isEmpty || err != nil {
			return err
		}
		for i := range b.items {
			it := &b.items[i]
			if it.retry != "" {
				continue
			}
			letter, ok, err := s.deadLetters.Get(tx, s.keyOf(it))
			if err != nil {
				return err
			}
			switch it.hadDeadLetter = ok; {
			case !ok || it.failure != nil || it.partial || isOlder(it.change.ChangeVector, letter.ChangeVector):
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
			err = s.write(ctx, &deadletter.Record{Task: s.task.Key, Remove: chunk})
		}
	}
	// the failed change may be to a time series, and only a retry sends the whole series
	if err == nil && len(toRetry.IDs) > 0 {
		_, err = s.deadLetters.Retry(ctx, toRetry, s.o.Now())
	}
	return err
}

// recordDeadLetters writes a dead letter for each failed item, and removes the dead letters of
// retries that succeeded.
func (s *session) recordDeadLetters(ctx context.Context, b *batch, items []*item) error {
	items = slices.DeleteFunc(slices.Clone(items), func(it *item) bool { return it.failure == nil && it.retry == "" })
	for chunk := range slices.Chunk(items, writesMax) {
		record := deadletter.Record{Task: s.task.Key}
		if err := s.o.DB.View(func(tx *storage.ReadTx) error {
			for _, it := range chunk {
				if it.failure == nil {
					record.Remove = append(record.Remove, it.letter)
					continue
				}
				letter, err := s.newDeadLetter(tx, it)
				if err != nil {
					return err
				}
				if record.Put = append(record.Put, letter); it.retry == "" && !it.hadDeadLetter {
					b.hasNewLetters, s.deadLettersLeft = true, s.deadLettersLeft-1
				}
				s.lastFailure = letter.Error
			}
			return nil
		}); err != nil {
			return err
		}
		if err := s.write(ctx, &record); err != nil {
			return err
		}
	}
	return nil
}

// newDeadLetter returns the dead letter for a failed item. It reads the document again, so that
// batches need not keep a copy of each. If the document has changed since, the dead letter has no
// input, as the new version is about to replace it.
func (s *session) newDeadLetter(tx storage.Tx, it *item) (deadletter.Entry, error) {
	c := &it.change
	letter := deadletter.Entry{
		ID: c.ID, ChangeVector: c.ChangeVector, Revision: s.keyOf(it).Revision != "", Deleted: c.Deleted,
		Origin: c.Collection, Script: s.pipe.name,
		Step: it.failure.step, Error: it.failure.message, Line: it.failure.line, Tries: 1, FailedAt: s.o.Now().UTC(), Dead: true,
	}
	row, ok, err := s.cursor.GetVersion(tx, c.ID, c.ChangeVector)
	if it.partial {
		letter.ChangeVector = row.ChangeVector // a retry sends the whole document
	}
	if ok && !row.Deleted && row.ChangeVector == letter.ChangeVector {
		if letter.Input = string(row.Data.Root().Raw()); len(letter.Input) > InputBytesMax {
			letter.Input = strings.ToValidUTF8(letter.Input[:InputBytesMax], "") + "…"
		}
	}
	return letter, err
}

// writeToSource runs a command on the source database, after confirming that this node still owns
// the task.
func (s *session) write(ctx context.Context, cmd database.Command) error {
	if err := s.ownership.Confirm(ctx); err != nil {
		return err
	}
	if err := s.o.DB.Do(ctx, cmd); err != nil {
		return fmt.Errorf("write to the source database: %w", err)
	}
	if s.cursor == nil {
		return nil
	}
	return s.cursor.NoteWrite()
}
