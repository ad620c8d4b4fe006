package expiry

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// Database is a *database.DB, or one that checks something before each write.
type Database interface {
	Store() *bundle.Store
	View(read func(*storage.ReadTx) error) error
	Do(ctx context.Context, cmd database.Command) error
}

// Apply deletes or touches all documents whose time on a schedule has come at now, at most itemsMax of them unless that is 0, and returns how many it were. It
// ends early with ctx.
func Apply(ctx context.Context, db Database, on docstore.Schedule, now time.Time, itemsMax int64) (int64, error) {
	if err := lookAtOld(ctx, db); err != nil {
		return 0, err
	}
	var done int64
	for {
		most := int64(documentsMax)
		if itemsMax > 0 {
			most = min(most, itemsMax-done)
		}
		due, err := isDue(db, on, now)
		if err != nil || !due || most == 0 {
			return done, err
		}
		cmd := database.MeetSchedule{On: on, Now: now, Most: int(most)}
		if err := db.Do(ctx, &cmd); err != nil {
			return done, err
		}
		done += int64(cmd.Done)
	}
}

// CountDue counts the documents whose time has come at now, up to most, and tells the time of the oldest.
func CountDue(db Database, on docstore.Schedule, now time.Time, most int64) (count int64, oldest time.Time, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		count, oldest, err = db.Store().CountDue(tx, on, now, most)
		return err
	})
	return count, oldest, err
}

// isDue tells whether there is anything to do, so that nothing is written when there is not.
func isDue(db Database, on docstore.Schedule, now time.Time) (due bool, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		for _, err := range db.Store().Due(tx, on, now) {
			due = err == nil
			return err
		}
		return nil
	})
	return due, err
}

// lookAtOld finds the times of documents that were stored before these were kept, once in the life of a database.
func lookAtOld(ctx context.Context, db Database) error {
	var known bool
	if err := db.View(func(tx *storage.ReadTx) (err error) {
		known, err = db.Store().TracksAllDates(tx)
		return err
	}); err != nil || known {
		return err
	}
	cmd := database.TrackDates{Most: lookedAtMax}
	for !cmd.Done {
		cmd.After = cmd.Last
		if err := db.Do(ctx, &cmd); err != nil {
			return err
		}
	}
	return nil
}
