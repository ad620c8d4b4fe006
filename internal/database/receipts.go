package database

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// HasReceipts reports whether the database stores any receipt, expired or not.
func (db *DB) HasReceipts() (has bool, err error) {
	err = db.View(func(tx *storage.ReadTx) (err error) {
		has, err = db.store.Receipts().HasAny(tx)
		return err
	})
	return has, err
}

// CleanReceipts removes the receipts that no retry needs any more (see Idempotency), and returns
// their number. It first looks for a single expired receipt on a snapshot, so that it writes
// nothing if there is none. It stops early if ctx ends.
func (db *DB) CleanReceipts(ctx context.Context) (removed int, err error) {
	cmd := expireReceipts{now: db.options.Now()}
	for {
		var expired []string
		if err := db.View(func(tx *storage.ReadTx) (err error) {
			expired, err = db.store.Receipts().ExpiredWriters(tx, cmd.now, 1)
			return err
		}); err != nil || len(expired) == 0 {
			return removed, err
		}
		if err := db.Do(ctx, &cmd); err != nil {
			return removed, err
		}
		removed += cmd.count
	}
}

// expireReceipts is the command that removes up to purgeBatchMax expired receipts.
type expireReceipts struct {
	now time.Time
	// count is the result: the number of receipts removed.
	count int
}

// Run implements Command.
func (c *expireReceipts) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.count, err = store.Receipts().Expire(tx, c.now, purgeBatchMax)
	return err
}

// SizeBytes implements Command.
func (c *expireReceipts) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *expireReceipts) Traits() Traits { return Bookkeeping | FreesSpace }
