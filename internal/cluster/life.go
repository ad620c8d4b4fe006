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

// A node has one life after the other: it begins alone, and its log ends when a cluster takes it in, or when it is removed from one. The raft loop goes from one to
// the next (run), so that nothing else has to know.

// openLog finds out who this node is and what was decided, and applies the log to its end. forgot says that a damaged part of it was given up.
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

// openRows opens the rows, or reads again what is known of them.
func (c *Cluster) openRows(index uint64) (err error) {
	if c.values != nil {
		return c.values.Installed(index)
	}
	if c.values, err = values.Open(c.env); err == nil {
		c.rows = c.values.Reader(c.encryption)
	}
	return err
}

// run follows the log, and the next one when this node has moved to another cluster, until ctx ends.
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

// move ends this life: the log becomes what b says. Only the raft loop calls it.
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
	c.machine.dismiss(&UncertainError{Cause: &MovedError{}}) // the cluster that it leaves may decide it all the same
	c.endLife()
	return nil
}

// call has f done by the raft loop, and waits for it.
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

// awaitLeader waits until there may be a leader, or another one. The error is that of ctx.
func (c *Cluster) awaitLeader(ctx context.Context) error {
	timer := time.NewTimer(memberStep)
	defer timer.Stop()
	select {
	case <-c.lead.Load().next:
	case <-timer.C: // it may be there already, and have had no room
	case <-c.done:
		return c.ended()
	case <-ctx.Done():
	}
	return ctx.Err()
}

// IsAlone reports whether this node decides by itself. One that was removed and has not been told yet does not, nor does one that waits for the log of its cluster.
func (c *Cluster) IsAlone() bool {
	now := c.State()
	return len(now.Nodes) == 1 && now.Nodes[0].ID() == c.identity.Load().RaftID && now.Index > 0
}

// Barrier returns when this node has applied all that was decided anywhere before the call. Errors: that of ctx, with a *raft.NoLeaderError if no majority answered until its deadline, *ClosedError, *FailedError,
// *MovedError, *NoMajorityError.
func (c *Cluster) Barrier(ctx context.Context) error {
	if c.endpoint == nil || c.IsAlone() {
		return nil // what was decided was published before anybody was told
	}
	ctx, stop := c.untilCutOff(ctx)
	defer stop()
	return explainCutOff(ctx, c.awaitReadIndex(ctx))
}

// awaitReadIndex asks the leader how far the log is decided, and waits until that is applied.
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
	return &MovedError{} // nobody answers for the log that was asked
}

// HasFormerDatabases reports whether what lies in the data directory of databases is from before this node joined its cluster. It must be put aside before any is opened: a copy
// that was away from its group does not know what was deleted there.
func (c *Cluster) HasFormerDatabases() bool { return c.identity.Load().Former }

// FormerDatabasesAside notes that this was done.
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
