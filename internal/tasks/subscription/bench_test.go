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
	n := plainNode(b)
	fields := strings.Repeat(`"F%d":"`+strings.Repeat("x", 90)+`",`, 10)
	n.putMany(docs, func(i int) string { return fmt.Sprintf(fields+`"Key":%d`, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, i%1000) })
	made := 0
	for _, c := range []struct {
		workers  int
		strategy subscription.Strategy
		orderBy  string
	}{{1, subscription.OpenIfFree, ""}, {4, subscription.Concurrent, ""}, {4, subscription.Concurrent, "Key"}} {
		b.Run(fmt.Sprintf("doc=1KiB/workers=%d/orderBy=%s", c.workers, c.orderBy), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				made++
				k := n.create(fmt.Sprint(made), "from Orders", options{OrderBy: c.orderBy}).start()
				var workers sync.WaitGroup
				for range c.workers {
					w := k.connect(workerOptions{Strategy: c.strategy, CloseWhenNoDocsLeft: true})
					workers.Go(func() {
						for batch, err := w.Next(b.Context()); err == nil; batch, err = w.Next(b.Context()) {
							if err := w.Ack(b.Context(), batch.ID, nil); err != nil {
								b.Error(err)
							}
						}
					})
				}
				if workers.Wait(); k.stop() != nil || k.count != docs {
					b.Fatalf("the run failed or handled %d documents, want all of them", k.count)
				}
			}
			b.ReportMetric(float64(b.N*docs)/b.Elapsed().Seconds(), "docs/s")
		})
	}
}

// BenchmarkCommitToWorker measures the latency from the start of an in-memory write until Next
// returns the document.
func BenchmarkCommitToWorker(b *testing.B) {
	n := plainNode(b)
	w := n.orders(options{}).connect(workerOptions{})
	var took []time.Duration
	for b.Loop() {
		w.want("") // leaves a request pending
		began := time.Now()
		n.put("a")
		w.nextWithin(time.Minute)
		took = append(took, time.Since(began))
		w.ack()
	}
	slices.Sort(took)
	b.ReportMetric(float64(took[len(took)/2].Microseconds()), "p50-µs")
	b.ReportMetric(float64(took[len(took)*99/100].Microseconds()), "p99-µs")
}
