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

// simulation is one simulated run: a cluster with its network, its clients and the model. Its
// goroutines run in one synctest bubble, on one CPU.
type simulation struct {
	t    *testing.T
	seed uint64
	// for the simulation's own choices; clients and faults get their random sources from the plan
	rand      *rand.Rand
	startedAt time.Time
	network   clustertest.Network
	nodes     []*node
	// clients tracks the goroutines that run actions and faults.
	clients sync.WaitGroup
	closing sync.WaitGroup // dead processes whose goroutines are still shutting down
	trace   trace
	model   model
	log     logChecker

	etlDestination loadtest.Store // the destination of ETL tasks

	defaultObserver bool // keep the observer's default timeouts, so that it demotes and replaces nothing
	orderWrites     int  // the number of writes that writeOrders has made

	settings      []string // of all nodes, in addition to the usual ones
	consistency   consistency
	skews         []time.Duration // the initial clock skew of each node; nil means none
	stage         string          // the running stage; empty during the random faults
	extraActions  int             // the number of actions that runExtraAction has run
	failedLogNode *node           // the node that a rollback has left unable to follow the Raft log, or nil
}

// invariant names a guarantee in the error that reports its violation.
type invariant string

const (
	lostUpdate         invariant = "lost update"
	repeatedID         invariant = "repeated HiLo ID"
	brokenGuard        invariant = "broken atomic guard"
	partialTransaction invariant = "partial transaction"
	unappliedSave      invariant = "acknowledged save not applied"
)

// reportViolation fails the seed, and marks the place in the trace.
func (sim *simulation) reportViolation(i invariant, format string, args ...any) {
	sim.t.Helper()
	text := fmt.Sprintf("%s%s: %s", sim.stagePrefix(), i, fmt.Sprintf(format, args...))
	sim.t.Error(text)
	sim.tracef("%s", text)
}

// must fails the seed immediately if err is not nil. It is for steps that no fault can disturb.
func (sim *simulation) must(step string, err error) {
	sim.t.Helper()
	if err != nil {
		sim.t.Fatalf("%s%s: %v", sim.stagePrefix(), step, err)
	}
}

func (sim *simulation) stagePrefix() string {
	if sim.stage == "" {
		return ""
	}
	return sim.stage + ": "
}

// trace records everything that happens, in order. Two runs of the same seed have the same trace.
type trace struct {
	mu    sync.Mutex
	hash  hash.Hash
	lines []string // printed if the seed fails, or with -tell
}

func (sim *simulation) tracef(format string, args ...any) {
	line := fmt.Sprintf("%10.6f ", time.Since(sim.startedAt).Seconds()) + fmt.Sprintf(format, args...)
	sim.trace.mu.Lock()
	defer sim.trace.mu.Unlock()
	fmt.Fprintln(sim.trace.hash, line)
	sim.trace.lines = append(sim.trace.lines, line)
}

// node is a simulated machine. Its disk outlives the processes that run on it.
type node struct {
	sim     *simulation
	address string
	disk    *memfs.FS
	skew    time.Duration // offset of its clock
	// starts counts the processes that were started on the node.
	starts int
	// lifecycleLock guards the fields above. It holds an element while a process is being started
	// or stopped. It is a channel, because virtual time cannot advance while a goroutine waits for
	// a mutex.
	lifecycleLock chan struct{}
	crash         *scheduledCrash // the power cut that is scheduled for the current process, or nil

	rollbacks   int           // how often its files were rolled back
	highestSkew time.Duration // the highest skew with which it has started

	mu      sync.Mutex // guards the fields below
	running *process   // nil while the node is down
}

// scheduledCrash is a power cut that happens in the middle of a future disk operation.
type scheduledCrash struct {
	seed     uint64
	happened atomic.Bool
}

// process is one run of the server on a node, from its start to its end. Server is nil until the
// server has opened, and stays nil if it fails to open.
type process struct {
	*server.Server
	node   *node
	port   clustertest.Port
	disk   *errorfs.FS
	dead   atomic.Bool
	closed chan struct{} // closed when the server is closed
}

func newSimulation(t *testing.T, seed uint64) *simulation {
	t.Helper()
	sim := &simulation{t: t, seed: seed, rand: rand.New(rand.NewPCG(seed, 1)), startedAt: time.Now()}
	sim.trace.hash = sha256.New()
	sim.model.init()
	return sim
}

// addNode adds a node that is not started yet.
func (sim *simulation) addNode() *node {
	n := &node{sim: sim, address: string(rune('a' + len(sim.nodes))), disk: memfs.New(), lifecycleLock: make(chan struct{}, 1)}
	if len(sim.nodes) < len(sim.skews) {
		n.skew = sim.skews[len(sim.nodes)]
	}
	sim.nodes = append(sim.nodes, n)
	return n
}

// current returns the process that runs on n, or nil.
func (n *node) current() *process {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.running
}

// start starts a process on n's disk. If the disk is full, it retries until the server opens. A
// scheduled crash may kill the process while it starts.
func (n *node) start() {
	sim := n.sim
	cfg, _, err := config.Parse(append(slices.Concat(sim.observerSettings(), sim.settings), "--DataDir="+dataDir,
		"--Security.UnsecuredAccessAllowed=Local", "--Cluster.ElectionTimeoutInMs=300",
		"--Cluster.CompareExchangeExpiredDeleteFrequencyInSec=5",
		"--Security.UnsecuredEncryption.Allowed=true", "--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true"),
		nil, nil)
	if err != nil {
		sim.t.Fatal(err)
	}
	if n.crash != nil && n.crash.happened.Load() { // the power was cut while the previous process was exiting
		n.disk, n.crash = n.disk.AfterCrash(memfs.SyncedOnly, n.crash.seed), nil
	}
	n.starts++
	if n.starts == 1 || n.skew > n.highestSkew {
		n.highestSkew = n.skew
	}
	proc := &process{node: n, port: sim.network.Join(n.address), disk: errorfs.New(n.disk), closed: make(chan struct{})}
	sim.tracef("%s starts", n.address)
	// A process keeps its skew for its whole life. Changing it would also shift the monotonic clock
	// reading in the results of Now, which a real clock jump does not do.
	skew := n.skew
	n.mu.Lock()
	n.running = proc
	n.mu.Unlock()
	s, err := server.Open(server.Options{
		Config: cfg, FS: proc.disk, Now: func() time.Time { return time.Now().Add(skew) },
		Rand: rand.New(rand.NewPCG(sim.seed, uint64(n.starts)<<8|uint64(n.address[0]))), Logger: sim.logger(n), Version: "simulated",
		URL: "http://" + n.address, Network: proc.port, OnApplied: func(applied cluster.AppliedCommand) { sim.log.record(sim, proc, applied) },
		Drivers: load.Drivers{load.Rookery: sim.etlDestination.Driver},
		Sizes:   server.Sizes{JournalBytesMin: 8 << 10, JournalBytesMax: 64 << 10, SnapshotEvery: 16},

		OmitProcessMetrics: true,
	})
	if err != nil {
		close(proc.closed)
		if storage.IsDiskFull(err) {
			sim.tracef("%s does not start on a full disk", n.address)
			sleep(time.Second)
			n.start()
			return
		}
		if !proc.dead.Load() {
			sim.t.Errorf("%s failed to start: %v", n.address, err)
		}
		return
	}
	proc.Server = s
	s.Membership().PublishAddress("http://"+n.address, n.address)
	go func() { _ = s.Cluster().Serve(proc.port) }() // returns when the port is closed
}

// kill simulates a power cut. It ends n's process, and leaves the disk in a state that such a cut
// could produce.
func (n *node) kill(mode memfs.CrashMode, seed uint64, opts ...memfs.Option) {
	proc := n.current()
	if proc == nil {
		return
	}
	proc.die()
	n.crash = nil
	n.disk = n.disk.AfterCrash(mode, seed, opts...)
	n.mu.Lock()
	n.running = nil
	n.mu.Unlock()
	n.sim.tracef("%s has no power, %s", n.address, mode)
	n.sim.closing.Go(proc.close)
}

// die marks the process as dead, and cuts it off from the network. Its goroutines may still run,
// but the simulation ignores their responses and the log entries that they apply.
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
	// On a full disk, the last flush may fail, which leaves the commits in the journals.
	if err != nil && !storage.IsDiskFull(err) && !p.dead.Load() && !p.node.sim.model.diskFailed(p.node) {
		p.node.sim.t.Errorf("%s failed to close: %v", p.node.address, err)
	}
	close(p.closed)
}

// stop shuts n's process down gracefully.
func (n *node) stop() {
	proc := n.current()
	if proc == nil || proc.Server == nil {
		return
	}
	ctx, cancel := context.WithTimeout(n.sim.t.Context(), 5*time.Second)
	defer cancel()
	proc.Membership().TransferLeadership(ctx)
	proc.close()
	n.mu.Lock()
	n.running = nil
	n.mu.Unlock()
	n.sim.tracef("%s has stopped", n.address)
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
func (sim *simulation) formCluster(size int) {
	for range size {
		sim.addNode().start()
	}
	ctx, cancel := context.WithTimeout(sim.t.Context(), time.Minute)
	defer cancel()
	first := sim.nodes[0].running
	for _, n := range sim.nodes[1:] {
		if _, err := first.Membership().ChangeMembers(ctx, cluster.MemberChange{Add: &cluster.NewNode{Address: n.address}}); err != nil {
			sim.t.Fatalf("%s failed to join: %v", n.address, err)
		}
	}
	if sim.consistency.encrypted {
		sim.storeKeys()
	}
	if _, err := first.CreateDatabase(ctx, "", sim.newDatabase(dbName, size)); err != nil {
		sim.t.Fatal(err)
	}
	sim.waitUntil("all nodes have the database", 20*time.Second, func() string {
		for _, n := range sim.nodes {
			if n.running.db(ctx) == nil {
				return n.address + " has not opened the database"
			}
		}
		return ""
	})
}

// waitUntil polls describeProblem until it returns "". If that takes longer than the time limit, it
// fails the seed with the last result.
func (sim *simulation) waitUntil(description string, limit time.Duration, describeProblem func() string) {
	sim.t.Helper()
	for end := time.Now().Add(limit); ; {
		problem := describeProblem()
		if problem == "" {
			return
		}
		if time.Now().After(end) {
			sim.t.Fatalf("%stimed out after %v waiting until %s: %s", sim.stagePrefix(), limit, description, problem)
		}
		sleep(100 * time.Millisecond)
	}
}

// sleep blocks the goroutine for a duration of virtual time.
func sleep(duration time.Duration) { time.Sleep(duration) } //nolint:forbidigo // virtual time

// close stops all nodes, and waits for their goroutines.
func (sim *simulation) close() {
	for _, n := range sim.nodes {
		if proc := n.current(); proc != nil {
			proc.dead.Store(true)
			proc.close()
		}
	}
	sim.closing.Wait()
}

// logger returns the logger for a node. It discards everything unless the flag -tell is set.
func (sim *simulation) logger(n *node) *slog.Logger {
	if !*printTraceFlag {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(traceHandler{sim: sim, node: n.address, min: slog.LevelDebug})
}

// traceHandler is a slog.Handler that writes a node's log to the trace.
type traceHandler struct {
	sim   *simulation
	node  string
	min   slog.Level
	attrs []slog.Attr
}

func (h traceHandler) Enabled(_ context.Context, level slog.Level) bool { return level >= h.min }

func (h traceHandler) Handle(_ context.Context, r slog.Record) error {
	var b strings.Builder
	r.Attrs(func(a slog.Attr) bool {
		fmt.Fprintf(&b, " %s=%v", a.Key, a.Value)
		return true
	})
	h.sim.tracef("%s: %s%s", h.node, r.Message, b.String())
	return nil
}

func (h traceHandler) WithAttrs(list []slog.Attr) slog.Handler {
	h.attrs = append(slices.Clip(h.attrs), list...)
	return h
}

func (h traceHandler) WithGroup(string) slog.Handler { return h }

// logChecker verifies that all nodes apply the same Raft log with the same results, and that no
// proposal is applied twice. It also holds the seed's coverage counts, to which it adds the applied
// commands, and other checks add what they have exercised.
type logChecker struct {
	mu      sync.Mutex
	entries map[uint64]string // a description of the entry at each index of the Raft log
	results map[uint64]string // the error of the entry at each index, as text
	// the Raft index at which each proposal was applied, by its unique cluster.Proposal.Ticket
	tickets   map[uint64]uint64
	coverage  map[string]int // how often the seed has exercised each part of wantedCoverage
	clusterID string
}

// record compares an applied entry with what other nodes applied at the same index.
func (c *logChecker) record(sim *simulation, proc *process, applied cluster.AppliedCommand) {
	if proc.dead.Load() {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		c.entries = map[uint64]string{}
		c.results = map[uint64]string{}
		c.tickets = map[uint64]uint64{}
		c.coverage = map[string]int{}
		c.clusterID = applied.ClusterID
	}
	if applied.ClusterID != c.clusterID {
		return // from a node that has not joined yet
	}
	sim.trackMode(applied)
	command, err := json.Marshal(applied.Command)
	if err != nil {
		sim.t.Error(err)
	}
	text := fmt.Sprintf("%d %s %s", applied.Term, applied.Command.Type(), command)
	if previous, ok := c.entries[applied.Index]; ok && previous != text {
		sim.t.Errorf("entry %d of the Raft log is\n%s\non %s, want what another node has applied:\n%s", applied.Index, text, proc.node.address, previous)
	}
	c.entries[applied.Index] = text
	if previous, ok := c.tickets[applied.Ticket]; ok && previous != applied.Index {
		sim.t.Errorf("a single proposal of %s was applied at the Raft indexes %d and %d, want it applied once", applied.Command.Type(), previous, applied.Index)
	}
	c.tickets[applied.Ticket] = applied.Index
	if applied.Skipped {
		return
	}
	result := fmt.Sprint(applied.Err)
	if previous, ok := c.results[applied.Index]; ok && previous != result {
		sim.t.Errorf("entry %d of the Raft log has the result %s on %s, want %s as on another node:\n%s",
			applied.Index, result, proc.node.address, previous, text)
	}
	c.results[applied.Index] = result
	if applied.Err == nil {
		c.coverage[applied.Command.Type()]++
	}
}

// reset drops the recorded entries, because a recovered cluster may reuse their indexes.
func (c *logChecker) reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.entries)
	clear(c.results)
	clear(c.tickets)
}

// errSkipped is the result of an action that did nothing, such as a delete on a node that lacks the
// item. Unlike other errors, it means that no write can have taken effect.
var errSkipped = errors.New("skipped: the action does not apply")
