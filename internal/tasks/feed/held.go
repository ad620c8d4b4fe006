package feed

import (
	"crypto/sha256"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// Held is what a Follower holds back for a task on one replica.
type Held struct {
	Tombstones int64
	// MayMissDeletes says that the task has been beyond the limit since its last restart, so that tombstones were free to go.
	MayMissDeletes bool
}

// HeldFor returns that of a task. Errors are those of Open.
func HeldFor(db *database.DB, task Task) (held Held, err error) {
	p, err := decode(task.Position)
	if err != nil {
		return held, err
	}
	err = db.View(func(tx *storage.ReadTx) error {
		mark, err := db.Store().Bookmark(tx, overdueMark(task.Source.bookmark(p.epoch)))
		if held.MayMissDeletes = mark != 0; err != nil {
			return err
		}
		for c, err := range db.Store().Consumers(tx) {
			if err == nil && c.Name == task.Name {
				held.Tombstones, err = db.Store().CountTombstones(tx, c.Position)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return held, err
}

// overdueMark returns the key of a bookmark that is there once the task with another has been beyond the limit. The count does not tell that for long: it falls when the tombstones go.
func overdueMark(key bundle.BookmarkKey) bundle.BookmarkKey {
	sum := sha256.Sum256(append(key[:], "overdue"...))
	return bundle.BookmarkKey(sum[:])
}
