package logical

import (
	"context"
	"errors"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// A hold is a consumer of the change feed, positioned at the end of the last backup in one target.
// It retains the tombstones that the next incremental backup needs. It is stored in the database's
// own files, so it also proves that these are the files that were backed up: if older files are
// copied back, the hold is at a different etag.

// FullNeededError reports that no incremental backup can follow a point. Nothing was written.
type FullNeededError struct{ Reason string }

func (*FullNeededError) Kind() fault.Kind { return fault.Conflict }

func (e *FullNeededError) Error() string { return "a full backup is needed: " + e.Reason }

// AdvanceHold moves a hold to the end of a backup that is complete in its target. Only then can an
// incremental backup follow. A hold that was released in the meantime stays released. AdvanceHold
// does nothing if the backup is of another replica, whose etags mean nothing here.
func AdvanceHold(ctx context.Context, db *database.DB, hold string, to Point) error {
	if to.Replica != db.ID() {
		return nil
	}
	return ignoreDiskFull(db.Do(ctx, &advanceCommand{name: bundle.BackupConsumerPrefix + hold, etag: to.Etag}))
}

// ignoreDiskFull lets a backup succeed on a full disk, when it is needed most, even though its hold
// cannot be written. The next backup is then a full one.
func ignoreDiskFull(err error) error {
	if _, full := errors.AsType[*storage.DiskFullError](err); full {
		return nil
	}
	return err
}

// ReleaseHolds drops the holds for which shouldRelease returns true.
func ReleaseHolds(ctx context.Context, db *database.DB, shouldRelease func(hold string) bool) error {
	return db.RemoveConsumers(ctx, bundle.BackupConsumerPrefix, func(name string, _ int64) bool {
		return shouldRelease(strings.TrimPrefix(name, bundle.BackupConsumerPrefix))
	})
}

// createMissingHolds creates the holds that do not exist yet. A new hold retains all tombstones
// until its first AdvanceHold.
func createMissingHolds(ctx context.Context, db *database.DB, holds []string) error {
	var positions map[string]int64
	if err := db.View(func(tx *storage.ReadTx) (err error) {
		positions, err = holdPositions(tx, db.Store())
		return err
	}); err != nil {
		return err
	}
	for _, hold := range holds {
		if _, ok := positions[hold]; ok {
			continue
		}
		c, err := db.OpenConsumer(ctx, bundle.BackupConsumerPrefix+hold)
		if err != nil {
			return ignoreDiskFull(err)
		}
		c.Close()
	}
	return nil
}

func holdPositions(tx storage.Tx, store *bundle.Store) (map[string]int64, error) {
	positions := map[string]int64{}
	for c, err := range store.Consumers(tx) {
		if err != nil {
			return nil, err
		}
		if hold, ok := strings.CutPrefix(c.Name, bundle.BackupConsumerPrefix); ok {
			positions[hold] = c.Position
		}
	}
	return positions, nil
}

// checkIncremental returns a *FullNeededError unless the database, as seen by tx, still contains
// all changes since the end of the previous backup, and each hold is at that point. If previous is
// zero, the backup is a full one, which is always possible.
func checkIncremental(tx storage.Tx, db *database.DB, holds []string, previous *Point) error {
	switch {
	case previous.IsZero():
		return nil
	case previous.Replica != db.ID():
		return &FullNeededError{Reason: "the last backup was made from another replica"}
	case previous.Overflow:
		return &FullNeededError{Reason: "too many deleted documents had counters or time series left at the last backup"}
	case len(holds) == 0:
		return &FullNeededError{Reason: "deletes were not kept for this backup"}
	}
	positions, err := holdPositions(tx, db.Store())
	if err != nil {
		return err
	}
	purgedUpTo, err := db.Store().Documents().PurgedEtag(tx)
	if err != nil {
		return err
	}
	for _, hold := range holds {
		if etag, ok := positions[hold]; !ok || purgedUpTo > previous.Etag {
			return &FullNeededError{Reason: "the deletes since the last backup are no longer known"}
		} else if etag != previous.Etag {
			return &FullNeededError{Reason: "the database does not know the last backup in the target"}
		}
	}
	return nil
}

// advanceCommand is the database command behind AdvanceHold.
type advanceCommand struct {
	name string
	etag int64
}

// Run moves the hold, and does nothing if it was released.
func (c *advanceCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	_, err := store.AdvanceConsumer(tx, c.name, c.etag)
	if _, released := errors.AsType[*bundle.MissingConsumerError](err); released {
		return nil
	}
	return err
}

// SizeBytes returns the length of the hold's name.
func (c *advanceCommand) SizeBytes() int { return len(c.name) }

// Traits implements database.Command.
func (c *advanceCommand) Traits() database.Traits { return database.Bookkeeping }
