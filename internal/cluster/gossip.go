package cluster

import (
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/peers"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// gossipState holds the latest known status of each node. The first call of PublishStatus creates
// the table.
type gossip struct {
	mu    sync.Mutex // guards table; not held while messages are posted
	table *peers.Table
}

// PeerStatus is the status that a node has gossiped about itself.
type Told struct {
	Tag string
	peers.Told
}

// PublishStatus runs one round of gossip: it spreads r as this node's status, and requests the
// statuses of the other nodes. The caller calls it about once per second. It never blocks on the
// network.
func (c *Cluster) Tell(r peers.Record) error {
	text, err := r.Encode()
	if err != nil {
		return err
	}
	nodes := c.State().Nodes
	members := make([]uint64, len(nodes))
	for i, n := range nodes {
		members[i] = n.ID()
	}
	self := c.identity.Load().RaftID
	c.gossip.mu.Lock()
	// the Raft ID changes when the node joins another cluster
	if c.gossip.table == nil || c.gossip.table.Self() != self {
		c.gossip.table = peers.New(self, c.now(), c.newRand())
	}
	list := c.gossip.table.Round(c.now(), text, members)
	c.gossip.mu.Unlock()
	if c.endpoint == nil {
		return nil
	}
	for _, m := range list {
		c.endpoint.Post(m.To, transport.Gossip, m.Data) // a later round makes up for a lost message
	}
	return nil
}

// receiveGossip merges a gossip message from another node, and posts the response if there is one.
func (c *Cluster) hear(from uint64, message []byte) {
	c.gossip.mu.Lock()
	table := c.gossip.table
	var answer []byte
	var err error
	if table != nil {
		answer, err = table.Receive(c.now(), message)
	}
	c.gossip.mu.Unlock()
	if err != nil {
		c.options.Logger.Debug("ignored an invalid gossip message", "raft_id", from, "err", err)
		return
	}
	if answer != nil {
		c.endpoint.Post(from, transport.Gossip, answer)
	}
}

// PeerStatuses returns the latest status of each node, including this one, in the order of
// State.Nodes. Nodes whose status has never arrived are omitted. Use peers.DecodeRecord to decode
// the payloads.
func (c *Cluster) Told() (list []Told) {
	said := map[uint64]peers.Told{}
	c.gossip.mu.Lock()
	if c.gossip.table != nil {
		for _, t := range c.gossip.table.Known() {
			said[t.ID] = t
		}
	}
	c.gossip.mu.Unlock()
	for _, n := range c.State().Nodes {
		if t, ok := said[n.ID()]; ok {
			list = append(list, Told{Tag: n.Tag, Told: t})
		}
	}
	return list
}
