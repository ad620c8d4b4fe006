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
// It fails with a *blob.MissingError, and stores nothing, if an attachment's content is neither
// stored, nor uploaded, nor in LostContents. That happens if the content was removed after
// the receiver had checked for it.
type ReplicationBatch struct {
	Source       string          // the ID of the sending replica; the key under which the position is stored
	From, To     bundle.Position // positions in the sender's change feed; From is the To of the previous batch
	Items        []bundle.Item
	Contents     bundle.ContentLookup // the attachment contents that were uploaded in advance
	LostContents map[blob.Hash]bool   // contents that the sender no longer has; the items are stored without them

	// Known is the part of the sender's known vector that this replica also has after the batch;
	// see AdvanceKnown. Settled is the sender's settled vector; see AdvanceSettled.
	Known, Settled changevector.Vector

	// External replaces Items for a batch from a database outside the group. Such batches need not
	// be consecutive, and carry no known or settled vector.
	External *bundle.ExternalBatch
	// FurthestKey, if not empty, is a second key besides Source under which To is stored, but only
	// if To.Own is higher than the stored value. External replication uses it for the furthest
	// position that any task of the sender has reached.
	FurthestKey string

	// Traces lists the items that come from sampled commits, in ascending order.
	Traces []TracedItems
	// lastEtags holds the last etag before each item and after the final one, if there are Traces.
	lastEtags []int64

	Out changevector.Vector // the result: this replica's known vector after the batch
	// the result: how many of Items this replica already had; External is not counted
	DuplicateItems int
	DuplicateBytes int
}

// allItems returns the items of the batch, whether it is external or not.
func (b *ReplicationBatch) allItems() []bundle.Item {
	if b.External == nil {
		return b.Items
	}
	items := make([]bundle.Item, len(b.External.Items))
	for i := range items {
		items[i] = b.External.Items[i].Item
	}
	return items
}

// Run implements Command.
func (b *ReplicationBatch) Run(tx *storage.WriteTx, store *bundle.Store) error {
	position, err := store.ReplicaPosition(tx, b.Source)
	if err != nil {
		return err
	}
	if position != b.From && b.External == nil {
		return fault.Errorf(fault.Conflict, "a batch of replica %s begins at %+v, but the previous batch ended at %+v",
			b.Source, b.From, position)
	}
	if err := store.AdvanceSettled(tx, b.Settled); err != nil {
		return err
	}
	if err := b.apply(tx, store); err != nil {
		return err
	}
	if b.To != b.From {
		if err := store.SetReplicaPosition(tx, b.Source, b.To); err != nil {
			return err
		}
	}
	if err := b.advanceFurthest(tx, store); err != nil {
		return err
	}
	if err := store.AdvanceKnown(tx, b.Known); err != nil {
		return err
	}
	b.Out, err = store.KnownVector(tx)
	return err
}

// advanceFurthest raises the position under FurthestKey to the end of the batch.
func (b *ReplicationBatch) advanceFurthest(tx *storage.WriteTx, store *bundle.Store) error {
	if b.FurthestKey == "" {
		return nil
	}
	furthest, err := store.ReplicaPosition(tx, b.FurthestKey)
	if err != nil || furthest.Own >= b.To.Own {
		return err
	}
	return store.SetReplicaPosition(tx, b.FurthestKey, b.To)
}

// apply stores the items. It holds a reference to each attachment's blob meanwhile, so no item
// removes a blob that a later item needs. An item that does not advance the last etag has changed
// nothing, and counts in DuplicateItems.
func (b *ReplicationBatch) apply(tx *storage.WriteTx, store *bundle.Store) error {
	retained, missing, err := store.RetainContents(tx, b.allItems(), b.Contents)
	if err != nil {
		return err
	}
	for _, a := range missing {
		if !b.LostContents[a.Hash] {
			return &blob.MissingError{Hash: a.Hash}
		}
	}
	if b.External != nil {
		if err := store.Receive(tx, b.External); err != nil {
			return err
		}
	}
	before, err := store.LastEtag(tx)
	if err != nil {
		return err
	}
	b.DuplicateItems, b.DuplicateBytes = 0, 0 // reset the results, because the command may run again
	if len(b.Traces) > 0 {
		b.lastEtags = append(b.lastEtags[:0], before)
	}
	for i := range b.Items {
		if err := store.Apply(tx, &b.Items[i], b.Settled); err != nil {
			return fmt.Errorf("change %q of another replica: %w", b.Items[i].ID, err)
		}
		after, err := store.LastEtag(tx)
		if err != nil {
			return err
		}
		if after == before {
			b.DuplicateItems++
			b.DuplicateBytes += itemSizeBytes(&b.Items[i])
		}
		before = after
		if len(b.Traces) > 0 {
			b.lastEtags = append(b.lastEtags, after)
		}
	}
	return store.ReleaseContents(tx, retained)
}

// SizeBytes implements Command.
func (b *ReplicationBatch) SizeBytes() (n int) {
	for i := range b.Items {
		n += itemSizeBytes(&b.Items[i])
	}
	for i := 0; b.External != nil && i < len(b.External.Items); i++ {
		n += itemSizeBytes(&b.External.Items[i].Item)
	}
	return n
}

// Traits implements Command.
func (b *ReplicationBatch) Traits() Traits {
	if b.External != nil {
		return Ordinary
	}
	return Local | Committed
}

func itemSizeBytes(item *bundle.Item) int { return len(item.Data) + len(item.Row) }

// AdvanceSettled records that every replica has the writes in Vector.
type AdvanceSettled struct{ Vector changevector.Vector }

// Run implements Command.
func (c *AdvanceSettled) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.AdvanceSettled(tx, c.Vector)
}

// SizeBytes implements Command.
func (c *AdvanceSettled) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *AdvanceSettled) Traits() Traits { return Bookkeeping }

// AdvanceKnown records that this replica has every write in Vector, or a later version of the same
// item.
type AdvanceKnown struct{ Vector changevector.Vector }

// Run implements Command.
func (c *AdvanceKnown) Run(tx *storage.WriteTx, store *bundle.Store) error {
	return store.AdvanceKnown(tx, c.Vector)
}

// SizeBytes implements Command.
func (c *AdvanceKnown) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *AdvanceKnown) Traits() Traits { return Local | Housekeeping }
