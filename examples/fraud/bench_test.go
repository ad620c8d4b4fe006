package fraud_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/fraud"
	"github.com/rookerydb/rookery/rookerytest"
)

// BenchmarkProfiles stores payments for 10,000 customers and builds their profiles. Each iteration
// then reads a profile, judges a new payment, stores the payment, and waits until the index has
// processed it. Run it with -benchtime 1000x, so that the setup runs only once.
func BenchmarkProfiles(b *testing.B) {
	for _, n := range []int{10_000, 1_000_000} {
		b.Run(fmt.Sprintf("payments=%d", n), func(b *testing.B) {
			store, ctx := rookerytest.New(b), b.Context()
			start := time.Now()
			insertPayments(b, store, n, 10_000)
			insertTime := time.Since(start)
			start = time.Now()
			buildIndex(b, store)
			buildTime := time.Since(start)

			random := rand.New(rand.NewPCG(9, 9))
			var judgeTime, updateTime time.Duration
			for b.Loop() {
				next := fraud.Payment{Customer: fmt.Sprintf("customers/%d", random.IntN(5)), Amount: 10, Country: "DE", Home: "DE"}
				start := time.Now()
				p, _, err := fraud.ProfileOf(ctx, store, next.Customer)
				if err != nil {
					b.Fatal(err)
				}
				_ = fraud.Judge(p, next)
				judgeTime += time.Since(start)
				start = time.Now()
				s := store.Session()
				if err := s.Store(ctx, &next, ""); err != nil {
					b.Fatal(err)
				}
				if err := s.SaveChanges(ctx); err != nil {
					b.Fatal(err)
				}
				nonStaleQuery := client.Query[fraud.Profile](ctx, store.Session(), "from index 'Customers/Profiles' limit 1", client.WaitForNonStale(time.Minute))
				if _, err := client.All(nonStaleQuery); err != nil {
					b.Fatal(err)
				}
				updateTime += time.Since(start)
			}
			b.ReportMetric(float64(n)/insertTime.Seconds(), "inserted/s")
			b.ReportMetric(float64(n)/buildTime.Seconds(), "indexed/s")
			b.ReportMetric(float64(judgeTime.Microseconds())/float64(b.N), "us/judgement")
			b.ReportMetric(float64(updateTime.Microseconds())/float64(b.N), "us/payment")
		})
	}
}
