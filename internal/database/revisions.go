package database

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
)

// Revert restores one document from a revision.
type Revert struct {
	ID, ChangeVector string // the document ID, and the change vector of the revision
	Changed          bool   // false if the document already matched the revision
}

// Run reverts the document. It returns an error of kind fault.Invalid if the document has no such
// revision.
func (c *Revert) Run(tx *storage.WriteTx, store *bundle.Store) error {
	revision, ok, err := store.Revisions().ByVector(tx, c.ChangeVector)
	if err != nil {
		return err
	}
	if !ok || !store.SameID(revision.ID, c.ID) {
		return fault.Errorf(fault.Invalid, "document %s has no revision with change vector %q", c.ID, c.ChangeVector)
	}
	c.Changed, err = store.Revert(tx, revision)
	return err
}

// SizeBytes implements Command.
func (c *Revert) SizeBytes() int { return len(c.ID) + len(c.ChangeVector) }

// Traits implements Command.
func (c *Revert) Traits() Traits { return Ordinary }

// RevertTo reverts documents to their states at a given time.
type RevertTo struct {
	IDs     []string
	At      time.Time
	Changed int // the result: the number of documents that changed
}

// Run implements Command.
func (c *RevertTo) Run(tx *storage.WriteTx, store *bundle.Store) error {
	c.Changed = 0
	for _, id := range c.IDs {
		changed, err := store.RevertTo(tx, id, c.At)
		if err != nil {
			return err
		}
		if changed {
			c.Changed++
		}
	}
	return nil
}

// SizeBytes implements Command.
func (c *RevertTo) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *RevertTo) Traits() Traits { return Ordinary }

// RemoveRevisions removes up to Limit revisions of the given documents in one transaction. It
// removes the revisions that match Filter or, if Enforce is set, the revisions that the database's
// revisions configuration does not keep.
type RemoveRevisions struct {
	IDs     []string
	Enforce *revision.EnforceOptions // if not nil, enforce the configuration and ignore Filter
	Filter  revision.Filter
	Limit   int
	Removed int // the result; if it equals Limit, more may remain
}

// Run implements Command.
func (c *RemoveRevisions) Run(tx *storage.WriteTx, store *bundle.Store) error {
	c.Removed = 0
	hasBackup, err := store.HasLogicalBackup(tx)
	if err != nil {
		return err
	}
	for _, id := range c.IDs {
		opts := revision.RemoveOptions{Limit: c.Limit - c.Removed, ForBackup: hasBackup}
		if opts.Limit == 0 {
			return nil
		}
		var n int
		if c.Enforce != nil {
			n, err = store.Revisions().Enforce(tx, id, *c.Enforce, opts)
		} else {
			n, err = store.Revisions().Delete(tx, id, c.Filter, opts)
		}
		if err != nil {
			return err
		}
		c.Removed += n
	}
	return nil
}

// SizeBytes implements Command.
func (c *RemoveRevisions) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *RemoveRevisions) Traits() Traits { return FreesSpace }

// rebuildRevisionOrder gives order keys to the revisions that an earlier release has stored. It runs
// before the database takes commands, and continues where it stopped after a crash.
func (db *DB) rebuildRevisionOrder() error {
	revisions := db.store.Revisions()
	var isNeeded, isReplicated bool
	err := db.env.View(func(tx *storage.ReadTx) (err error) {
		if isNeeded, err = revisions.NeedsRebuild(tx); err == nil && isNeeded {
			db.options.Logger.Info("building the order of revisions", "db", db.name, "revisions", revisions.Table().Count(tx))
			isReplicated, err = db.store.HasHadPeers(tx)
		}
		return err
	})
	rebuilder := revisions.NewRebuilder(isReplicated)
	for err == nil && isNeeded {
		err = db.env.Update(func(tx *storage.WriteTx) (err error) {
			if err = rebuilder.Step(tx, rebuildRevisionsMax); err == nil {
				isNeeded, err = revisions.NeedsRebuild(tx)
			}
			return err
		})
	}
	return err
}
