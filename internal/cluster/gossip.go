package cluster

import (
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/gossip"
	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// gossipState holds the latest known status of each node. The first call of PublishStatus creates
// the table.
type gossipState struct {
	mu    sync.Mutex // guards table; not held while messages are posted
	table *gossip.Table
}

// PeerStatus is the status that a node has gossiped about itself.
type PeerStatus struct {
	Tag string
	gossip.NodeStatus
}

// PublishStatus runs one round of gossip: it spreads r as this node's status, and requests the
// statuses of the other nodes. The caller calls it about once per second. It never blocks on the
// network.
func (c *Cluster) PublishStatus(r gossip.Record) error {
	payload, err := r.Encode()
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
		c.gossip.table = gossip.New(self, c.now(), c.newRand())
	}
	messages := c.gossip.table.Round(c.now(), payload, members)
	c.gossip.mu.Unlock()
	if c.endpoint == nil {
		return nil
	}
	for _, m := range messages {
		c.endpoint.Post(m.To, transport.Gossip, m.Data) // a later round makes up for a lost message
	}
	return nil
}

// gossipTableLocked returns the table, or nil if this node has not published a status under its
// current Raft ID. After a join, the former ID belongs to another node, so the former table would
// pass this node's status off as a restart of that node.
func (c *Cluster) gossipTableLocked() *gossip.Table {
	if table := c.gossip.table; table != nil && table.Self() == c.identity.Load().RaftID {
		return table
	}
	return nil
}

// receiveGossip merges a gossip message from another node, and posts the response if there is one.
func (c *Cluster) receiveGossip(from uint64, message []byte) {
	c.gossip.mu.Lock()
	table := c.gossipTableLocked()
	var response []byte
	var err error
	if table != nil {
		response, err = table.Receive(c.now(), message)
	}
	c.gossip.mu.Unlock()
	if err != nil {
		c.options.Logger.Debug("ignored an invalid gossip message", "raft_id", from, "err", err)
		return
	}
	if response != nil {
		c.endpoint.Post(from, transport.Gossip, response)
	}
}

// PeerStatuses returns the latest status of each node, including this one, in the order of
// State.Nodes. Nodes whose status has never arrived are omitted. Use gossip.DecodeRecord to decode
// the payloads.
func (c *Cluster) PeerStatuses() (list []PeerStatus) {
	byID := map[uint64]gossip.NodeStatus{}
	c.gossip.mu.Lock()
	if table := c.gossipTableLocked(); table != nil {
		for _, status := range table.Statuses() {
			byID[status.ID] = status
		}
	}
	c.gossip.mu.Unlock()
	for _, n := range c.State().Nodes {
		if status, ok := byID[n.ID()]; ok {
			list = append(list, PeerStatus{Tag: n.Tag, NodeStatus: status})
		}
	}
	return list
}

// ClockOffset returns roughly how far the clock of a node is ahead of this node's, or 0 if that is unknown.
func (c *Cluster) ClockOffset(tag string) time.Duration {
	for _, status := range c.PeerStatuses() {
		if status.Tag != tag {
			continue
		}
		if r, err := gossip.DecodeRecord(status.Payload); err == nil && !r.PublishedAt.IsZero() {
			return r.PublishedAt.Sub(status.At)
		}
	}
	return 0
}
