package simulation_test

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// maintain drains or resumes a node, or reserves the spare node's tag for when it is removed and
// rejoins. A drain moves replicas only in seeds in which the spare node is never removed.
func maintain(c *client) (err error) {
	nodes, spareStays := c.l.Cluster().State().Nodes, c.w.seed%2 == 0
	tag, spare := nodes[c.rand.IntN(len(nodes))].Tag, tagsOf(c.l)[c.w.nodes[len(c.w.nodes)-1].address]
	switch choice := c.rand.IntN(4); {
	case len(nodes) == 1:
		return errSkipped
	case choice == 0 && spare != "" && !spareStays:
		c.traceDetail = " reserve " + spare
		_, err = c.l.Propose(c.ctx, "", state.ReserveTag{Tag: spare})
	case choice == 1:
		moves := spareStays && c.rand.IntN(2) == 0
		c.traceDetail = fmt.Sprint(" drain ", tag, " ", moves)
		err = c.l.Membership().Drain(c.ctx, "", tag, moves)
	default:
		c.traceDetail = " resume " + tag
		err = c.l.Membership().Resume(c.ctx, "", tag)
	}
	return c.outcome(err)
}
