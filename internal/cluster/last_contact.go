package cluster

import (
	"maps"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// contactTracker records when each other node last sent a Raft message to this one.
type contactTracker struct {
	mu            sync.Mutex // guards the fields below
	lastContact   map[uint64]time.Time
	messageCounts map[uint64]uint64 // number of messages, by Raft ID
}

// recordContact records a Raft message from another node. Empty messages do not count: they only
// show that the connection works, and a node whose Raft loop is blocked sends them too.
func (c *Cluster) recordContact(from uint64, message []byte) {
	if len(message) == 0 {
		return
	}
	now := c.now()
	c.contacts.mu.Lock()
	defer c.contacts.mu.Unlock()
	if c.contacts.lastContact == nil {
		c.contacts.lastContact = map[uint64]time.Time{}
		c.contacts.messageCounts = map[uint64]uint64{}
	}
	c.contacts.lastContact[from] = now
	c.contacts.messageCounts[from]++
}

// counts returns how many Raft messages each node has sent to this one, by Raft ID.
func (t *contactTracker) counts() map[uint64]uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return maps.Clone(t.messageCounts)
}

// LastContact returns when the node with the given Raft ID last sent a Raft message to this node,
// or the zero time if it never did. A leader has contact with every node through the responses to
// its heartbeats.
func (c *Cluster) LastContact(id uint64) time.Time {
	c.contacts.mu.Lock()
	defer c.contacts.mu.Unlock()
	return c.contacts.lastContact[id]
}

// PushStatusToLeader starts a gossip exchange with the leader, so that the leader gets this node's
// latest status without waiting for regular gossip to reach it.
func (c *Cluster) PushStatusToLeader() {
	leader := c.leadership.Load().Leader
	var message []byte
	c.gossip.mu.Lock()
	if table := c.gossipTableLocked(); table != nil && leader != 0 && leader != table.Self() {
		message = table.DigestMessage()
	}
	c.gossip.mu.Unlock()
	if message != nil && c.endpoint != nil {
		c.endpoint.Post(leader, transport.Gossip, message)
	}
}
