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

// event is something that begins at a moment. What it is, and what it draws, is known before the run begins: leaving one out changes no other.
type event struct {
	at     time.Duration
	number int
	node   int
	act    *act
	fault  *fault
}

// act is what a client does.
type act struct {
	name   string
	weight int
	run    func(c *client) error
}

// fault is what befalls a node. It returns when that is over.
type fault struct {
	name string
	run  func(f *trouble)
}

// plan says what a seed lets happen.
type plan struct {
	size    int
	length  time.Duration
	weather clustertest.Weather
	skews   []time.Duration // of each node's clock, including the spare node
	events  []event
}

var acts = slices.Concat(documentActs, taskActs, subscriptionActs, decisionActs)

// draw makes the plan of a seed. Each kind of fault is on or off, and frequent or rare: runs in which everything happens at once find less.
func draw(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 2))
	p := plan{size: []int{3, 3, 3, 2, 1}[r.IntN(5)], length: time.Duration(15+r.IntN(25)) * time.Second}
	if r.IntN(2) == 0 {
		p.weather = clustertest.Weather{DelayMin: time.Duration(r.IntN(10)) * time.Millisecond, Breaks: r.IntN(2) * r.IntN(2000)}
		p.weather.DelayMax = p.weather.DelayMin + time.Duration(1+r.IntN(50))*time.Millisecond
		if r.IntN(2) == 0 {
			p.weather.Lost, p.weather.Doubled, p.weather.Swapped = r.IntN(50), r.IntN(50), r.IntN(50)
		}
	}
	total := 0
	for i := range acts {
		total += acts[i].weight
	}
	number := 0
	add := func(e event, gap time.Duration) {
		for at := time.Duration(0); ; number++ {
			at += time.Duration(r.Int64N(int64(2 * gap)))
			if at >= p.length {
				return
			}
			e.at, e.number, e.node = at, number, r.IntN(p.size+1)
			if e.fault == nil {
				pick := r.IntN(total)
				for i := range acts {
					if pick -= acts[i].weight; pick < 0 {
						e.act = &acts[i]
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

// client is somebody who does one thing at one node.
type client struct {
	w      *world
	l      *life
	db     *database.DB
	ctx    context.Context //nolint:containedctx // of the one thing that it does
	rand   *rand.Rand
	number int
	about  string // for the trace
	final  bool   // it reads after all others have ended
}

var errPowerless = errors.New("the node has lost its power meanwhile")

// live returns err, or that nobody can know it: what a node says after its death was never heard.
func (l *life) live(err error) error {
	if l.over.Load() {
		return errPowerless
	}
	return err
}

func (c *client) live(err error) error { return c.l.live(err) }

// work runs an act of a client.
func (w *world) work(e event) {
	n := w.nodes[e.node]
	w.withClient(n, e.number, rand.New(rand.NewPCG(w.seed, uint64(e.number)<<8|3)), func(c *client) {
		err := e.act.run(c)
		w.note("%d %s: %s%s: %v", e.number, n.address, e.act.name, c.about, err)
	})
}

// perform runs an act that is not in the plan, and waits for it.
func (w *world) perform(n *node, a *act) {
	const first = 10_000 // above the number of any planned event
	w.performed++
	w.work(event{number: first + w.performed, node: slices.Index(w.nodes, n), act: a})
}

// withClient calls run with a client of a node, unless the node is down.
func (w *world) withClient(n *node, number int, r *rand.Rand, run func(*client)) {
	l := n.now()
	if l == nil || l.Server == nil || l.over.Load() {
		return
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), 10*time.Second)
	defer cancel()
	c := &client{w: w, l: l, ctx: ctx, rand: r, number: number}
	c.db = l.db(ctx)
	run(c)
}

// trouble is a fault that befalls a node.
type trouble struct {
	w      *world
	n      *node
	rand   *rand.Rand
	number int // of its event
}

// soon draws a time up to most.
func (f *trouble) soon(most time.Duration) time.Duration {
	return time.Duration(f.rand.Int64N(int64(most)))
}

var faults = []fault{
	{"power cut", func(f *trouble) { f.restart(f.n, true) }},
	{"power cut of all", func(f *trouble) {
		for _, n := range f.w.nodes {
			f.w.clients.Go(func() { f.restart(n, true) })
		}
	}},
	{"restart", func(f *trouble) { f.restart(f.n, false) }},
	{"node cut off", func(f *trouble) {
		f.w.network.Cut(f.n.address)
		pause(f.soon(15 * time.Second))
		f.w.network.Heal(f.n.address)
	}},
	{"link cut in one direction", func(f *trouble) {
		f.w.network.CutLink(f.n.address, f.w.nodes[f.rand.IntN(len(f.w.nodes))].address)
		pause(f.soon(15 * time.Second))
		f.w.network.Heal(f.n.address)
	}},
	{"full disk", func(f *trouble) {
		disk := f.n.disk
		disk.SetSizeBytesMax(disk.UsedBytes() + f.rand.Int64N(200<<10))
		pause(f.soon(10 * time.Second))
		disk.SetSizeBytesMax(0)
	}},
	{"failing disk", func(f *trouble) {
		l := f.n.now()
		if l == nil {
			return
		}
		f.w.model.failDisk(f.n)
		every := 1 + f.rand.IntN(10)
		l.disk.Fail(func(op errorfs.Op) error {
			if op.Seq%every == 0 && op.In(errorfs.WriteAt, errorfs.Sync) {
				return errors.New("input/output error")
			}
			return nil
		})
		pause(f.soon(5 * time.Second))
		l.disk.Fail(nil)
		f.restart(f.n, true)
	}},
	{"clock jump", func(f *trouble) {
		f.n.turn <- struct{}{}
		f.n.skew += f.soon(2*time.Hour) - time.Hour
		<-f.n.turn
		f.restart(f.n, false)
	}},
	{"other leader", func(f *trouble) {
		if l := f.n.now(); l != nil && l.Server != nil {
			ctx, cancel := context.WithTimeout(f.w.t.Context(), time.Second)
			defer cancel()
			l.Membership().TransferLeadership(ctx)
		}
	}},
}

// restart ends a process, by a power cut or in order, and starts the next one after a while. Half of the new ones die in the middle of an operation of
// the disk.
func (f *trouble) restart(n *node, powerCut bool) {
	n.turn <- struct{}{}
	defer func() { <-n.turn }()
	if powerCut {
		var opts []memfs.Option
		var next *doom
		if f.rand.IntN(2) == 0 {
			next = &doom{seed: f.rand.Uint64()}
			opts = []memfs.Option{memfs.DieAtOp(f.rand.IntN(1500)), memfs.OnPowerCut(func() { n.expire(next) })}
		}
		n.kill(memfs.CrashModes()[f.rand.IntN(len(memfs.CrashModes()))], f.rand.Uint64(), opts...)
		n.doom = next
	} else {
		n.stop()
	}
	pause(f.soon(5 * time.Second))
	n.start()
}

// expire is called at the operation of the disk at which a life ends.
func (n *node) expire(d *doom) {
	d.struck.Store(true)
	l := n.now()
	if l == nil || n.doom != d {
		return // the process ends, or has ended
	}
	l.die()
	n.w.clients.Go(func() {
		n.turn <- struct{}{}
		defer func() { <-n.turn }()
		if n.now() == l {
			n.kill(memfs.CrashModes()[d.seed%uint64(len(memfs.CrashModes()))], d.seed)
			pause(time.Duration(d.seed % uint64(3*time.Second)))
			n.start()
		}
	})
}

// run lets everything happen that p has.
func (w *world) run(p plan) {
	w.network.SetWeather(p.weather, rand.New(rand.NewPCG(w.seed, 4)))
	begun := time.Now()
	for _, e := range p.events {
		pause(time.Until(begun.Add(e.at)))
		if e.fault == nil {
			w.clients.Go(func() { w.work(e) })
			continue
		}
		f := &trouble{w: w, n: w.nodes[e.node], number: e.number, rand: rand.New(rand.NewPCG(w.seed, uint64(e.number)<<8|5))}
		w.clients.Go(func() {
			w.note("%d %s: %s", e.number, f.n.address, e.fault.name)
			e.fault.run(f)
		})
	}
	w.clients.Wait()
}

// heal ends all faults. Nodes that are down, or have a disk that failed or will fail, start anew.
func (w *world) heal() {
	w.network.HealAll()
	w.network.SetWeather(clustertest.Weather{}, nil)
	for _, n := range w.nodes {
		n.disk.SetSizeBytesMax(0)
		if l := n.now(); n.doom != nil || l == nil || l.over.Load() {
			n.kill(memfs.CrashModes()[0], 1)
			n.start()
		}
	}
	w.note("all is well")
}

func (m *model) failDisk(n *node) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failed[n] = true
}

func (p plan) String() string {
	return fmt.Sprintf("%d nodes, %v, %d events, %+v, skews %v", p.size, p.length, len(p.events), p.weather, p.skews)
}
