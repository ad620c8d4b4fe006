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
	// Replicated returns a local etag up to which at least one other replica has every write that
	// was made on this replica. It returns math.MaxInt64 if there are no other replicas. live
	// reports whether another replica is live, so that the etag can be expected to advance soon.
	// changed is closed when etag or live may have changed.
	Replicated() (etag int64, live bool, changed <-chan struct{})
	// ReplicatedToAll is like Replicated, but returns the etag that every live replica has reached.
	// A replica is live if it is connected and not being fed by a mentor. ReplicatedToAll returns
	// math.MaxInt64 if no replica is live.
	ReplicatedToAll() int64
}

// noReplicas is the Replicas of a database that has a single replica.
type noReplicas struct{}

func (noReplicas) Replicated() (int64, bool, <-chan struct{}) { return math.MaxInt64, true, nil }

func (noReplicas) ReplicatedToAll() int64 { return math.MaxInt64 }

// Await blocks until Read may have new rows or Position may have advanced. Writes to other
// collections do not wake it. It returns ctx.Err(), a *database.ClosedError or a storage error.
//
// A cut can cover only versions that the replica's known vector contains. If a write was relayed,
// that is, received from a replica other than its writer, the known vector may include it only some
// time later. So if handled versions remain that no cut covers, Await also returns once after
// relayDelay, and makes the next call of Position scan for a new cut.
func (c *Cursor) Await(ctx context.Context) error {
	written := c.db.NextWrite(c.source.watchedCollection())
	if more, err := c.hasMore(); more || err != nil {
		return err
	}
	return c.await(ctx, written, nil)
}

// AwaitSignal is like Await, for a consumer that learns of new rows from a Scanner. Writes do not
// wake it; it returns when it receives from ready instead.
func (c *Cursor) AwaitSignal(ctx context.Context, ready <-chan struct{}) error {
	return c.await(ctx, nil, ready)
}

func (c *Cursor) await(ctx context.Context, written, ready <-chan struct{}) error {
	var relayTimer <-chan time.Time
	for {
		replicated, _, changed := c.replicas.Replicated()
		c.mu.Lock()
		hasNewCut := len(c.pendingCuts) > 0 && c.pendingCuts[0].snapshotEtag <= replicated
		c.promoteCuts(replicated)
		if len(c.pendingCuts) == 0 {
			changed = nil
			if (len(c.listed) > 0 || c.extensions.isBehind()) && !c.rescanned && relayTimer == nil {
				relayTimer = time.After(relayDelay)
			}
		}
		c.mu.Unlock()
		if hasNewCut {
			return nil
		}
		select {
		case <-changed:
			continue
		case <-relayTimer:
			c.mu.Lock()
			c.needsScan, c.rescanned = true, true
			c.mu.Unlock()
		case <-written:
			if c.source.needsWakeFilter() {
				written = c.db.NextWrite("")
				if more, err := c.hasMore(); more || err != nil {
					return err
				}
				continue
			}
		case <-ready:
		case <-c.wake:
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
	readPos, isRewound := c.readPos, c.readPos < c.readUpTo
	c.mu.Unlock()
	err = c.db.View(func(tx *storage.ReadTx) (err error) {
		more, err = c.source.hasRowsAfter(tx, c.db.Store(), readPos)
		return err
	})
	return more || isRewound, err
}

// AwaitReplication blocks until another replica has all closed rows, and the remaining live
// replicas either have them too or have had a short time to receive them. Those rows then survive
// the loss of this node, and the next owner has them. A subscription calls it before it confirms a
// worker's acknowledgment.
//
// The wait is best effort, because no row is missed without it. AwaitReplication returns at once if
// no other replica is live, and waits only once for a replica that is connected but unresponsive.
// The only error is ctx.Err().
func (c *Cursor) AwaitReplication(ctx context.Context) error { return c.AwaitReplicationUpTo(ctx, 0) }

// AwaitReplicationUpTo is like AwaitReplication, but also waits for the open rows up to etag.
func (c *Cursor) AwaitReplicationUpTo(ctx context.Context, etag int64) error {
	c.mu.Lock()
	last := max(c.lastClosed, etag)
	c.mu.Unlock()
	if err := c.awaitReplicas(ctx, last, false, replicationWaitMax, &c.timedOutEtags[0]); err != nil {
		return err
	}
	return c.awaitReplicas(ctx, last, true, replicationWaitAllMax, &c.timedOutEtags[1])
}

// awaitReplicas waits up to timeout until one other replica, or every live replica if all is set,
// has reached the given etag. On a timeout it stores the etag in *stalled, and later calls do not
// wait until replication has reached that etag.
func (c *Cursor) awaitReplicas(ctx context.Context, last int64, all bool, timeout time.Duration, stalled *int64) error {
	var timer <-chan time.Time
	for {
		replicated, live, changed := c.replicas.Replicated()
		if all {
			replicated = c.replicas.ReplicatedToAll()
		}
		c.mu.Lock()
		isStalled := replicated < *stalled
		c.mu.Unlock()
		if replicated >= last || !live || isStalled {
			return nil
		}
		if timer == nil {
			timer = time.After(timeout)
		}
		select {
		case <-changed:
		case <-timer:
			c.mu.Lock()
			*stalled = last
			c.mu.Unlock()
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
