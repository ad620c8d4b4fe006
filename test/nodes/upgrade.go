package nodes

import (
	"slices"
	"time"
)

// Stop gracefully shuts down the given nodes at the same time, and waits for them to exit. The
// nodes must run as processes.
func (c *Cluster) Stop(nodes ...int) {
	c.t.Helper()
	var exits []<-chan struct{}
	for _, node := range nodes {
		exits = append(exits, c.nodes[node].running.Load().stop())
	}
	for i, exited := range exits {
		select {
		case <-exited:
			c.nodes[nodes[i]].running.Store(&instance{})
		case <-time.After(waitTimeout):
			c.t.Fatalf("node %s did not stop in time", Tag(nodes[i]))
		}
	}
}

// RestartWithBinary starts a stopped node with another binary. A later Restart uses Options.Binary
// again.
func (c *Cluster) RestartWithBinary(node int, binary string) {
	other := *c
	other.options.Binary = binary
	other.Restart(node)
}

// Settings returns the command-line settings of a node.
func (c *Cluster) Settings(node int) []string { return slices.Clone(c.nodes[node].settings) }

// PID returns the process ID of a node, which must be running as a process.
func (c *Cluster) PID(node int) int { return c.nodes[node].running.Load().process.Pid }
