package database

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// ApplyEntries applies consecutive entries of the cluster's log: at least one, and as many more as
// suit one transaction. The size of an entry says little about the pages that it changes, so the
// command measures them. See docs/internals/adr/0163.
type ApplyEntries struct {
	Entries []Command
	Applied int // the result: the number of entries that were applied
}

// Run implements Command.
func (c *ApplyEntries) Run(tx *storage.WriteTx, store *bundle.Store) error {
	c.Applied = 0
	for _, entry := range c.Entries {
		store.BeginCommand()
		err := entry.Run(tx, store)
		// Such an entry has changed nothing. Another replica may need the earlier ones from this one.
		if _, isIncomplete := errors.AsType[*IncompleteError](err); isIncomplete && c.Applied > 0 {
			break
		}
		if err != nil {
			return err
		}
		c.Applied++
		if hasUsedMemoryShare(tx) {
			break
		}
	}
	return closeLogGap(tx, store)
}

// hasUsedMemoryShare reports whether a command that can continue in a later transaction should do so.
func hasUsedMemoryShare(tx *storage.WriteTx) bool {
	return max(tx.MemoryShare(), tx.PinnedShare()) >= entriesMemoryShareMax
}

// IsComplete reports whether the last run has applied all entries.
func (c *ApplyEntries) IsComplete() bool { return c.Applied == len(c.Entries) }

// SizeBytes implements Command.
func (c *ApplyEntries) SizeBytes() int { return totalSizeBytes(c.Entries) }

// Traits implements Command.
func (c *ApplyEntries) Traits() Traits { return sharedTraits(c.Entries) }

// MayExceedTxLimit reports whether a transaction that writes sizeBytes to the documents with the
// given IDs could need more memory than it may have. If so, DryRun can decide.
func (db *DB) MayExceedTxLimit(ctx context.Context, ids []string, sizeBytes int) (bool, error) {
	remaining := db.env.TxBytesMax() - int64(len(ids))*writePageBytes - int64(sizeBytes)*writeAmplification
	err := db.ViewContext(ctx, func(tx *storage.ReadTx) error {
		for i := 0; i < len(ids) && remaining >= 0; i++ {
			old, _, err := db.store.Get(tx, ids[i])
			if err != nil && fault.Of(err) != fault.Conflict {
				return err
			}
			remaining -= int64(len(old.Data)) * writeAmplification
			tx.ReleasePages()
		}
		return nil
	})
	return remaining < 0, err
}

// DryRun runs cmd within the limits of a transaction, whatever its traits, and rolls it back. It
// returns the error of cmd, which has the kind fault.TooLarge if cmd exceeds them.
func (db *DB) DryRun(ctx context.Context, cmd Command) error {
	err := db.Do(ctx, dryRun{cmd})
	if errors.Is(err, errDryRun) {
		return nil
	}
	return err
}

// errDryRun makes the committer roll back a dryRun that has succeeded.
var errDryRun = errors.New("the command was a dry run")

type dryRun struct{ Command }

func (c dryRun) Run(tx *storage.WriteTx, store *bundle.Store) error {
	if err := c.Command.Run(tx, store); err != nil {
		return err
	}
	return errDryRun
}

func (dryRun) Traits() Traits { return Local | Housekeeping }
