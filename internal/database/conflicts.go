package database

import (
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// AddConflict adds a version of a document that another replica has written concurrently with the
// local one.
type AddConflict struct {
	In    docstore.Version
	Added bool // false if there is no conflict; see docstore.Store.AddConflict
}

// Run implements Command.
func (c *AddConflict) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Added, err = store.AddConflict(tx, c.In)
	return err
}

// SizeBytes implements Command.
func (c *AddConflict) SizeBytes() int { return len(c.In.Data) }

// Traits implements Command.
func (c *AddConflict) Traits() Traits { return Ordinary }
