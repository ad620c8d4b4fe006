package database

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/storage"
)

// Replicated stores a batch of what another copy of the database has sent, and how far that is, in one transaction. Sending it again does no harm.
//
// *blob.MissingError when a content is neither here nor written ahead: it went since somebody looked. Nothing was stored then.
type Replicated struct {
	Source   string          // id of the other copy
	From, To bundle.Position // in its change feed; From is that of the batch before
	Items    []bundle.Item
	Contents bundle.Contents    // of attachments, written ahead
	Lost     map[blob.Hash]bool // contents that the source does not have any more: the items are stored without them

	// Known is what the source has, as far as this copy has it with this batch; Settled is what all copies have.
	Known, Settled changevector.Vector

	// Foreign, in place of Items, is what a database outside the group has sent. Its batches need not follow on each other, and it tells nothing of what is known or settled.
	Foreign *bundle.Foreign

	Out           changevector.Vector // what this copy has afterwards
	Repeated      int                 // items that were here already
	RepeatedBytes int
}

// changes returns the items, wherever they come from.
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

// Settle notes what all copies of the database have.
type Settle struct{ Vector changevector.Vector }

// Run implements Command.
func (c *Settle) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.Settle(tx, c.Vector)
}

// SizeBytes implements Command.
func (c *Settle) SizeBytes() int { return 0 }

// Learn records that this replica has every write in Vector, or a later version of the same item.
type Learn struct{ Vector changevector.Vector }

// Run implements Command.
func (c *Learn) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.Learn(tx, c.Vector)
}

// SizeBytes implements Command.
func (c *Learn) SizeBytes() int { return 0 }
