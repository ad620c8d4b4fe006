package rollup

import (
	"context"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/seriesstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// dueBatchMax limits how many series with due work Apply lists in one read transaction before it
// processes them. Each listed series takes a few hundred bytes of memory.
const dueBatchMax = 1024

// Database is a *database.DB, or a wrapper that confirms before each write that this node still
// owns the task.
type Database interface {
	Store() *bundle.Store
	View(read func(*storage.ReadTx) error) error
	Do(ctx context.Context, cmd database.Command) error
}

// Apply does all the work that the policies of config require at the given time, and returns the
// number of series processed. A failing series does not stop the others, and all errors are joined.
// Apply stops early if ctx is canceled.
func Apply(ctx context.Context, db Database, config *timeseries.Configuration, now time.Time) (count int64, err error) {
	at := timeseries.InstantOf(now)
	var errs []error
	var last *seriesstore.Record
	for {
		due, err := listDueSeries(db, config, at, last)
		if err != nil {
			return count, errors.Join(append(errs, err)...)
		}
		for i := range due {
			if err := applyToSeries(ctx, db, config, at, &due[i]); err != nil {
				errs = append(errs, err)
			} else {
				count++
			}
			if ctx.Err() != nil {
				return count, errors.Join(errs...)
			}
		}
		if len(due) < dueBatchMax {
			return count, errors.Join(errs...)
		}
		last = &due[len(due)-1]
	}
}

// listDueSeries returns the next batch of series with due work after the given series, or from the
// start if that is nil.
func listDueSeries(
	db Database, config *timeseries.Configuration, now timeseries.Instant, last *seriesstore.Record,
) (due []seriesstore.Record, err error) {
	err = db.View(func(tx *storage.ReadTx) error {
		for r, err := range db.Store().DueSeries(tx, config, now, last) {
			if err != nil {
				return err
			}
			if due = append(due, r); len(due) == dueBatchMax {
				return nil
			}
		}
		return nil
	})
	return due, err
}

// applyToSeries processes one series, one transaction at a time, until no more work is due.
func applyToSeries(ctx context.Context, db Database, config *timeseries.Configuration, now timeseries.Instant, r *seriesstore.Record) error {
	cmd := database.ApplySeriesPolicies{ID: r.Document, Name: r.Name, Policies: config, Now: now, HasMore: true}
	for cmd.HasMore {
		if err := db.Do(ctx, &cmd); err != nil {
			return err
		}
	}
	return nil
}
