package simulation_test

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/load/loadtest"
)

// dbName is the database whose documents are checked.
const dbName = "db"

// dataDir is the data directory on the disk of each node.
const dataDir = "data"

// simulation is the simulated environment: a cluster with its network, its clients and the model.
// Its goroutines run in one synctest bubble, on one CPU.
type world struct {
	t    *testing.T
	seed uint64
	// for the simulation's own choices; clients and faults get their random sources from the plan
	rand    *rand.Rand
	began   time.Time
	network clustertest.Network
	nodes   []*node
	clients sync.WaitGroup
	closing sync.WaitGroup // dead processes whose goroutines are still shutting down
	trace   trace
	model   model
	log     logChecker

	etlDestination loadtest.Store // the destination of ETL tasks

	defaultObserver bool // keep the observer's default timeouts, so that it demotes and replaces nothing
	orders          int  // the number of writes that writeOrders has made

	skews     []time.Duration // the initial clock skew of each node; nil means none
	stage     string          // the running stage; empty during the random faults
	performed int             // the number of actions that runExtraAction has run
	failedLog *node           // the node whose Raft log has failed after a rollback, or nil
}

// invariant names a guarantee in the error that reports its violation.
type invariant string

const (
	lostUpdate       invariant = "lost update"
	repeatedID       invariant = "repeated HiLo ID"
	brokenGuard      invariant = "broken atomic guard"
	splitTransaction invariant = "split transaction"
	unappliedSave    invariant = "acknowledged save not applied"
)

// reportViolation fails the seed, and marks the place in the trace.
func (w *world) violate(i invariant, format string, args ...any) {
	w.t.Helper()
	text := fmt.Sprintf("%s%s: %s", w.stagePrefix(), i, fmt.Sprintf(format, args...))
	w.t.Error(text)
	w.tracef("%s", text)
}

// must fails the seed immediately if err is not nil. It is for steps that no fault can disturb.
func (w *world) must(step string, err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatalf("%s%s: %v", w.stagePrefix(), step, err)
	}
}

func (w *world) stagePrefix() string {
	if w.stage == "" {
		return ""
	}
	return w.stage + ": "
}

// trace records everything that happens, in order. Two runs of the same seed have the same trace.
type trace struct {
	mu    sync.Mutex
	hash  hash.Hash
	lines []string // printed if the seed fails, or with -tell
}

func (w *world) tracef(format string, args ...any) {
	line := fmt.Sprintf("%10.6f ", time.Since(w.began).Seconds()) + fmt.Sprintf(format, args...)
	w.trace.mu.Lock()
	defer w.trace.mu.Unlock()
	fmt.Fprintln(w.trace.hash, line)
	w.trace.lines = append(w.trace.lines, line)
}

// node is a simulated machine. Its disk outlives the processes that run on it.
type node struct {
	w       *world
	address string
	disk    *memfs.FS
	skew    time.Duration // offset of its clock
	starts  int
	// a lock that holds an element while a process is being started or stopped; guards the fields
	// above
	lifecycleLock chan struct{}
	crash         *scheduledCrash // the power cut that is scheduled for the current process, or nil

	rollbacks int           // how often its files were rolled back
	skewMax   time.Duration // the highest skew with which it has started

	mu      sync.Mutex // guards the fields below
	running *process   // nil while the node is down
}

// scheduledCrash is a power cut that happens in the middle of a future disk operation.
type scheduledCrash struct {
	seed     uint64
	happened atomic.Bool
}

// process is one run of the server on a node, from its start to its end.
type process struct {
	*server.Server
	node  *node
	port  clustertest.Port
	disk  *errorfs.FS
	dead  atomic.Bool
	ended chan struct{} // closed when the server is closed
}

func newWorld(t *testing.T, seed uint64) *world {
	t.Helper()
	w := &world{t: t, seed: seed, rand: rand.New(rand.NewPCG(seed, 1)), began: time.Now()}
	w.trace.hash = sha256.New()
	w.model.init()
	return w
}

// addNode adds a node that is not started yet.
func (w *world) addNode() *node {
	n := &node{w: w, address: string(rune('a' + len(w.nodes))), disk: memfs.New(), lifecycleLock: make(chan struct{}, 1)}
	if len(w.nodes) < len(w.skews) {
		n.skew = w.skews[len(w.nodes)]
	}
	w.nodes = append(w.nodes, n)
	return n
}

// current returns the process that runs on n, or nil.
func (n *node) current() *process {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.running
}

// start starts a process on n's disk. The process may die immediately.
func (n *node) start() {
	w := n.w
	cfg, _, err := config.Parse(append(w.observerSettings(), "--DataDir="+dataDir,
		"--Security.UnsecuredAccessAllowed=Local", "--Cluster.ElectionTimeoutInMs=300",
		"--Cluster.CompareExchangeExpiredDeleteFrequencyInSec=5"),
		nil, nil)
	if err != nil {
		w.t.Fatal(err)
	}
	if n.crash != nil && n.crash.happened.Load() { // the power was cut while the previous process was exiting
		n.disk, n.crash = n.disk.AfterCrash(memfs.SyncedOnly, n.crash.seed), nil
	}
	n.starts++
	if n.starts == 1 || n.skew > n.skewMax {
		n.skewMax = n.skew
	}
	l := &process{node: n, port: w.network.Join(n.address), disk: errorfs.New(n.disk), ended: make(chan struct{})}
	w.tracef("%s starts", n.address)
	skew := n.skew // fixed for each process, because clock jumps do not affect the monotonic clock
	n.mu.Lock()
	n.running = l
	n.mu.Unlock()
	s, err := server.Open(server.Options{
		Config: cfg, FS: l.disk, Now: func() time.Time { return time.Now().Add(skew) },
		Rand: rand.New(rand.NewPCG(w.seed, uint64(n.starts)<<8|uint64(n.address[0]))), Logger: w.logger(n), Version: "simulated",
		URL: "http://" + n.address, Network: l.port, OnApplied: func(d cluster.AppliedCommand) { w.log.record(w, l, d) },
		Drivers: load.Drivers{load.Rookery: w.etlDestination.Driver},
		Sizes:   server.Sizes{JournalBytesMin: 8 << 10, JournalBytesMax: 64 << 10, SnapshotEvery: 16},
	})
	if err != nil {
		close(l.ended)
		if storage.IsDiskFull(err) {
			w.tracef("%s does not start on a full disk", n.address)
			pause(time.Second)
			n.start()
			return
		}
		if !l.dead.Load() {
			w.t.Errorf("%s failed to start: %v", n.address, err)
		}
		return
	}
	l.Server = s
	s.Membership().PublishAddress("http://"+n.address, n.address)
	go func() { _ = s.Cluster().Serve(l.port) }() // returns when the port is closed
}

// kill simulates a power cut. It ends n's process, and leaves the disk in a state that such a cut
// could produce.
func (n *node) kill(mode memfs.CrashMode, seed uint64, opts ...memfs.Option) {
	l := n.current()
	if l == nil {
		return
	}
	l.die()
	n.crash = nil
	n.disk = n.disk.AfterCrash(mode, seed, opts...)
	n.mu.Lock()
	n.running = nil
	n.mu.Unlock()
	n.w.tracef("%s has no power, %s", n.address, mode)
	n.w.closing.Go(l.close)
}

// die marks the process as dead. Nothing that it does from now on counts.
func (p *process) die() {
	p.dead.Store(true)
	p.port.Crash()
}

// close stops the goroutines of the process.
func (p *process) close() {
	if p.Server == nil {
		return
	}
	_ = p.port.Close()
	err := p.Close()
	if err != nil && !p.dead.Load() && !p.node.w.model.diskFailed(p.node) {
		p.node.w.t.Errorf("%s failed to close: %v", p.node.address, err)
	}
	close(p.ended)
}

// stop shuts n's process down gracefully.
func (n *node) stop() {
	l := n.current()
	if l == nil || l.Server == nil {
		return
	}
	ctx, cancel := context.WithTimeout(n.w.t.Context(), 5*time.Second)
	defer cancel()
	l.Membership().TransferLeadership(ctx)
	l.close()
	n.mu.Lock()
	n.running = nil
	n.mu.Unlock()
	n.w.tracef("%s has stopped", n.address)
}

// db returns the process's open replica of the checked database, or nil.
func (p *process) db(ctx context.Context) *database.DB {
	if p == nil || p.Server == nil {
		return nil
	}
	db, err := p.Database(ctx, dbName)
	if err != nil {
		return nil
	}
	return db
}

// formCluster starts size nodes, joins them into a cluster, and creates the database on all of
// them.
func (w *world) formCluster(size int) {
	for range size {
		w.addNode().start()
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Minute)
	defer cancel()
	first := w.nodes[0].running
	for _, n := range w.nodes[1:] {
		if _, err := first.Membership().ChangeMembers(ctx, cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}}); err != nil {
			w.t.Fatalf("%s failed to join: %v", n.address, err)
		}
	}
	if _, err := first.CreateDatabase(ctx, "", w.newDatabase(dbName, size)); err != nil {
		w.t.Fatal(err)
	}
	w.waitUntil("all nodes have the database", 20*time.Second, func() string {
		for _, n := range w.nodes {
			if n.running.db(ctx) == nil {
				return n.address + " has not opened the database"
			}
		}
		return ""
	})
}

// waitUntil polls describeProblem until it returns "". If that takes longer than limit, it fails
// the seed with the last result.
func (w *world) waitUntil(what string, limit time.Duration, missing func() string) {
	w.t.Helper()
	for end := time.Now().Add(limit); ; {
		problem := missing()
		if problem == "" {
			return
		}
		if time.Now().After(end) {
			w.t.Fatalf("%stimed out after %v waiting until %s: %s", w.stagePrefix(), limit, what, problem)
		}
		pause(100 * time.Millisecond)
	}
}

// pause advances virtual time by duration.
func pause(d time.Duration) { time.Sleep(d) } //nolint:forbidigo // virtual time

// close stops all nodes, and waits for their goroutines.
func (w *world) close() {
	for _, n := range w.nodes {
		if l := n.current(); l != nil {
			l.dead.Store(true)
			l.close()
		}
	}
	w.closing.Wait()
}

// logger returns the logger for a node. It discards everything unless the flag -tell is set.
func (w *world) logger(n *node) *slog.Logger {
	if !*tellFlag {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(traceHandler{w: w, node: n.address, min: slog.LevelDebug})
}

// traceHandler is a slog.Handler that writes a node's log to the trace.
type traceHandler struct {
	w    *world
	node string
	min  slog.Level
	with []slog.Attr
}

func (h traceHandler) Enabled(_ context.Context, level slog.Level) bool { return level >= h.min }

func (h traceHandler) Handle(_ context.Context, r slog.Record) error {
	var b strings.Builder
	r.Attrs(func(a slog.Attr) bool {
		fmt.Fprintf(&b, " %s=%v", a.Key, a.Value)
		return true
	})
	h.w.tracef("%s: %s%s", h.node, r.Message, b.String())
	return nil
}

func (h traceHandler) WithAttrs(list []slog.Attr) slog.Handler {
	h.with = append(slices.Clip(h.with), list...)
	return h
}

func (h traceHandler) WithGroup(string) slog.Handler { return h }

// logChecker verifies that all nodes apply the same Raft log, and that no proposal is applied
// twice.
type logChecker struct {
	mu      sync.Mutex
	entries map[uint64]string // the entry at each index
	tickets map[uint64]uint64 // the index at which each proposal was applied
	seen    map[string]int    // coverage counts, such as commands by type
	cluster string
}

// record compares an applied entry with what other nodes applied at the same index.
func (c *logChecker) record(w *world, l *process, d cluster.AppliedCommand) {
	if l.dead.Load() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries, c.tickets, c.seen, c.cluster = map[uint64]string{}, map[uint64]uint64{}, map[string]int{}, d.ClusterID
	}
	if d.ClusterID != c.cluster {
		return // from a node that has not joined yet
	}
	command, err := json.Marshal(d.Command)
	if err != nil {
		w.t.Error(err)
	}
	if errors.As(d.Err, new(*values.TransactionConflictError)) {
		// a node that replays its log after a restart does not recompute this error; the register
		// history checks it
		d.Err = nil
	}
	text := fmt.Sprintf("%d %s %s %v", d.Term, d.Command.Type(), command, d.Err)
	if before, ok := c.entries[d.Index]; ok && before != text {
		w.t.Errorf("entry %d is\n%s\non %s, and elsewhere\n%s", d.Index, text, l.node.address, before)
	}
	c.entries[d.Index] = text
	if before, ok := c.tickets[d.Ticket]; ok && before != d.Index {
		w.t.Errorf("one %s was applied at entry %d and at %d", d.Command.Type(), before, d.Index)
	}
	c.tickets[d.Ticket] = d.Index
	if d.Err == nil {
		c.seen[d.Command.Type()]++
	}
}

// reset drops the recorded entries, because a recovered cluster may reuse their indexes.
func (c *logChecker) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.entries)
	clear(c.tickets)
}

var errSkipped = errors.New("skipped: the action does not apply")
