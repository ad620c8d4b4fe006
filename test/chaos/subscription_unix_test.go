//go:build unix

package chaos_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/test/nodes"
)

var killsFlag = flag.Int("kills", 0, "how often TestSubscriptionKills kills the owner")

// A Go client worker consumes a subscription while clients write to all three nodes, and the
// subscription's owner is killed repeatedly. The worker must miss no document, and must not receive
// a confirmed document again. A document is confirmed once the server has confirmed the worker's
// acknowledgment of its batch.
//
// The gaps, which are the times from each kill to the next batch, are logged but not checked,
// because they depend on the machine.
func TestSubscriptionKills(t *testing.T) {
	if *killsFlag == 0 {
		t.Skip("no -kills: see make subscription-kills")
	}
	c := nodes.Start(t, nodes.Options{Binary: *binaryFlag, LogDir: *outFlag, Settings: []string{"--Cluster.StatsStabilizationTimeInSec=0"}})
	joinGraceEnded := time.After(6 * time.Second) // until then, the observer tolerates an unresponsive new node
	store, err := client.Open(t.Context(), client.Config{URLs: c.PublicURLs(), Database: nodes.Database})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close(context.Background())
	name, err := store.Subscriptions().Create(t.Context(), client.Subscription{Name: "orders", Query: "from Orders"})
	if err != nil {
		t.Fatal(err)
	}
	<-joinGraceEnded

	deliveries := &deliveryLog{written: map[string]bool{}, delivered: map[string]bool{}, confirmed: map[string]bool{}}
	ctx, cancel := context.WithCancel(t.Context())
	writeCtx, stopWriting := context.WithCancel(ctx)
	var writers, worker sync.WaitGroup
	defer func() { cancel(); writers.Wait(); worker.Wait() }()
	defer stopWriting()
	for node := range nodes.Count {
		writers.Go(func() { deliveries.writeDocuments(writeCtx, c, node) })
	}
	worker.Go(func() {
		if err := client.Consume(ctx, store, name, client.WorkerOptions{Strategy: client.WaitForFree, OnAcknowledge: deliveries.recordConfirmation}, deliveries.recordBatch); ctx.Err() == nil {
			t.Errorf("the worker has ended: %v", err)
		}
	})

	var gaps []time.Duration
	for i := range *killsFlag {
		// Each node is made the owner in turn, counted from the leader, so that every third kill
		// hits the leader. MentorNode names the subscription's preferred owner.
		owner := nodes.Tag((c.Leader() + i) % nodes.Count)
		c.WaitUntil("the subscription is assigned", func() error {
			return store.Subscriptions().Update(ctx, client.Subscription{Name: name, Query: "from Orders", MentorNode: owner})
		})
		gaps = append(gaps, deliveries.killOwner(t, c, owner))
	}
	stopWriting()
	writers.Wait()
	defer func() {
		deliveries.mu.Lock()
		defer deliveries.mu.Unlock()
		slices.Sort(gaps)
		t.Logf("%d kills: the next batch after %v (p50), %v (p90), %v (worst)", len(gaps), gaps[len(gaps)/2], gaps[len(gaps)*9/10], gaps[len(gaps)-1])
		t.Logf("%d documents written, %d missed, %d repeated before confirmation, %d repeated after it", len(deliveries.written),
			len(deliveries.missedIDsLocked()), deliveries.repeatedBeforeConfirm, len(deliveries.repeatedAfterConfirm))
		if len(deliveries.repeatedAfterConfirm) > 0 {
			t.Errorf("confirmed documents were delivered again: %q", deliveries.repeatedAfterConfirm[:min(len(deliveries.repeatedAfterConfirm), 20)])
		}
	}()
	c.WaitUntil("the worker has all documents", func() error {
		deliveries.mu.Lock()
		defer deliveries.mu.Unlock()
		if missing := deliveries.missedIDsLocked(); len(missing) > 0 {
			return fmt.Errorf("the worker lacks %d documents, such as %s", len(missing), missing[0])
		}
		return nil
	})
}

// deliveryLog compares the written documents with the documents that a worker receives. Each
// document is written once.
type deliveryLog struct {
	mu        sync.Mutex // guards the fields below
	written   map[string]bool
	delivered map[string]bool
	confirmed map[string]bool
	batch     []string // IDs in the latest batch
	arrivals  []arrival
	// repeatedBeforeConfirm counts the repeated deliveries of unconfirmed documents, which are
	// allowed.
	repeatedBeforeConfirm int
	repeatedAfterConfirm  []string // documents that were delivered again after their confirmation
}

// arrival records when a batch reached the worker, and the tag of the node that sent it.
type arrival struct {
	node string
	at   time.Time
}

// writeDocuments writes up to 500 documents per second to a node until ctx is done, and adds the
// acknowledged ones to l.written.
func (l *deliveryLog) writeDocuments(ctx context.Context, c *nodes.Cluster, node int) {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for n := 0; ctx.Err() == nil; <-tick.C {
		var ids []string
		var commands []nodes.Object
		for ; len(ids) < 10; n++ {
			ids = append(ids, fmt.Sprintf("orders/%d-%s", n, nodes.Tag(node)))
			commands = append(commands, nodes.Put(ids[len(ids)-1], nodes.Object{"N": n, "@metadata": nodes.Object{"@collection": "Orders"}}))
		}
		if c.Do(ctx, node, "POST bulk_docs", nodes.Batch(commands...), nil) != nil {
			continue
		}
		l.mu.Lock()
		for _, id := range ids {
			l.written[id] = true
		}
		l.mu.Unlock()
	}
}

// recordBatch is the worker's handler. It records the arrival of b and the documents in it.
func (l *deliveryLog) recordBatch(_ context.Context, b *client.Batch[json.RawMessage]) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.batch, l.arrivals = nil, append(l.arrivals, arrival{b.Node, time.Now()})
	for _, item := range b.Items {
		if l.confirmed[item.ID] {
			l.repeatedAfterConfirm = append(l.repeatedAfterConfirm, item.ID+" from "+b.Node)
		} else if l.delivered[item.ID] {
			l.repeatedBeforeConfirm++
		}
		l.delivered[item.ID], l.batch = true, append(l.batch, item.ID)
	}
	return nil
}

// recordConfirmation marks the documents of the latest batch as confirmed. The worker calls it when
// the server has confirmed the worker's acknowledgment of that batch.
func (l *deliveryLog) recordConfirmation(int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range l.batch {
		l.confirmed[id] = true
	}
}

// missedIDsLocked returns the IDs of the documents that were written but not delivered.
func (l *deliveryLog) missedIDsLocked() (ids []string) {
	for id := range l.written {
		if !l.delivered[id] {
			ids = append(ids, id)
		}
	}
	return ids
}

// awaitBatch waits for the first batch that arrives after the given time, from a node for which
// isFrom returns true. It then discards all recorded arrivals.
func (l *deliveryLog) awaitBatch(c *nodes.Cluster, since time.Time, isFrom func(node string) bool) (found arrival) {
	c.WaitUntil("a batch arrives", func() error {
		l.mu.Lock()
		defer l.mu.Unlock()
		i := slices.IndexFunc(l.arrivals, func(a arrival) bool { return a.at.After(since) && isFrom(a.node) })
		if i < 0 {
			return fmt.Errorf("no batch for %v", time.Since(since))
		}
		found, l.arrivals = l.arrivals[i], nil
		return nil
	})
	return found
}

// killOwner waits until the given owner node delivers batches, kills it, and returns the time from
// the kill until the first batch from another node.
//
// Before it returns, it restarts the node and waits until the node owns the subscription again, and
// until a write to each node reaches both other replicas. The next kill therefore hits a healthy
// cluster.
func (l *deliveryLog) killOwner(t *testing.T, c *nodes.Cluster, owner string) time.Duration {
	t.Helper()
	l.awaitBatch(c, time.Now(), func(node string) bool { return node == owner })
	<-time.After(time.Duration(rand.IntN(300)) * time.Millisecond)
	node, leader, killed := int(owner[0]-'A'), nodes.Tag(c.Leader()), time.Now()
	c.Kill(node)
	next := l.awaitBatch(c, killed, func(node string) bool { return node != owner })
	gap := next.at.Sub(killed).Round(time.Millisecond)
	t.Logf("%s killed (the leader was %s): %s took over after %v", owner, leader, next.node, gap)
	c.Restart(node)
	// The restarted node is the subscription's MentorNode, its preferred owner, so the subscription
	// moves back to it.
	l.awaitBatch(c, time.Now(), func(node string) bool { return node == owner })
	for node := range nodes.Count {
		c.WaitUntil("all replicas are connected", func() error {
			probe := nodes.Batch(nodes.Put("probes/"+nodes.Tag(node), nodes.Object{}))
			return c.Do(t.Context(), node,
				"POST bulk_docs?numberOfReplicasToWaitFor=2&waitForReplicasTimeout=00:00:05&throwOnTimeoutInWaitForReplicas=true",
				probe, nil)
		})
	}
	return gap
}
