package simulation_test

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// maintain performs one maintenance operation. It drains a node, which takes the node out of
// service, or resumes it, which ends the drain. Or it reserves the spare node's tag, so that the
// node gets the same tag if it is removed and joins again. A drain moves replicas only in seeds in
// which the spare node is never removed.
func maintain(c *client) (err error) {
	nodes, spareStays := c.proc.Cluster().State().Nodes, c.sim.seed%2 == 0
	tag, spareTag := nodes[c.rand.IntN(len(nodes))].Tag, tagsByAddress(c.proc)[c.sim.nodes[len(c.sim.nodes)-1].address]
	switch choice := c.rand.IntN(4); {
	case len(nodes) == 1:
		return errSkipped
	case choice%2 == 0 && spareTag != "" && !spareStays:
		c.traceDetail = " reserve " + spareTag
		_, err = c.proc.Propose(c.ctx, "", state.ReserveTag{Tag: spareTag})
	case choice == 1, choice == 0 && spareStays:
		moveReplicas := spareStays && c.rand.IntN(4) > 0
		c.traceDetail = fmt.Sprint(" drain ", tag, " ", moveReplicas)
		err = c.proc.Membership().Drain(c.ctx, "", tag, moveReplicas)
	default:
		c.traceDetail = " resume " + tag
		err = c.proc.Membership().Resume(c.ctx, "", tag)
	}
	return c.errOrDied(err)
}
