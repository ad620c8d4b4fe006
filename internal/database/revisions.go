package database

import (
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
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
	revision, ok, err := store.RevisionByVector(tx, c.ChangeVector)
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
	Enforce *docstore.EnforceOptions // if not nil, enforce the configuration and ignore Filter
	Filter  docstore.RevisionFilter
	Limit   int
	Removed int // the result; if it equals Limit, more may remain
}

// Run implements Command.
func (c *RemoveRevisions) Run(tx *storage.WriteTx, store *bundle.Store) error {
	c.Removed = 0
	for _, id := range c.IDs {
		remaining := c.Limit - c.Removed
		if remaining == 0 {
			return nil
		}
		var n int
		var err error
		if c.Enforce != nil {
			e := *c.Enforce
			e.Limit = remaining
			n, err = store.EnforcePolicy(tx, id, e)
		} else {
			n, err = store.DeleteRevisions(tx, id, c.Filter, remaining)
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
