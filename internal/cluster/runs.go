package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/storage"
)

// A data directory that was copied, or restored from an old copy, has the identity of a member, and does not know how that has voted since. So each start of a node is counted
// and gets a random number, which lie beside its log. It tells others the newest of these numbers, and they remember which one they saw last: whoever has a later start must know that one.

// beginRun counts this start, if there can be others who take a copy for this node. forgot says that the end of the log was given up.
func (c *Cluster) beginRun(forgot bool) error {
	id, known := c.store.Identity()
	if c.options.Network == nil || !known || c.endpoint != nil { // with an endpoint, it is counted: whoever moves to another cluster keeps its connections, and its number with them
		return nil
	}
	if forgot {
		id.Runs = nil // votes may be lost: the others must not take it for the node that gave them
		c.options.Logger.Error("the end of the cluster's log is lost, and with it what this node has confirmed to others", "remedy", remedyForCopies(id.Tag))
	}
	id.Starts++
	id.Runs = append(slices.Clone(id.Runs[max(0, len(id.Runs)+1-runsMax):]), uint32(c.newTicket()))
	err := c.store.Save(raftstore.Batch{Identity: &id, Also: func(tx *storage.WriteTx) error { tx.MakesRoom(); return nil }})
	if storage.IsDiskFull(err) {
		c.options.Logger.Warn("this start of the node is not counted, as the disk is full", "err", err)
		id.Runs = nil // nobody compares it
	} else if err != nil {
		return err
	}
	c.identity.Store(&id)
	return nil
}

// runs is what this node remembers of others' starts. The store has it, too.
type runs struct {
	seen atomic.Pointer[map[uint64]raftstore.Run]

	judging sync.Mutex // held until a new one is saved: they are judged one after the other. It guards what follows
	doubt   struct {
		run   raftstore.Run // a start of a node that is connected by an earlier one
		since time.Time
	}
}

// checkRun refuses a node whose data is not what the member with its Raft id had last, and remembers its start.
func (c *Cluster) checkRun(from transport.Identity) error {
	if len(from.Runs) == 0 {
		return nil // it does not count
	}
	now := raftstore.Run{Starts: from.Starts, Number: from.Runs[len(from.Runs)-1]}
	c.runs.judging.Lock()
	defer c.runs.judging.Unlock()
	last, ok := (*c.runs.seen.Load())[from.RaftID]
	switch {
	case ok && last == now:
		return nil
	case ok && !knowsRun(from, last):
		// From this version on, the copy has written in an epoch of its own (ADR 0106). While the
		// original is connected, the two would share one replication position.
		refused := copied(from)
		refused.MayHandOver = c.State().ClusterVersion() >= state.DurabilityVersion && !c.endpoint.IsConnected(from.RaftID, last.Number)
		return refused
	case ok && c.endpoint.IsConnected(from.RaftID, last.Number):
		return c.doubtRun(from, now)
	case c.Failed() != nil: // This node cannot store the start, and still replicates.
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), adoptEvery)
	defer cancel()
	return c.onLoop(ctx, func() error {
		if c.machine.state.ClusterID != from.ClusterID {
			return &MovedError{}
		}
		seen := maps.Clone(*c.runs.seen.Load())
		seen[from.RaftID] = now
		if err := c.store.SaveRuns(seen); err != nil && !storage.IsDiskFull(err) {
			return err
		}
		c.runs.seen.Store(&seen)
		c.endpoint.EndEarlier(from.RaftID, now.Number) // nobody is there any more, even if the network does not say so
		return nil
	})
}

// doubtRun refuses a node while an earlier start of it is connected. If that goes on, it is no connection that a dead process has left.
func (c *Cluster) doubtRun(from transport.Identity, run raftstore.Run) error {
	d := &c.runs.doubt
	if d.run != run {
		d.run, d.since = run, c.now()
	}
	if c.now().Sub(d.since) > max(doubtFor, 3*c.options.PulseSilence) {
		return copied(from)
	}
	return &transport.RefusedError{
		Reason: fmt.Sprintf("node %s is connected already, by an earlier start", from.Tag), Remedy: "if it has just been restarted, this passes in a moment",
	}
}

func copied(from transport.Identity) *transport.RefusedError {
	return &transport.RefusedError{
		Reason: fmt.Sprintf("the data directory of node %s is a copy, or was restored from an old one: another start of that node is known here", from.Tag), Copied: true,
		Remedy: "keep one of them, and stop the other one. " + remedyForCopies(from.Tag),
	}
}

// knowsRun reports whether a node has gone on from a start that others have seen. It is believed if that is too long ago to be told.
func knowsRun(from transport.Identity, seen raftstore.Run) bool {
	if from.Starts < seen.Starts {
		return false
	}
	ago := from.Starts - seen.Starts
	return ago >= uint64(len(from.Runs)) && len(from.Runs) >= runsMax || ago < uint64(len(from.Runs)) && from.Runs[len(from.Runs)-1-int(ago)] == seen.Number
}

// stopCopy ends this node's part in the cluster when another node takes it for a copy of one.
func (k *keeper) stopCopy(ctx context.Context) {
	for _, p := range k.c.endpoint.Peers() {
		if refused, ok := errors.AsType[*transport.RefusedError](p.Err); ok && refused.Copied && refused.By != "" {
			failure := fault.Errorf(fault.Conflict, "this node does not take part in the cluster: %w", refused)
			_ = k.c.call(ctx, func() { k.c.log.Fail(failure) }) // else it has ended already
		}
	}
}

func remedyForCopies(tag string) string {
	return fmt.Sprintf("If the one to keep is refused, run 'rookery cluster remove URL %s' with the URL of another node, and restart it with --join", tag)
}

// doubtFor is how long two starts of one node are seen together, at least, before the later one is taken for a copy.
const doubtFor = 10 * time.Second

// runsMax is how many starts a node tells of itself, and can have had since another one met it, without a doubt who it is.
const runsMax = 64
