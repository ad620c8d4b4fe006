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

// reconcileMembers maintains the membership until ctx ends. The leader adopts and promotes new
// nodes. A node that has no leader, or is missing from the State, tries to contact the other nodes.
func (c *Cluster) keepMembers(ctx context.Context) {
	clock := time.NewTicker(memberStep)
	defer clock.Stop()
	k := keeper{c: c, asked: map[uint64]time.Time{}, told: map[uint64]int{}}
	for {
		select {
		case <-clock.C:
		case <-ctx.Done():
			return
		}
		k.show(ctx)
		_, isMember := c.State().Node(c.Tag())
		switch lead := c.lead.Load(); {
		case len(c.State().Nodes) == 1 && len(c.State().Removed) == 0 && c.State().Index > 0:
		case lead.Role == raft.Leader:
			k.lead(ctx)
		case !isMember || lead.Leader == 0 && c.now().Sub(lead.since) > adoptEvery:
			k.greet(ctx)
		}
	}
}

// memberReconciler holds the state of reconcileMembers.
type keeper struct {
	c     *Cluster
	asked map[uint64]time.Time // when each node was last contacted, by Raft ID
	shown time.Time
	told  map[uint64]int // notices sent to each removed node; removalNoticesMax once one has arrived
}

// probeLinks sends an empty message to each other node once per contactInterval, so that every node
// knows which links work, including idle ones. It also closes stale connections, and stops this
// node if it is a copy.
func (k *keeper) show(ctx context.Context) {
	if now := k.c.now(); now.Sub(k.shown) >= adoptEvery {
		k.shown = now
		k.stopCopy(ctx)
		k.c.endpoint.Recheck()
		for _, n := range k.c.State().Nodes {
			if n.ID() != k.c.identity.Load().RaftID {
				k.c.endpoint.Post(n.ID(), transport.Pulse, nil)
			}
		}
	}
}

// reconcileAsLeader adopts new nodes that have not been reached yet, promotes learners that have
// caught up to voters, and notifies removed nodes of their removal.
func (k *keeper) lead(ctx context.Context) {
	c := k.c
	type progress struct {
		members []raft.Member
		last    uint64
	}
	known := make(chan progress, 1)
	if c.call(ctx, func() { known <- progress{c.log.Members(), c.log.LastIndex()} }) != nil {
		return
	}
	now := <-known
	members, last := now.members, now.last
	for _, m := range members {
		node, ok := c.State().NodeByID(m.RaftID)
		switch {
		case !ok:
		case !m.Active && node.Instance != "" && node.Role != state.Member && k.isDue(m.RaftID):
			if err := k.briefly(ctx, func(ctx context.Context) error { return c.adopt(ctx, node) }); err != nil {
				c.options.Logger.Debug("failed to adopt new node", "node", node.Tag, "err", err)
				k.giveUp(ctx, node, err)
			}
		case m.Active && !m.Votes && node.Role == state.Promotable && m.Matches+catchingUpEntries >= last && m.Matches > 0 && c.State().Voters() < votersMax:
			promotion := Proposal{Command: state.ChangeRole{Tag: node.Tag, Role: state.Member}}
			err := k.within(ctx, changeTimeout, func(ctx context.Context) error {
				_, err := c.proposeChange(ctx, promotion, raft.AddVoter, m.RaftID)
				return err
			})
			if err != nil {
				c.options.Logger.Debug("failed to promote node", "node", node.Tag, "err", err)
			}
		}
	}
	for _, n := range c.State().Removed {
		if k.told[n.ID()] < tellMost && k.isDue(n.ID()) {
			k.told[n.ID()]++
			err := k.briefly(ctx, func(ctx context.Context) error {
				q := c.question()
				q.RaftID, q.Removed = n.ID(), true
				return c.tellNode(ctx, n, q)
			})
			if err == nil {
				k.told[n.ID()] = tellMost
			}
		}
	}
}

// removeIfRefusing removes a node that was added but refuses to join, because it has databases or
// other members by now. If two nodes have added each other, the one with the lower instance ID
// waits for the other one to give up.
func (k *keeper) giveUp(ctx context.Context, n state.Node, why error) {
	c := k.c
	refused, ok := errors.AsType[*RemoteError](why)
	if !ok || !refused.Refuses || refused.Forming && c.identity.Load().Instance < n.Instance {
		return
	}
	c.options.Logger.Warn("added node refuses to join, removing it", "node", n.Tag, "err", why)
	err := k.within(ctx, changeTimeout, func(ctx context.Context) error {
		_, err := c.proposeChange(ctx, Proposal{Command: state.RemoveNode{Tag: n.Tag}}, raft.Remove, n.ID())
		return err
	})
	if err != nil {
		c.options.Logger.Debug("failed to remove node", "node", n.Tag, "err", err)
	}
}

// IsForming reports whether this node is the first node of a cluster whose other nodes have not
// arrived yet. Until they do, it may still join another cluster.
func (c *Cluster) IsForming() bool {
	now := c.State()
	own, _ := now.Node(c.Tag())
	return len(now.Nodes) > 1 && own.Role == state.Member && !slices.ContainsFunc(now.Nodes, func(n state.Node) bool { return n.Tag != own.Tag && n.Role != state.Promotable })
}

// findPeers performs a handshake with each other node. This announces a new address of this node,
// and lets a removed node learn of its removal, in which case it leaves the cluster.
func (k *keeper) greet(ctx context.Context) {
	c := k.c
	own := c.identity.Load().RaftID
	for _, n := range c.State().Nodes {
		if n.ID() == own || !k.isDue(n.ID()) {
			continue
		}
		err := k.briefly(ctx, func(ctx context.Context) error { return c.endpoint.Greet(ctx, n.ID()) })
		// only the peer's refusal counts: this node refuses removed nodes too
		if refused, ok := errors.AsType[*transport.RefusedError](err); ok && refused.Removed && refused.By != "" {
			leave := func() error {
				if c.identity.Load().RaftID != own {
					return nil // this node has already left, or has joined again
				}
				return c.leave()
			}
			if err := c.onLoop(ctx, leave); err != nil {
				c.options.Logger.Error("this node was removed from its cluster, and failed to reset its log", "err", err)
			}
			return
		}
	}
}

// isDue reports whether the node with the given Raft ID may be contacted again, and records the
// attempt if so.
func (k *keeper) isDue(id uint64) bool {
	now := k.c.now()
	if now.Sub(k.asked[id]) < adoptEvery {
		return false
	}
	k.asked[id] = now
	return true
}

func (k *keeper) briefly(ctx context.Context, f func(context.Context) error) error {
	return k.within(ctx, adoptEvery, f)
}

func (*keeper) within(ctx context.Context, limit time.Duration, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return f(ctx)
}
