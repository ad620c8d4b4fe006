package cluster

// HasLeader reports whether this node is in contact with a leader or, as the leader, with a majority. That ends after the election timeout, which Raft stretches by up to as much again. The channel is
// closed when the answer may have changed.
func (c *Cluster) HasLeader() (bool, <-chan struct{}) {
	now := c.lead.Load()
	return now.Leader != 0, now.next
}
