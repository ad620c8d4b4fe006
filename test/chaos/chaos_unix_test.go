//go:build unix

package chaos_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/test/nodes"
)

var (
	binaryFlag  = flag.String("binary", "", "path of the rookery binary to run")
	minutesFlag = flag.Float64("minutes", 1, "for how long faults happen; fractions are allowed")
	seedFlag    = flag.Uint64("seed", 0, "seed that determines the faults; 0 picks a random seed")
	outFlag     = flag.String("out", "", "folder for the logs of a failed run")
)

// movingDB is a database on two of the three nodes, so that its replicas can be replaced.
// nodes.Database is on all three.
const movingDB = "moving"

var databases = []string{nodes.Database, movingDB}

// shortTimeouts makes the observer replace a replica within a fault that lasts longFault.
var shortTimeouts = []string{
	"--Cluster.ReceiveFromWorkerTimeoutInMs=3000", "--Cluster.StatsStabilizationTimeInSec=1", "--Cluster.TimeBeforeRotatingPreferredNodeInSec=1",
	"--Cluster.TimeBeforeMovingToRehabInSec=3", "--Cluster.TimeBeforeAddingReplicaInSec=4",
}

// longFault is the minimum duration of every third fault. Every fault also lasts a random time of
// up to 4 s, so the short faults end in the middle of an election or a demotion.
const longFault = 6 * time.Second

// clockLayout formats the time of a fault, so that it can be found in the nodes' logs.
const clockLayout = "15:04:05.000"

// TestChaos injects random faults while every node receives writes to both databases. It then
// checks that the replicas are equal, that no acknowledged write is lost, and that each task has
// one owner.
func TestChaos(t *testing.T) {
	if *binaryFlag == "" {
		t.Skip("no -binary: see make chaos")
	}
	seed := cmp.Or(*seedFlag, 1+rand.Uint64N(1e9))
	t.Logf("seed %d; repeat the faults with: make chaos SEED=%d MINUTES=%v", seed, seed, *minutesFlag)
	c := nodes.Start(t, nodes.Options{Binary: *binaryFlag, LogDir: logDir(t, seed), Settings: shortTimeouts})
	prepareDatabases(t, c)

	ctx, cancel := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	stop := func() { cancel(); writing.Wait() }
	defer stop()
	writers := map[string][]*writer{}
	for _, db := range databases {
		for node := range nodes.Count {
			w := &writer{cluster: c, db: db, node: node, interval: writeInterval, documents: map[string]outcome{}}
			writers[db] = append(writers[db], w)
			writing.Go(func() { w.run(ctx) })
		}
	}
	forceReplacement(t, c)
	injectFaults(t, c, rand.New(rand.NewPCG(seed, 0)), time.Duration(*minutesFlag*float64(time.Minute)))
	stop()

	for _, db := range databases {
		checkDatabase(t, c, db, writers[db])
	}
	c.WaitUntil("each task has exactly one owner", func() error { return checkOwners(t.Context(), c) })
	logDecisions(t, c)
}

// logDir creates a directory for the logs of the nodes. It is kept only if the test fails.
func logDir(t *testing.T, seed uint64) string {
	t.Helper()
	dir := filepath.Join(cmp.Or(*outFlag, t.ArtifactDir()), fmt.Sprint("seed-", seed))
	if err := os.MkdirAll(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the logs of the nodes are in %s", dir)
		} else {
			os.RemoveAll(dir)
		}
	})
	return dir
}

// prepareDatabases creates movingDB on nodes A and B, and allows the observer to replace its
// replicas. It gives both databases an expiration task, and the document countersID, whose counters
// the writers increment.
func prepareDatabases(t *testing.T, c *nodes.Cluster) {
	t.Helper()
	mustDo := func(request string, body any) {
		t.Helper()
		c.WaitUntil(request, func() error { return c.Do(t.Context(), 0, request, body, nil) })
	}
	mustDo("PUT /admin/databases?raft-request-id=moving&name="+movingDB, nodes.Object{
		"DatabaseName": movingDB, "Topology": nodes.Object{"Members": []string{"A", "B"}},
	})
	mustDo("POST /admin/databases/dynamic-node-distribution?enabled=true&name="+movingDB, nil)
	for _, db := range databases {
		mustDo("POST /databases/"+db+"/admin/expiration/config", nodes.Object{"Disabled": false, "DeleteFrequencyInSec": 1})
		mustDo("PUT /databases/"+db+"/docs?id="+countersID, nodes.Object{})
	}
}

// forceReplacement isolates node A until node C has replaced it in the group of movingDB. This way,
// even the shortest run replaces a replica with unreplicated writes.
func forceReplacement(t *testing.T, c *nodes.Cluster) {
	t.Helper()
	t.Logf("%s isolate A until C has replaced it", time.Now().Format(clockLayout))
	c.WaitUntil("B has the document that holds the counters", func() error { return c.Do(t.Context(), 1, "GET /databases/"+movingDB+"/docs?id="+countersID, nil, nil) })
	c.Cut(nodes.Between(0, nodes.Any, nodes.Everything)...)
	defer c.Heal()
	c.WaitUntil("C has replaced A", func() error {
		members, err := membersIfGroupIsComplete(t.Context(), c, 1, movingDB)
		if err == nil && slices.Contains(members, "A") {
			err = fmt.Errorf("the members are %v, want them without A", members)
		}
		return err
	})
}

// injectFaults injects one fault after another for the given duration, often before the cluster has
// recovered from the previous fault. All faults have ended when it returns.
//
// A third of the faults end by breaking all connections, so that bytes held back by a partition are
// lost rather than delivered late.
func injectFaults(t *testing.T, c *nodes.Cluster, random *rand.Rand, total time.Duration) {
	t.Helper()
	for n, start := 0, time.Now(); time.Since(start) < total; n++ {
		<-time.After(time.Duration(random.IntN(3000)) * time.Millisecond)
		duration, breaksConnections := time.Duration(200+random.IntN(3800))*time.Millisecond, random.IntN(3) == 0
		if n%3 == 0 {
			duration += longFault
		}
		description, endFault := c.Inject(nodes.Faults[random.IntN(len(nodes.Faults))], random)
		if breaksConnections {
			description += ", then break all connections,"
		}
		t.Logf("%s %s for %v", time.Now().Format(clockLayout), description, duration)
		if <-time.After(duration); breaksConnections {
			c.Break(nodes.Everything)
		}
		endFault()
	}
}

// logDecisions logs how many decisions of each kind the observer made.
func logDecisions(t *testing.T, c *nodes.Cluster) {
	t.Helper()
	var log struct{ ObserverLog []struct{ Action string } }
	if err := c.Do(t.Context(), 0, "GET /admin/cluster/observer/decisions", nil, &log); err != nil {
		t.Fatal(err)
	}
	counts := map[string]int{}
	for _, d := range log.ObserverLog {
		counts[d.Action]++
	}
	t.Logf("the last %d decisions of the observer: %v", len(log.ObserverLog), counts)
}
