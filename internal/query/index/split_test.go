package index_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

func link(i int) string { return fmt.Sprintf(`"%04d%s"`, i, strings.Repeat("x", 200)) }

// page returns a document with the links from first to before end.
func page(first, end int) string {
	var links []string
	for i := first; i < end; i++ {
		links = append(links, link(i))
	}
	return `{"Links":[` + strings.Join(links, ",") + `]}`
}

// linkIndexes returns definitions whose field L has the links of the pages.
func linkIndexes() map[string]string {
	define := func(text, rest string) string { return fmt.Sprintf(`{"Name":"A","Maps":[%q]%s}`, text, rest) }
	const each = "from p in docs.Pages from l in p.Links select new { L = l, "
	return map[string]string{
		"terms": define("from p in docs.Pages select new { L = p.Links }", ""),
		"text": define("from p in docs.Pages select new { L = p.Links }",
			`,"Fields":{"L":{"Indexing":"Search","Storage":"Yes"}}`),
		"fanout": define("map('Pages', p => p.Links.map(l => ({ L: l })))", ""),
		"loads":  define(each+`N = LoadDocument(l, "Targets").N }`, ""),
		"reduce": define(each+"N = 1 }",
			`,"Reduce":"from r in results group r by r.L into g select new { L = g.Key, N = g.Sum(x => x.N) }"`),
	}
}

// wantLinks checks that x is valid, and has exactly the sampled links from first to before end.
func (db *testDatabase) wantLinks(x *index.Index, first, end int) {
	db.t.Helper()
	for i := 0; i < 1000; i += 37 {
		got := db.countHits(x, inverted.Equal{Field: "L", Value: parseValue(db.t, link(i))})
		if want := first <= i && i < end; (got == 1) != want || got > 1 {
			db.t.Fatalf("link %d has %d hits, want the links from %d to %d", i, got, first, end)
		}
	}
	must(db.t, x.CheckContents())
}

func TestIndex_SplitsDocumentAcrossTransactions(t *testing.T) {
	smallTransactions := func(o *index.Options) { o.Storage.MaxUnflushedBytes = 160 << 10 }
	for name, definition := range linkIndexes() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name != "terms" {
				tiertest.Medium(t)
			}
			fs := memfs.New(memfs.Record())
			db := openDatabaseOn(t, fs, smallTransactions)
			defer db.close()
			x := db.define("A", definition)
			for _, links := range [][2]int{{0, 600}, {400, 1000}, {0, 0}} {
				text := ""
				if links[1] > 0 {
					text = page(links[0], links[1])
				}
				db.put("Pages", map[string]string{"sitemap": text})
				firstOp := fs.OpCount()
				db.wantLinks(x, links[0], links[1])

				crashes := 4
				if testing.Short() {
					crashes = links[0] / 400
				}
				for i := range crashes {
					op := firstOp + (fs.OpCount()-firstOp)*(i+1)/(crashes+1)
					recovered := openDatabaseOn(t, fs.CrashAt(op, memfs.SyncedOnly, 0), smallTransactions)
					want := links
					if i%2 == 1 { // The partly indexed version is no longer the target.
						want = [2]int{100, 200}
						recovered.put("Pages", map[string]string{"sitemap": page(100, 200)})
					}
					recovered.wantLinks(recovered.define("A", definition), want[0], want[1])
					recovered.close()
				}
			}
		})
	}
}

func TestIndex_RejectsDocumentBeyondMemoryLimit(t *testing.T) {
	for name, definition := range linkIndexes() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 3 << 20})
			db := openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.Memory = budget })
			x := db.define("A", definition)
			db.put("Pages", map[string]string{"sitemap": page(0, 40)})
			db.wantLinks(x, 0, 40)
			db.put("Pages", map[string]string{"sitemap": page(0, 3000), "home": page(100, 120)})
			db.wantLinks(x, 100, 120)
			failures, err := x.Failures()
			must(t, err)
			if len(failures) != 1 || failures[0].Document != "sitemap" || !strings.Contains(failures[0].Error, "Memory.LimitInMb") {
				t.Errorf("failures = %v, want one that names the document and the limit", failures)
			}
			db.close()
			if holders := budget.Stats().Holders; len(holders) > 0 {
				t.Errorf("after Close, memory is held by %v", holders)
			}
		})
	}
}

func TestIndex_WaitsForMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 32 << 20})
		db := openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.Memory = budget })
		defer db.close()
		a, b := budget.Open(memory.Holder{}), budget.Open(memory.Holder{})
		a.ForceGrow(8 << 20)
		b.ForceGrow(8 << 20)
		x := db.define("A", linkIndexes()["terms"])
		db.put("Pages", map[string]string{"sitemap": page(0, 2000)})
		synctest.Wait()
		if stats := budget.Stats(); stats.Waiting != 1 || stats.HeldBytes[memory.Job] > 0 {
			t.Errorf("holders = %v, want the index to wait without memory", stats.Holders)
		}
		a.Close()
		b.Close()
		db.wantLinks(x, 0, 2000)
		synctest.Wait()
		if held := budget.Stats().HeldBytes[memory.Job]; held > 0 {
			t.Errorf("the idle index holds %d bytes", held)
		}
	})
}

// After a refusal, an index waits for twice the memory that it had needed so far. The process may never
// have that much.
func TestIndex_ContinuesWhenProcessLacksHeadroom(t *testing.T) {
	for name, tc := range map[string]struct {
		headroomBytes int64
		wantFailures  int
	}{
		"the document fits":         {headroomBytes: 16 << 20},
		"the document does not fit": {headroomBytes: 1 << 20, wantFailures: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var headroomBytes atomic.Int64
				budget := memory.NewBudget(memory.BudgetOptions{LimitBytes: 512 << 20, Headroom: func(int64) int64 { return headroomBytes.Load() }})
				db := openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.Memory = budget })
				defer db.close()
				other := budget.Open(memory.Holder{})
				other.ForceGrow(20 << 20)
				x := db.define("A", linkIndexes()["terms"])
				db.put("Pages", map[string]string{"sitemap": page(0, 20_000)})
				db.put("Pages", map[string]string{"home": page(30_000, 30_001)})
				wantResult := func(wantWaiting, wantFailures int) {
					t.Helper()
					synctest.Sleep(10 * time.Minute)
					failures, err := x.Failures()
					must(t, err)
					if waiting := budget.Stats().Waiting; waiting != wantWaiting || len(failures) != wantFailures {
						t.Fatalf("%d accounts wait, and the failures are %v; want %d and %d failures", waiting, failures, wantWaiting, wantFailures)
					}
				}
				wantResult(1, 0) // The other account may be the cause.

				other.Close()
				headroomBytes.Store(tc.headroomBytes)
				wantResult(0, tc.wantFailures)
				for i, want := range map[int]int{0: 1 - tc.wantFailures, 30_000: 1} {
					if got := db.countHits(x, inverted.Equal{Field: "L", Value: parseValue(t, link(i))}); got != want {
						t.Errorf("link %d has %d hits, want %d", i, got, want)
					}
				}
			})
		})
	}
}

func TestIndex_SplitsVectorsAndShapes(t *testing.T) {
	tiertest.Medium(t)
	db := openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.Storage.MaxUnflushedBytes = 128 << 10 })
	defer db.close()
	x := db.define("A", `{"Name":"A","Maps":[
		"from p in docs.Pages select new { V = CreateVector(p.V), S = CreateSpatialField(p.S), L = p.Links }"]}`)
	for version := range 2 {
		var vectors, lines []string
		for i := range 150 {
			vectors = append(vectors, fmt.Sprintf("[%d%s,%d]", i, strings.Repeat(",1", 254), version))
			lines = append(lines, fmt.Sprintf("(%d %d, %[1]d.1 %[2]d.1)", i, version))
		}
		db.put("Pages", map[string]string{"map": fmt.Sprintf(`{"V":[%s],"S":"MULTILINESTRING(%s)",%s`,
			strings.Join(vectors, ","), strings.Join(lines, ","), page(version, 40)[1:])})
		db.wantLinks(x, version, 40)
	}
	db.put("Pages", map[string]string{"map": ""})
	db.wantLinks(x, 0, 0)
}
