package index_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// An index has the same contents, errors and statistics with and without map workers. Some documents make the maps
// fail, and some are too large for a worker. Some customers change last, which tests the recorded references.
func TestBatch_MapWorkersChangeNoResult(t *testing.T) {
	const sum = `,"Reduce":"from r in results group r by r.K into g select new { K = g.Key, N = g.Sum(x => x.N) }"`
	for name, test := range map[string]struct{ maps, rest string }{
		"dynamic fields": {maps: `"from o in docs.Orders select new { N = 100 / o.N, o.Lines, _ = CreateField(o.Name, o.K) }"`},
		"JavaScript":     {maps: `"map('Orders', o => o.Lines.map(l => ({ K: o.K + l.Product, N: o.N || fail() })))"`},
		"loads":          {maps: `"from o in docs.Orders select new { K = LoadDocument(o.K, \"Customers\").Name, N = 100 / o.N }"`},
		"reduce of two collections": {
			maps: `"from o in docs.Orders from l in o.Lines select new { K = l.Product, N = o.N + 0 / o.N }",
				"from c in docs.Customers select new { K = c.Name, N = 1 }"`,
			rest: sum,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			definition := fmt.Sprintf(`{"Name":"A","Maps":[%s]%s}`, test.maps, test.rest)
			want, _ := indexOrders(t, definition, func(o *index.Options) { o.Cores = 1 })
			got, workers := indexOrders(t, definition, func(o *index.Options) {
				o.Cores, o.BatchBytesMax = 3, 256<<10
				o.Memory = memory.NewBudget(memory.BudgetOptions{LimitBytes: 256 << 20})
			})
			if workers != 2 {
				t.Errorf("the index had %d map workers, want 2", workers)
			}
			for i := range max(len(got), len(want)) {
				if i == len(got) || i == len(want) || got[i] != want[i] {
					t.Fatalf("with workers: %.200q\nwithout:      %.200q", got[i:min(i+1, len(got))], want[i:min(i+1, len(want))])
				}
			}
		})
	}
}

// indexOrders builds an index on generated documents, and returns a description of its state.
func indexOrders(t *testing.T, definition string, configure func(*index.Options)) (lines []string, workers int) {
	t.Helper()
	db := openDatabaseOn(t, memfs.New(memfs.WithoutCrashTracking()), configure)
	defer db.close()
	putCustomers := func(prefix string, step int) {
		customers := map[string]string{}
		for i := 0; i < 400; i += step {
			customers[fmt.Sprint("c/", i)] = fmt.Sprintf(`{"Name":"%s%d"}`, prefix, i%7)
		}
		db.put("Customers", customers)
	}
	putCustomers("old", 1)
	rng := rand.New(rand.NewPCG(1, 2))
	orders := map[string]string{}
	for i := range 2500 {
		var items []string
		for range 1 + rng.IntN(3) {
			items = append(items, fmt.Sprintf(`{"Product":"p%d"}`, rng.IntN(20)))
		}
		extra := fmt.Sprintf(`"N":%d`, 1<<rng.IntN(3))
		switch rng.IntN(400) {
		case 0:
			extra = `"N":0`
		case 1:
			extra += `,"Padding":"` + strings.Repeat("x", 200<<10) + `"`
		}
		orders[fmt.Sprint("o/", i)] = fmt.Sprintf(`{"K":"c/%d","Name":"F%d","Lines":[%s],%s}`, rng.IntN(410), i%5, strings.Join(items, ","), extra)
	}
	db.put("Orders", orders)
	x := db.define("A", definition)
	must(t, x.Wait(t.Context()))
	putCustomers("new", 3)
	must(t, x.Wait(t.Context()))
	must(t, x.CheckContents())
	return describeIndex(t, x), x.MapWorkerCount()
}

// describeIndex returns the statistics, the indexing errors and the terms of all rows, in sorted order.
func describeIndex(t *testing.T, x *index.Index) []string {
	t.Helper()
	stats, err := x.Stats()
	must(t, err)
	if stats.Failures == 0 || stats.Entries == 0 {
		t.Errorf("%d failures and %d entries, want some of each", stats.Failures, stats.Entries)
	}
	lines := []string{fmt.Sprint("entries: ", stats.Entries, ", most of a document: ", stats.MaxEntriesPerDocument)}
	failures, err := x.Failures()
	must(t, err)
	for _, f := range failures {
		lines = append(lines, f.Document+": "+f.Error)
	}
	sn, err := x.OpenSnapshot()
	must(t, err)
	defer sn.Close()
	found, err := sn.Reader.Search(t.Context(), inverted.Request{Query: inverted.All{}})
	must(t, err)
	for hit, err := range found.Hits() {
		must(t, err)
		terms, err := sn.Reader.RowTerms(hit.Row)
		if must(t, err); sn.IsMapReduce() { // Groups are numbered in the order of their arrival.
			hit.ID = ""
		}
		lines = append(lines, fmt.Sprint(hit.ID, terms))
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}
