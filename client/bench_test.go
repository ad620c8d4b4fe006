package client_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
)

// BenchmarkStore saves one session per iteration to an in-memory server. It measures the cost of
// the client and the HTTP API, without a disk.
func BenchmarkStore(b *testing.B) {
	for _, batch := range []int{1, 100} {
		b.Run(fmt.Sprintf("batch=%d", batch), func(b *testing.B) {
			store := rookerytest.New(b)
			b.ReportAllocs()
			for b.Loop() {
				s := store.Session()
				for range batch {
					must(b, s.Store(b.Context(), &user{Name: "Ada", Age: 36}, ""))
				}
				must(b, s.SaveChanges(b.Context()))
			}
			b.ReportMetric(float64(b.N*batch)/b.Elapsed().Seconds(), "docs/s")
		})
	}
}

// BenchmarkLoad loads one document in a new session, with and without the store's response cache. A
// Config.CacheBytes of 0 selects the default size, and -1 disables the cache.
func BenchmarkLoad(b *testing.B) {
	for name, cacheBytes := range map[string]int64{"cached": 0, "uncached": -1} {
		b.Run("cache="+name, func(b *testing.B) {
			store := rookerytest.Open(b, rookerytest.Node(b), client.Config{CacheBytes: cacheBytes})
			putDocuments(b, store, map[string]any{"users/1": &user{Name: "Ada", Age: 36}})
			b.ReportAllocs()
			for b.Loop() {
				load[user](b, store.Session(), "users/1")
			}
		})
	}
}

// BenchmarkBulkInsert measures the cost of one document in a bulk insert.
func BenchmarkBulkInsert(b *testing.B) {
	insert := rookerytest.New(b).BulkInsert(b.Context())
	doc := &user{Name: "Ada", Age: 36}
	for b.Loop() {
		doc.ID = ""
		must(b, insert.Store(b.Context(), doc, ""))
	}
	must(b, insert.Close())
}
