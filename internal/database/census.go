package database

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// ApplyCensus deletes the documents that were deleted on other replicas while this replica was
// disconnected, and whose tombstones have been purged since. It compares the local documents with
// one part of a census, which is another replica's list of its documents. It returns their number.
//
// settled covers the writes that every replica has. A document is deleted only if settled covers its
// writes, because the other replica must once have had that document. After the last part, whose Upto
// is empty, settled is merged into this replica's settled vector.
//
// A part lists only the documents that remain, so any number may have been deleted between them.
// ApplyCensus uses as many transactions as they need.
func (db *DB) ApplyCensus(ctx context.Context, part bundle.Census, settled changevector.Vector) (deleted int, err error) {
	for {
		cmd := &deleteOutdated{part: part, settled: settled}
		if err := db.Do(ctx, cmd); err != nil || cmd.deleted == 0 {
			return deleted, err
		}
		deleted += cmd.deleted
		part.After = string(docstore.FoldCase(cmd.lastID))
	}
}

// deleteOutdated is one transaction of ApplyCensus. It deletes nothing only if the part is complete.
type deleteOutdated struct {
	part    bundle.Census
	settled changevector.Vector

	// The results: the number of documents deleted, and the last of them.
	deleted int
	lastID  string
}

func (c *deleteOutdated) Run(tx *storage.WriteTx, store *bundle.Store) error {
	c.deleted = 0
	outdated, err := store.FindOutdated(tx, c.part.After, c.part.Upto, c.part.IDs, c.part.Vectors, c.settled)
	if err != nil {
		return err
	}
	if len(outdated) == 0 && c.part.Upto == "" {
		return store.AdvanceSettled(tx, c.settled)
	}
	for i := range outdated {
		if err := store.DeleteOutdated(tx, &outdated[i], c.settled); err != nil {
			return err
		}
		c.deleted++
		c.lastID = outdated[i].ID
		if hasUsedMemoryShare(tx) {
			break
		}
	}
	return nil
}

func (c *deleteOutdated) SizeBytes() int { return 0 }

func (c *deleteOutdated) Traits() Traits { return Local | FreesSpace | Committed }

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
