//go:build unix

package histories_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/histories"
	"github.com/rookerydb/rookery/test/nodes"
)

var (
	binaryFlag = flag.String("binary", "", "path of the rookery binary to run")
	seedFlag   = flag.Uint64("seed", 0, "seed that determines the faults and the choices of clients; 0 picks a random seed")
	roundsFlag = flag.Int("rounds", 1, "how often each fault happens")
	outFlag    = flag.String("out", "", "folder for the history and the logs of a failed run")
)

const (
	// clientsPerWorkload is the number of clients of each workload. One starts on each node.
	clientsPerWorkload = nodes.Count
	// writesMin is the number of writes that each workload must get acknowledged after each fault.
	// A history with little activity proves nothing.
	writesMin = 20
	// groupSteps is the number of steps after which a workload switches to a new group of keys,
	// because the checkers take more than linear time. A step is one call of workload.step by any
	// client.
	groupSteps = 300
	// longOutage exceeds the 30 seconds for which the log keeps writes for a replica that is away.
	longOutage = 40 * time.Second
)

// testRun is the state of one run of TestHistories.
type testRun struct {
	*nodes.Cluster
	t         *testing.T
	store     *client.Store
	seed      uint64
	startedAt time.Time
	isStrict  bool
	// Only the workloads of a strict database use driver and nodeStores, which has a store for each node.
	driver     *sessionDriver
	nodeStores []*client.Store
	// lastNumber is the number that uniqueNumber returned last.
	lastNumber atomic.Int64
	retried    atomic.Int64 // requests that were sent to another node because they got no response
	repeated   atomic.Int64 // requests that were sent to another node to compare the responses
	// resentPatches holds the numbers of the patches that the official client has sent more than once,
	// and repeatedPatches the numbers of the patches that have run more than once.
	resentPatches   sync.Map
	repeatedPatches map[int]bool
	// active lists the workloads whose clients are still running.
	active   []*workloadRun
	faultLog bytes.Buffer // log of the injected faults, with their times
}

// workloadRun is a running workload and its recorded history.
type workloadRun struct {
	workload
	stop func() // stops the clients and waits for them
	// steps counts the steps that all clients of the workload have started.
	steps       atomic.Int64
	ackedWrites atomic.Int64

	mu      sync.Mutex // guards history while clients run
	history []histories.Op
}

// TestHistories checks a database in each consistency mode, on a cluster of its own.
func TestHistories(t *testing.T) {
	if *binaryFlag == "" {
		t.Skip("no -binary: see make histories")
	}
	seed := cmp.Or(*seedFlag, 1+rand.Uint64N(1e9))
	t.Run("Available", func(t *testing.T) { (&testRun{t: t, seed: seed}).runWorkloads(availableWorkloads) })
	t.Run("Strict", func(t *testing.T) { (&testRun{t: t, seed: seed, isStrict: true}).runWorkloads(strictWorkloads()) })
}

// runWorkloads runs all workloads at once, and injects each fault in turn. It then checks the
// workloads whose writes need not survive the loss of a node, on all three nodes. The others keep
// running while the leader is lost permanently, and are checked on the two remaining nodes.
func (r *testRun) runWorkloads(workloads []workload) {
	t, mode := r.t, path.Base(r.t.Name())
	t.Logf("seed %d; repeat with: make histories CONSISTENCY=%s SEED=%[1]d HISTORY_ROUNDS=%[3]d", r.seed, mode, *roundsFlag)
	dir := filepath.Join(cmp.Or(*outFlag, t.ArtifactDir()), fmt.Sprint("seed-", r.seed, "-", mode))
	if err := os.MkdirAll(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	var runs []*workloadRun
	t.Cleanup(func() { r.saveOnFailure(dir, runs) })
	r.Cluster = nodes.Start(t, nodes.Options{Binary: *binaryFlag, LogDir: dir, Strict: r.isStrict})
	r.startedAt = time.Now()
	r.store = r.openStore()
	if r.isStrict {
		r.driver = r.startSessionDriver()
		for node := range nodes.Count {
			r.nodeStores = append(r.nodeStores, r.openNodeStore(node))
		}
		r.repeatedPatches = map[int]bool{}
	}
	for i, w := range workloads {
		runs = append(runs, r.start(w, i))
	}
	r.active = runs
	r.awaitProgress()

	random := rand.New(rand.NewPCG(r.seed, 0))
	for range *roundsFlag {
		for _, i := range random.Perm(len(nodes.Faults)) {
			r.injectFault(nodes.Faults[i], random)
		}
	}
	if r.isStrict {
		r.isolateForLong(random.IntN(nodes.Count))
	}
	r.stopAndCheck(func(w *workloadRun) bool { return !w.survivesLoss }, 0, 1, 2)
	r.VerifyReplicas(0, nodes.Database)
	lost := r.Leader()
	r.loseNode(lost)
	r.stopAndCheck(func(*workloadRun) bool { return true }, (lost+1)%nodes.Count, (lost+2)%nodes.Count)

	t.Logf("%d requests were retried on another node, and %d more were repeated there to compare the responses", r.retried.Load(), r.repeated.Load())
	if r.isStrict {
		t.Logf("%d patches ran twice because the official client had resent them", len(r.repeatedPatches))
	}
	if r.retried.Load() == 0 || r.repeated.Load() == 0 {
		t.Error("the run proves nothing: retries were not tested")
	}
}

func (r *testRun) now() time.Duration { return time.Since(r.startedAt) }

func (r *testRun) logFault(text string) {
	line := fmt.Sprintf("%7.3f %s", r.now().Seconds(), text)
	fmt.Fprintln(&r.faultLog, time.Now().Format(time.StampMilli), line)
	r.t.Log(line)
}

// start starts the clients of the nth workload.
func (r *testRun) start(w workload, nth int) *workloadRun {
	ctx, cancel := context.WithCancel(r.t.Context())
	var clients sync.WaitGroup
	run := &workloadRun{workload: w, stop: func() { cancel(); clients.Wait() }}
	r.t.Cleanup(run.stop)
	for i := range clientsPerWorkload {
		c := &workloadClient{
			testRun: r, run: run, name: fmt.Sprint("client ", i), node: i, random: rand.New(rand.NewPCG(r.seed, uint64(1+nth*clientsPerWorkload+i))),
		}
		clients.Go(func() { c.runSteps(ctx) })
	}
	return run
}

// injectFault keeps a fault active for a random time, which ranges from less than an election takes
// to the time of several elections, and then waits for progress. Most faults hit the leader.
func (r *testRun) injectFault(f nodes.Fault, random *rand.Rand) {
	description, endFault := r.Inject(f, random)
	length := time.Duration(200+random.IntN(2800)) * time.Millisecond
	r.logFault(description + " for " + length.String())
	<-time.After(length)
	if random.IntN(3) == 0 {
		r.logFault("break all connections")
		r.Break(nodes.Everything)
	}
	endFault()
	r.awaitProgress()
}

// isolateForLong cuts a node off until the log of a strict database has dropped writes that the node
// lacks. The node must then refuse its clients until replication has delivered them.
func (r *testRun) isolateForLong(node int) {
	r.logFault("isolate " + nodes.Tag(node) + " for " + longOutage.String())
	r.Cut(nodes.Between(node, nodes.Any, nodes.Everything)...)
	<-time.After(longOutage)
	r.Break(nodes.Everything)
	r.Heal()
	r.WaitUntil("the node serves reads again", func() error {
		_, err := r.Load(r.t.Context(), node, "none")
		return err
	})
	r.logFault(nodes.Tag(node) + " serves reads again")
	r.awaitProgress()
}

// loseNode kills a node permanently. It isolates the node first, so that any write that the node
// acknowledges on its own is lost with it.
func (r *testRun) loseNode(node int) {
	r.logFault("isolate " + nodes.Tag(node) + ", then lose it permanently")
	r.Cut(nodes.Between(node, nodes.Any, nodes.Everything)...)
	<-time.After(2 * time.Second)
	r.awaitProgress()
	r.Kill(node)
	r.awaitProgress()
}

// awaitProgress waits until each active workload has had writesMin more writes acknowledged.
func (r *testRun) awaitProgress() {
	before := map[*workloadRun]int64{}
	for _, w := range r.active {
		before[w] = w.ackedWrites.Load()
	}
	r.WaitUntil("all workloads make progress", func() error {
		for _, w := range r.active {
			if n := w.ackedWrites.Load() - before[w]; n < writesMin {
				return fmt.Errorf("too little progress: %s has %d new writes, want %d", w.name, n, writesMin)
			}
		}
		return nil
	})
}

// stopAndCheck stops the selected workloads, reads their final state on the given nodes, and checks
// their histories.
func (r *testRun) stopAndCheck(isSelected func(*workloadRun) bool, readNodes ...int) {
	var stopped, rest []*workloadRun
	for _, w := range r.active {
		if isSelected(w) {
			w.stop()
			stopped = append(stopped, w)
		} else {
			rest = append(rest, w)
		}
	}
	r.active = rest
	for _, w := range stopped {
		outcomes := map[histories.Outcome]int{}
		writesByNode := map[string]int{}
		for _, op := range w.history {
			outcomes[op.Outcome]++
			if op.Outcome == histories.OK && len(op.Writes) > 0 {
				writesByNode[op.Node]++
			}
		}
		r.t.Logf("%s: %d operations, %d acknowledged writes (%v), %d refused, %d unknown", w.name, len(w.history),
			w.ackedWrites.Load(), writesByNode, outcomes[histories.Conflict], outcomes[histories.Unknown])
		if len(writesByNode) < nodes.Count && writesByNode[anyNode] == 0 {
			r.t.Errorf("the run proves nothing: %s did not write on all nodes", w.name)
		}
		for _, a := range r.readFinalAndCheck(w, readNodes) {
			r.t.Errorf("anomaly: %v", a)
		}
	}
}

// readFinalAndCheck appends to a workload's history a final read of each group on each of
// readNodes, and runs the workload's checker. While the checker finds anomalies, it replaces these
// reads with new ones and checks again, for up to w.convergeTimeout.
func (r *testRun) readFinalAndCheck(w *workloadRun, readNodes []int) []histories.Anomaly {
	recorded := len(w.history)
	for deadline := time.Now().Add(w.convergeTimeout); ; <-time.After(200 * time.Millisecond) {
		w.history = w.history[:recorded]
		for step := int64(0); step <= w.steps.Load(); step += groupSteps {
			for _, node := range readNodes {
				c := &workloadClient{testRun: r, run: w, name: "final reader", node: node, group: w.groupName(step), isFinalReader: true}
				r.WaitUntil("the final read succeeds", func() error { return w.read(r.t.Context(), c) })
			}
		}
		if found := w.check(w.history); len(found) == 0 || !time.Now().Before(deadline) {
			return found
		}
	}
}

// groupName returns the name of the key group (histories.Op.Group) that the given step works on.
func (w *workloadRun) groupName(step int64) string {
	return fmt.Sprintf("%s/%03d", w.name, step/groupSteps)
}

func (r *testRun) saveOnFailure(dir string, runs []*workloadRun) {
	if !r.t.Failed() {
		os.RemoveAll(dir)
		return
	}
	files := map[string]*bytes.Buffer{"faults.txt": &r.faultLog}
	for _, w := range runs {
		lines := new(bytes.Buffer)
		for _, op := range w.history {
			if err := json.NewEncoder(lines).Encode(op); err != nil {
				r.t.Error(err)
			}
		}
		files[w.name+".jsonl"] = lines
	}
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), content.Bytes(), 0o600); err != nil {
			r.t.Error(err)
		}
	}
	r.t.Logf("the histories, the faults and the logs of the nodes are in %s", dir)
}
