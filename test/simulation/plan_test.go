package simulation_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/database"
)

// event is an action or a fault that starts at a given time; exactly one of the two is set. Its
// kind and its random source are fixed before the run begins, so removing one event changes no
// other.
type event struct {
	at time.Duration
	// number is unique among the events of a run, and seeds the event's random source.
	number int
	// node is an index into simulation.nodes.
	node   int
	action *action
	fault  *fault
}

// action is an operation that a client performs.
type action struct {
	name string
	// weight is the relative frequency with which newPlan picks the action.
	weight int
	run    func(c *client) error
}

// fault is a failure that hits a node. run returns when the fault has ended.
type fault struct {
	name string
	run  func(f *faultRun)
}

// plan is the schedule of events that a seed produces.
type plan struct {
	// size is the number of nodes that form the cluster, without the spare node.
	size int
	// length is the period in which events start.
	length        time.Duration
	networkFaults clustertest.Faults
	skews         []time.Duration // clock skew of each node, including the spare node
	events        []event
}

var actions = slices.Concat(documentActions, taskActions, subscriptionActions, clusterActions)

// newPlan generates the plan of a seed. Each kind of fault is randomly enabled or disabled, and
// frequent or rare, because runs in which everything happens at once find fewer bugs.
func newPlan(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 2))
	p := plan{size: []int{3, 3, 3, 2, 1}[r.IntN(5)], length: time.Duration(15+r.IntN(25)) * time.Second}
	if r.IntN(2) == 0 {
		p.networkFaults = clustertest.Faults{DelayMin: time.Duration(r.IntN(10)) * time.Millisecond, ResetsPerMillion: r.IntN(2) * r.IntN(2000)}
		p.networkFaults.DelayMax = p.networkFaults.DelayMin + time.Duration(1+r.IntN(50))*time.Millisecond
		if r.IntN(2) == 0 {
			p.networkFaults.DropsPerThousand, p.networkFaults.DuplicatesPerThousand, p.networkFaults.ReordersPerThousand = r.IntN(50), r.IntN(50), r.IntN(50)
		}
	}
	totalWeight := 0
	for i := range actions {
		totalWeight += actions[i].weight
	}
	number := 0
	add := func(e event, meanInterval time.Duration) {
		for at := time.Duration(0); ; number++ {
			at += time.Duration(r.Int64N(int64(2 * meanInterval)))
			if at >= p.length {
				return
			}
			e.at, e.number, e.node = at, number, r.IntN(p.size+1)
			if e.fault == nil {
				pick := r.IntN(totalWeight)
				for i := range actions {
					if pick -= actions[i].weight; pick < 0 {
						e.action = &actions[i]
						break
					}
				}
			}
			p.events = append(p.events, e)
		}
	}
	add(event{}, time.Second/time.Duration(1+r.IntN(4)))
	for i := range faults {
		if r.IntN(3) == 0 {
			add(event{fault: &faults[i]}, time.Duration(2+r.IntN(20))*time.Second)
		}
	}
	p.events = append(p.events, divergenceEvents(seed, p, number)...)
	skewMax := []time.Duration{50 * time.Millisecond, 5 * time.Second, time.Hour}[r.IntN(3)]
	for range p.size + 1 {
		p.skews = append(p.skews, time.Duration(r.Int64N(int64(2*skewMax)))-skewMax)
	}
	slices.SortStableFunc(p.events, func(a, b event) int { return int(a.at - b.at) })
	return p
}

// client performs one action on one node, through the process that runs there.
type client struct {
	sim  *simulation
	proc *process
	// db is the node's replica of the checked database, or nil if it is not open there.
	db   *database.DB
	ctx  context.Context //nolint:containedctx // the struct lives for one operation
	rand *rand.Rand
	// number is the number of the event. Actions use it for unique IDs and values.
	number      int
	traceDetail string // appended to the action's line in the trace
	isFinal     bool   // this client reads after all others have finished
}

var errNodeDied = errors.New("the node lost power during the request")

// errOrDied returns err, or errNodeDied if the process has died meanwhile. A real client would
// never have received a response that a node produces after its death.
func (p *process) errOrDied(err error) error {
	if p.dead.Load() {
		return errNodeDied
	}
	return err
}

func (c *client) errOrDied(err error) error { return c.proc.errOrDied(err) }

// runAction runs the client action of an event. The client's random source is derived from the seed
// and the event's number. The low byte 3 distinguishes it from the other random sources of the
// seed.
func (sim *simulation) runAction(e event) {
	n := sim.nodes[e.node]
	sim.withClient(n, e.number, rand.New(rand.NewPCG(sim.seed, uint64(e.number)<<8|3)), func(c *client) {
		err := e.action.run(c)
		sim.tracef("%d %s: %s%s: %v", e.number, n.address, e.action.name, c.traceDetail, err)
	})
}

// runExtraAction runs an action that is not in the plan, and waits for it.
func (sim *simulation) runExtraAction(n *node, a *action) {
	sim.runAction(event{number: sim.nextExtraNumber(), node: slices.Index(sim.nodes, n), action: a})
}

// nextExtraNumber returns a unique number for an action that is not in the plan.
func (sim *simulation) nextExtraNumber() int {
	const firstNumber = 10_000 // above the number of any planned event
	sim.model.mu.Lock()
	defer sim.model.mu.Unlock()
	sim.extraActions++
	return firstNumber + sim.extraActions
}

// withClient calls run with a client of a node, unless the node is down.
func (sim *simulation) withClient(n *node, number int, r *rand.Rand, run func(*client)) {
	proc := n.current()
	if proc == nil || proc.Server == nil || proc.dead.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(sim.t.Context(), 10*time.Second)
	defer cancel()
	c := &client{sim: sim, proc: proc, ctx: ctx, rand: r, number: number}
	c.db = proc.db(ctx)
	run(c)
}

// faultRun is one occurrence of a fault on a node.
type faultRun struct {
	sim    *simulation
	node   *node
	rand   *rand.Rand
	number int // number of the fault's event
}

// randomDuration returns a random duration below limit.
func (f *faultRun) randomDuration(limit time.Duration) time.Duration {
	return time.Duration(f.rand.Int64N(int64(limit)))
}

// faults lists the faults from which newPlan chooses. A failing disk ends with a power cut and a
// restart. A clock jump restarts the node too, because a process keeps the clock skew with which it
// started (see node.start).
var faults = []fault{
	{"power cut", func(f *faultRun) { f.restart(f.node, true) }},
	{"power cut of all nodes", func(f *faultRun) {
		for _, n := range f.sim.nodes {
			f.sim.clients.Go(func() { f.restart(n, true) })
		}
	}},
	{"restart", func(f *faultRun) { f.restart(f.node, false) }},
	{"node cut off", func(f *faultRun) {
		f.sim.network.Cut(f.node.address)
		sleep(f.randomDuration(15 * time.Second))
		f.sim.network.Heal(f.node.address)
	}},
	{"link cut in one direction", func(f *faultRun) {
		f.sim.network.CutLink(f.node.address, f.sim.nodes[f.rand.IntN(len(f.sim.nodes))].address)
		sleep(f.randomDuration(15 * time.Second))
		f.sim.network.Heal(f.node.address)
	}},
	{"full disk", func(f *faultRun) {
		disk := f.node.disk
		disk.SetSizeBytesMax(disk.UsedBytes() + f.rand.Int64N(200<<10))
		sleep(f.randomDuration(10 * time.Second))
		disk.SetSizeBytesMax(0)
	}},
	{"failing disk", func(f *faultRun) {
		proc := f.node.current()
		if proc == nil {
			return
		}
		f.sim.model.markDiskFailed(f.node)
		every := 1 + f.rand.IntN(10)
		proc.disk.Fail(func(op errorfs.Op) error {
			if op.Seq%every == 0 && op.HasKind(errorfs.WriteAt, errorfs.Sync) {
				return errors.New("input/output error")
			}
			return nil
		})
		sleep(f.randomDuration(5 * time.Second))
		proc.disk.Fail(nil)
		f.restart(f.node, true)
	}},
	{"clock jump", func(f *faultRun) {
		f.node.lifecycleLock <- struct{}{}
		f.node.skew += f.randomDuration(2*time.Hour) - time.Hour
		<-f.node.lifecycleLock
		f.restart(f.node, false)
	}},
	{"leadership transfer", func(f *faultRun) {
		if proc := f.node.current(); proc != nil && proc.Server != nil {
			ctx, cancel := context.WithTimeout(f.sim.t.Context(), time.Second)
			defer cancel()
			proc.Membership().TransferLeadership(ctx)
		}
	}},
}

// restart ends a node's process, by a power cut or cleanly, and starts a new one after a delay.
// After half of the power cuts, the new process is set to die in the middle of a disk operation.
func (f *faultRun) restart(n *node, powerCut bool) {
	n.lifecycleLock <- struct{}{}
	defer func() { <-n.lifecycleLock }()
	if powerCut {
		var opts []memfs.Option
		var next *scheduledCrash
		if f.rand.IntN(2) == 0 {
			next = &scheduledCrash{seed: f.rand.Uint64()}
			opts = []memfs.Option{memfs.DieAtOp(f.rand.IntN(1500)), memfs.OnPowerCut(func() { n.onPowerCut(next) })}
		}
		n.kill(memfs.CrashModes()[f.rand.IntN(len(memfs.CrashModes()))], f.rand.Uint64(), opts...)
		n.crash = next
	} else {
		n.stop()
	}
	sleep(f.randomDuration(5 * time.Second))
	n.start()
}

// onPowerCut is called during the disk operation at which the scheduled crash happens. It kills the
// process, and restarts the node later.
func (n *node) onPowerCut(crash *scheduledCrash) {
	crash.happened.Store(true)
	proc := n.current()
	if proc == nil || n.crash != crash {
		return // the process is exiting, or has exited
	}
	proc.die()
	n.sim.clients.Go(func() {
		n.lifecycleLock <- struct{}{}
		defer func() { <-n.lifecycleLock }()
		if n.current() == proc {
			n.kill(memfs.CrashModes()[crash.seed%uint64(len(memfs.CrashModes()))], crash.seed)
			sleep(time.Duration(crash.seed % uint64(3*time.Second)))
			n.start()
		}
	})
}

// runPlan executes all events of p, and waits for them.
func (sim *simulation) runPlan(p plan) {
	sim.network.SetFaults(p.networkFaults, rand.New(rand.NewPCG(sim.seed, 4)))
	start := time.Now()
	for _, e := range p.events {
		sleep(time.Until(start.Add(e.at)))
		if e.fault == nil {
			sim.clients.Go(func() { sim.runAction(e) })
			continue
		}
		f := &faultRun{sim: sim, node: sim.nodes[e.node], number: e.number, rand: rand.New(rand.NewPCG(sim.seed, uint64(e.number)<<8|5))}
		sim.clients.Go(func() {
			sim.tracef("%d %s: %s", e.number, f.node.address, e.fault.name)
			e.fault.run(f)
		})
	}
	sim.clients.Wait()
}

// heal ends all faults. It restarts the nodes that are down or dead, or that have a crash
// scheduled.
func (sim *simulation) heal() {
	sim.network.HealAll()
	sim.network.SetFaults(clustertest.Faults{}, nil)
	for _, n := range sim.nodes {
		n.disk.SetSizeBytesMax(0)
		if proc := n.current(); n.crash != nil || proc == nil || proc.dead.Load() {
			n.kill(memfs.CrashModes()[0], 1)
			n.start()
		}
	}
	sim.tracef("all faults have ended")
}

// markDiskFailed records that errors were injected into n's disk, after which its process may fail
// to close.
func (m *model) markDiskFailed(n *node) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failedDisks[n] = true
}

func (p plan) String() string {
	return fmt.Sprintf("%d nodes, %v, %d events, %+v, skews %v", p.size, p.length, len(p.events), p.networkFaults, p.skews)
}
