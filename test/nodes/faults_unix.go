//go:build unix

package nodes

import (
	"math/rand/v2"
	"strings"
	"syscall"
)

// Fault is a failure of a node, called the victim, or of its link to one other node. It requires
// nodes that run as processes.
type Fault struct {
	// a description, in which Inject replaces $victim and $other with node tags
	name string
	// begin starts the fault, and returns a function that ends it.
	begin func(c *Cluster, victim, other int) (end func())
}

// Inject starts f. It returns a description of the fault, and a function that ends it. The leader
// is the victim more often than the other nodes. The numbers drawn from random do not depend on
// which node is the leader, so a seed always gives the same sequence of faults.
func (c *Cluster) Inject(f Fault, random *rand.Rand) (description string, end func()) {
	victim := random.IntN(Count)
	if random.IntN(2) == 0 {
		victim = c.Leader()
	}
	other := (victim + 1 + random.IntN(Count-1)) % Count
	return strings.NewReplacer("$victim", Tag(victim), "$other", Tag(other)).Replace(f.name), f.begin(c, victim, other)
}

// Faults lists the available kills, pauses and network partitions.
var Faults = []Fault{
	{"kill $victim", func(c *Cluster, victim, _ int) func() { return kill(c, victim) }},
	{"kill all nodes", func(c *Cluster, _, _ int) func() { return kill(c, 0, 1, 2) }},
	{"pause $victim", func(c *Cluster, victim, _ int) func() {
		c.Signal(victim, syscall.SIGSTOP)
		return func() { c.Signal(victim, syscall.SIGCONT) }
	}},
	{"isolate $victim", func(c *Cluster, victim, _ int) func() {
		return cut(c, Between(victim, Any, Everything)...)
	}},
	{"cut the link between $victim and $other", func(c *Cluster, victim, other int) func() {
		return cut(c, Between(victim, other, Everything)...)
	}},
	{"cut one way, from $victim to $other", func(c *Cluster, victim, other int) func() { return cut(c, Cut{From: victim, To: other}) }},
	{"cut one way, from $victim to all", func(c *Cluster, victim, _ int) func() { return cut(c, Cut{From: victim, To: Any}) }},
	{"cut one way, from all to $victim", func(c *Cluster, victim, _ int) func() { return cut(c, Cut{From: Any, To: victim}) }},
	{"cut the Raft traffic of $victim, but not its replication", func(c *Cluster, victim, _ int) func() {
		return cut(c, Between(victim, Any, Raft)...)
	}},
	{"isolate $victim and kill $other", func(c *Cluster, victim, other int) func() {
		heal, restart := cut(c, Between(victim, Any, Everything)...), kill(c, other)
		return func() {
			heal()
			restart()
		}
	}},
}

func cut(c *Cluster, cuts ...Cut) (heal func()) {
	c.Cut(cuts...)
	return c.Heal
}

func kill(c *Cluster, victims ...int) (restart func()) {
	for _, node := range victims {
		c.Kill(node)
	}
	return func() {
		for _, node := range victims {
			c.Restart(node)
		}
	}
}
