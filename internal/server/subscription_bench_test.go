package server_test

import (
	"fmt"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// BenchmarkAcknowledge measures a batch of one document, from Next to the confirmation of its Ack.
// Each active subscription has one worker, and an idle subscription has none. The benchmark also
// shows that idle subscriptions and other databases add little to the cost. The disk is in memory,
// so that the result reflects CPU time. The metric entries/ack is the number of Raft log entries
// per acknowledgment.
func BenchmarkAcknowledge(b *testing.B) {
	for _, c := range []struct{ active, idle, databases int }{{1, 0, 1}, {1, 1000, 1}, {1, 0, 50}, {200, 0, 1}, {200, 1000, 1}} {
		b.Run(fmt.Sprintf("active=%d/idle=%d/databases=%d", c.active, c.idle, c.databases), func(b *testing.B) {
			s := mustOpen(b, testOptions(memfs.New(memfs.WithoutCrashTracking())))
			for i := 1; i < c.databases; i++ {
				mustCreate(b, s, fmt.Sprint("other", i))
			}
			acksPerWorker := (b.N + c.active - 1) / c.active
			putDocuments(b, mustCreate(b, s, "db"), "Orders", acksPerWorker)
			for i := range c.idle {
				mustSubscribe(b, s, newSubscriptionChange(fmt.Sprint("idle", i), "Orders"))
			}
			workers := make([]*subscription.Worker, c.active)
			for i := range workers {
				workers[i] = mustConnect(b, s, mustSubscribe(b, s, newSubscriptionChange("", "Orders")).Name, subscription.WorkerOptions{MaxDocs: 1})
			}
			startIndex := s.Cluster().State().Index
			var wg sync.WaitGroup
			b.ReportAllocs()
			b.ResetTimer()
			for _, w := range workers {
				wg.Go(func() {
					for range acksPerWorker {
						batch, err := w.Next(b.Context())
						if err == nil {
							err = w.Ack(b.Context(), batch.ID, nil)
						}
						if err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			wg.Wait()
			acks := float64(acksPerWorker * c.active)
			b.ReportMetric(acks/b.Elapsed().Seconds(), "acks/s")
			b.ReportMetric(float64(s.Cluster().State().Index-startIndex)/acks, "entries/ack")
		})
	}
}
