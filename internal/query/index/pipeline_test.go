package index_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// A batch that writes its entries in chunks produces the right index. With a batch limit of 32 KiB,
// a chunk has 129 documents. The dynamic fields F0 to F19 each cover 100 consecutive orders, so new
// fields keep appearing in late chunks. One order in four has N = 1, and the second round shifts
// which ones do.
func TestBatch_WritesChunksWhileMapping(t *testing.T) {
	db := openDatabaseOn(t, memfs.New(memfs.WithoutCrashTracking()), func(o *index.Options) { o.BatchBytesMax = 32 << 10 })
	t.Cleanup(db.close)
	put := func(shift int) {
		orders := map[string]string{}
		for i := range 2000 {
			orders[fmt.Sprintf("o/%04d", i)] = fmt.Sprintf(`{"N":%d,"Name":"F%d"}`, (i+shift)%4/3, i/100)
		}
		db.put("Orders", orders)
	}
	put(0)
	x := db.define("A", `{"Name":"A","Maps":["from o in docs.Orders select new { o.N, _ = CreateField(o.Name, o.N) }"]}`)
	one, err := jsondoc.Parse([]byte("1"))
	must(t, err)
	for shift := range 2 {
		put(shift)
		must(t, x.Wait(t.Context()))
		total, withN, withF19 := db.countHits(x, inverted.All{}), db.countHits(x, inverted.Equal{Field: "N", Value: one.Root()}), db.countHits(x, inverted.Equal{Field: "F19", Value: one.Root()})
		if total != 2000 || withN != 500 || withF19 != 25 {
			t.Errorf("%d entries, %d with N = 1, %d with F19 = 1; want 2000, 500, 25", total, withN, withF19)
		}
	}
}

// A chunk has 16 KiB, or about 130 documents.
func TestBatch_ReducesChunksWhileMapping(t *testing.T) {
	db := openDatabaseOn(t, memfs.New(memfs.WithoutCrashTracking()), func(o *index.Options) { o.BatchBytesMax = 256 << 10 })
	t.Cleanup(db.close)
	put := func(n int) {
		orders := map[string]string{}
		for i := range 3000 {
			orders[fmt.Sprintf("o/%04d", i)] = fmt.Sprintf(`{"K":%d,"N":%d}`, (i+n)%2, n)
		}
		db.put("Orders", orders)
	}
	put(1)
	x := db.define("A", `{"Name":"A","Maps":["from o in docs.Orders select new { o.K, o.N }"],
		"Reduce":"from r in results group r by r.K into g select new { K = g.Key, N = g.Sum(x => x.N) }"}`)
	for n := 1; n <= 2; n++ {
		put(n)
		must(t, x.Wait(t.Context()))
		sum, err := jsondoc.Parse(fmt.Append(nil, 1500*n))
		must(t, err)
		if got := db.countHits(x, inverted.Equal{Field: "N", Value: sum.Root()}); got != 2 {
			t.Errorf("%d groups have the sum %d, want 2", got, 1500*n)
		}
	}
}
