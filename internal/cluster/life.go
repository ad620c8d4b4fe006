package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
)

// A node starts as a single-node cluster. Its Raft log is replaced when it joins a cluster or is
// removed from one; each replacement starts a new log epoch. Cluster.run switches from one log to
// the next, so the rest of the code does not have to.

// openLog loads this node's identity and latest snapshot, and applies the committed entries after
// it. It runs at the start of each epoch. truncated reports whether a corrupt end of the log was
// discarded.
func (c *Cluster) openLog(ctx context.Context, forgot bool) (err error) {
	if c.store, err = raftstore.Open(c.env); err != nil {
		return err
	}
	decided, err := c.openState()
	if err != nil {
		return err
	}
	if err := c.openRows(decided.Index); err != nil {
		return err
	}
	term, err := c.store.Term(decided.Index)
	if err != nil {
		return err
	}
	identity, _ := c.store.Identity()
	c.identity.Store(&identity)
	c.machine = &machine{rows: c.values, state: decided, publish: c.publish, decided: c.options.Decided}
	now := &published{state: decided, term: term, next: make(chan struct{})}
	if before := c.published.Load(); before != nil {
		now.life = before.life + 1
		defer close(before.next)
	}
	c.published.Store(now)
	seen, err := c.store.Runs()
	if err != nil {
		return err
	}
	c.runs.seen.Store(&seen)
	if err := c.beginRun(forgot); err != nil {
		return err
	}
	if c.refusals.current.Load() == nil {
		stored, err := c.store.Refusals()
		if err != nil {
			return err
		}
		c.refusals.load(stored)
	}
	c.openEndpoint()
	var links raft.Transport
	var courier raft.Courier
	if c.endpoint != nil {
		links, courier = lanes{c}, &courierOf{c, ctx}
	}
	c.log, err = raft.Open(raft.Options{
		Store: c.store, Machine: c.machine, Logger: c.options.Logger, Transport: links, Courier: courier, Ticks: c.options.Ticks,
		Decided: c.values.Applied(), CheckpointEvery: c.options.SnapshotEvery, Start: c.newTicket(), Changed: c.leadershipChanged, Sick: c.turn,
	})
	return err
}

// openValueStore opens the value store, or reloads it at the start of a later epoch.
func (c *Cluster) openRows(index uint64) (err error) {
	if c.values != nil {
		return c.values.Installed(index)
	}
	if c.values, err = values.Open(c.env); err == nil {
		c.rows = c.values.Reader(c.encryption)
	}
	return err
}

// run is the Raft loop. It runs the current log, and opens the next one whenever the log was
// replaced, until ctx ends or the log fails.
func (c *Cluster) run(ctx context.Context) error {
	for {
		life, end := context.WithCancel(ctx)
		c.endLife = end
		err := c.log.Run(life, c.proposals, c.calls)
		end()
		if err != nil || ctx.Err() != nil {
			return err
		}
		if err := c.openLog(ctx, false); err != nil {
			return err
		}
	}
}

// replaceLog ends the current epoch. In one transaction, it replaces the log with b and clears the
// value store. Only the Raft loop calls it.
func (c *Cluster) move(b raftstore.Batch) error {
	forget := b.Also
	b.Also = func(tx *storage.WriteTx) error {
		if forget != nil {
			if err := forget(tx); err != nil {
				return err
			}
		}
		return c.values.Clear(tx)
	}
	if err := c.store.Replace(b); err != nil {
		return err
	}
	// the cluster that this node leaves may still commit them
	c.machine.dismiss(&UncertainError{Cause: &MovedError{}})
	c.endLife()
	return nil
}

// runOnLoop runs f on the Raft loop and waits for it to return. If ctx ends first, f may still run
// later.
func (c *Cluster) call(ctx context.Context, f func()) error {
	done := make(chan struct{})
	select {
	case c.calls <- func() { f(); close(done) }:
	case <-c.done:
		return c.ended()
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case <-done:
		return nil
	case <-c.done:
		return c.ended()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// awaitLeaderChange waits until a retry is worthwhile: the leadership has changed, or
// reconcileInterval has passed. It returns an error if ctx has ended or the Raft loop has exited.
func (c *Cluster) awaitLeader(ctx context.Context) error {
	timer := time.NewTimer(memberStep)
	defer timer.Stop()
	select {
	case <-c.lead.Load().next:
	case <-timer.C: // there may already be a leader, which was too busy to accept the request
	case <-c.done:
		return c.ended()
	case <-ctx.Done():
	}
	return ctx.Err()
}

// IsAlone reports whether this node is a single-node cluster that commits entries by itself. It is
// false for a node that was removed but has not been notified yet, and for a node that is waiting
// for the log of its new cluster.
func (c *Cluster) IsAlone() bool {
	now := c.State()
	return len(now.Nodes) == 1 && now.Nodes[0].ID() == c.identity.Load().RaftID && now.Index > 0
}

// Barrier blocks until this node has applied every entry that was committed anywhere before the
// call, which makes a following read linearizable. Errors: the error of ctx, joined with a
// *raft.NoLeaderError if no majority responded before the deadline; *ClosedError, *FailedError,
// *MovedError, *NoMajorityError.
func (c *Cluster) Barrier(ctx context.Context) error {
	if c.endpoint == nil || c.IsAlone() {
		return nil // a single node publishes each command before it acknowledges it
	}
	ctx, stop := c.untilCutOff(ctx)
	defer stop()
	return explainCutOff(ctx, c.awaitReadIndex(ctx))
}

// awaitReadIndex obtains the commit index from the leader with a ReadIndex request, and waits until
// this node has applied it.
func (c *Cluster) awaitReadIndex(ctx context.Context) error {
	before := c.published.Load()
	upto := make(chan uint64, 1)
	if err := c.call(ctx, func() { c.log.Read(func(index uint64) { upto <- index }) }); err != nil {
		return err
	}
	for now := before; now.life == before.life; now = c.published.Load() {
		select {
		case index := <-upto:
			if planted.Is(planted.ReadUnapplied) {
				return nil
			}
			return c.waitIndexIn(ctx, before.life, index)
		case <-now.next:
		case <-c.done:
			return c.ended()
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return fmt.Errorf("%w (%w)", &raft.NoLeaderError{}, ctx.Err())
			}
			return ctx.Err()
		}
	}
	return &MovedError{} // the log was replaced, so the request will never complete
}

// HasPreJoinDatabases reports whether the databases in the data directory date from before this
// node joined its cluster. They must be moved aside before any database is opened, because a
// replica that was away from its group does not know what the group has deleted.
func (c *Cluster) HasFormerDatabases() bool { return c.identity.Load().Former }

// MarkPreJoinDatabasesMoved durably records that the databases from before the join have been moved
// aside.
func (c *Cluster) FormerDatabasesAside(ctx context.Context) error {
	return c.onLoop(ctx, func() error {
		id := *c.identity.Load()
		id.Former = false
		if err := c.store.Save(raftstore.Batch{Identity: &id}); err != nil {
			return err
		}
		c.identity.Store(&id)
		return nil
	})
}
