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

// keepMembers looks after the members until ctx ends: the leader brings in those that have joined, and everybody looks for the others while nobody leads.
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

// keeper is what keepMembers remembers.
type keeper struct {
	c     *Cluster
	asked map[uint64]time.Time // when a node was spoken to last, by its Raft id
	shown time.Time
	told  map[uint64]int // how often removed nodes were told; tellMost when they know it
}

// show sends an empty message to each other node now and then: so every node knows which links work, also those that have nothing to carry.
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

// lead adopts nodes that were not reached yet, lets those vote that have caught up, and tells those that were removed.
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
				c.options.Logger.Debug("a new node does not answer yet", "node", node.Tag, "err", err)
				k.giveUp(ctx, node, err)
			}
		case m.Active && !m.Votes && node.Role == state.Promotable && m.Matches+catchingUpEntries >= last && m.Matches > 0 && c.State().Voters() < votersMax:
			promotion := Proposal{Command: state.ChangeRole{Tag: node.Tag, Role: state.Member}}
			err := k.within(ctx, changeTimeout, func(ctx context.Context) error {
				_, err := c.proposeChange(ctx, promotion, raft.AddVoter, m.RaftID)
				return err
			})
			if err != nil {
				c.options.Logger.Debug("a node does not vote yet", "node", node.Tag, "err", err)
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

// giveUp removes a node that was taken in and does not want to come, as it has databases now, or others. Of two nodes that have taken each other in, the one with the lower
// instance waits for the other one to do so.
func (k *keeper) giveUp(ctx context.Context, n state.Node, why error) {
	c := k.c
	refused, ok := errors.AsType[*RemoteError](why)
	if !ok || !refused.Refuses || refused.Forming && c.identity.Load().Instance < n.Instance {
		return
	}
	c.options.Logger.Warn("a node that was added does not join", "node", n.Tag, "err", why)
	err := k.within(ctx, changeTimeout, func(ctx context.Context) error {
		_, err := c.proposeChange(ctx, Proposal{Command: state.RemoveNode{Tag: n.Tag}}, raft.Remove, n.ID())
		return err
	})
	if err != nil {
		c.options.Logger.Debug("it is not removed yet", "node", n.Tag, "err", err)
	}
}

// IsForming reports whether this node is the first one of a cluster whose others have not arrived. Until then it may still join another one.
func (c *Cluster) IsForming() bool {
	now := c.State()
	own, _ := now.Node(c.Tag())
	return len(now.Nodes) > 1 && own.Role == state.Member && !slices.ContainsFunc(now.Nodes, func(n state.Node) bool { return n.Tag != own.Tag && n.Role != state.Promotable })
}

// greet looks for the others: who has a new address tells it, and who was removed hears so.
func (k *keeper) greet(ctx context.Context) {
	c := k.c
	own := c.identity.Load().RaftID
	for _, n := range c.State().Nodes {
		if n.ID() == own || !k.isDue(n.ID()) {
			continue
		}
		err := k.briefly(ctx, func(ctx context.Context) error { return c.endpoint.Greet(ctx, n.ID()) })
		if refused, ok := errors.AsType[*transport.RefusedError](err); ok && refused.Removed && refused.By != "" { // by the other one: this node refuses those that were removed, too
			leave := func() error {
				if c.identity.Load().RaftID != own {
					return nil // it has done so, or joined again
				}
				return c.leave()
			}
			if err := c.onLoop(ctx, leave); err != nil {
				c.options.Logger.Error("this node was removed from its cluster, and cannot begin anew", "err", err)
			}
			return
		}
	}
}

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
