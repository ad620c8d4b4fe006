package feed

import (
	"context"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
)

// Replicas are the other replicas of a database, as *replication.Set knows them.
type Replicas interface {
	// Copied returns an etag such that one of them has all that was written here in the snapshot that ends there; math.MaxInt64 if there are none. live says whether more can be
	// expected soon. changed is closed when either may be different.
	Copied() (etag int64, live bool, changed <-chan struct{})
	// CopiedByAll is the etag of Copied for all of them that are live.
	CopiedByAll() int64
}

type alone struct{}

func (alone) Copied() (int64, bool, <-chan struct{}) { return math.MaxInt64, true, nil }

func (alone) CopiedByAll() int64 { return math.MaxInt64 }

// Await returns when Read may have more, or Position has something better to say. Writes to other collections do not wake it. Errors: that of ctx, *database.ClosedError, storage's.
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

// hasMore tells whether Read would look at anything.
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

// AwaitCopy returns when another replica has the rows that are closed, and the other live ones have it, too, or have had a moment for it. So what a consumer is told is confirmed does not
// die with this node, and the next owner has it. It does not wait if no other replica is live, and only once for one that is connected and does not answer: nothing is missed without
// it. The error is that of ctx.
func (c *Cursor) AwaitCopy(ctx context.Context) error { return c.AwaitCopyOf(ctx, 0) }

// AwaitCopyOf is AwaitCopy also for the open rows up to an etag.
func (c *Cursor) AwaitCopyOf(ctx context.Context, etag int64) error {
	c.mu.Lock()
	last := max(c.newest, etag)
	c.mu.Unlock()
	if err := c.awaitCopies(ctx, last, false, copyWaitMax, &c.stalled[0]); err != nil {
		return err
	}
	return c.awaitCopies(ctx, last, true, copiesWaitMax, &c.stalled[1])
}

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
