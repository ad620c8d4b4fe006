package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// A node is excluded when its cluster refuses its connections. An excluded node accepts no writes
// (ADR 0110), because they would reach no other node, and would be lost when the operator repairs
// the node: the repair sets its database files aside.
//
// A refusal is conclusive if its cause can only be on the side of the refused node: that node's
// data directory is a copy (see incarnations.go), the node was removed, it was left out of a
// recovery (see recovery.go), or it runs too old a build. One member's conclusive refusal is enough
// to exclude the node. Any other refusal, such as for a rejected certificate, is inconclusive,
// because it may be the refusing member's own fault. Inconclusive refusals exclude the node only
// when they come from a majority of the voters, so two nodes can never exclude each other.

// ExcludedError reports that the cluster refuses this node, which therefore accepts no writes.
type ExcludedError struct {
	Reason string
	Remedy string // may be empty
}

// Kind is fault.Unavailable, so that clients fail over to another node.
func (e *ExcludedError) Kind() fault.Kind { return fault.Unavailable }

func (e *ExcludedError) Error() string {
	text := "this node accepts no writes because its cluster refuses it: " + e.Reason
	if e.Remedy != "" {
		text += "; " + e.Remedy
	}
	return text
}

// ExclusionError returns an *ExcludedError while the cluster refuses this node, and nil otherwise.
// A node that merely cannot reach the others is not excluded. The method never blocks, and is cheap
// enough to call for each write.
func (c *Cluster) ExclusionError() error {
	if err := c.refusals.external.Load(); err != nil {
		return err
	}
	refusals := c.refusals.current.Load()
	if len(refusals.Peers) == 0 {
		return nil
	}
	if r, ok := excludingRefusal(refusals, c.State(), c.RaftID()); ok {
		return &ExcludedError{Reason: r.Reason, Remedy: r.Remedy}
	}
	return nil
}

// SetExclusion excludes this node for a cause that handshakes do not reveal. The exclusion lasts
// until a call with nil, and is not stored.
func (c *Cluster) SetExclusion(err *ExcludedError) { c.refusals.external.Store(err) }

// excludingRefusal returns the refusal that excludes this node, whose Raft ID is ownRaftID, if
// there is one. Refusals that were recorded under another Raft ID, or before the latest recovery,
// no longer count. A notice of removal counts from any node, and other conclusive refusals count
// from any node that is still in the cluster. Inconclusive refusals (raftstore.RefusedOther) count
// only from a majority of the voters, which have the role state.Member.
func excludingRefusal(refusals *raftstore.Refusals, st *state.State, ownRaftID uint64) (raftstore.Refusal, bool) {
	if refusals.RaftID != ownRaftID || refusals.Recoveries != len(st.Recoveries) {
		return raftstore.Refusal{}, false
	}
	refusingVoters := 0
	for _, r := range refusals.Peers {
		peer, isInCluster := st.NodeByID(r.RaftID)
		switch {
		case r.Cause == raftstore.RefusedRemoved:
			return r, true
		case !isInCluster:
		case r.Cause != raftstore.RefusedOther:
			return r, true
		case peer.Role == state.Member:
			if refusingVoters++; refusingVoters > st.VoterCount()/2 {
				return r, true
			}
		}
	}
	return raftstore.Refusal{}, false
}

// refusalTracker records which members refuse this node's handshakes.
type refusalTracker struct {
	current atomic.Pointer[raftstore.Refusals] // immutable; never nil once refusalTracker.load has run
	changed chan struct{}                      // wakes saveRefusals when current has changed; capacity 1

	external atomic.Pointer[ExcludedError] // see Cluster.SetExclusion

	mu            sync.Mutex           // guards refusingSince, and serializes changes of current
	refusingSince map[uint64]time.Time // when each member's inconclusive refusals began, by Raft ID
}

// load starts with the refusals that were stored before the last shutdown.
func (t *refusalTracker) load(stored raftstore.Refusals) {
	// If the newest cluster version that this node knows has changed, the node now runs a different
	// build, so refusals that called its build outdated no longer apply.
	if stored.NewestVersion != state.NewestVersion {
		stored.Peers = slices.DeleteFunc(stored.Peers, func(r raftstore.Refusal) bool {
			return r.Cause == raftstore.RefusedOutdatedBuild
		})
		stored.NewestVersion = state.NewestVersion
	}
	t.changed = make(chan struct{}, 1)
	t.refusingSince = map[uint64]time.Time{}
	t.current.Store(&stored)
}

// recordHandshake records that peer has refused this node, or has admitted it if refused is nil.
// self is the Raft ID that this node used in the handshake. recordHandshake is the callback for
// transport.Options.OnHandshakeResponse.
//
// It keeps at most one refusal for each peer. A conclusive refusal is recorded immediately, and
// replaces a refusal with a different cause, other than a removal. An inconclusive refusal is
// recorded only after it has lasted for refusalGrace, and never replaces an existing refusal.
func (c *Cluster) recordHandshake(self, peer uint64, refused *transport.RefusedError) {
	t := &c.refusals
	t.mu.Lock()
	defer t.mu.Unlock()
	if self != c.RaftID() {
		return // the handshake used a Raft ID that this node no longer has
	}
	before := t.current.Load()
	next := raftstore.Refusals{RaftID: self, Recoveries: len(c.State().Recoveries), NewestVersion: state.NewestVersion}
	if before.RaftID == next.RaftID && before.Recoveries == next.Recoveries {
		next.Peers = slices.Clone(before.Peers)
	}
	i := slices.IndexFunc(next.Peers, func(r raftstore.Refusal) bool { return r.RaftID == peer })
	switch {
	case i >= 0 && next.Peers[i].Cause == raftstore.RefusedRemoved:
		return // a removed Raft ID never becomes a member again
	case i >= 0 && next.Peers[i].Cause == raftstore.RefusedCopy && refused == nil && c.LoopError() != nil:
		// This node has stopped its Raft loop because it is a copy. It applies no entries until it
		// restarts, so it stays excluded even if the peer now admits it.
		return
	case refused == nil:
		delete(t.refusingSince, peer)
		if i < 0 {
			return
		}
		next.Peers = slices.Delete(next.Peers, i, i+1)
	case refusalCause(refused) == raftstore.RefusedOther && (i >= 0 || !t.gracePeriodOverLocked(peer, c.now())):
		return
	case i >= 0 && next.Peers[i].Cause == refusalCause(refused):
		return
	default:
		if i >= 0 {
			next.Peers = slices.Delete(next.Peers, i, i+1)
		}
		r := raftstore.Refusal{RaftID: peer, Cause: refusalCause(refused), Reason: refused.Reason, Remedy: refused.Remedy}
		next.Peers = append(next.Peers, r)
	}
	t.current.Store(&next)
	select {
	case t.changed <- struct{}{}:
	default:
	}
}

// gracePeriodOverLocked reports whether peer has been refusing this node for at least refusalGrace.
// The first call for a peer starts that period.
func (t *refusalTracker) gracePeriodOverLocked(peer uint64, now time.Time) bool {
	if _, ok := t.refusingSince[peer]; !ok {
		t.refusingSince[peer] = now
	}
	return now.Sub(t.refusingSince[peer]) >= refusalGrace
}

// refusalCause classifies a refused handshake.
func refusalCause(refused *transport.RefusedError) raftstore.RefusalCause {
	switch {
	case refused.Removed:
		return raftstore.RefusedRemoved
	case refused.IsDataCopy:
		return raftstore.RefusedCopy
	case refused.MissedRecovery:
		return raftstore.RefusedMissedRecovery
	case refused.OutdatedBuild:
		return raftstore.RefusedOutdatedBuild
	}
	return raftstore.RefusedOther
}

// recordRemoval excludes this node if the leader notifies it of its removal after its Raft loop has
// failed. Such a node cannot leave the cluster until it restarts. The notice is recorded as a
// refusal under the Raft ID 0, which no node has, since a removal counts no matter which node
// reports it.
func (c *Cluster) recordRemoval(req joinRequest) {
	if !req.Removed || c.LoopError() == nil {
		return
	}
	st := c.State()
	if req.ClusterID == st.ClusterID && state.CompareRecoveries(st.Recoveries, req.Recoveries) == state.RecoveriesEqual {
		c.recordHandshake(req.RaftID, 0, removedRefusal(c.Tag()))
	}
}

func removedRefusal(tag string) *transport.RefusedError {
	return &transport.RefusedError{
		Reason:  fmt.Sprintf("node %s was removed from the cluster", tag),
		Remedy:  "add it again to let it rejoin",
		Removed: true,
	}
}

// saveRefusals stores the refusals whenever they change, so that an excluded node is still excluded
// after a restart, and logs when the exclusion begins and ends. While the node is excluded, it also
// watches the State, because a change there can end the exclusion (see excludingRefusal). The
// caller passes the refusals that are already stored. saveRefusals returns when ctx ends.
func (c *Cluster) saveRefusals(ctx context.Context, saved *raftstore.Refusals) {
	wasExcluded := false
	for {
		if current := c.refusals.current.Load(); current != saved {
			if err := c.storeRefusals(ctx, *current); err != nil {
				c.options.Logger.Warn("failed to store which nodes refuse this node", "err", err)
			}
			saved = current
		}
		if ctx.Err() != nil {
			return
		}
		_, stateChanged := c.Changed()
		err := c.ExclusionError()
		switch {
		case err != nil && !wasExcluded:
			c.options.Logger.Error("this node is excluded from its cluster", "err", err)
		case err == nil && wasExcluded:
			c.options.Logger.Info("this node is no longer excluded, and accepts writes again")
		}
		if wasExcluded = err != nil; !wasExcluded {
			stateChanged = nil
		}
		select {
		case <-c.refusals.changed:
		case <-stateChanged:
		case <-ctx.Done():
		}
	}
}

// storeRefusals writes r to the storage environment. It does so on the Raft loop, which owns the
// environment, or directly if the loop has exited.
func (c *Cluster) storeRefusals(ctx context.Context, r raftstore.Refusals) error {
	var err error
	if c.runOnLoop(ctx, func() { err = raftstore.SaveRefusals(c.env, r) }) == nil {
		return err
	}
	<-c.done // the loop has exited, or is about to because ctx has ended
	return raftstore.SaveRefusals(c.env, r)
}

// WriteGuard returns a function for a database that is being opened now. The function returns an
// error if the database must reject writes, and nil otherwise. Besides the errors of
// ExclusionError, it returns a *LogReplacedError once the node has left or rejoined the cluster:
// the database is then about to be closed, and its files are not used again.
func (c *Cluster) WriteGuard() func() error {
	raftID := c.RaftID()
	return func() error {
		if err := c.ExclusionError(); err != nil {
			return err
		}
		if c.RaftID() != raftID {
			return &LogReplacedError{}
		}
		return nil
	}
}
