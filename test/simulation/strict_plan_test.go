package simulation_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// consistency describes how a seed uses strict consistency for the checked database. In the zero
// value, the database is never strict.
type consistency struct {
	startsStrict bool // the database is created strict
	switches     bool // the mode changes while clients write
	encrypted    bool
}

// newConsistency returns the consistency of a seed. Every third seed uses strict consistency, and
// with the flag -strict every seed does.
func newConsistency(seed uint64) consistency {
	if seed%3 != 0 && !*strictFlag {
		return consistency{}
	}
	r := rand.New(rand.NewPCG(seed, 13))
	c := consistency{switches: r.IntN(2) == 0}
	c.encrypted = r.IntN(2) == 0 && seed%2 == 1 // The observer cannot move encrypted replicas.
	c.startsStrict = !c.switches || r.IntN(2) == 0
	return c
}

func (c consistency) usesStrict() bool { return c.startsStrict || c.switches }

// modeSettings returns the settings of a database that select a consistency mode.
func modeSettings(strict bool) json.RawMessage {
	if !strict {
		return json.RawMessage("{}")
	}
	return fmt.Appendf(nil, "{%q:%q}", state.ConsistencyModeSetting, state.StrictMode)
}

// databaseKey is the key of the checked database, if that is encrypted.
var databaseKey = [secret.KeyBytes]byte{1, 2, 3}

// storeKeys gives all nodes the key of the checked database.
func (sim *simulation) storeKeys() {
	sleep(time.Second) // A node that has just joined moves its folder Databases aside.
	for _, n := range sim.nodes {
		sim.must("store the key", n.current().StoreKey(sim.t.Context(), dbName, new(databaseKey)))
	}
}

// strictFaults lists the faults that only seeds with strict consistency have.
var strictFaults = []fault{
	{"competing writes", func(f *faultRun) { f.startStrictClients(f.sim.nodes...) }},
	{"interrupted writes", interruptWrites},
	{"compaction", compact},
	{"replica removed and added", replaceReplica},
	{"unique constraint removed and added", redeclareSeats},
}

var (
	absenceFault = fault{"long absence", stayAway}
	switchFault  = fault{"switch of the consistency mode", switchMode}
)

// addStrictEvents adds the clients and faults of strict consistency to a plan.
func (p *plan) addStrictEvents(seed uint64, c consistency) {
	const firstNumber = 5000 // above the numbers of the other events
	r := rand.New(rand.NewPCG(seed, 14))
	add := func(e event) {
		e.at = time.Duration(r.Int64N(int64(p.length)))
		e.number = firstNumber + len(p.events)
		e.node = r.IntN(p.size + 1)
		p.events = append(p.events, e)
	}
	for range int(p.length / time.Second) {
		add(event{action: &strictActions[r.IntN(len(strictActions))]})
	}
	for i := range strictFaults {
		for range r.IntN(4) {
			add(event{fault: &strictFaults[i]})
		}
	}
	if r.IntN(4) == 0 {
		add(event{fault: &absenceFault})
	}
	if c.switches {
		for range 1 + r.IntN(6) {
			add(event{fault: &switchFault})
		}
	}
	slices.SortStableFunc(p.events, func(a, b event) int { return cmp.Compare(a.at, b.at) })

	// Without latency a write takes no virtual time, so no fault could interrupt it.
	if p.networkFaults.DelayMax == 0 {
		p.networkFaults.DelayMin = 100 * time.Microsecond
		p.networkFaults.DelayMax = time.Duration(1+r.IntN(5)) * time.Millisecond
	}
}

// startStrictClients starts two clients on each of the nodes, within a few milliseconds.
func (f *faultRun) startStrictClients(nodes ...*node) {
	for _, n := range slices.Concat(nodes, nodes) {
		a, delay := &strictActions[f.rand.IntN(len(strictActions))], f.randomDuration(10*time.Millisecond)
		f.sim.clients.Go(func() {
			sleep(delay)
			f.sim.runExtraAction(n, a)
		})
	}
}

// interruptWrites cuts a node off, or cuts its power, while its writes are on their way to the log.
// A cut of only the incoming links lets the log accept a write set whose proposer never learns that.
func interruptWrites(f *faultRun) {
	f.startStrictClients(f.node, f.node)
	sleep(f.randomDuration(30 * time.Millisecond))
	switch f.rand.IntN(3) {
	case 0:
		f.restart(f.node, true)
		return
	case 1:
		f.sim.network.Cut(f.node.address)
	default:
		for _, n := range f.sim.nodes {
			f.sim.network.CutLink(n.address, f.node.address)
		}
	}
	f.startStrictClients(f.sim.nodes...)
	sleep(f.randomDuration(20 * time.Second))
	for _, n := range f.sim.nodes {
		f.sim.network.Heal(n.address)
	}
	f.startStrictClients(f.node)
}

// compact closes a replica while it is writing, rewrites its files, and opens it again.
func compact(f *faultRun) {
	f.startStrictClients(f.node)
	sleep(f.randomDuration(30 * time.Millisecond))
	f.runClient(f.node, func(c *client) {
		_, err := c.proc.Compact(c.ctx, dbName, func(database.CompactionProgress) {})
		f.sim.tracef("%s has compacted the database: %v", f.node.address, c.errOrDied(err))
	})
	f.startStrictClients(f.node)
}

// replaceReplica removes a node's replica from the group while it is writing, and adds an empty one.
func replaceReplica(f *faultRun) {
	if !f.sim.mayUseSpareNode(dbName) {
		return // The checks expect the initial replicas.
	}
	f.startStrictClients(f.node)
	sleep(f.randomDuration(30 * time.Millisecond))
	f.runClient(f.node, func(c *client) {
		tag := c.proc.NodeTag()
		d, ok := c.proc.Cluster().State().Database(dbName)
		if !ok || len(d.Topology.Members) < 3 || !d.Topology.Has(tag) {
			return
		}
		remove := state.DeleteDatabases{Names: []string{dbName}, FromNodes: []string{tag}, HardDelete: true}
		_, _, err := c.proc.DeleteDatabases(c.ctx, "", remove, 3*time.Second)
		f.sim.tracef("%s removes its replica: %v", f.node.address, c.errOrDied(err))
		f.startStrictClients(f.sim.nodes...)
		sleep(f.randomDuration(3 * time.Second))
		_, err = c.proc.Cluster().Propose(c.ctx, cluster.Proposal{Command: state.AddReplica{Name: dbName, Tag: tag}})
		f.sim.tracef("%s adds a replica: %v", f.node.address, c.errOrDied(err))
	})
	f.startStrictClients(f.node)
}

// stayAway stops a node until the log has dropped the write sets that the node has missed. Clients
// then use the node while it catches up.
func stayAway(f *faultRun) {
	n := f.node
	n.lifecycleLock <- struct{}{}
	n.stop()
	sleep(2 * time.Second)
	f.startStrictClients(f.sim.nodes...)
	sleep(32*time.Second + f.randomDuration(10*time.Second))
	if n.current() == nil {
		n.start()
	}
	<-n.lifecycleLock
	for range 2 {
		f.startStrictClients(f.sim.nodes...)
		sleep(f.randomDuration(time.Second))
	}
}

// switchMode changes the consistency mode while all nodes have writes in flight.
func switchMode(f *faultRun) {
	for _, n := range f.sim.nodes {
		a, delay := &rollbackActions[f.rand.IntN(len(rollbackActions))], f.randomDuration(40*time.Millisecond)
		f.sim.clients.Go(func() {
			sleep(delay)
			f.sim.runExtraAction(n, a)
		})
	}
	f.startStrictClients(f.sim.nodes...)
	sleep(f.randomDuration(20 * time.Millisecond))
	f.runClient(f.sim.nodes[f.rand.IntN(len(f.sim.nodes)-1)], func(c *client) { _ = toggleMode(c) })
	f.startStrictClients(f.sim.nodes...)
	if f.rand.IntN(3) == 0 { // A node must not forget a switch that it has confirmed.
		sleep(f.randomDuration(time.Second))
		f.restart(f.node, true)
		f.startStrictClients(f.node)
	}
}

// toggleMode switches the checked database to the other consistency mode.
func toggleMode(c *client) error {
	ctx, cancel := context.WithTimeout(c.ctx, 5*time.Second)
	defer cancel()
	_ = c.removeSeatConstraint(ctx) // If the constraint remains, the switch fails.
	cmd := state.PutSettings{Name: dbName, Settings: modeSettings(c.sim.strictPeriod() == nil)}
	_, err := c.proc.Cluster().Propose(ctx, cluster.Proposal{Command: cmd})
	c.sim.tracef("%s puts the settings %s: %v", c.proc.node.address, cmd.Settings, c.errOrDied(err))
	return c.errOrDied(err)
}
