package simulation_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
)

// Random faults rarely separate two replicas at the moment at which both work on the same
// document. Every seed therefore has a few short partitions that are timed to do so.

// divergenceActions are mixed into every plan at a fixed rate.
var divergenceActions = []action{
	{name: "race a job", run: raceJob},
	{name: "extend owned", run: extendOwned},
	{name: "use HiLo", run: useHiLo},
}

var divergenceFault = fault{"replicas diverge", diverge}

// replicationTime is long enough for a write to reach the other replicas over working links.
const replicationTime = 150 * time.Millisecond

// reconnectTime is long enough for replication to resume after a link has healed.
const reconnectTime = 7 * time.Second

// divergenceEvents returns the events common to all plans: one of divergenceActions for every three
// seconds of the plan, and divergenceFault twice. Their numbers start at firstNumber.
func divergenceEvents(seed uint64, p plan, firstNumber int) (events []event) {
	r := rand.New(rand.NewPCG(seed, 10))
	add := func(e event, latest time.Duration) {
		e.at = time.Duration(r.Int64N(int64(latest)))
		e.number = firstNumber + len(events)
		e.node = r.IntN(p.size)
		events = append(events, e)
	}
	for i := range int(p.length / (3 * time.Second)) {
		add(event{action: &divergenceActions[i%len(divergenceActions)]}, p.length)
	}
	for range 2 {
		add(event{fault: &divergenceFault}, p.length-reconnectTime)
	}
	return events
}

// diverge gives every background job work on the documents that a node owns (see owned_test.go),
// and then blocks the node's outgoing traffic. The node updates the documents while the jobs on
// other nodes still see the old versions.
//
// Meanwhile, this node and another one each hand out a HiLo range with the same numbers. This
// node's client uses all of them. The other client uses one, and gives back the rest once the link
// works again. Both nodes then hand out another range, which must not repeat an ID.
//
// Other faults may make any of these steps fail, so their errors only go to the trace.
func diverge(f *faultRun) {
	prefix := fmt.Sprint("items", f.number)
	initialNodes := f.sim.nodes[:len(f.sim.nodes)-1]
	other := initialNodes[(slices.Index(initialNodes, f.node)+1)%len(initialNodes)]
	updateAll := func(triggerJob bool) {
		f.runClient(f.node, func(c *client) {
			for _, t := range triggers {
				_ = c.updateOwned(t, triggerJob)
			}
		})
	}
	useRange := func(c *client) { _, _ = c.takeRange(prefix, rangeSize) }
	var barelyUsedRange hiLoRange

	updateAll(true)
	sleep(replicationTime)
	f.sim.network.CutLink(f.node.address, "")
	updateAll(false)
	f.runClient(f.node, useRange)
	f.runClient(other, func(c *client) { barelyUsedRange, _ = c.takeRange(prefix, 1) })
	sleep(time.Second + f.randomDuration(time.Second))
	f.sim.network.Heal(f.node.address)

	f.runClient(f.node, awaitReplicas)
	if barelyUsedRange.high > 0 {
		f.runClient(other, func(c *client) { _ = c.returnRange(barelyUsedRange) })
	}
	f.runClient(other, awaitReplicas)
	f.runClient(f.node, useRange)
	f.runClient(other, useRange)
}

// awaitReplicas waits up to reconnectTime until the other members have the node's writes.
func awaitReplicas(c *client) {
	ctx, cancel := context.WithTimeout(c.ctx, reconnectTime)
	defer cancel()
	if others, err := c.proc.Membership().CountOtherMembers(ctx, dbName); err == nil {
		// other faults may prevent replication, so the error is ignored
		_, _ = c.proc.Membership().AwaitMembers(ctx, dbName, changevector.Entry{}, others)
	}
}

// runClient runs a client on a node, unless the node is down.
func (f *faultRun) runClient(n *node, run func(*client)) { f.sim.withClient(n, f.number, f.rand, run) }
