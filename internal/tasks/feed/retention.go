package feed

import (
	"crypto/sha256"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// Retention describes the tombstones that a Follower retains for a task on one replica.
type Retention struct {
	Tombstones int64
	// MayMissDeletes reports that the task has exceeded the tombstone limit since it was last given
	// a starting point (see Start), so tombstones that it needed may have been purged.
	MayMissDeletes bool
}

// ReadRetention returns the Retention of a task. It returns the same errors as Open.
func ReadRetention(db *database.DB, task Task) (retention Retention, err error) {
	p, err := decode(task.Position)
	if err != nil {
		return retention, err
	}
	err = db.View(func(tx *storage.ReadTx) error {
		mark, err := db.Store().Bookmark(tx, missedDeletesKey(task.Source.bookmarkKey(p.epoch)))
		if retention.MayMissDeletes = mark != 0; err != nil {
			return err
		}
		for c, err := range db.Store().Consumers(tx) {
			if err == nil && c.Name == task.Name {
				retention.Tombstones, err = db.Store().CountTombstones(tx, c.Position)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	return retention, err
}

// missedDeletesKey derives from a task's bookmark key the key of a second bookmark, whose presence
// records that the task may miss deletes: it needed more tombstones than the limit allows. The
// tombstone count cannot serve that purpose, because it drops once the tombstones are purged.
func missedDeletesKey(key bundle.BookmarkKey) bundle.BookmarkKey {
	sum := sha256.Sum256(append(key[:], "overdue"...))
	return bundle.BookmarkKey(sum[:])
}
