package nodes

import (
	"slices"
	"time"
)

// Stop gracefully shuts down the processes of the given nodes at the same time, and waits for them
// to exit.
func (c *Cluster) Stop(nodes ...int) {
	c.t.Helper()
	var ends []<-chan struct{}
	for _, node := range nodes {
		ends = append(ends, c.nodes[node].running.Load().stop())
	}
	for i, ended := range ends {
		select {
		case <-ended:
			c.nodes[nodes[i]].running.Store(&instance{})
		case <-time.After(waitTimeout):
			c.t.Fatalf("node %s did not stop in time", Tag(nodes[i]))
		}
	}
}

// RestartWithBinary starts a stopped node with another binary.
func (c *Cluster) RestartAs(node int, binary string) {
	other := *c
	other.options.Binary = binary
	other.Restart(node)
}

// Settings returns the command-line settings of a node.
func (c *Cluster) Settings(node int) []string { return slices.Clone(c.nodes[node].settings) }
