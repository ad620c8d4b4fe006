package tombstone

import (
	"cmp"
	"context"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// backupHeldMax is the default of Cleaner.BackupHeldMax: some 200 MB.
const backupHeldMax = 1_000_000

// Cleaner removes tombstones each time that it is told to. Between two times it remembers what was there.
type Cleaner struct {
	DB *database.DB
	// BackupHeldMax bounds the traces of deletes that stay for an incremental logical backup; beyond it the next one is a full one. Default 1,000,000.
	BackupHeldMax int64

	before int64 // the last etag when it looked the time before
}

// Pass removes the tombstones that were there at the pass before, as far as all consumers of the change feed have come, and returns how many it were.
func (c *Cleaner) Pass(ctx context.Context) (removed int, err error) {
	var last int64
	if err := c.DB.View(func(tx *storage.ReadTx) (err error) {
		last, err = c.DB.Store().LastEtag(tx)
		return err
	}); err != nil {
		return 0, err
	}
	isOverdue := func(_ string, held int64) bool { return held > cmp.Or(c.BackupHeldMax, backupHeldMax) }
	if err := c.DB.UnfollowAll(ctx, bundle.BackupConsumers, isOverdue); err != nil {
		return 0, err
	}
	if c.before > 0 {
		removed, err = c.DB.CleanTombstones(ctx, c.before)
	}
	c.before = last
	return removed, err
}
