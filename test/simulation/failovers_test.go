package simulation_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

var failoversFlag = flag.Int("failovers", 0, "how often TestFailovers loses the owner of a subscription")

const (
	failoversPerSeed = 20
	// gapMax is the longest allowed time from the loss of the owner to the next batch.
	gapMax = time.Second
	// splitVoteMax is the time that each split vote (an election without a winner) may add to
	// gapMax, if the owner was the leader: two election timeouts.
	splitVoteMax = 600 * time.Millisecond
	// joinGracePeriod is how long the observer tolerates an unresponsive new node. The scenarios
	// wait this long before the first failure, so that it is detected without that delay.
	joinGracePeriod = 6 * time.Second
)

// TestFailoverSeed runs one seed of TestFailovers in this process:
//
//	go test ./test/simulation -run TestFailoverSeed -v -args -seed 7 -tell
func TestFailoverSeed(t *testing.T) {
	if *seedFlag == 0 {
		t.Skip("no -seed")
	}
	simulate(t, func(sim *simulation) {
		sim.defaultObserver = true
		sim.formCluster(3)
		sim.createSubscription("from Orders")
		sleep(joinGracePeriod)
		sim.network.SetFaults(clustertest.Faults{DelayMax: time.Duration(1+sim.rand.IntN(5)) * time.Millisecond}, rand.New(rand.NewPCG(sim.seed, 4)))
		c := sim.consume(checkedSubscription, 1+2*int(sim.seed%2), 25*time.Millisecond, true)
		defer c.stop()
		for range failoversPerSeed {
			sim.t.Logf("gap: %v", sim.failSubscriptionOwner(c))
		}
		sim.waitUntil("all replicas have converged", convergeTimeout, func() string { return sim.describeDivergence(3) })
		sim.waitUntil("the workers have all documents", convergeTimeout, func() string { return c.describeMissed(sim.nodes[0].current(), "Orders") })
		c.stop()
		sim.t.Logf("delivered: %d %d", c.deliveries, c.repeats)
	})
}

// writeOrders puts, overwrites and deletes documents of the collection Orders on random nodes,
// until ctx is done. About half of the writes use a new ID, and the others one of the 20 most
// recent IDs.
func (sim *simulation) writeOrders(ctx context.Context) {
	r := rand.New(rand.NewPCG(sim.seed, uint64(sim.orderWrites)<<8|8))
	for ; ctx.Err() == nil; sim.orderWrites++ {
		sleep(time.Duration(r.IntN(60)) * time.Millisecond)
		c := &client{sim: sim, proc: sim.nodes[r.IntN(len(sim.nodes))].current(), ctx: ctx}
		if c.db = c.proc.db(ctx); c.db == nil {
			continue
		}
		id := fmt.Sprint("orders/", 20+sim.orderWrites-r.IntN(2)*r.IntN(20))
		var cmd database.Command = &database.Put{In: docstore.Put{ID: id, Data: c.parseDoc(`{"v":%d,"@metadata":{"@collection":"Orders"}}`, sim.orderWrites)}}
		if r.IntN(10) == 0 {
			cmd = &database.Delete{ID: id}
		}
		_ = c.runCommand(cmd) // the final checks compare whatever was written
	}
}

// awaitBatch waits for a batch, and returns the process that sent it.
func (c *consumer) awaitBatch() *process {
	c.mu.Lock()
	arrived := c.arrived
	c.mu.Unlock()
	select {
	case <-arrived:
	case <-time.After(convergeTimeout):
		c.sim.t.Fatalf("no batch arrived within %v", convergeTimeout)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastSender
}

// failSubscriptionOwner cuts the power or the network of the subscription's owner at a random time,
// while clients write orders. It returns the gap: the time until another node has sent a batch.
// Before it returns, it restarts or reconnects the node, and waits until the cluster is healthy.
//
// It fails the test if the gap exceeds gapMax, plus splitVoteMax for each split vote. A successful
// election raises the Raft term by one, so each further rise of the term counts as a split vote.
func (sim *simulation) failSubscriptionOwner(c *consumer) time.Duration {
	writeCtx, stop := context.WithCancel(sim.t.Context())
	defer sim.clients.Wait()
	defer stop()
	sim.clients.Go(func() { sim.writeOrders(writeCtx) })
	sleep(time.Duration(sim.rand.IntN(300)) * time.Millisecond)
	owner := c.awaitBatch()
	sleep(time.Duration(sim.rand.IntN(30_000)) * time.Microsecond)
	n, partitioned, lostAt, term := owner.node, sim.rand.IntN(3) == 0, time.Now(), owner.Cluster().Leadership().Term
	sim.tracef("the owner %s is lost; the leader is %s", n.address, owner.Cluster().Leadership().Leader)
	if partitioned {
		sim.network.Cut(n.address)
	} else {
		n.kill(memfs.CrashModes()[sim.rand.IntN(len(memfs.CrashModes()))], sim.rand.Uint64())
	}
	sender := owner
	for sender == owner {
		sender = c.awaitBatch()
	}
	gap, splitVotes := time.Since(lostAt), max(sender.Cluster().Leadership().Term-term, 1)-1
	if gap > gapMax+time.Duration(splitVotes)*splitVoteMax {
		sim.t.Errorf("after the owner was lost at %v, the next batch took %v, want at most gapMax plus splitVoteMax for each split vote", lostAt.Sub(sim.startedAt), gap)
	}
	if partitioned {
		sim.network.Heal(n.address)
	} else {
		n.start()
	}
	// the subscription may move back meanwhile
	sleep(time.Duration(sim.rand.IntN(2)*sim.rand.IntN(800)) * time.Millisecond)
	stop()
	sim.waitUntil("the node is back", regroupTimeout, sim.describeUnhealthy)
	return gap
}

// describeUnhealthy describes why it is not yet safe to fail another node, or returns "". All nodes
// must report a leader and a complete database group, and a probe document that it writes on each
// node must reach the others.
func (sim *simulation) describeUnhealthy() string {
	for _, n := range sim.nodes {
		proc := n.current()
		view := proc.Cluster().State()
		d, _ := view.Database(dbName)
		if slices.ContainsFunc(view.Nodes, func(n state.Node) bool { return n.IsAway() }) ||
			len(d.Topology.Members) < len(sim.nodes) || proc.Cluster().Leadership().Leader == "" {
			return n.address + " reports a missing member or no leader"
		}
	}
	for _, n := range sim.nodes { // probe with writes, because a connection that was cut may look alive for seconds
		ctx, cancel := context.WithTimeout(sim.t.Context(), regroupTimeout)
		defer cancel()
		c := &client{sim: sim, proc: n.current(), ctx: ctx, db: n.current().db(ctx)}
		err := c.runCommand(&database.Put{In: docstore.Put{ID: "probes/" + n.address, Data: c.parseDoc(`{"v":%d}`, sim.orderWrites)}})
		if err == nil {
			_, err = c.proc.Membership().AwaitMembers(ctx, dbName, changevector.Entry{}, len(sim.nodes)-1)
		}
		if err != nil {
			return fmt.Sprintf("a write on %s does not reach the others: %v", n.address, err)
		}
	}
	return ""
}

var (
	// printedGap matches the line that TestFailoverSeed logs for each failover.
	printedGap = regexp.MustCompile(`gap: (\S+)`)
	// printedDelivered matches the line with a seed's numbers of all deliveries and of repeated
	// ones.
	printedDelivered = regexp.MustCompile(`delivered: (\d+) (\d+)`)
)

// The owner of a subscription is lost repeatedly under load. The subscription's one or three
// workers must miss nothing, must receive the versions of each document in order, and must not
// receive a version again once the server has confirmed its acknowledgment (see consumer). The next
// batch must arrive within gapMax, unless an election has to be repeated.
func TestFailovers(t *testing.T) {
	if *failoversFlag == 0 {
		t.Skip("no -failovers: see make subscription-failovers")
	}
	var mu sync.Mutex
	var gaps []time.Duration
	var items, repeats int
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	var wg sync.WaitGroup
	for i := range uint64((*failoversFlag + failoversPerSeed - 1) / failoversPerSeed) {
		seed := *firstSeedFlag + i
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			result := runSeed(t, "TestFailoverSeed", seed)
			mu.Lock()
			defer mu.Unlock()
			for _, match := range printedGap.FindAllStringSubmatch(result.output, -1) {
				gap, _ := time.ParseDuration(match[1])
				gaps = append(gaps, gap)
			}
			if match := printedDelivered.FindStringSubmatch(result.output); match != nil {
				n, _ := strconv.Atoi(match[1])
				repeated, _ := strconv.Atoi(match[2])
				items, repeats = items+n, repeats+repeated
			}
			if result.failed {
				t.Errorf("seed %d fails: run TestFailoverSeed with -seed %d\n%s", seed, seed, extractErrors(result.output))
			}
		})
	}
	wg.Wait()
	if slices.Sort(gaps); len(gaps) > 0 {
		percentile := func(share float64) time.Duration {
			return gaps[int(share*float64(len(gaps)-1))].Round(time.Millisecond)
		}
		numInTime, _ := slices.BinarySearch(gaps, gapMax+1)
		t.Logf("%d failovers: the next batch after %v (p50), %v (p99), %v (worst), %d times after more than %v",
			len(gaps), percentile(0.5), percentile(0.99), percentile(1), len(gaps)-numInTime, gapMax)
		t.Logf("%d documents delivered, %d of them redeliveries of unconfirmed versions", items, repeats)
	}
}

// extractErrors returns what a seed printed before its trace, without the logged gaps. It finds the
// trace by the line that reports the first start of node a.
func extractErrors(text string) string {
	text = regexp.MustCompile(`(?m)^.*gap: .*\n`).ReplaceAllString(text, "")
	text, _, _ = strings.Cut(text, " a starts\n")
	return excerptOutput(text)
}
