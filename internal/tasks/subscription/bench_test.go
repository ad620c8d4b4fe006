package subscription_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// BenchmarkCatchUp measures no-op workers consuming a backlog, without a socket or a cluster.
func BenchmarkCatchUp(b *testing.B) {
	const docs = 50_000
	n := newDefaultNode(b)
	fields := strings.Repeat(`"F%d":"`+strings.Repeat("x", 90)+`",`, 10)
	n.putMany(docs, func(i int) string { return fmt.Sprintf(fields+`"Key":%d`, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, i%1000) })
	created := 0
	for _, tc := range []struct {
		workers  int
		strategy subscription.Strategy
		orderBy  string
	}{{1, subscription.OpenIfFree, ""}, {4, subscription.Concurrent, ""}, {4, subscription.Concurrent, "Key"}} {
		b.Run(fmt.Sprintf("doc=1KiB/workers=%d/orderBy=%s", tc.workers, tc.orderBy), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				created++
				task := n.create(fmt.Sprint(created), "from Orders", options{OrderBy: tc.orderBy}).start()
				var workers sync.WaitGroup
				for range tc.workers {
					w := task.connect(workerOptions{Strategy: tc.strategy, CloseWhenNoDocsLeft: true})
					workers.Go(func() {
						for batch, err := w.Next(b.Context()); err == nil; batch, err = w.Next(b.Context()) {
							if err := w.Ack(b.Context(), batch.ID, nil); err != nil {
								b.Error(err)
							}
						}
					})
				}
				if workers.Wait(); task.stop() != nil || task.handled != docs {
					b.Fatalf("the run failed or handled %d documents, want all of them", task.handled)
				}
			}
			b.ReportMetric(float64(b.N*docs)/b.Elapsed().Seconds(), "docs/s")
		})
	}
}

// BenchmarkCommitToWorker measures the latency from the start of a write, on an in-memory file
// system, until Next returns the document.
func BenchmarkCommitToWorker(b *testing.B) {
	n := newDefaultNode(b)
	w := n.startOrders(options{}).connect(workerOptions{})
	var latencies []time.Duration
	for b.Loop() {
		w.wantBatch("") // leaves a request for a batch pending, so that the dispatcher is already watching the feed
		start := time.Now()
		n.put("a")
		w.nextWithin(time.Minute)
		latencies = append(latencies, time.Since(start))
		w.ack()
	}
	slices.Sort(latencies)
	b.ReportMetric(float64(latencies[len(latencies)/2].Microseconds()), "p50-µs")
	b.ReportMetric(float64(latencies[len(latencies)*99/100].Microseconds()), "p99-µs")
}
