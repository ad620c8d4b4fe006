package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/storage"
)

// A data directory that was copied, or restored from an old copy, has the identity of a member but
// not the votes and acknowledgments that the member has given since. Letting it take part would
// break Raft's safety, so peers detect it by its incarnations.
//
// Each start of a node is an incarnation, with a sequence number (Identity.Starts) and a random
// number (the last element of Identity.Runs), which are stored next to the log. A node lists its
// latest random numbers in each handshake, and every peer remembers the last incarnation that it
// saw. A later incarnation of the same node must list the one that the peer remembers. A copy
// cannot, because its history forked earlier and it has drawn different numbers since.

// startIncarnation records this start as a new incarnation, if the node can have peers. truncated
// reports whether the end of the log was discarded.
func (c *Cluster) startIncarnation(truncated bool) error {
	id, hasIdentity := c.store.Identity()
	// If the endpoint exists already, this call starts a later log epoch of the same process. The
	// connections stay open, so the incarnation must stay the same.
	if c.options.Network == nil || !hasIdentity || c.endpoint != nil {
		return nil
	}
	if truncated {
		// Votes may have been lost, so peers must not mistake this node for the one that cast them.
		// Its list will hold only the new incarnation, so that the peers that knew it refuse it as
		// a copy.
		id.Runs = nil
		c.options.Logger.Error("the end of the Raft log is lost, including entries and votes that this node has acknowledged",
			"remedy", remedyForCopies(id.Tag))
	}
	id.Starts++
	id.Runs = append(slices.Clone(id.Runs[max(0, len(id.Runs)+1-incarnationsMax):]), uint32(c.randomNonzero()))
	err := c.store.Save(raftstore.Batch{Identity: &id, InTx: func(tx *storage.WriteTx) error { tx.UseDeleteReserve(); return nil }})
	if storage.IsDiskFull(err) {
		c.options.Logger.Warn("failed to record this start of the node, because the disk is full", "err", err)
		id.Runs = nil // a node that lists no incarnations at all is not checked by its peers
	} else if err != nil {
		return err
	}
	c.identity.Store(&id)
	return nil
}

// incarnationTracker holds the last known incarnation of each peer. The store has a durable copy.
type incarnationTracker struct {
	// seen is an immutable map from the Raft ID of a peer to its last known incarnation.
	seen atomic.Pointer[map[uint64]raftstore.Incarnation]

	mu      ctxsync.Mutex // serializes checks, and is held until a new incarnation is saved; guards overlap
	overlap struct {
		incarnation raftstore.Incarnation // an incarnation that appeared while an earlier one was still connected
		since       time.Time
	}
}

// checkIncarnation refuses a node whose data does not descend from the last incarnation that was
// seen under its Raft ID. Otherwise it durably records the node's current incarnation.
func (c *Cluster) checkIncarnation(from transport.Identity) error {
	if len(from.Runs) == 0 {
		return nil // the node does not track incarnations
	}
	current := raftstore.Incarnation{Starts: from.Starts, Number: from.Runs[len(from.Runs)-1]}
	if last, ok := (*c.incarnations.seen.Load())[from.RaftID]; ok && last == current {
		return nil // a known peer does not wait while the incarnation of another peer is saved
	}
	ctx, cancel := context.WithTimeout(context.Background(), contactInterval)
	defer cancel()
	if err := c.incarnations.mu.LockContext(ctx); err != nil {
		return err
	}
	defer c.incarnations.mu.Unlock()
	last, ok := (*c.incarnations.seen.Load())[from.RaftID]
	switch {
	case ok && last == current:
		return nil
	case ok && !descendsFrom(from, last):
		// From cluster version state.DurabilityVersion on, the replicas on a copy write under new
		// IDs in change vectors (a new replica epoch, ADR 0106). The copy may therefore still send
		// those writes to the other nodes, which MayHandOver allows; the field has nothing to do
		// with leadership. The copy must not send them while the original node is connected,
		// because the two would share one replication position.
		refused := copyRefusal(from)
		refused.MayHandOver = c.State().ClusterVersion() >= state.DurabilityVersion && !c.endpoint.IsConnected(from.RaftID, last.Number)
		return refused
	case ok && c.endpoint.IsConnected(from.RaftID, last.Number):
		return c.refuseOverlap(from, current)
	case c.LoopError() != nil: // This node cannot store the incarnation, but still replicates its databases.
		return nil
	}
	return c.runOnLoopErr(ctx, func() error {
		if c.machine.state.ClusterID != from.ClusterID {
			return &LogReplacedError{}
		}
		seen := maps.Clone(*c.incarnations.seen.Load())
		seen[from.RaftID] = current
		if err := c.store.SaveIncarnations(seen); err != nil && !storage.IsDiskFull(err) {
			return err
		}
		c.incarnations.seen.Store(&seen)
		// earlier processes of that node have exited, even if their connections look alive
		c.endpoint.CloseOlderIncarnations(from.RaftID, current.Number)
		return nil
	})
}

// refuseOverlap refuses a node while an earlier incarnation of it is still connected. The old
// connection may be a leftover of a dead process, so at first the refusal is temporary. If the
// overlap outlasts the time in which such a connection would have been closed, both processes are
// alive, and the later one is refused as a copy.
func (c *Cluster) refuseOverlap(from transport.Identity, incarnation raftstore.Incarnation) error {
	overlap := &c.incarnations.overlap
	if overlap.incarnation != incarnation {
		overlap.incarnation, overlap.since = incarnation, c.now()
	}
	if c.now().Sub(overlap.since) > max(overlapGrace, 3*c.options.HeartbeatIdleTimeout) {
		return copyRefusal(from)
	}
	return &transport.RefusedError{
		Reason: fmt.Sprintf("node %s is still connected from an earlier start", from.Tag),
		Remedy: "if it has just been restarted, this resolves itself shortly",
	}
}

// copyRefusal returns the refusal for a node whose data directory is a copy.
func copyRefusal(from transport.Identity) *transport.RefusedError {
	return &transport.RefusedError{
		Reason: fmt.Sprintf("the data directory of node %s is a copy, or was restored from an old one: another start of that node is known here",
			from.Tag),
		IsDataCopy: true,
		Remedy:     "keep one of them, and stop the other one. " + remedyForCopies(from.Tag),
	}
}

// descendsFrom reports whether the peer's list of incarnations contains lastSeen, at the position
// that the two sequence numbers imply. If the list is full and lastSeen is too old to be in it, the
// peer is trusted.
func descendsFrom(peer transport.Identity, lastSeen raftstore.Incarnation) bool {
	if peer.Starts < lastSeen.Starts {
		return false
	}
	startsSince := peer.Starts - lastSeen.Starts
	return startsSince >= uint64(len(peer.Runs)) && len(peer.Runs) >= incarnationsMax ||
		startsSince < uint64(len(peer.Runs)) && peer.Runs[len(peer.Runs)-1-int(startsSince)] == lastSeen.Number
}

// stopIfCopy fails the Raft loop if another node refuses this one as a copy. It ignores errors
// with an empty By field, which mean that this node has refused the other.
func (r *memberReconciler) stopIfCopy(ctx context.Context) {
	for _, p := range r.c.endpoint.Peers() {
		if refused, ok := errors.AsType[*transport.RefusedError](p.Err); ok && refused.IsDataCopy && refused.By != "" {
			failure := fault.Errorf(fault.Conflict, "this node does not take part in the cluster: %w", refused)
			_ = r.c.runOnLoop(ctx, func() { r.c.log.Fail(failure) }) // fails only if the loop has exited already
		}
	}
}

func remedyForCopies(tag string) string {
	return fmt.Sprintf("If the one to keep is refused, run 'rookery cluster remove URL %s' with the URL of another node, and restart it with --join",
		tag)
}

// overlapGrace is the minimum time for which two incarnations of a node must overlap before the
// later one is treated as a copy.
const overlapGrace = 10 * time.Second

// incarnationsMax is how many incarnations a node lists in a handshake. It is therefore also how
// often a node can restart between two contacts with a peer and still be verified.
const incarnationsMax = 64
