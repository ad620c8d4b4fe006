package cluster

import "github.com/rookerydb/rookery/internal/cluster/transport"

// UnreachableNodes returns the connection error for each node that this one cannot connect to, by
// tag. It never blocks.
func (c *Cluster) UnreachableNodes() map[string]error {
	if c.endpoint == nil {
		return nil
	}
	st, unreachable := c.State(), map[string]error{}
	for _, p := range c.endpoint.Peers() {
		if n, ok := st.NodeByID(p.RaftID); ok && p.AnyLaneErr != nil {
			unreachable[n.Tag] = p.AnyLaneErr
		}
	}
	return unreachable
}

// RefusedConnections returns the recent incoming connections that this node has refused, oldest
// first. It omits refusals with Number <= lastNumber. For the opposite case, in which other nodes
// refuse this one, see ExclusionError.
func (c *Cluster) RefusedConnections(lastNumber uint64) []transport.Refusal {
	if c.endpoint == nil {
		return nil
	}
	return c.endpoint.Refusals(lastNumber)
}
