//go:build unix

package reduce_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// newOrders returns 1,024 orders that are spread over the given number of companies.
func newOrders(b *testing.B, companies int) []jsondoc.Value {
	b.Helper()
	random := rand.New(rand.NewPCG(1, 1))
	all := make([]jsondoc.Value, 1024)
	for i := range all {
		all[i] = parse(b, fmt.Sprintf(`{"Company":"companies/%d-A","Employee":"employees/%d-A","Freight":%d.%02d,"Weight":%d,"ShipTo":{"City":"Lyon","Country":"France"},`+
			`"Lines":[{"Product":"products/1-A","Quantity":3,"PricePerUnit":12.5},{"Product":"products/%d-A","Quantity":1,"PricePerUnit":7}]}`,
			random.IntN(companies), random.IntN(9), random.IntN(200), random.IntN(100), random.IntN(1e6), random.IntN(77)))
	}
	return all
}

// mapOrder returns the map result of an order. The second argument is the JSON number 1, the value
// of Count, so that it is not parsed for each order.
func mapOrder(doc jsondoc.Value, one jsondoc.Value) []entry.Entry {
	company, _ := doc.Field("Company")
	weight, _ := doc.Field("Weight")
	return []entry.Entry{
		{Fields: []entry.Field{{Name: "K", Value: company}, {Name: "Count", Value: one}, {Name: "Sum", Value: weight}, {Name: "Max", Value: weight}}},
	}
}

// cpuTime returns the CPU time that the process has used. The wall clock is unreliable on a busy
// machine.
func cpuTime() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func flushWriter(b *testing.B, env *storagetest.Env, w flusher) {
	b.Helper()
	must(b, env.Update(func(tx *storage.WriteTx) error {
		return w.Flush(context.Background(), tx, func(reduce.Change) error { return nil })
	}))
}

// BenchmarkTotals_Build measures adding new documents in batches.
func BenchmarkTotals_Build(b *testing.B) {
	for _, batch := range []int{1, 50, 5000} {
		b.Run(fmt.Sprintf("batch=%d", batch), func(b *testing.B) {
			env, w, docs := storagetest.NewEnv(b), reduce.NewTotalsWriter(newTotals([]string{"Company"}, "Freight")), newOrders(b, 800)
			b.ReportAllocs()
			n, start := 0, cpuTime()
			for b.Loop() {
				_, err := w.Put("orders/"+strconv.Itoa(n)+"-a", docs[n%len(docs)], jsondoc.Value{})
				must(b, err)
				if n++; n%batch == 0 {
					flushWriter(b, env, w)
				}
			}
			b.ReportMetric(float64(cpuTime()-start)/float64(n), "cpu-ns/op")
		})
	}
}

// BenchmarkRows_Build is like BenchmarkTotals_Build, with stored rows and a reduce function.
func BenchmarkRows_Build(b *testing.B) {
	env, w, docs, one := storagetest.NewEnv(b), reduce.NewRowWriter(&sumReducer{}), newOrders(b, 800), parse(b, "1")
	b.ReportAllocs()
	n, start := 0, cpuTime()
	for b.Loop() {
		must(b, w.Put(b.Context(), "orders/"+strconv.Itoa(n)+"-a", mapOrder(docs[n%len(docs)], one)))
		if n++; n%5000 == 0 {
			flushWriter(b, env, w)
		}
	}
	b.ReportMetric(float64(cpuTime()-start)/float64(n), "cpu-ns/op")
}

// BenchmarkRows_Update measures changing one document of a group in its own transaction.
func BenchmarkRows_Update(b *testing.B) {
	for _, size := range []int{10, 10_000, 1_000_000} {
		b.Run(fmt.Sprintf("group=%d", size), func(b *testing.B) {
			reducer := &sumReducer{}
			env, w, docs, one := storagetest.NewEnv(b), reduce.NewRowWriter(reducer), newOrders(b, 1), parse(b, "1")
			for n := range size {
				must(b, w.Put(b.Context(), strconv.Itoa(n), mapOrder(docs[n%len(docs)], one)))
				if n%10_000 == 9999 {
					flushWriter(b, env, w)
				}
			}
			flushWriter(b, env, w)
			*reducer = sumReducer{}
			random := rand.New(rand.NewPCG(1, 1))
			b.ReportAllocs()
			n, start := 0, cpuTime()
			for b.Loop() {
				n++
				must(b, w.Put(b.Context(), strconv.Itoa(random.IntN(size)), mapOrder(docs[random.IntN(len(docs))], one)))
				flushWriter(b, env, w)
			}
			b.ReportMetric(float64(cpuTime()-start)/float64(n), "cpu-ns/op")
			b.ReportMetric(float64(reducer.calls)/float64(n), "reduces/op")
			b.ReportMetric(float64(reducer.rows)/float64(n), "rows/op")
		})
	}
}
