package simulation_test

import (
	"errors"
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
	seedFlag       = flag.Uint64("seed", 0, "run only this seed, in this process")
	seedsFlag      = flag.Int("seeds", 0, "how many seeds to run")
	firstSeedFlag  = flag.Uint64("first", 1, "the first seed to run")
	printTraceFlag = flag.Bool("tell", false, "with -seed, print the full trace")
	strictFlag     = flag.Bool("strict", false, "use strict consistency in every seed, not only in every third")
	skipStagesFlag = flag.String("skip-stages", "", "comma-separated stages to skip: restore, rollback, recovery")
)

// TestSeed runs one seed in this process:
//
//	go test ./test/simulation -run TestSeed -v -args -seed 7 -tell
//
// To repeat a failure exactly, run bin/simulation.test with the environment that runSeed sets.
func TestSeed(t *testing.T) {
	if *seedFlag == 0 {
		t.Skip("no -seed")
	}
	simulate(t, func(sim *simulation) {
		p := newPlan(sim.seed)
		if sim.consistency = newConsistency(sim.seed); sim.consistency.usesStrict() {
			p.addStrictEvents(sim.seed, sim.consistency)
			sim.tracef("%+v", sim.consistency)
		}
		sim.tracef("%v", p)
		sim.skews = p.skews
		sim.formCluster(p.size)
		sim.addNode().start() // the spare node, which may join later
		sim.createSharedDocuments()
		sim.startJobs(p.size)
		workers := sim.subscribe()
		defer workers.stop()
		sim.runPlan(p)
		sim.heal()
		sim.checkGroups()
		sim.checkStrictService(sim.replicaNodes(p.size)...)
		sim.checkCluster(p.size)
		sim.checkSubscription(workers, p.size)

		sim.runStage(restoreStage, func() { sim.restoreLedger(p.size) })
		sim.runStage(rollbackStage, func() { sim.rollBack(p.size, workers) })
		workers.stop()
		sim.runStage(recoveryStage, func() { sim.recoverCluster(p.size) })
	})
}

// The stages that follow the random faults.
const (
	restoreStage  = "restore"
	rollbackStage = "rollback"
	recoveryStage = "recovery"
)

// runStage runs a stage, unless -skip-stages names it.
func (sim *simulation) runStage(name string, run func()) {
	if slices.Contains(strings.Split(*skipStagesFlag, ","), name) {
		return
	}
	sim.stage = name
	sim.tracef("stage %s begins", name)
	run()
}

// simulate runs a scenario in a new simulation for the seed, and prints the result lines that
// runSeed parses.
func simulate(t *testing.T, scenario func(*simulation)) {
	t.Helper()
	cryptotest.SetGlobalRandom(t, *seedFlag)
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, *seedFlag)
		defer func() {
			sim.close()
			if t.Failed() || *printTraceFlag {
				t.Log("\n" + strings.Join(sim.trace.lines, "\n"))
			}
			t.Logf("result: virtual=%v trace=%x", time.Since(sim.startedAt).Round(time.Millisecond), sim.trace.hash.Sum(nil)[:8])
			for _, name := range sortedKeys(sim.log.coverage) {
				t.Log("exercised: ", name)
			}
		}()
		scenario(sim)
	})
}

// seedResult is the parsed output of the process that ran a seed.
type seedResult struct {
	virtualTime, cpuTime time.Duration
	traceHash            string
	// covered holds the parts of wantedCoverage that the seed has exercised.
	covered map[string]bool
	failed  bool
	output  string
}

var printedResult = regexp.MustCompile(`result: virtual=(\S+) trace=(\S+)`)

// runSeed runs the named test for a seed in a new process, because whatever an earlier seed left in
// memory would change its execution. To be deterministic, the process uses one CPU, and collects no
// garbage below its memory limit.
func runSeed(t *testing.T, test string, seed uint64) (result seedResult) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+test+"$", "-test.v", "-test.timeout=1m", "-seed="+strconv.FormatUint(seed, 10))
	cmd.Args = append(cmd.Args, "-skip-stages="+*skipStagesFlag, "-strict="+strconv.FormatBool(*strictFlag))
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=off", "GOMEMLIMIT=2GiB", "GODEBUG=memprofilerate=0")
	output, err := runWithOutputFile(cmd)
	result.failed = err != nil
	result.output, result.covered = output, map[string]bool{}
	if cmd.ProcessState != nil {
		result.cpuTime = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	match := printedResult.FindStringSubmatch(result.output)
	if match == nil {
		result.failed = true
		return result
	}
	result.virtualTime, _ = time.ParseDuration(match[1])
	result.traceHash = match[2]
	for line := range strings.Lines(result.output) {
		if _, name, ok := strings.Cut(line, "exercised: "); ok {
			result.covered[strings.TrimSpace(name)] = true
		}
	}
	return result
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
	var wg sync.WaitGroup
	uncovered := func() []string {
		if seeds < coverageSeedsMin || t.Failed() {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		return slices.DeleteFunc(wantedCoverage(), func(part string) bool { return covered[part] })
	}
	// A rare command can be missing by chance, so further seeds run until everything is covered.
	started := 0
	for ; started < seeds || started < seeds+2*coverageSeedsMin && len(uncovered()) > 0; started++ {
		seed := *firstSeedFlag + uint64(started)
		slots <- struct{}{}
		if t.Failed() && flag.Lookup("test.failfast").Value.String() == "true" {
			break
		}
		wg.Go(func() {
			defer func() { <-slots }()
			result := runSeed(t, "TestSeed", seed)
			mu.Lock()
			defer mu.Unlock()
			virtual, cpuTime = virtual+result.virtualTime, cpuTime+result.cpuTime
			maps.Copy(covered, result.covered)
			if result.failed {
				t.Errorf("seed %d fails: repeat it with make simulation FIRST=%d SEEDS=1\n%s", seed, seed, summarizeFailure(result.output))
			}
		})
	}
	wg.Wait()
	for _, part := range uncovered() {
		t.Errorf("no seed covers %s: add a client action that causes it", part)
	}
	t.Logf("%d seeds, %v of virtual time, %.0f times as fast as real time on one processor", started, virtual, virtual.Seconds()/cpuTime.Seconds())
}

// Running a seed twice produces the same trace. The test checks every 40th seed.
func TestRepeats(t *testing.T) {
	for i := range uint64(*seedsFlag) {
		if seed := *firstSeedFlag + i; seed%40 == 0 {
			if first, second := runSeed(t, "TestSeed", seed), runSeed(t, "TestSeed", seed); first.traceHash != second.traceHash {
				t.Errorf("seed %d produced the different traces %s and %s: something depends on the clock, or on the order of a map whose keys are pointers",
					seed, first.traceHash, second.traceHash)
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
	for k := bundle.Documents; bundle.AllKinds&bundle.NewKinds(k) != 0; k++ {
		if bundle.ReplicatedKinds&bundle.NewKinds(k) != 0 {
			list = append(list, kindCoverageName(k))
		}
	}
	return list
}

// summarizeFailure returns the errors of a failed seed, and the end of its trace. The errors
// precede the trace, whose start is recognized by the line "a starts" for the first node.
func summarizeFailure(text string) string {
	errs, trace, ok := strings.Cut(text, " a starts\n")
	if !ok {
		return excerptOutput(text)
	}
	return errs[:min(len(errs), 4000)] + "\n...\n" + excerptOutput(trace)
}

// excerptOutput returns the last 6000 bytes of a seed's output. If the seed hung, so that the
// output has a goroutine dump, it returns instead the stacks of the goroutines that keep virtual
// time from advancing.
func excerptOutput(text string) string {
	if match := blockedGoroutine.FindAllString(text, -1); match != nil {
		text = strings.Join(match, "\n") + "\nVirtual time cannot advance while these goroutines run, or wait for a mutex whose holder waits for time to pass."
	}
	return text[max(0, len(text)-6000):]
}

// blockedGoroutine matches the stack of a goroutine in a synctest bubble that is not marked as
// "(durable)", and so keeps virtual time from advancing.
var blockedGoroutine = regexp.MustCompile(`(?m)^goroutine \d+ \[[^(\n]*synctest bubble \d+\]:\n(?:.+\n)+`)

// runWithOutputFile is like cmd.CombinedOutput, but needs no goroutine that drains a pipe. In the
// repeatable runtime, waiting for a process occupies a processor, so that goroutine might never run.
func runWithOutputFile(cmd *exec.Cmd) (string, error) {
	file, err := os.CreateTemp("", "seed-*.log")
	if err != nil {
		return err.Error(), err
	}
	defer os.Remove(file.Name())
	cmd.Stdout = file
	cmd.Stderr = file
	runErr := cmd.Run()
	output, err := os.ReadFile(file.Name())
	return string(output), errors.Join(runErr, err, file.Close())
}
