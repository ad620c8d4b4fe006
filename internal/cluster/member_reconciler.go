package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// reconcileMembers maintains the membership until ctx ends. The leader adopts new nodes, which
// means that it instructs them to join (see Cluster.adopt), and promotes them to voters. A node
// that has no leader, or is missing from the State, tries to contact the other nodes.
//
// A node that has always been alone has nothing to do. A State with index 0 does not count as
// alone: it belongs to a node that has joined a cluster and is still waiting for the log.
func (c *Cluster) reconcileMembers(ctx context.Context) {
	ticker := time.NewTicker(reconcileInterval)
	defer ticker.Stop()
	r := memberReconciler{c: c, lastAttempt: map[uint64]time.Time{}, removalNotices: map[uint64]int{}}
	isAlone := func(st *state.State) bool { return len(st.Nodes) == 1 && len(st.Removed) == 0 && st.Index > 0 }
	for {
		if st, changed := c.Changed(); isAlone(st) {
			select { // Check less often, so that an idle server can sleep.
			case <-changed:
			case <-time.After(contactInterval):
			case <-ctx.Done():
			}
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		r.checkConnections(ctx)
		_, isMember := c.State().Node(c.Tag())
		switch lead := c.leadership.Load(); {
		case isAlone(c.State()):
		case lead.Role == raft.Leader:
			r.reconcileAsLeader(ctx)
		case !isMember || lead.Leader == 0 && c.now().Sub(lead.since) > contactInterval:
			r.handshakeWithPeers(ctx)
		}
	}
}

// memberReconciler holds the state of reconcileMembers.
type memberReconciler struct {
	c                   *Cluster
	lastAttempt         map[uint64]time.Time // when each node was last contacted, by Raft ID
	lastConnectionCheck time.Time
	// notices sent to each removed node; set to removalNoticesMax once a notice is delivered
	removalNotices map[uint64]int
}

// checkConnections does the following, at most once per contactInterval:
//   - It stops this node's Raft loop if a peer has refused the node as a copy of a data directory.
//   - It closes stale connections: their credentials are no longer accepted, or this node opened
//     them under a previous Raft ID.
//   - It sends an empty message to each other node, so that every node knows which connections
//     work, including idle ones.
func (r *memberReconciler) checkConnections(ctx context.Context) {
	if now := r.c.now(); now.Sub(r.lastConnectionCheck) >= contactInterval {
		r.lastConnectionCheck = now
		r.stopIfCopy(ctx)
		r.c.endpoint.CloseStaleConns()
		for _, n := range r.c.State().Nodes {
			if n.ID() != r.c.identity.Load().RaftID {
				r.c.endpoint.Post(n.ID(), transport.Heartbeat, nil)
			}
		}
	}
}

// reconcileAsLeader does the leader's part of reconcileMembers:
//   - It repeats the adoption of each added learner that does not respond to Raft messages, because
//     that node may never have learned that it was added.
//   - It promotes each promotable node that responds and lags by at most promotionLagMax entries,
//     as long as there are fewer than votersMax voters.
//   - It notifies removed nodes of their removal.
func (r *memberReconciler) reconcileAsLeader(ctx context.Context) {
	c := r.c
	type progress struct {
		followers []raft.Progress
		lastIndex uint64
	}
	result := make(chan progress, 1)
	if c.runOnLoop(ctx, func() { result <- progress{c.log.Followers(), c.log.LastIndex()} }) != nil {
		return
	}
	current := <-result
	followers, lastIndex := current.followers, current.lastIndex
	for _, follower := range followers {
		node, ok := c.State().NodeByID(follower.RaftID)
		switch {
		case !ok:
		case !follower.RecentActive && node.Instance != "" && node.Role != state.Member && r.tryStartAttempt(follower.RaftID):
			if err := r.withShortTimeout(ctx, func(ctx context.Context) error { return c.adopt(ctx, node) }); err != nil {
				c.options.Logger.Debug("failed to adopt new node", "node", node.Tag, "err", err)
				r.removeIfRefusing(ctx, node, err)
			}
		case follower.RecentActive && !follower.IsVoter && node.Role == state.Promotable && follower.Match+promotionLagMax >= lastIndex &&
			follower.Match > 0 && c.State().VoterCount() < votersMax:
			promotion := Proposal{Command: state.ChangeRole{Tag: node.Tag, Role: state.Member}}
			err := r.withTimeout(ctx, memberChangeTimeout, func(ctx context.Context) error {
				_, err := c.proposeUncheckedConfChange(ctx, promotion, raft.AddVoter, follower.RaftID)
				return err
			})
			if err != nil {
				c.options.Logger.Debug("failed to promote node", "node", node.Tag, "err", err)
			}
		}
	}
	for _, n := range c.State().Removed {
		if r.removalNotices[n.ID()] < removalNoticesMax && r.tryStartAttempt(n.ID()) {
			r.removalNotices[n.ID()]++
			err := r.withShortTimeout(ctx, func(ctx context.Context) error {
				req := c.newJoinRequest()
				req.RaftID, req.Removed = n.ID(), true
				return c.sendJoinRequest(ctx, n, req)
			})
			if err == nil {
				r.removalNotices[n.ID()] = removalNoticesMax
			}
		}
	}
}

// removeIfRefusing removes a node that was added but refuses to join, because it has gained
// databases or other members in the meantime. cause is the error of the attempt to adopt it.
//
// If two nodes have added each other, each refuses the other. To break the tie, only the node with
// the higher instance ID removes its peer. It is then alone again, and the other node can adopt it.
func (r *memberReconciler) removeIfRefusing(ctx context.Context, n state.Node, cause error) {
	c := r.c
	refused, ok := errors.AsType[*RemoteError](cause)
	if !ok || !refused.Refuses || refused.Forming && c.identity.Load().Instance < n.Instance {
		return
	}
	c.options.Logger.Warn("added node refuses to join, removing it", "node", n.Tag, "err", cause)
	err := r.withTimeout(ctx, memberChangeTimeout, func(ctx context.Context) error {
		_, err := c.proposeUncheckedConfChange(ctx, Proposal{Command: state.RemoveNode{Tag: n.Tag}}, raft.Remove, n.ID())
		return err
	})
	if err != nil {
		c.options.Logger.Debug("failed to remove node", "node", n.Tag, "err", err)
	}
}

// IsForming reports whether this node is the only voter of a cluster whose other nodes have been
// added but not promoted yet. Until one of them is promoted, this node may still remove them and
// join another cluster.
func (c *Cluster) IsForming() bool {
	st := c.State()
	self, _ := st.Node(c.Tag())
	return len(st.Nodes) > 1 && self.Role == state.Member &&
		!slices.ContainsFunc(st.Nodes, func(n state.Node) bool { return n.Tag != self.Tag && n.Role != state.Promotable })
}

// handshakeWithPeers performs a handshake with each other node. This announces a new address of
// this node, and lets a removed node learn of its removal, in which case it leaves the cluster.
func (r *memberReconciler) handshakeWithPeers(ctx context.Context) {
	c := r.c
	selfID := c.identity.Load().RaftID
	for _, n := range c.State().Nodes {
		if n.ID() == selfID || !r.tryStartAttempt(n.ID()) {
			continue
		}
		err := r.withShortTimeout(ctx, func(ctx context.Context) error { return c.endpoint.Handshake(ctx, n.ID()) })
		// Leave only if the peer has refused this node, in which case By is set. The handshake
		// fails with the same type of error if this node refuses a peer that was removed.
		if refused, ok := errors.AsType[*transport.RefusedError](err); ok && refused.Removed && refused.By != "" {
			leave := func() error {
				if c.identity.Load().RaftID != selfID {
					return nil // this node has already left, or has joined again
				}
				return c.leave()
			}
			if err := c.runOnLoopErr(ctx, leave); err != nil {
				c.options.Logger.Error("this node was removed from its cluster, and failed to reset its log", "err", err)
			}
			return
		}
	}
}

// tryStartAttempt reports whether the node with the given Raft ID may be contacted again, and
// records the attempt if so.
func (r *memberReconciler) tryStartAttempt(id uint64) bool {
	now := r.c.now()
	if now.Sub(r.lastAttempt[id]) < contactInterval {
		return false
	}
	r.lastAttempt[id] = now
	return true
}

// withShortTimeout calls f with a timeout of contactInterval.
func (r *memberReconciler) withShortTimeout(ctx context.Context, f func(context.Context) error) error {
	return r.withTimeout(ctx, contactInterval, f)
}

func (*memberReconciler) withTimeout(ctx context.Context, timeout time.Duration, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return f(ctx)
}
