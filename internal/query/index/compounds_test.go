package index_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

const indexOnN = `{"Name":"A","Maps":["from o in docs.Orders select new { o.N }"]}`

func TestIndex_BuildsCompoundForFrequentQuery(t *testing.T) {
	tiertest.MediumUnderRace(t)
	synctest.Test(t, func(t *testing.T) {
		const documents = 10_000
		fs := memfs.New()
		db := openDatabaseOn(t, fs)
		defer func() { db.close() }()
		orders := map[string]string{}
		for i := range documents {
			orders[fmt.Sprint("o/", i)] = fmt.Sprintf(`{"N":%d}`, i)
		}
		db.put("Orders", orders)
		x := db.define("A", indexOnN)
		zero, err := jsondoc.Parse([]byte("0"))
		must(t, err)
		// count returns -1 if counting the orders takes more than termsMax terms.
		count := func(termsMax int) int {
			synctest.Wait()
			snapshot, err := x.OpenSnapshot()
			must(t, err)
			defer snapshot.Close()
			result, err := snapshot.Reader.Search(t.Context(), inverted.Request{
				Query: inverted.Range{Field: "N", Low: new(zero.Root())}, TermsMax: termsMax,
			})
			if err != nil {
				return -1
			}
			return result.Total
		}
		wantCheapCount := func(when string, want int) {
			t.Helper()
			if got := count(100); got != want {
				t.Errorf("count %s = %d, want %d", when, got, want)
			}
		}
		count(0)
		wantCheapCount("after one query", -1)
		for range 20 {
			count(0)
		}
		db.put("Orders", map[string]string{"o/new": `{"N":5}`})
		wantCheapCount("after many queries", documents+1)

		db.close()
		db = openDatabaseOn(t, fs)
		x = db.define("A", indexOnN)
		wantCheapCount("after a restart", documents+1)

		db.close()
		markCompoundsOutdated(t, fs)
		db = openDatabaseOn(t, fs)
		x = db.define("A", indexOnN)
		wantCheapCount("after an older build has run", -1)

		for range 20 {
			count(0)
		}
		wantCheapCount("after it was built again", documents+1)
		for id := range orders {
			orders[id] = fmt.Sprintf(`{"N":%s.5}`, id[len("o/"):])
		}
		db.put("Orders", orders)
		wantCheapCount("after many writes without a query", -1)
	})
}

// markCompoundsOutdated empties the only compound, and makes it refer to another progress. Only
// before the second step is that damage.
func markCompoundsOutdated(t *testing.T, fs *memfs.FS) {
	t.Helper()
	dirs, err := fs.List("db/Indexes")
	must(t, err)
	env, err := storage.Open(storage.Options{FS: fs, Dir: "db/Indexes/" + dirs[0], Rand: rand.New(rand.NewPCG(1, 2)), Now: time.Now})
	must(t, err)
	wantDamage := func(want bool) {
		t.Helper()
		must(t, env.View(func(tx *storage.ReadTx) error {
			if got := slices.Collect(index.CheckContents(tx)); (len(got) > 0) != want {
				t.Errorf("problems = %v, want any = %v", got, want)
			}
			return nil
		}))
	}
	must(t, env.Update(func(tx *storage.WriteTx) error { return tx.Drop("inverted/compounds/0001") }))
	wantDamage(true)
	must(t, env.Update(func(tx *storage.WriteTx) error { return tx.OpenTree("index").Put([]byte("compounds"), []byte{1}) }))
	wantDamage(false)
	must(t, env.Close())
}

// The entries fit in one batch, but the pages that they change exceed the memory of a transaction.
func TestIndex_ShrinksBatchThatChangesTooManyPages(t *testing.T) {
	tiertest.MediumUnderRace(t)
	const documents = 4000
	db := openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.Storage = index.StorageOptions{MaxUnflushedBytes: 1 << 20} })
	defer db.close()
	orders := map[string]string{}
	for i := range documents {
		orders[fmt.Sprint("o/", i)] = fmt.Sprintf(`{"N":"%-200d"}`, i)
	}
	db.put("Orders", orders)
	x := db.define("A", indexOnN)
	must(t, x.Wait(t.Context()))
	snapshot, err := x.OpenSnapshot()
	must(t, err)
	defer snapshot.Close()
	if got := snapshot.Reader.RowCount(); got != documents {
		t.Errorf("the index has %d entries, want %d", got, documents)
	}
}

// Two ranges cannot use a compound. Their columns must follow writes, and stay useful if the values grow.
func TestIndex_BuildsColumnsForFrequentQuery(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		db := openDatabase(t)
		putOrders := func(from, to int) {
			orders := map[string]string{}
			for i := from; i < to; i++ {
				orders[fmt.Sprint("o/", i)] = fmt.Sprintf(`{"N":%d,"M":%d}`, i, -i)
			}
			db.put("Orders", orders)
		}
		putOrders(-10, 10_000)
		x := db.define("A", `{"Name":"A","Maps":["from o in docs.Orders select new { o.N, o.M }"]}`)
		number := func(n int) *jsondoc.Value {
			doc, err := jsondoc.Parse(fmt.Append(nil, n))
			must(t, err)
			return new(doc.Root())
		}
		// count counts the orders from 1,000 to last, or returns -1 after termsMax terms.
		count := func(last, termsMax int) int {
			synctest.Wait()
			snapshot, err := x.OpenSnapshot()
			must(t, err)
			defer snapshot.Close()
			ranges := []inverted.Query{inverted.Range{Field: "N", Low: number(1000)}, inverted.Range{Field: "M", Low: number(-last)}}
			result, err := snapshot.Reader.Search(t.Context(), inverted.Request{Query: inverted.And{Terms: ranges}, TermsMax: termsMax})
			if err != nil {
				return -1
			}
			return result.Total
		}
		wantCheapCount := func(when string, last, want int) {
			t.Helper()
			if got := count(last, 1000); got != want {
				t.Errorf("count %s = %d, want %d", when, got, want)
			}
		}
		wantCheapCount("at first", 8999, -1)
		for range 20 {
			count(8999, 0)
		}
		wantCheapCount("after many queries", 8999, 8000)
		db.put("Orders", map[string]string{"o/5000": "", "o/1": `{"N":5000,"M":0}`, "o/2": `{"N":5000,"M":0}`})
		wantCheapCount("after some writes", 8999, 8001)
		putOrders(10_000, 14_000)
		wantCheapCount("after the values have grown", 11_999, 11_001)
	})
}

func TestIndex_KeepsDeclaredCompounds(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		db := openDatabaseOn(t, memfs.New())
		defer db.close()
		putAll := func(version int) {
			orders := map[string]string{}
			for i := range 10_000 {
				orders[fmt.Sprint("o/", i)] = fmt.Sprintf(`{"K":%d,"N":%d}`, i%7, i+version)
			}
			db.put("Orders", orders)
		}
		check := func(declared, want string) {
			t.Helper()
			const definition = `{"Name":"A","Maps":["from o in docs.Orders select new { o.K, o.N }"],"CompoundFields":%s}`
			x := db.define("A", fmt.Sprintf(definition, declared))
			<-time.After(time.Minute)
			snapshot, err := x.OpenSnapshot()
			must(t, err)
			defer snapshot.Close()
			if got, err := snapshot.Reader.Compounds(); fmt.Sprint(got) != want || err != nil {
				t.Errorf("with %s: got %v, %v, want %s", declared, got, err, want)
			}
		}
		putAll(0)
		check(`[["K","N"],["K","Missing"]]`, "[{[K N] true}]")
		check(`["N","K"]`, "[{[K N] true} {[N K] true}]")
		putAll(1)
		check(`["N","K"]`, "[{[N K] true}]")
	})
}
