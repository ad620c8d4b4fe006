package database

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// TakeCensus deletes what was deleted while this copy was away, as far as a part of another copy's documents tells. With the last part it knows what is settled.
type TakeCensus struct {
	Part    bundle.Census
	Settled changevector.Vector
	Deleted int // afterwards
}

// Run implements Command.
func (c *TakeCensus) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	if c.Deleted, err = store.TakeCensus(tx, &c.Part, c.Settled); err != nil || c.Part.Upto != "" {
		return err
	}
	return store.Settle(tx, c.Settled)
}

// SizeBytes implements Command.
func (c *TakeCensus) SizeBytes() int { return 0 }

// RemoveMissing deletes the counters and time series entries that another replica has deleted while
// this one was away.
type RemoveMissing struct{ Missing bundle.Probe }

// Run implements Command.
func (c *RemoveMissing) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.RemoveMissing(tx, c.Missing)
}

// SizeBytes implements Command.
func (c *RemoveMissing) SizeBytes() int { return 0 }
