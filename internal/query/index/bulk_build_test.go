package index_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/runs"
	"github.com/rookerydb/rookery/internal/storage"
)

const bulkDocuments = 300

// withBulkBuilds makes every build a bulk build with many batches and several passes of merges.
func withBulkBuilds(o *index.Options) { o.BulkBuildDocumentsMin, o.BatchBytesMax = 1, 2<<10 }

// bulkDefinition returns an index with low priority, which runs one batch each second.
func bulkDefinition(fields string) string {
	return `{"Name":"A","Priority":"Low","Fields":{"Text":{"Indexing":"Search"}},
		"Maps":["from o in docs.Orders select new { ` + fields + ` }"]}`
}

// runOneBatch lets the indexes of bulkDefinition advance. It needs a synctest bubble.
func runOneBatch() {
	<-time.After(time.Second)
	synctest.Wait()
}

// changeOrders puts or deletes the given number of random orders.
func (db *testDatabase) changeOrders(rng *rand.Rand, count int) {
	orders := map[string]string{}
	for range count {
		id := fmt.Sprint("o/", rng.IntN(bulkDocuments))
		orders[id] = fmt.Sprintf(`{"N":%d,"Text":"%s w%d"}`, rng.IntN(10), strings.Repeat("word ", rng.IntN(4)), rng.IntN(500))
		if rng.IntN(5) == 0 {
			orders[id] = ""
		}
	}
	db.put("Orders", orders)
}

// wantOrdersIndexed waits for x, and compares its result for each value of N with the documents.
func (db *testDatabase) wantOrdersIndexed(x *index.Index) {
	db.t.Helper()
	var got, want [10]int
	orders := strings.Join(db.collectionLines("Orders"), "\n")
	for n := range got {
		got[n] = db.countHits(x, inverted.Equal{Field: "N", Value: parseValue(db.t, fmt.Sprint(n))})
		want[n] = strings.Count(orders, fmt.Sprintf(`"N":%d,`, n))
	}
	if diff := cmp.Diff(got, want); diff != "" {
		db.t.Errorf("orders by N (-got +want)\n%s", diff)
	}
}

// checkIndexFiles checks the only index of a closed database, and reports whether it is merging
// runs.
func checkIndexFiles(t *testing.T, fs *memfs.FS) (isMerging bool) {
	t.Helper()
	dirs, err := fs.List("db/Indexes")
	must(t, err)
	env, err := storage.Open(storage.Options{FS: fs, Dir: "db/Indexes/" + dirs[0], Now: time.Now, ReadOnly: true})
	must(t, err)
	must(t, env.View(func(tx *storage.ReadTx) (err error) {
		for problem := range index.CheckContents(tx) {
			t.Error(problem)
		}
		if runs.Exists(tx) {
			isMerging, err = runs.IsMerging(tx)
		}
		return err
	}))
	must(t, env.Close())
	return isMerging
}

func TestBulkBuild_IsEmptyAndStaleUntilMerged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := openDatabaseOn(t, memfs.New(), withBulkBuilds)
		defer db.close()
		db.changeOrders(rand.New(rand.NewPCG(1, 2)), bulkDocuments)
		orders := len(db.collectionLines("Orders"))
		x := db.define("A", bulkDefinition("o.N, o.Text"))
		waited := make(chan error, 1)
		go func() { waited <- x.Wait(t.Context()) }()
		var emptyEtag int64
		mergeSteps := 0
		for synctest.Wait(); ; runOneBatch() {
			sn, err := x.OpenSnapshot()
			must(t, err)
			found, err := sn.Reader.Search(t.Context(), inverted.Request{Query: inverted.All{}})
			must(t, err)
			total, etag := found.Total, sn.Etag
			sn.Close()
			if total == orders && etag != emptyEtag {
				break
			}
			stats, err := x.DetailedStats()
			must(t, err)
			if total != 0 || !stats.Stale || stats.Entries == 0 || len(waited) > 0 || x.InitialBuildDone() {
				t.Fatalf("%d results, %d finished waits, stats %+v; want an empty, stale result", total, len(waited), stats)
			}
			if emptyEtag = etag; stats.Entries == orders {
				mergeSteps++
			}
		}
		must(t, <-waited)
		if mergeSteps < 3 {
			t.Errorf("the merge took %d steps, want several", mergeSteps)
		}
		db.wantOrdersIndexed(x)
	})
}

func TestBulkBuild_ReplacementTakesOverAfterMerge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := openDatabaseOn(t, memfs.New(), withBulkBuilds)
		defer db.close()
		db.changeOrders(rand.New(rand.NewPCG(1, 2)), bulkDocuments)
		old := db.define("A", bulkDefinition("o.N"))
		must(t, old.Wait(t.Context()))
		x := db.define("A", bulkDefinition("o.N, o.Text"))
		for x == old {
			runOneBatch()
			var err error
			x, err = db.indexes.Index("A")
			must(t, err)
		}
		x.Pause()
		db.wantOrdersIndexed(x)
	})
}

// More documents arrive than the batches can index, so they never catch up.
func TestBulkBuild_EndsDespiteContinuousWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := openDatabaseOn(t, memfs.New(), withBulkBuilds)
		defer db.close()
		rng := rand.New(rand.NewPCG(1, 2))
		db.changeOrders(rng, bulkDocuments)
		x := db.define("A", bulkDefinition("o.N, o.Text"))
		for range 100 {
			db.changeOrders(rng, bulkDocuments)
			runOneBatch()
			sn, err := x.OpenSnapshot()
			must(t, err)
			rows := sn.Reader.RowCount()
			sn.Close()
			if rows > 0 {
				return
			}
		}
		t.Error("the index is still empty")
	})
}

// Documents change during the build, and the power is cut at random operations of it.
func TestBulkBuild_ResumesAfterPowerCuts(t *testing.T) {
	seeds := uint64(40)
	if testing.Short() {
		seeds = 1
	}
	for seed := range seeds {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { buildWithPowerCuts(t, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func buildWithPowerCuts(t *testing.T, rng *rand.Rand) {
	t.Helper()
	fs := memfs.New()
	db := openDatabaseOn(t, fs, withBulkBuilds)
	db.changeOrders(rng, 2*bulkDocuments)
	db.define("A", bulkDefinition("o.N, o.Text"))
	synctest.Wait()
	db.close()
	fs = fs.AfterCrash(memfs.CrashModes()[0], 0, memfs.Record())
	wasMerging := false
	for isBuilt := false; !isBuilt; {
		db = openDatabaseOn(t, fs, withBulkBuilds)
		x := db.define("A", bulkDefinition("o.N, o.Text"))
		synctest.Wait()
		firstOp := fs.OpCount()
		db.changeOrders(rng, 10)
		runOneBatch()
		lastOp := fs.OpCount()
		if isBuilt = x.InitialBuildDone(); isBuilt {
			db.wantOrdersIndexed(x)
		}
		db.close()
		mode := memfs.CrashModes()[rng.IntN(len(memfs.CrashModes()))]
		fs = fs.CrashAt(firstOp+rng.IntN(lastOp-firstOp+1), mode, rng.Uint64(), memfs.Record())
		wasMerging = checkIndexFiles(t, fs) || wasMerging
	}
	if !wasMerging {
		t.Error("no power cut interrupted the merge")
	}
}
