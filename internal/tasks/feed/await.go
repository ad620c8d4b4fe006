package feed

import (
	"context"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
)

// Replicas reports how far this replica's writes have reached the other replicas of the database.
// *replication.Set implements it.
type Replicas interface {
	// Replicated returns an etag such that at least one other replica has every write that was made
	// here in the snapshot ending at that etag. It returns math.MaxInt64 if there are no other
	// replicas. live reports whether the etag can be expected to advance soon. changed is closed
	// when etag or live may have changed.
	Copied() (etag int64, live bool, changed <-chan struct{})
	// ReplicatedToAll is like Replicated, but returns the etag that every live replica has reached.
	CopiedByAll() int64
}

// noReplicas is the Replicas of a database that has a single replica.
type alone struct{}

func (alone) Copied() (int64, bool, <-chan struct{}) { return math.MaxInt64, true, nil }

func (alone) CopiedByAll() int64 { return math.MaxInt64 }

// Await blocks until Read may have new rows or Position may have advanced. Writes to other
// collections do not wake it. It returns ctx.Err(), a *database.ClosedError or a storage error.
func (c *Cursor) Await(ctx context.Context) error {
	written := c.db.Written(c.source.bell())
	if more, err := c.hasMore(); more || err != nil {
		return err
	}
	var relayed <-chan time.Time
	for {
		copied, _, changed := c.replicas.Copied()
		c.mu.Lock()
		isRipe := len(c.offered) > 0 && c.offered[0].needs <= copied
		c.accept(copied)
		if len(c.offered) == 0 {
			changed = nil
			if (len(c.beyond) > 0 || c.parts.isBehind()) && !c.lookedAgain && relayed == nil {
				relayed = time.After(relayedAfter)
			}
		}
		c.mu.Unlock()
		if isRipe {
			return nil
		}
		select {
		case <-changed:
			continue
		case <-relayed:
			c.mu.Lock()
			c.changed, c.lookedAgain = true, true
			c.mu.Unlock()
		case <-written:
			if c.source.isPicky() {
				written = c.db.Written("")
				if more, err := c.hasMore(); more || err != nil {
					return err
				}
				continue
			}
		case <-c.better:
		case <-c.db.Closing():
			return &database.ClosedError{Name: c.db.Name()}
		case <-ctx.Done():
		}
		return ctx.Err()
	}
}

// hasMore reports whether Read would visit any row.
func (c *Cursor) hasMore() (more bool, err error) {
	c.mu.Lock()
	at, isRewound := c.at, c.at < c.upto
	c.mu.Unlock()
	err = c.db.View(func(tx *storage.ReadTx) (err error) {
		more, err = c.source.hasAfter(tx, c.db.Store(), at)
		return err
	})
	return more || isRewound, err
}

// AwaitReplication blocks until another replica has all closed rows, and the remaining live
// replicas either have them too or have had a short time to receive them. A row that is confirmed
// to a consumer afterwards survives the loss of this node, and the next owner has it.
//
// The wait is best effort, because no row is missed without it. AwaitReplication returns at once if
// no other replica is live, and waits only once for a replica that is connected but unresponsive.
// The only error is ctx.Err().
func (c *Cursor) AwaitCopy(ctx context.Context) error { return c.AwaitCopyOf(ctx, 0) }

// AwaitReplicationOf is like AwaitReplication, but also waits for the open rows up to etag.
func (c *Cursor) AwaitCopyOf(ctx context.Context, etag int64) error {
	c.mu.Lock()
	last := max(c.newest, etag)
	c.mu.Unlock()
	if err := c.awaitCopies(ctx, last, false, copyWaitMax, &c.stalled[0]); err != nil {
		return err
	}
	return c.awaitCopies(ctx, last, true, copiesWaitMax, &c.stalled[1])
}

// awaitReplicas waits up to timeout until one other replica, or every live one if all is set, has
// reached the etag last. On a timeout it stores last in *stalled, and later calls do not wait until
// replication has reached that etag.
func (c *Cursor) awaitCopies(ctx context.Context, last int64, ofAll bool, most time.Duration, stalled *int64) error {
	var patience <-chan time.Time
	for {
		copied, live, changed := c.replicas.Copied()
		if ofAll {
			copied = c.replicas.CopiedByAll()
		}
		c.mu.Lock()
		isStalled := copied < *stalled
		c.mu.Unlock()
		if copied >= last || !live || isStalled {
			return nil
		}
		if patience == nil {
			patience = time.After(most)
		}
		select {
		case <-changed:
		case <-patience:
			c.mu.Lock()
			*stalled = last
			c.mu.Unlock()
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
