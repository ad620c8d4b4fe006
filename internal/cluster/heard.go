package cluster

import (
	"maps"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// heard says when the log of each other node has last sent something to this one.
type heard struct {
	mu    sync.Mutex // guards what follows
	at    map[uint64]time.Time
	count map[uint64]uint64 // of messages, by Raft ID
}

// noteHeard notes a message. Empty ones do not count: they show that a connection works, and also come from a node whose log hangs.
func (c *Cluster) noteHeard(from uint64, message []byte) {
	if len(message) == 0 {
		return
	}
	now := c.now()
	c.heard.mu.Lock()
	defer c.heard.mu.Unlock()
	if c.heard.at == nil {
		c.heard.at = map[uint64]time.Time{}
		c.heard.count = map[uint64]uint64{}
	}
	c.heard.at[from] = now
	c.heard.count[from]++
}

// counts returns how many Raft messages each node has sent to this one, by Raft ID.
func (h *heard) counts() map[uint64]uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return maps.Clone(h.count)
}

// LastHeard returns when the node with a Raft id has last sent a message of the log to this one; zero: never. A leader hears every node answer its heartbeats.
func (c *Cluster) LastHeard(id uint64) time.Time {
	c.heard.mu.Lock()
	defer c.heard.mu.Unlock()
	return c.heard.at[id]
}

// TellLeader has the leader fetch what this node has said last, without waiting for gossip to get there.
func (c *Cluster) TellLeader() {
	leader := c.lead.Load().Leader
	var message []byte
	c.gossip.mu.Lock()
	if table := c.gossip.table; table != nil && leader != 0 && leader != table.Self() {
		message = table.Ask()
	}
	c.gossip.mu.Unlock()
	if message != nil && c.endpoint != nil {
		c.endpoint.Post(leader, transport.Gossip, message)
	}
}
