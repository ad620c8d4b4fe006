package expiry

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Database is a *database.DB, or a wrapper that checks before each write that this node still owns
// the task.
type Database interface {
	Store() *bundle.Store
	View(read func(*storage.ReadTx) error) error
	Do(ctx context.Context, cmd database.Command) error
}

// Apply deletes, refreshes or archives, as schedule selects, the documents that
// are due at the given time, and returns their count. It processes at most itemsMax documents; 0
// means no limit. It stops early if ctx is canceled.
func Apply(ctx context.Context, db Database, schedule docstore.Schedule, now time.Time, itemsMax int64) (int64, error) {
	if err := backfillDates(ctx, db, schedule); err != nil {
		return 0, err
	}
	var done int64
	for batchSize := int64(batchDocumentsMax); ; {
		limit := batchSize
		if itemsMax > 0 {
			limit = min(limit, itemsMax-done)
		}
		due, err := isDue(db, schedule, now)
		if err != nil || !due || limit == 0 {
			return done, err
		}
		cmd := database.ApplySchedule{Schedule: schedule, Now: now, Limit: int(limit)}
		err = db.Do(ctx, &cmd)
		if err != nil && fault.Of(err) == fault.TooLarge && limit > 1 {
			batchSize = limit / 2 // A strict database limits the size of a transaction.
			continue
		}
		if err != nil {
			return done, err
		}
		done += int64(cmd.Processed)
	}
}

// CountDue counts the documents that are due at the given time, up to limit, and returns the oldest
// due time.
func CountDue(db Database, schedule docstore.Schedule, now time.Time, limit int64) (count int64, oldest time.Time, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		count, oldest, err = db.Store().CountDue(tx, schedule, now, limit)
		return err
	})
	return count, oldest, err
}

// isDue reports whether any document is due. Checking first avoids an empty write transaction.
func isDue(db Database, schedule docstore.Schedule, now time.Time) (due bool, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		for _, err := range db.Store().Due(tx, schedule, now) {
			due = err == nil
			return err
		}
		return nil
	})
	return due, err
}

// backfillDates indexes the schedule times of documents that were stored before the
// database tracked these times. It has work to do only once per database.
func backfillDates(ctx context.Context, db Database, schedule docstore.Schedule) error {
	var complete bool
	if err := db.View(func(tx *storage.ReadTx) (err error) {
		complete, err = db.Store().TracksAllDates(tx, schedule)
		return err
	}); err != nil || complete {
		return err
	}
	cmd := database.TrackDates{Schedule: schedule, Limit: backfillBatchMax}
	for !cmd.Done {
		cmd.After = cmd.Last
		if err := db.Do(ctx, &cmd); err != nil {
			return err
		}
	}
	return nil
}
