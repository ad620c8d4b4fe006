package simulation_test

import (
	"bytes"
	"flag"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

var (
	seedFlag  = flag.Uint64("seed", 0, "run only this seed, in this process")
	seedsFlag = flag.Int("seeds", 0, "how many seeds to run")
	firstFlag = flag.Uint64("first", 1, "the first seed to run")
	tellFlag  = flag.Bool("tell", false, "with -seed, print the full trace")
	skipFlag  = flag.String("skip-stages", "", "comma-separated stages to skip: restore, rollback, recovery")
)

// TestSeed runs one seed in this process:
//
//	go test ./test/simulation -run TestSeed -v -args -seed 7 -tell
func TestSeed(t *testing.T) {
	if *seedFlag == 0 {
		t.Skip("no -seed")
	}
	simulate(t, func(w *world) {
		p := newPlan(w.seed)
		w.tracef("%v", p)
		w.skews = p.skews
		w.formCluster(p.size)
		w.addNode().start() // the spare node, which may join later
		w.createSharedDocuments()
		w.startJobs(p.size)
		c := w.subscribe()
		defer c.stop()
		w.run(p)
		w.heal()
		w.checkGroups()
		w.check(p.size)
		w.checkSubscription(c, p.size)

		w.runStage(restoreStage, func() { w.restoreLedger(p.size) })
		w.runStage(rollbackStage, func() { w.rollBack(p.size, c) })
		c.stop()
		w.runStage(recoveryStage, func() { w.recoverCluster(p.size) })
	})
}

// The stages that follow the random faults.
const (
	restoreStage  = "restore"
	rollbackStage = "rollback"
	recoveryStage = "recovery"
)

// runStage runs a stage, unless -skip-stages names it.
func (w *world) runStage(name string, run func()) {
	if slices.Contains(strings.Split(*skipFlag, ","), name) {
		return
	}
	w.stage = name
	w.tracef("stage %s begins", name)
	run()
}

// simulate runs a scenario in a new simulation for the seed, and prints the result lines that
// runSeed parses.
func simulate(t *testing.T, scenario func(*world)) {
	t.Helper()
	cryptotest.SetGlobalRandom(t, *seedFlag)
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, *seedFlag)
		defer func() {
			w.close()
			if t.Failed() || *tellFlag {
				t.Log("\n" + strings.Join(w.trace.lines, "\n"))
			}
			t.Logf("result: virtual=%v trace=%x", time.Since(w.began).Round(time.Millisecond), w.trace.hash.Sum(nil)[:8])
			for _, name := range sortedKeys(w.log.seen) {
				t.Log("took part: ", name)
			}
		}()
		scenario(w)
	})
}

// seedResult is the parsed output of the process that ran a seed.
type seedResult struct {
	virtual, cpuTime time.Duration
	trace            string
	// committed command types, replicated item kinds, observer decisions and stages
	covered map[string]bool
	failed  bool
	text    string
}

var printedResult = regexp.MustCompile(`result: virtual=(\S+) trace=(\S+)`)

// runSeed runs a seed in a new process, because whatever an earlier seed left in memory would
// change its execution.
func runSeed(t *testing.T, test string, seed uint64) (o seedResult) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+test+"$", "-test.v", "-test.timeout=1m", "-seed="+strconv.FormatUint(seed, 10))
	cmd.Args = append(cmd.Args, "-skip-stages="+*skipFlag)
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=off", "GOMEMLIMIT=2GiB", "GODEBUG=memprofilerate=0")
	var text bytes.Buffer
	cmd.Stdout, cmd.Stderr = &text, &text
	o.failed = cmd.Run() != nil
	o.text, o.covered = text.String(), map[string]bool{}
	if cmd.ProcessState != nil {
		o.cpuTime = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	found := printedResult.FindStringSubmatch(o.text)
	if found == nil {
		o.failed = true
		return o
	}
	o.virtual, _ = time.ParseDuration(found[1])
	o.trace = found[2]
	for line := range strings.Lines(o.text) {
		if _, name, ok := strings.Cut(line, "took part: "); ok {
			o.covered[strings.TrimSpace(name)] = true
		}
	}
	return o
}

// TestSimulation runs many seeds. See the package comment.
func TestSimulation(t *testing.T) {
	seeds := *seedsFlag
	if seeds == 0 {
		t.Skip("no -seeds: see make simulation")
	}
	var mu sync.Mutex
	var virtual, cpuTime time.Duration
	covered := map[string]bool{}
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	var work sync.WaitGroup
	for i := range uint64(seeds) {
		seed := *firstFlag + i
		slots <- struct{}{}
		if t.Failed() && flag.Lookup("test.failfast").Value.String() == "true" {
			break
		}
		work.Go(func() {
			defer func() { <-slots }()
			o := runSeed(t, "TestSeed", seed)
			mu.Lock()
			defer mu.Unlock()
			virtual, cpuTime = virtual+o.virtual, cpuTime+o.cpuTime
			maps.Copy(covered, o.covered)
			if o.failed {
				t.Errorf("seed %d fails: run TestSeed with -seed %d\n%s", seed, seed, summary(o.text))
			}
		})
	}
	work.Wait()
	if seeds >= coverageSeedsMin && !t.Failed() {
		for _, part := range wantedCoverage() {
			if !covered[part] {
				t.Errorf("no seed covers %s: add a client action that causes it", part)
			}
		}
	}
	t.Logf("%d seeds, %v of virtual time, %.0f times as fast as real time on one processor", seeds, virtual, virtual.Seconds()/cpuTime.Seconds())
}

// Running a seed twice produces the same trace.
func TestRepeats(t *testing.T) {
	for i := range uint64(*seedsFlag) {
		if seed := *firstFlag + i; seed%40 == 0 {
			if one, other := runSeed(t, "TestSeed", seed), runSeed(t, "TestSeed", seed); one.trace != other.trace {
				t.Errorf("seed %d produced the different traces %s and %s: something depends on the clock, or on the order of a map whose keys are pointers",
					seed, one.trace, other.trace)
			}
		}
	}
}

// coverageSeedsMin is the number of seeds that must suffice to cover everything in wantedCoverage.
const coverageSeedsMin = 40

// wantedCoverage lists what the seeds must exercise together: every Raft command, every observer
// decision, every stage, and every kind of item that replicas send each other.
func wantedCoverage() []string {
	list := append(cluster.CommandTypes(), wantedDecisions()...)
	list = append(list, restoreStage, rollbackStage, recoveryStage)
	for k := bundle.Documents; bundle.AllKinds&bundle.KindsOf(k) != 0; k++ {
		if bundle.Replicated&bundle.KindsOf(k) != 0 {
			list = append(list, kindName(k))
		}
	}
	return list
}

// summarizeFailure returns the errors of a failed seed, and the end of its output.
func summary(text string) string {
	errs, trace, ok := strings.Cut(text, " a starts\n")
	if !ok {
		return tail(text)
	}
	return errs[:min(len(errs), 4000)] + "\n...\n" + tail(trace)
}

// tail returns the end of a long text. For a seed that hangs, it returns the goroutines that keep
// virtual time from advancing.
func tail(text string) string {
	if found := blockedGoroutine.FindAllString(text, -1); found != nil {
		text = strings.Join(found, "\n") + "\nVirtual time cannot advance while these goroutines run, or wait for a mutex whose holder waits for time to pass."
	}
	return text[max(0, len(text)-6000):]
}

var blockedGoroutine = regexp.MustCompile(`(?m)^goroutine \d+ \[[^(\n]*synctest bubble \d+\]:\n(?:.+\n)+`)
