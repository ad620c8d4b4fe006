package database

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// ReplicationBatch stores a batch of changes from another replica, together with the new position
// in that replica's feed, in one transaction. Applying the same changes again is harmless.
//
// It fails with a *blob.MissingError, and stores nothing, if a content is neither stored nor
// uploaded. That happens if the content was removed after the receiver had checked for it.
type Replicated struct {
	Source   string          // the ID of the sending replica
	From, To bundle.Position // positions in the sender's change feed; From is the To of the previous batch
	Items    []bundle.Item
	Contents bundle.Contents    // the attachment contents that were uploaded in advance
	Lost     map[blob.Hash]bool // contents that the sender no longer has; the items are stored without them

	// Known is the part of the sender's known vector that this replica also has after the batch.
	// Settled is the sender's settled vector.
	Known, Settled changevector.Vector

	// External replaces Items for a batch from a database outside the group. Such batches need not
	// be consecutive, and carry no known or settled vector.
	Foreign *bundle.Foreign

	Out           changevector.Vector // the result: this replica's known vector after the batch
	Repeated      int                 // the result: the number of items that this replica already had
	RepeatedBytes int
}

// allItems returns the items of the batch, whether it is external or not.
func (c *Replicated) changes() []bundle.Item {
	if c.Foreign == nil {
		return c.Items
	}
	items := make([]bundle.Item, len(c.Foreign.Arrivals))
	for i := range items {
		items[i] = c.Foreign.Arrivals[i].Item
	}
	return items
}

// Run implements Command.
func (c *Replicated) Run(tx *storage.WriteTx, store *bundle.Store) error {
	at, err := store.PositionOf(tx, c.Source)
	if err != nil {
		return err
	}
	if at != c.From && c.Foreign == nil {
		return fault.Errorf(fault.Conflict, "a batch of replica %s begins at %+v, and the one before ended at %+v",
			c.Source, c.From, at)
	}
	if err := store.Settle(tx, c.Settled); err != nil {
		return err
	}
	settled, err := store.Settled(tx)
	if err != nil {
		return err
	}
	if err := c.apply(tx, store, settled); err != nil {
		return err
	}
	if c.To != c.From {
		if err := store.SetPosition(tx, c.Source, c.To); err != nil {
			return err
		}
	}
	if err := store.Learn(tx, c.Known); err != nil {
		return err
	}
	c.Out, err = store.Known(tx)
	return err
}

func (c *Replicated) apply(tx *storage.WriteTx, store *bundle.Store, settled changevector.Vector) error {
	held, missing, err := store.HoldContents(tx, c.changes(), c.Contents)
	if err != nil {
		return err
	}
	for _, a := range missing {
		if !c.Lost[a.Hash] {
			return &blob.MissingError{Hash: a.Hash}
		}
	}
	if c.Foreign != nil {
		if err := store.Receive(tx, c.Foreign); err != nil {
			return err
		}
	}
	before, err := store.LastEtag(tx)
	if err != nil {
		return err
	}
	c.Repeated, c.RepeatedBytes = 0, 0 // the command may run again
	for i := range c.Items {
		if err := store.Apply(tx, &c.Items[i], settled); err != nil {
			return fmt.Errorf("change %q of another replica: %w", c.Items[i].ID, err)
		}
		after, err := store.LastEtag(tx)
		if err != nil {
			return err
		}
		if after == before {
			c.Repeated++
			c.RepeatedBytes += sizeOf(&c.Items[i])
		}
		before = after
	}
	return store.ReleaseContents(tx, held)
}

// SizeBytes implements Command.
func (c *Replicated) SizeBytes() (n int) {
	for i := range c.Items {
		n += sizeOf(&c.Items[i])
	}
	for i := 0; c.Foreign != nil && i < len(c.Foreign.Arrivals); i++ {
		n += sizeOf(&c.Foreign.Arrivals[i].Item)
	}
	return n
}

func sizeOf(item *bundle.Item) int { return len(item.Data) + len(item.Row) }

// AdvanceSettled records that every replica has the writes in Vector.
type Settle struct{ Vector changevector.Vector }

// Run implements Command.
func (c *Settle) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.Settle(tx, c.Vector)
}

// SizeBytes implements Command.
func (c *Settle) SizeBytes() int { return 0 }

// AdvanceKnown records that this replica has every write in Vector, or a later version of the same
// item.
type Learn struct{ Vector changevector.Vector }

// Run implements Command.
func (c *Learn) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.Learn(tx, c.Vector)
}

// SizeBytes implements Command.
func (c *Learn) SizeBytes() int { return 0 }
