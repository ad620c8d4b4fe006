package nodes

import (
	"slices"
	"time"
)

// Stop shuts the processes of nodes down at the same time, as an operator does, and waits for them.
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
		case <-time.After(patience):
			c.t.Fatalf("node %s does not stop", Tag(nodes[i]))
		}
	}
}

// RestartAs starts a node that is down with another binary.
func (c *Cluster) RestartAs(node int, binary string) {
	other := *c
	other.options.Binary = binary
	other.Restart(node)
}

// Settings returns the settings of a node, as on the command line.
func (c *Cluster) Settings(node int) []string { return slices.Clone(c.nodes[node].settings) }
