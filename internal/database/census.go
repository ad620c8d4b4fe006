package database

import (
	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// ApplyCensus deletes the documents that were deleted on other replicas while this replica was
// disconnected, and whose tombstones have been purged since. It compares the local documents with
// one part of a census, which is another replica's list of its documents.
//
// Settled is a settled vector: it covers the writes that every replica has. A document is deleted
// only if Settled covers its writes, because the other replica must once have had that document.
// After the last part, whose Upto is empty, Settled is merged into this replica's settled vector.
type ApplyCensus struct {
	Part    bundle.Census
	Settled changevector.Vector
	Deleted int // the result: the number of documents deleted
}

// Run implements Command.
func (c *ApplyCensus) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	if c.Deleted, err = store.ApplyCensus(tx, &c.Part, c.Settled); err != nil || c.Part.Upto != "" {
		return err
	}
	return store.AdvanceSettled(tx, c.Settled)
}

// SizeBytes implements Command.
func (c *ApplyCensus) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *ApplyCensus) Traits() Traits { return Local | FreesSpace }

// RemoveMissing deletes the counters and time series entries that another replica has deleted while
// this one was disconnected. Missing is that replica's response to a bundle.Probe: the probed items
// that it no longer has.
type RemoveMissing struct{ Missing bundle.Probe }

// Run implements Command.
func (c *RemoveMissing) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.RemoveMissing(tx, c.Missing)
}

// SizeBytes implements Command.
func (c *RemoveMissing) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *RemoveMissing) Traits() Traits { return Local | FreesSpace | Committed }
