package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
)

// A node starts as a single-node cluster. Its Raft log is replaced when it joins a cluster or is
// removed from one; each replacement starts a new log epoch. The new log belongs to a different
// cluster, so its indexes cannot be compared with the old log's. Cluster.run switches from one log
// to the next, so the rest of the code does not have to.
//
// In this file, "epoch" always means a log epoch, which is unrelated to the epochs of replicas.

// openLog loads this node's identity and latest snapshot, and applies the committed entries after
// it. It runs at the start of each epoch. truncated reports whether a corrupt end of the log was
// discarded.
func (c *Cluster) openLog(ctx context.Context, truncated bool) (err error) {
	if c.store, err = raftstore.Open(c.env); err != nil {
		return err
	}
	st, err := c.openState()
	if err != nil {
		return err
	}
	if err := c.openValueStore(st.Index); err != nil {
		return err
	}
	term, err := c.store.Term(st.Index)
	if err != nil {
		return err
	}
	identity, _ := c.store.Identity()
	c.identity.Store(&identity)
	c.machine = &stateMachine{
		valueStore: c.valueStore, state: st, publish: c.publish, onApplied: c.options.OnApplied, guarantees: &c.guarantees,
		size: &c.stateSize,
	}
	current := &publishedState{state: st, term: term, changed: make(chan struct{})}
	if previous := c.published.Load(); previous != nil {
		current.epoch = previous.epoch + 1
		defer close(previous.changed)
	}
	c.published.Store(current)
	// An incarnation identifies one start of a node. The last one seen of each peer reveals a peer
	// that was restarted from an older copy of its files.
	seen, err := c.store.Incarnations()
	if err != nil {
		return err
	}
	c.incarnations.seen.Store(&seen)
	if err := c.startIncarnation(truncated); err != nil {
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
	var peerTransport raft.Transport
	var sender raft.SnapshotSender
	if c.endpoint != nil {
		peerTransport, sender = raftTransport{c}, &snapshotSender{c, ctx}
	}
	c.log, err = raft.Open(raft.Options{
		Store: c.store, Machine: c.machine, Logger: c.options.Logger, Transport: peerTransport, SnapshotSender: sender, Ticks: c.options.Ticks,
		DurableIndex: c.valueStore.AppliedIndex(), CheckpointEvery: c.options.SnapshotEvery, SessionID: c.randomNonzero(),
		OnStatusChange: c.onLeadershipChange, OnVote: c.onVote, DiskStalled: c.tickAndCheckDisk, OnDiskFull: c.recordDiskFull,
		Memory:   c.options.Memory.Open(memory.Holder{Kind: memory.Replication, Name: "Raft log"}),
		Abstains: c.hasCopiedFiles.Load(),
	})
	return err
}

// openValueStore opens the value store, or reloads it at the start of a later epoch. snapshotIndex
// is the index of the State from which the epoch starts.
func (c *Cluster) openValueStore(snapshotIndex uint64) (err error) {
	if c.valueStore != nil {
		return c.valueStore.Reload(snapshotIndex)
	}
	if c.valueStore, err = values.Open(c.env); err == nil {
		c.valueReader = c.valueStore.Reader(c.encryption)
	}
	return err
}

// run is the Raft loop. It runs the current log, and opens the next one whenever the log was
// replaced, until ctx ends or the log fails.
func (c *Cluster) run(ctx context.Context) error {
	for {
		epochCtx, cancel := context.WithCancel(ctx)
		c.endEpoch = cancel
		err := c.log.Run(epochCtx, c.proposals, c.loopCalls)
		cancel()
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
func (c *Cluster) replaceLog(b raftstore.Batch) error {
	inTx := b.InTx
	b.InTx = func(tx *storage.WriteTx) error {
		if inTx != nil {
			if err := inTx(tx); err != nil {
				return err
			}
		}
		return c.valueStore.Clear(tx)
	}
	if err := c.store.Replace(b); err != nil {
		return err
	}
	// The outcome of pending proposals is uncertain, because the cluster that this node is leaving
	// may still commit them.
	c.machine.failAll(&UncertainError{Cause: &LogReplacedError{}})
	c.endEpoch()
	return nil
}

// runOnLoop runs f on the Raft loop and waits for it to return. If ctx ends first, f may still run
// later.
func (c *Cluster) runOnLoop(ctx context.Context, f func()) error {
	done := make(chan struct{})
	select {
	case c.loopCalls <- func() { f(); close(done) }:
	case <-c.done:
		return c.stoppedError()
	case <-ctx.Done():
		return ctx.Err()
	}
	select {
	case <-done:
		return nil
	case <-c.done:
		return c.stoppedError()
	case <-ctx.Done():
		return ctx.Err()
	}
}

// waitBeforeRetry waits until a retry is worthwhile: the leadership has changed, or
// reconcileInterval has passed. It returns an error if ctx has ended or the Raft loop has exited.
func (c *Cluster) waitBeforeRetry(ctx context.Context) error {
	timer := time.NewTimer(reconcileInterval)
	defer timer.Stop()
	select {
	case <-c.leadership.Load().changed:
	case <-timer.C: // there may already be a leader, which was too busy to accept the request
	case <-c.done:
		return c.stoppedError()
	case <-ctx.Done():
	}
	return ctx.Err()
}

// IsSingleNode reports whether this node is a single-node cluster that commits entries by itself.
// It is false for a node that was removed but has not been notified yet, and for a node that is
// waiting for the log of its new cluster.
func (c *Cluster) IsSingleNode() bool {
	st := c.State()
	return len(st.Nodes) == 1 && st.Nodes[0].ID() == c.identity.Load().RaftID && st.Index > 0
}

// Barrier blocks until this node has applied every entry that was committed anywhere before the
// call, which makes a following read linearizable. Errors: the error of ctx, joined with a
// *raft.NoLeaderError if no majority responded before the deadline; *ClosedError, *FailedError,
// *LogReplacedError, *LogStuckError, *NoMajorityError.
func (c *Cluster) Barrier(ctx context.Context) error {
	if c.endpoint == nil || c.IsSingleNode() {
		return nil // a single node publishes each command before it acknowledges it
	}
	waiting := c.waitingReads.Add(1)
	defer c.waitingReads.Add(-1)
	if _, hasDeadline := ctx.Deadline(); hasDeadline && waiting > readsWithoutMajorityMax {
		if missing := c.missingMajority(); missing != nil && c.leadership.Load().Leader == 0 {
			missing.Cause = &raft.NoLeaderError{}
			return missing
		}
	}
	ctx, stop := c.withMajorityCheck(ctx)
	defer stop()
	return wrapNoMajority(ctx, c.awaitReadIndex(ctx))
}

// awaitReadIndex obtains the commit index from the leader with a ReadIndex request, and waits until
// this node has applied it.
func (c *Cluster) awaitReadIndex(ctx context.Context) error {
	start := c.published.Load()
	diskFull := c.nextDiskFull()
	var read *raft.PendingRead
	if err := c.runOnLoop(ctx, func() { read = c.log.ReadIndex() }); err != nil {
		return err
	}
	for current := start; current.epoch == start.epoch; current = c.published.Load() {
		select {
		case <-read.Done:
			if mutation.Is(mutation.ReadUnapplied) {
				return nil
			}
			return c.waitIndexInEpoch(ctx, start.epoch, read.Index, diskFull)
		case <-diskFull:
			return c.logStuck.Load()
		case <-current.changed:
		case <-c.done:
			return c.stoppedError()
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return fmt.Errorf("%w (%w)", &raft.NoLeaderError{}, ctx.Err())
			}
			return ctx.Err()
		}
	}
	return &LogReplacedError{} // the log was replaced, so the request will never complete
}

// HasPreJoinDatabases reports whether the databases in the data directory date from before this
// node joined its cluster. They must be moved aside before any database is opened, because a
// replica that was separated from its group does not know what the group has deleted.
func (c *Cluster) HasPreJoinDatabases() bool { return c.identity.Load().Former }

// MarkPreJoinDatabasesMoved durably records that the databases from before the join have been moved
// aside.
func (c *Cluster) MarkPreJoinDatabasesMoved(ctx context.Context) error {
	return c.runOnLoopErr(ctx, func() error {
		id := *c.identity.Load()
		id.Former = false
		if err := c.store.Save(raftstore.Batch{Identity: &id}); err != nil {
			return err
		}
		c.identity.Store(&id)
		return nil
	})
}
