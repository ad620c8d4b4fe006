package tombstone

import (
	"cmp"
	"context"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// backupTombstonesDefault is the default of Cleaner.BackupTombstonesMax. That many tombstones take
// about 200 MB.
const backupTombstonesDefault = 1_000_000

// RemoveBacklog acts on at least backlogMin tombstones, and reads at most backlogMax. It waits for
// backlogDelay, during which the consumers of a database that was just opened report their positions.
const (
	backlogMin   = 1000
	backlogMax   = 100_000
	backlogDelay = 2 * time.Second
)

// Cleaner purges tombstones on each call of Pass. It remembers the last etag from one pass to the
// next.
type Cleaner struct {
	DB *database.DB
	// BackupTombstonesMax limits the tombstones and other deletion markers that are retained
	// because a backup task needs them for its next incremental logical backup. Beyond the limit
	// they are released, and that task's next backup is a full one. 0 means 1,000,000.
	BackupTombstonesMax int64

	previousEtag int64 // the last etag at the previous pass
}

// Pass removes the tombstones that existed at the previous pass and that all consumers of the
// change feed have seen, and returns their count. It first unregisters as consumers the backup
// tasks that exceed BackupTombstonesMax.
func (c *Cleaner) Pass(ctx context.Context) (removed int, err error) {
	var last int64
	if err := c.DB.View(func(tx *storage.ReadTx) (err error) {
		last, err = c.DB.Store().LastEtag(tx)
		return err
	}); err != nil {
		return 0, err
	}
	isOverdue := func(_ string, held int64) bool { return held > cmp.Or(c.BackupTombstonesMax, backupTombstonesDefault) }
	if err := c.DB.RemoveConsumers(ctx, bundle.BackupConsumerPrefix, isOverdue); err != nil {
		return 0, err
	}
	if c.previousEtag > 0 {
		removed, err = c.DB.CleanTombstones(ctx, c.previousEtag)
	}
	c.previousEtag = last
	return removed, err
}

// IsIdle reports whether the database has nothing that a Pass could remove, now or later.
func (c *Cleaner) IsIdle() (idle bool, err error) {
	err = c.DB.View(func(tx *storage.ReadTx) error {
		if count, err := c.DB.Store().CountDeletionMarkers(tx, 0); err != nil || count > 0 {
			return err
		}
		// The count omits departures, which are purgeable as soon as the limits include them.
		hasDepartures, err := c.DB.Store().HasPurgeable(tx, bundle.PurgeLimitsAt(math.MaxInt64))
		idle = err == nil && !hasDepartures
		return err
	})
	return idle, err
}

// RemoveBacklog removes the tombstones of deletes before the given time that all consumers have seen,
// if there are many. It is meant for a database that was just opened: the first Pass removes nothing,
// and a process that keeps restarting never reaches the second. It calls sleep to wait for the consumers.
func (c *Cleaner) RemoveBacklog(
	ctx context.Context, before time.Time, sleep func(context.Context, time.Duration) error,
) (removed int, err error) {
	var count int
	var lastEtag int64
	err = c.DB.View(func(tx *storage.ReadTx) error {
		for t, err := range c.DB.Store().Tombstones(tx, 0) {
			if err != nil || !t.DeletedAt.Before(before) || count == backlogMax {
				return err
			}
			count++
			lastEtag = t.Etag
		}
		return nil
	})
	if err != nil || count < backlogMin {
		return 0, err
	}
	if err := sleep(ctx, backlogDelay); err != nil {
		return 0, err
	}
	return c.DB.CleanTombstones(ctx, lastEtag)
}
