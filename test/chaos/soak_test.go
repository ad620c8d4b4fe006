//go:build operations && linux

package chaos_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/netns"
	"github.com/rookerydb/rookery/test/nodes"
)

var rateFlag = flag.Int("rate", 60, "writes per second in TestSoak; it adds a query and a read for every five")

const (
	// roundDuration is the minimum time of load and faults between two checks.
	roundDuration = 20 * time.Second
	// survivor is the node that is not killed until the end, because a restart would hide its leaks.
	survivor = 0
	// etlDB is the destination of the ETL task. Its only replica is on the survivor.
	etlDB = "copy"
	// orderQuery creates and uses an auto-index.
	orderQuery = "from Orders where startsWith(Written, $prefix)"
)

// soak is the state of TestSoak.
type soak struct {
	t          *testing.T
	cluster    *nodes.Cluster
	network    *netns.Network
	random     *rand.Rand
	backupDir  string
	writers    []*writer
	deliveries *deliveryLog

	verified int // acknowledged documents that were found everywhere
	kills    int
	queries  atomic.Int64 // successful ones
}

// TestSoak runs rounds of load and faults. After each round it checks every acknowledged write,
// and then deletes the documents. The amount of data is therefore constant, and any resource that
// keeps growing is a leak.
func TestSoak(t *testing.T) {
	if *minutesFlag <= 0 || *rateFlag < 10 || *rateFlag > 100_000 {
		t.Fatal("-minutes must be positive, and -rate from 10 to 100000")
	}
	faults := selectFaults(t)
	s := startSoak(t)
	s.startTasks()

	var history []usage
	for start := time.Now(); time.Since(start).Minutes() < *minutesFlag; {
		s.deleteDocuments()
		s.runRound(faults)
		s.plant(len(history))
		s.checkRound()
		history = append(history, s.measure())
		t.Logf("%v: %d documents verified, %d queries, %d kills; %v", time.Since(start).Round(time.Second),
			s.verified, s.queries.Load(), s.kills, history[len(history)-1])
	}
	checkGrowth(t, history)
	if s.verified == 0 || s.queries.Load() == 0 {
		t.Error("the run proves nothing: no write or no query succeeded")
	}
	logDecisions(t, s.cluster)
	s.checkBackup()

	t.Log("kill all nodes")
	s.kill(0, 0, 1, 2)
	checkDatabase(t, s.cluster, nodes.Database, s.writers)
}

// startInNamespaces starts a cluster, or skips the test if it was given no binary.
func startInNamespaces(t *testing.T, options nodes.Options) (*nodes.Cluster, *netns.Network) {
	t.Helper()
	if *binaryFlag == "" {
		t.Skip("no -binary: see make soak and make links")
	}
	options.Binary = *binaryFlag
	return nodes.StartInNamespaces(t, options)
}

func startSoak(t *testing.T) *soak {
	t.Helper()
	seed := cmp.Or(*seedFlag, 1+rand.Uint64N(1e9))
	t.Logf("SEED=%d repeats the faults", seed)
	preparePlanted(t)
	s := &soak{
		t:          t,
		random:     rand.New(rand.NewPCG(seed, 0)),
		backupDir:  t.TempDir(),
		deliveries: &deliveryLog{delivered: map[string]bool{}},
	}
	s.cluster, s.network = startInNamespaces(t, nodes.Options{
		LogDir:   logDir(t, seed),
		Settings: append([]string{"--Tombstones.CleanupIntervalInMin=1", "--Etl.MaxFallbackTimeInSec=5"}, shortTimeouts...),
	})
	for node := range nodes.Count {
		s.writers = append(s.writers, &writer{
			cluster:   s.cluster,
			db:        nodes.Database,
			node:      node,
			interval:  nodes.Count * time.Second / time.Duration(*rateFlag),
			documents: map[string]outcome{},
		})
	}
	return s
}

// startTasks starts expiration, ETL, backups with retention, and a subscription with a worker.
func (s *soak) startTasks() {
	s.mustDo("PUT /admin/databases?raft-request-id=copy&name="+etlDB, nodes.Object{
		"DatabaseName": etlDB, "Topology": nodes.Object{"Members": []string{nodes.Tag(survivor)}},
	})
	s.mustDo("POST admin/expiration/config", nodes.Object{"Disabled": false, "DeleteFrequencyInSec": 1})
	s.mustDo("PUT docs?id="+countersID, nodes.Object{})
	db := s.url(nodes.Database)
	s.run("connection-string", "put", db, "copy", "--rookery", s.url(etlDB))
	s.run("etl", "put", db, "copy", "--to", "copy", "--collection", "Orders")
	s.run("backup", "schedule", db, "regular", s.backupDir, "--full", "* * * * *", "--keep", "2m")
	s.run("subscription", "create", db, "orders", "from Orders")

	ctx := s.t.Context()
	store, err := client.Open(ctx, client.Config{URLs: s.cluster.PublicURLs(), Database: nodes.Database})
	must(s.t, err)
	var worker sync.WaitGroup
	worker.Go(func() {
		defer store.Close(context.WithoutCancel(ctx))
		options := client.WorkerOptions{Strategy: client.WaitForFree}
		if err := client.Consume(ctx, store, "orders", options, s.deliveries.recordBatch); ctx.Err() == nil {
			s.t.Errorf("the worker has ended: %v", err)
		}
	})
	s.t.Cleanup(worker.Wait)
}

// runRound loads all nodes while it injects one fault after another.
func (s *soak) runRound(faults []soakFault) {
	ctx, cancel := context.WithCancel(s.t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	for _, w := range s.writers {
		clients.Go(func() { w.run(ctx) })
		clients.Go(func() { s.read(ctx, w.node, 5*w.interval) })
	}
	for start := time.Now(); time.Since(start) < roundDuration; {
		s.inject(faults[s.random.IntN(len(faults))])
		<-time.After(s.randomDuration(3 * time.Second))
	}
}

// read sends a query and a read to a node at each interval, until ctx is done.
func (s *soak) read(ctx context.Context, node int, interval time.Duration) {
	for ticks := time.Tick(interval); ctx.Err() == nil; <-ticks {
		prefix := fmt.Sprintf("%s/%d", nodes.Tag(rand.IntN(nodes.Count)), rand.IntN(10))
		query := nodes.Object{"Query": orderQuery + " limit 10", "QueryParameters": nodes.Object{"prefix": prefix}}
		if s.cluster.Do(ctx, node, "POST queries", query, nil) == nil {
			s.queries.Add(1)
		}
		_, _ = s.cluster.Load(ctx, node, countersID) // a fault may fail it
	}
}

// deleteDocuments deletes the documents of the previous round, and forgets them.
func (s *soak) deleteDocuments() {
	for _, w := range s.writers {
		var deletes []nodes.Object
		for id := range w.documents {
			deletes = append(deletes, nodes.Object{"Type": "DELETE", "Id": id})
		}
		if len(deletes) > 0 {
			s.mustDo("POST bulk_docs", nodes.Batch(deletes...))
		}
		clear(w.documents)
	}
	s.deliveries.mu.Lock()
	defer s.deliveries.mu.Unlock()
	clear(s.deliveries.delivered)
	s.deliveries.arrivals = nil
}

func (s *soak) url(db string) string { return s.cluster.PublicURLs()[survivor] + "/" + db }

// mustDo repeats a request to the survivor until it succeeds.
func (s *soak) mustDo(request string, body any) {
	s.t.Helper()
	s.cluster.WaitUntil(request, func() error { return s.cluster.Do(s.t.Context(), survivor, request, body, nil) })
}

// run runs a rookery command that must succeed.
func (s *soak) run(args ...string) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*time.Minute)
	defer cancel()
	if out, err := exec.CommandContext(ctx, *binaryFlag, args...).CombinedOutput(); err != nil {
		s.t.Fatalf("rookery %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
