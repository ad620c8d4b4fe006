package database

import (
	"context"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// purgeBatchMax limits the deletion markers of each kind, or the expired receipts, that one command
// removes, so that other writes wait only a few milliseconds.
const purgeBatchMax = 1024

// PurgeTombstones removes the deletion markers up to the etags in Limits. See
// bundle.Store.PurgeTombstones.
type PurgeTombstones struct {
	Limits   bundle.PurgeLimits
	BatchMax int // the maximum number of markers of each kind to remove
	Out      bundle.PurgeCounts
}

// Run implements Command.
func (c *PurgeTombstones) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Out, err = store.PurgeTombstones(tx, c.Limits, c.BatchMax)
	return err
}

// SizeBytes implements Command.
func (c *PurgeTombstones) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *PurgeTombstones) Traits() Traits { return Bookkeeping | FreesSpace }

// CleanTombstones purges the deletion markers up to the given etag that all consumers have
// acknowledged. For tombstones it ignores overdue consumers (see Consumer.SetRetentionExceeded). It
// returns the number of document tombstones removed, and stops early if ctx ends.
func (db *DB) CleanTombstones(ctx context.Context, maxEtag int64) (removed int, err error) {
	for {
		var purgeable bool
		var limits bundle.PurgeLimits
		if err := db.View(func(tx *storage.ReadTx) error {
			consumed, err := db.purgeLimits(tx)
			if err != nil {
				return err
			}
			limits = bundle.PurgeLimits{Tombstones: min(maxEtag, consumed.Tombstones), Ranges: min(maxEtag, consumed.Ranges)}
			purgeable, err = db.store.HasPurgeable(tx, limits)
			return err
		}); err != nil || !purgeable {
			return removed, err
		}
		cmd := PurgeTombstones{Limits: limits, BatchMax: purgeBatchMax}
		if err := db.Do(ctx, &cmd); err != nil {
			return removed, err
		}
		removed += cmd.Out.Tombstones
	}
}
