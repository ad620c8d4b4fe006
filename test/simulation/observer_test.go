package simulation_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// regroupTimeout is the time that database groups have to become complete once all faults have
// ended. Links are retried after up to 5 s, and the observer may have to bring a replacement up to
// date, and then delete a surplus replica.
const regroupTimeout = 30 * time.Second

// observerSettings returns observer timeouts that are shorter than most faults, unless
// defaultObserver is set.
func (sim *simulation) observerSettings() []string {
	if sim.defaultObserver {
		return []string{"--Cluster.StatsStabilizationTimeInSec=0"}
	}
	r := rand.New(rand.NewPCG(sim.seed, 6))
	return []string{
		fmt.Sprint("--Cluster.StatsStabilizationTimeInSec=", r.IntN(3)), fmt.Sprint("--Cluster.TimeBeforeRotatingPreferredNodeInSec=", r.IntN(2)),
		fmt.Sprint("--Cluster.TimeBeforeMovingToRehabInSec=", r.IntN(3)), fmt.Sprint("--Cluster.TimeBeforeAddingReplicaInSec=", r.IntN(5)),
		fmt.Sprint("--Cluster.MaxChangeVectorDistance=", 1+r.IntN(20)), fmt.Sprint("--Cluster.HardDeleteOnReplacement=", r.IntN(2) == 0),
	}
}

// mayUseSpareNode reports whether a database may get a replica on the spare node. The checked
// database may get one only in seeds in which that node is never removed.
func (sim *simulation) mayUseSpareNode(name string) bool { return name != dbName || sim.seed%2 == 0 }

// controlObserver issues one of the commands that affect the observer's work. It suspends or
// resumes the observer, creates a side database, adds or promotes a replica, or switches a
// database's dynamic distribution on or off. Dynamic distribution lets the observer replace lost
// replicas.
func controlObserver(c *client) error {
	name := chooseSideDatabase(c)
	if c.sim.mayUseSpareNode(dbName) && c.rand.IntN(2) == 0 {
		name = dbName
	}
	choices := []state.Command{state.SuspendObserver{Suspended: c.rand.IntN(4) == 0}}
	if d, ok := c.proc.Cluster().State().Database(name); !ok && name != dbName {
		choices = append(choices, c.sim.newDatabase(name, 1+c.rand.IntN(2)))
	} else if ok {
		choices = append(choices, state.SetDynamicDistribution{Name: name, Enabled: c.rand.IntN(4) > 0},
			state.AddReplica{Name: name}, state.AddMentoredReplica{Name: name, Mentor: d.Topology.Members[0]})
		// Only side databases get this command, because a replica that is promoted too early may
		// give wrong responses.
		if nodes := d.Topology.Nodes(); name != dbName {
			choices = append(choices, state.PromoteReplica{Name: name, Tag: nodes[len(nodes)-1]})
		}
	}
	cmd := choices[c.rand.IntN(len(choices))]
	c.traceDetail = fmt.Sprint(" ", cmd.Type(), " ", name)
	_, err := c.proc.Cluster().Propose(c.ctx, cluster.Proposal{Command: cmd})
	return c.errOrDied(err)
}

// replicaNodes returns the nodes that should have a replica of the checked database: the nodes in
// its group. size is the number of nodes that the database was created on. If the database may not
// use the spare node, no replica can move, so the result always includes those nodes.
func (sim *simulation) replicaNodes(size int) (list []*node) {
	for i, n := range sim.nodes {
		if sim.holdsDatabase(n) || i < size && !sim.mayUseSpareNode(dbName) {
			list = append(list, n)
		}
	}
	return list
}

// awaitGroups resumes the observer if it is suspended. It then waits until no node is marked as
// unreachable, and every enabled database has exactly as many members as its replication factor,
// and no other replicas.
func (sim *simulation) awaitGroups() {
	proc := sim.nodes[0].current()
	sim.waitUntil("the observer has repaired all groups", regroupTimeout, func() string {
		ctx, cancel := context.WithTimeout(sim.t.Context(), time.Second)
		defer cancel()
		if err := proc.Cluster().Barrier(ctx); err != nil {
			return err.Error()
		}
		view := proc.Cluster().State()
		if view.ObserverSuspended() {
			_, err := proc.Propose(ctx, "", state.SuspendObserver{})
			return fmt.Sprint("the observer was suspended; resuming it returned: ", err)
		}
		for _, n := range view.Nodes {
			if n.IsAway() {
				return n.Tag + " is marked as unreachable"
			}
		}
		for d := range view.Databases() {
			if t := &d.Topology; !d.Disabled && (len(t.Members) != t.ReplicationFactor || len(t.Nodes())+len(t.Leaving) != len(t.Members)) {
				return fmt.Sprintf("the group of %s is %+v, want as many members as its replication factor, and no other replicas", d.Name, *t)
			}
		}
		return ""
	})
}

// checkGroups waits until all groups are repaired, and adds the observer's decisions to the trace
// and the coverage.
func (sim *simulation) checkGroups() {
	sim.awaitGroups()
	for _, d := range sim.nodes[0].current().Cluster().State().Decisions() {
		sim.tracef("entry %d: %s", d.Index, d.Text())
		sim.log.coverage[decisionCoverageName(d.Action)]++
	}
}

// decisionCoverageName returns the name under which logChecker.coverage counts a kind of decision.
func decisionCoverageName(a state.Action) string { return "the decision " + string(a) }

// wantedDecisions returns the coverage names (see decisionCoverageName) of all kinds of decision
// that the observer can make about a database group.
func wantedDecisions() (list []string) {
	for _, a := range []state.Action{state.ActionRotate, state.ActionRehab, state.ActionReplace, state.ActionPromote, state.ActionRemove} {
		list = append(list, decisionCoverageName(a))
	}
	return list
}
