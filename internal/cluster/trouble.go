package cluster

import "github.com/rookerydb/rookery/internal/cluster/transport"

// UnreachableNodes returns the connection error for each node that this one cannot connect to, by
// tag. It never blocks.
func (c *Cluster) Unreached() map[string]error {
	if c.endpoint == nil {
		return nil
	}
	now, unreached := c.State(), map[string]error{}
	for _, p := range c.endpoint.Peers() {
		if n, ok := now.NodeByID(p.RaftID); ok && p.Unreached != nil {
			unreached[n.Tag] = p.Unreached
		}
	}
	return unreached
}

// Refusals returns the recent connections that this node has refused and whose Number is greater
// than after.
func (c *Cluster) Refusals(after uint64) []transport.Refusal {
	if c.endpoint == nil {
		return nil
	}
	return c.endpoint.Refusals(after)
}
