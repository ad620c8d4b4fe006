//go:build unix

package histories_test

import (
	"syscall"

	"github.com/rookerydb/rookery/test/nodes"
)

// fault hits a victim, or its link to one other node, and returns what ends that.
type fault struct {
	name  string
	begin func(c *nodes.Cluster, victim, other int) (end func())
}

var faults = []fault{
	{"kill $victim", func(c *nodes.Cluster, victim, _ int) func() { return kill(c, victim) }},
	{"kill all nodes", func(c *nodes.Cluster, _, _ int) func() { return kill(c, 0, 1, 2) }},
	{"pause $victim", func(c *nodes.Cluster, victim, _ int) func() {
		c.Signal(victim, syscall.SIGSTOP)
		return func() { c.Signal(victim, syscall.SIGCONT) }
	}},
	{"isolate $victim", func(c *nodes.Cluster, victim, _ int) func() {
		return cut(c, nodes.Between(victim, nodes.Any, nodes.Everything)...)
	}},
	{"cut the link between $victim and $other", func(c *nodes.Cluster, victim, other int) func() {
		return cut(c, nodes.Between(victim, other, nodes.Everything)...)
	}},
	{"cut one way, from $victim to $other", func(c *nodes.Cluster, victim, other int) func() { return cut(c, nodes.Cut{From: victim, To: other}) }},
	{"cut one way, from $victim to all", func(c *nodes.Cluster, victim, _ int) func() { return cut(c, nodes.Cut{From: victim, To: nodes.Any}) }},
	{"cut one way, from all to $victim", func(c *nodes.Cluster, victim, _ int) func() { return cut(c, nodes.Cut{From: nodes.Any, To: victim}) }},
	{"cut $victim off the log, but not off replication", func(c *nodes.Cluster, victim, _ int) func() {
		return cut(c, nodes.Between(victim, nodes.Any, nodes.Log)...)
	}},
	{"isolate $victim and kill $other", func(c *nodes.Cluster, victim, other int) func() {
		heal, restart := cut(c, nodes.Between(victim, nodes.Any, nodes.Everything)...), kill(c, other)
		return func() {
			heal()
			restart()
		}
	}},
}

func cut(c *nodes.Cluster, cuts ...nodes.Cut) (heal func()) {
	c.Cut(cuts...)
	return c.Heal
}

func kill(c *nodes.Cluster, victims ...int) (restart func()) {
	for _, node := range victims {
		c.Kill(node)
	}
	return func() {
		for _, node := range victims {
			c.Restart(node)
		}
	}
}
