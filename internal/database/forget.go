package database

import (
	"context"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// purgeBatchMax limits the tombstones that one transaction purges, so that other writes wait only a
// few milliseconds.
const forgottenMax = 1024

// PurgeTombstones removes the deletion markers within Limits. See bundle.Store.Forget.
type Forget struct {
	Upto bundle.Upto
	Most int // the maximum number of markers of each kind
	Out  bundle.Traces
}

// Run implements Command.
func (c *Forget) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Out, err = store.Forget(tx, c.Upto, c.Most)
	return err
}

// SizeBytes implements Command.
func (c *Forget) SizeBytes() int { return 0 }

// CleanTombstones purges the deletion markers up to the given etag that all consumers have
// acknowledged. For tombstones it ignores overdue consumers. It returns the number of document
// tombstones removed, and stops early if ctx ends.
func (db *DB) CleanTombstones(ctx context.Context, upto int64) (removed int, err error) {
	for {
		var some bool
		var limits bundle.Upto
		if err := db.View(func(tx *storage.ReadTx) error {
			taken, err := db.takenIn(tx)
			if err != nil {
				return err
			}
			limits = bundle.Upto{Tombstones: min(upto, taken.Tombstones), Ranges: min(upto, taken.Ranges)}
			some, err = db.store.HasTraces(tx, limits)
			return err
		}); err != nil || !some {
			return removed, err
		}
		cmd := Forget{Upto: limits, Most: forgottenMax}
		if err := db.Do(ctx, &cmd); err != nil {
			return removed, err
		}
		removed += cmd.Out.Tombstones
	}
}
