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
	// splitVoteMax is the time that each election without a winner may add, if the owner was the
	// leader: two election timeouts.
	splitVoteMax = 600 * time.Millisecond
	// joinGracePeriod is how long the observer tolerates an unresponsive new node.
	joinGracePeriod = 6 * time.Second
)

// TestFailoverSeed runs one seed of TestFailovers in this process:
//
//	go test ./test/simulation -run TestFailoverSeed -v -args -seed 7 -tell
func TestFailoverSeed(t *testing.T) {
	if *seedFlag == 0 {
		t.Skip("no -seed")
	}
	simulate(t, func(w *world) {
		w.defaultObserver = true
		w.formCluster(3)
		w.createSubscription("from Orders")
		pause(joinGracePeriod)
		w.network.SetFaults(clustertest.Faults{DelayMax: time.Duration(1+w.rand.IntN(5)) * time.Millisecond}, rand.New(rand.NewPCG(w.seed, 4)))
		c := w.consume(checkedSubscription, 1+2*int(w.seed%2), 25*time.Millisecond, true)
		defer c.stop()
		for range failoversPerSeed {
			w.t.Logf("gap: %v", w.failOver(c))
		}
		w.waitUntil("all replicas have converged", convergeTimeout, func() string { return w.divergence(3) })
		w.waitUntil("the workers have all documents", convergeTimeout, func() string { return c.missed(w.nodes[0].current(), "Orders") })
		c.stop()
		w.t.Logf("delivered: %d %d", c.items, c.repeats)
	})
}

// writeOrders puts, overwrites and deletes documents on all nodes.
func (w *world) writeOrders(ctx context.Context) {
	r := rand.New(rand.NewPCG(w.seed, uint64(w.orders)<<8|8))
	for ; ctx.Err() == nil; w.orders++ {
		pause(time.Duration(r.IntN(60)) * time.Millisecond)
		c := &client{w: w, l: w.nodes[r.IntN(len(w.nodes))].current(), ctx: ctx}
		if c.db = c.l.db(ctx); c.db == nil {
			continue
		}
		id := fmt.Sprint("orders/", 20+w.orders-r.IntN(2)*r.IntN(20))
		var cmd database.Command = &database.Put{In: docstore.Put{ID: id, Data: c.parseDoc(`{"v":%d,"@metadata":{"@collection":"Orders"}}`, w.orders)}}
		if r.IntN(10) == 0 {
			cmd = &database.Delete{ID: id}
		}
		_ = c.do(cmd) // the final checks compare whatever was written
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
		c.w.t.Fatalf("no batch arrived within %v", convergeTimeout)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastFrom
}

// failOver cuts the power or the network of the owner at a random time, and returns the time until
// another node has sent a batch. It then restores the node.
func (w *world) failOver(c *consumer) time.Duration {
	writing, stop := context.WithCancel(w.t.Context())
	defer w.clients.Wait()
	defer stop()
	w.clients.Go(func() { w.writeOrders(writing) })
	pause(time.Duration(w.rand.IntN(300)) * time.Millisecond)
	owner := c.awaitBatch()
	pause(time.Duration(w.rand.IntN(30_000)) * time.Microsecond)
	n, isCut, lost, term := owner.node, w.rand.IntN(3) == 0, time.Now(), owner.Cluster().Leadership().Term
	w.tracef("the owner %s is lost; the leader is %s", n.address, owner.Cluster().Leadership().Leader)
	if isCut {
		w.network.Cut(n.address)
	} else {
		n.kill(memfs.CrashModes()[w.rand.IntN(len(memfs.CrashModes()))], w.rand.Uint64())
	}
	from := owner
	for from == owner {
		from = c.awaitBatch()
	}
	gap, splitVotes := time.Since(lost), max(from.Cluster().Leadership().Term-term, 1)-1
	if gap > gapMax+time.Duration(splitVotes)*splitVoteMax {
		w.t.Errorf("after the owner was lost at %v, the next batch took %v, want at most gapMax plus the split votes", lost.Sub(w.began), gap)
	}
	if isCut {
		w.network.Heal(n.address)
	} else {
		n.start()
	}
	// the subscription may move back meanwhile
	pause(time.Duration(w.rand.IntN(2)*w.rand.IntN(800)) * time.Millisecond)
	stop()
	w.waitUntil("the node is back", regroupTimeout, w.notHealthy)
	return gap
}

// describeUnhealthy describes why it is not yet safe to fail another node, or returns "".
func (w *world) notHealthy() string {
	for _, n := range w.nodes {
		l := n.current()
		view := l.Cluster().State()
		d, _ := view.Database(dbName)
		if slices.ContainsFunc(view.Nodes, func(n state.Node) bool { return n.IsAway() }) ||
			len(d.Topology.Members) < len(w.nodes) || l.Cluster().Leadership().Leader == "" {
			return n.address + " reports a missing member or no leader"
		}
	}
	for _, n := range w.nodes { // a connection that was cut may look alive for seconds
		ctx, cancel := context.WithTimeout(w.t.Context(), regroupTimeout)
		defer cancel()
		c := &client{w: w, l: n.current(), ctx: ctx, db: n.current().db(ctx)}
		err := c.do(&database.Put{In: docstore.Put{ID: "probes/" + n.address, Data: c.parseDoc(`{"v":%d}`, w.orders)}})
		if err == nil {
			_, err = c.l.Membership().AwaitMembers(ctx, dbName, changevector.Entry{}, len(w.nodes)-1)
		}
		if err != nil {
			return fmt.Sprintf("a write on %s does not reach the others: %v", n.address, err)
		}
	}
	return ""
}

var (
	printedGap       = regexp.MustCompile(`gap: (\S+)`)
	printedDelivered = regexp.MustCompile(`delivered: (\d+) (\d+)`)
)

// The owner of a subscription is lost repeatedly under load. Its one or three workers must miss
// nothing, receive nothing again that was confirmed, and receive the versions of each document in
// order. The next batch must arrive within gapMax, unless an election has to be repeated.
func TestFailovers(t *testing.T) {
	if *failoversFlag == 0 {
		t.Skip("no -failovers: see make subscription-failovers")
	}
	var mu sync.Mutex
	var gaps []time.Duration
	var items, repeats int
	slots := make(chan struct{}, runtime.GOMAXPROCS(0))
	var work sync.WaitGroup
	for i := range uint64((*failoversFlag + failoversPerSeed - 1) / failoversPerSeed) {
		seed := *firstFlag + i
		slots <- struct{}{}
		work.Go(func() {
			defer func() { <-slots }()
			o := runSeed(t, "TestFailoverSeed", seed)
			mu.Lock()
			defer mu.Unlock()
			for _, found := range printedGap.FindAllStringSubmatch(o.text, -1) {
				gap, _ := time.ParseDuration(found[1])
				gaps = append(gaps, gap)
			}
			if found := printedDelivered.FindStringSubmatch(o.text); found != nil {
				n, _ := strconv.Atoi(found[1])
				again, _ := strconv.Atoi(found[2])
				items, repeats = items+n, repeats+again
			}
			if o.failed {
				t.Errorf("seed %d fails: run TestFailoverSeed with -seed %d\n%s", seed, seed, errorsOf(o.text))
			}
		})
	}
	work.Wait()
	if slices.Sort(gaps); len(gaps) > 0 {
		percentile := func(share float64) time.Duration {
			return gaps[int(share*float64(len(gaps)-1))].Round(time.Millisecond)
		}
		inTime, _ := slices.BinarySearch(gaps, gapMax+1)
		t.Logf("%d failovers: the next batch after %v (p50), %v (p99), %v (worst), %d times after more than %v",
			len(gaps), percentile(0.5), percentile(0.99), percentile(1), len(gaps)-inTime, gapMax)
		t.Logf("%d documents delivered, %d of them again as they were not confirmed", items, repeats)
	}
}

// extractErrors returns what a seed printed before its trace.
func errorsOf(text string) string {
	text = regexp.MustCompile(`(?m)^.*gap: .*\n`).ReplaceAllString(text, "")
	text, _, _ = strings.Cut(text, " a starts\n")
	return tail(text)
}
