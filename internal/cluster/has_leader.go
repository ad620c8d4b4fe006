package cluster

// HasLeader reports whether this node is in contact with a leader or, if it is the leader, with a
// majority. Contact counts as lost after one to two election timeouts, because Raft randomizes the
// timeout. The channel is closed when the result may have changed.
func (c *Cluster) HasLeader() (bool, <-chan struct{}) {
	current := c.leadership.Load()
	return current.Leader != 0, current.changed
}
