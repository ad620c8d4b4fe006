package resolution

import (
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
)

// CountConflicts counts the documents in conflict, up to limit, and returns the time at which the
// oldest of the counted conflicts began. A conflict is taken to begin at the modification time of
// its latest version.
func CountConflicts(db *database.DB, limit int64) (count int64, since time.Time, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		for versions, err := range db.Store().DocumentsInConflict(tx, "") {
			if err != nil {
				return err
			}
			if at := latestVersion(versions).LastModified; count == 0 || at.Before(since) {
				since = at
			}
			if count++; count == limit {
				break
			}
		}
		return nil
	})
	return count, since, err
}
