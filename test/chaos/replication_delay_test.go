//go:build operations && linux

package chaos_test

import (
	"bytes"
	"flag"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/test/netns"
	"github.com/rookerydb/rookery/test/nodes"
)

var delayFlag = flag.Duration("delay", 50*time.Millisecond, "delay in each direction in TestLinks_ReplicationWithDelay")

// The test measures replication from A to B. It logs times without checking them, because they
// depend on the machine. It fails if large transactions are not sent in large batches.
func TestLinks_ReplicationWithDelay(t *testing.T) {
	if *delayFlag <= 0 {
		t.Fatal("-delay must be positive")
	}
	c, network := startInNamespaces(t, nodes.Options{Replicas: 2})
	network.SetBetween(0, 1, netns.Faults{Delay: *delayFlag})
	ping := 2 * *delayFlag
	t.Logf("%v in each direction: a ping takes %v", *delayFlag, ping)
	r := &replicationMeter{t: t, cluster: c}
	r.write(1)
	r.awaitLatest()

	for _, load := range []struct {
		name               string
		transactions, size int           // in each sample
		pause              time.Duration // before each transaction
		samples            int
	}{
		{"single writes on an idle link", 1, 1, ping, 20},
		{"a stream of single writes", 50, 1, 5 * time.Millisecond, 10},
		{"transactions of 1,000 documents", 2, 1000, 0, 5},
	} {
		stop := countAcknowledgments(t, network.Host(0), network.Host(1))
		var lags []time.Duration
		for range load.samples {
			for range load.transactions {
				<-time.After(load.pause)
				r.write(load.size)
			}
			lags = append(lags, r.awaitLatest())
		}
		<-time.After(ping) // the last acknowledgment is still in flight
		roundTrips := 1000 * float64(stop()) / float64(load.samples*load.transactions*load.size)
		t.Logf("%s: median lag %v (%.1f pings), worst %v; %.1f round trips per 1,000 documents", load.name,
			median(lags), float64(median(lags))/float64(ping), slices.Max(lags), roundTrips)
		if roundTrips == 0 || load.size > 1 && roundTrips > 10 {
			t.Errorf("%s: want some round trips, and at most 10 for large transactions", load.name)
		}
	}
}

// replicationMeter writes documents to node A, and reads them from node B.
type replicationMeter struct {
	t       *testing.T
	cluster *nodes.Cluster
	written int
}

// write stores new documents in one transaction.
func (r *replicationMeter) write(count int) {
	var puts []nodes.Object
	for range count {
		r.written++
		puts = append(puts, putOrder(fmt.Sprint("orders/", r.written)))
	}
	must(r.t, r.cluster.Do(r.t.Context(), 0, "POST bulk_docs", nodes.Batch(puts...), nil))
}

// awaitLatest returns the time until node B has the latest document.
func (r *replicationMeter) awaitLatest() time.Duration {
	for start := time.Now(); ; <-time.After(time.Millisecond) {
		err := r.cluster.Do(r.t.Context(), 1, fmt.Sprint("GET docs?id=orders/", r.written), nil, nil)
		if nodes.Status(err) != http.StatusNotFound || time.Since(start) > time.Minute {
			must(r.t, err)
			return time.Since(start).Round(time.Millisecond)
		}
	}
}

// countAcknowledgments counts the acknowledgments of batches in the packets from receiver to source,
// until stop is called. Each one completes a round trip. An acknowledgment is the only message that
// begins with the position To (docs/internals/format/cluster-connections.md).
func countAcknowledgments(t *testing.T, source, receiver *netns.Host) (stop func() int) {
	t.Helper()
	capture := startCapture(t, source)
	must(t, capture.SetReadDeadline(time.Time{}))
	var count int
	var reader sync.WaitGroup
	reader.Go(func() {
		for p, err := readPacket(capture); err == nil; p, err = readPacket(capture) {
			if p.source == receiver.Addr() {
				count += bytes.Count(p.payload, []byte(`{"To":{`))
			}
		}
	})
	return func() int {
		capture.Close()
		reader.Wait()
		return count
	}
}
