package database_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// extensionIndexes defines three indexes over counters and three over time series. Each index
// without a reduce describes its input in one string, the field "row".
//   - Likes and HR map the counter or series of that name.
//   - Counters and All map the counters or series of any name, and load the document cities/1.
//   - Counted and Sums reduce the counters or series to one sum per name.
const extensionIndexes = `{
	"Likes": {"Name":"Likes","Maps":["from c in counters.Users.Likes select new { row = c.DocumentId + \" \" + c.Name + \" \" + c.Value }"]},
	"Counters": {"Name":"Counters","Maps":["from c in counters select new { row = c.DocumentId + \" \" + c.Name + \" \" + c.Value + \" \" + LoadDocument(\"cities/1\", \"Cities\").name }"]},
	"Counted": {"Name":"Counted","Maps":["from c in counters.Users select new { c.Name, c.Value }"],
		"Reduce":"from r in results group r by r.Name into g select new { Name = g.Key, Value = g.Sum(x => x.Value) }"},
	"HR": {"Name":"HR","Maps":["from s in timeSeries.Users.HR from e in s.Entries select new { row = s.DocumentId + \" \" + e.Timestamp + \" \" + e.Value }"]},
	"All": {"Name":"All","Maps":["from s in timeSeries.Users from e in s.Entries select new { row = s.DocumentId + \" \" + s.Name + \" \" + e.Timestamp + \" \" + e.Value + \" \" + LoadDocument(\"cities/1\", \"Cities\").name }"]},
	"Sums": {"Name":"Sums","Maps":["from s in timeSeries.Users select new { s.Name, Value = s.Sum[0], Count = s.Count }"],
		"Reduce":"from r in results group r by r.Name into g select new { Name = g.Key, Value = g.Sum(x => x.Value), Count = g.Sum(x => x.Count) }"}
}`

// nextExtensionCommand returns a random write to counters, time series, their documents, or the
// document that the maps load. n is the number of the write, which makes document bodies and the
// change vectors of conflicts differ.
func nextExtensionCommand(t *testing.T, random *rand.Rand, n int) database.Command {
	t.Helper()
	id := fmt.Sprintf("users/%d", random.IntN(3))
	switch random.IntN(12) {
	case 0:
		return newPut("cities/1", fmt.Sprintf(`{"name":"c%d","@metadata":{"@collection":"Cities"}}`, random.IntN(5)))
	case 1:
		return newPut(id, fmt.Sprintf(`{"n":%d,"@metadata":{"@collection":"Users"}}`, n))
	case 2:
		body, err := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"Users"}}`))
		must(t, err)
		vector, err := changevector.Parse(fmt.Sprintf("B:%d-bbbbbbbbbbbbbbbbbbbbbb", n+1))
		must(t, err)
		return &database.AddConflict{
			In: docstore.Version{Document: docstore.Document{ID: id, Data: body, ChangeVector: vector.String(), LastModified: time.Unix(1e9, 0)}},
		}
	case 3:
		c, err := timeseries.ParseConfiguration([]byte(`{"Collections":{"Users":{"RawPolicy":{"RetentionTime":{"Value":3600,"Unit":"Second"}}}}}`))
		must(t, err)
		return &database.ApplySeriesPolicies{ID: id, Name: "HR", Policies: c, Now: timeseries.Instant(random.IntN(5000)) * 60_000}
	case 4:
		return &database.Batch{Commands: []database.Command{&database.Delete{ID: id}, newPut(id, `{"@metadata":{"@collection":"Others"}}`)}}
	case 5:
		return &database.Batch{Commands: []database.Command{&database.Delete{ID: id}, newPut(id, `{"@metadata":{"@collection":"Users"}}`)}}
	case 6, 7:
		op := counter.Op{Kind: counter.Increment, Name: []string{"Likes", "likes", "Visits"}[random.IntN(3)], Value: int64(random.IntN(9))}
		if random.IntN(4) == 0 {
			op.Kind = counter.Delete
		}
		return &database.ChangeCounters{ID: id, Ops: []counter.Op{op}}
	case 8:
		in := database.ChangeSeries{}
		in.In.ID, in.In.Name = id, "HR"
		for i := range 400 { // enough time series entries to fill several segments
			in.In.Appends = append(in.In.Appends, timeseries.Entry{
				At: timeseries.Instant(random.IntN(5000)*60_000 + i), Values: []float64{float64(random.IntN(1000)) / 8},
			})
		}
		return &in
	}
	return nextSeriesCommand(t, random)
}

// After any sequence of random writes, indexes over counters and time series have the index entries
// that expectedEntries computes from scratch. Writes that are rejected because their document is
// missing, in conflict or in another collection, or cannot have counters, are ignored.
func TestIndexes_OverExtensionsMatchDocuments(t *testing.T) {
	t.Parallel()
	tiertest.SkipUnderRace(t)
	seeds := uint64(4)
	if !testing.Short() {
		seeds = 16
	}
	first := envNumber("ROOKERY_SEED", 1)
	for seed := first; seed < first+seeds; seed++ {
		random := rand.New(rand.NewPCG(seed, 1))
		disk := memfs.New(memfs.WithoutCrashTracking())
		o := smallOptions(disk)
		if seed%2 == 0 {
			o.BatchBytesMax = 1 << 10 // so that a series is mapped over many indexing batches
		}
		reopen := func(db *database.DB) *database.DB {
			if db != nil {
				must(t, db.Close())
			}
			db, err := database.Open(o)
			must(t, err)
			must(t, db.Indexes().ApplyDefinitions([]byte(extensionIndexes), nil))
			return db
		}
		db := reopen(nil)
		for n := range 120 {
			err := db.Do(t.Context(), nextExtensionCommand(t, random, n))
			if err != nil && !isCollectionMismatch(err) && !strings.Contains(err.Error(), "missing") &&
				!strings.Contains(err.Error(), "conflict") && !strings.Contains(err.Error(), "cannot have counters") {
				t.Fatal(err)
			}
			if n%12 == 11 {
				wantExtensionEntries(t, fmt.Sprintf("seed %d, after %d writes", seed, n+1), db)
			}
			if n == 60 {
				db = reopen(db)
			}
		}
		must(t, db.Close())
		if t.Failed() {
			return
		}
	}
}

// wantExtensionEntries compares the index entries of all indexes with expectedEntries.
func wantExtensionEntries(t *testing.T, label string, db *database.DB) {
	t.Helper()
	want := expectedEntries(t, db)
	for _, idx := range db.Indexes().All() {
		must(t, idx.Wait(t.Context()))
		snapshot, err := idx.OpenSnapshot()
		must(t, err)
		must(t, db.View(func(tx *storage.ReadTx) error {
			if stale, err := snapshot.IsStale(tx); err != nil || stale {
				t.Errorf("%s: index %s is stale after a wait: %v", label, idx.Name(), err)
			}
			return nil
		}))
		var got []string
		found, err := snapshot.Reader.Search(t.Context(), inverted.Request{Query: inverted.All{}, KeepDuplicates: true})
		must(t, err)
		for hit, err := range found.Hits() {
			must(t, err)
			if !snapshot.IsMapReduce() {
				row, _, err := snapshot.Reader.Stored(hit.Row, "row")
				must(t, err)
				got = append(got, row.Str())
				continue
			}
			row, _, err := snapshot.ResultFinder()(hit.ID)
			must(t, err)
			got = append(got, string(row.AppendJSON(nil)))
		}
		slices.Sort(got)
		snapshot.Close()
		if diff := cmp.Diff(want[idx.Name()], got); diff != "" {
			failures, _ := idx.Failures()
			t.Errorf("%s: index %s (-documents +index):\n%s%v", label, idx.Name(), diff, failures)
		}
	}
}

// expectedEntries returns the sorted entries that the indexes in extensionIndexes must have, by
// index name. An entry is the value of the field "row", or the JSON of a reduce result.
func expectedEntries(t *testing.T, db *database.DB) map[string][]string {
	t.Helper()
	rows := map[string][]string{}
	add := func(index, format string, args ...any) {
		rows[index] = append(rows[index], fmt.Sprintf(format, args...))
	}
	type group struct {
		sum   float64
		count int
	}
	counterSums, seriesSums := map[string]int64{}, map[string]group{}
	must(t, db.View(func(tx *storage.ReadTx) error {
		store, city := db.Store(), ""
		if d, ok, err := store.Get(tx, "cities/1"); err == nil && ok {
			name, _ := d.Data.Root().Field("name")
			city = name.Str()
		}
		for d, err := range store.Since(tx, 0, 0) {
			must(t, err)
			for c, err := range store.Counters(tx, d.ID) {
				must(t, err)
				add("Counters", "%s %s %d %s", d.ID, c.Name, c.Total, city)
				if d.Collection != "Users" {
					continue
				}
				if strings.EqualFold(c.Name, "Likes") {
					add("Likes", "%s %s %d", d.ID, c.Name, c.Total)
				}
				counterSums[c.Name] += c.Total
			}
			for s, err := range store.SeriesRecords(tx, d.ID) {
				must(t, err)
				if d.Collection != "Users" {
					continue
				}
				view, _, _, err := store.Series(tx, d.ID, s.Name)
				must(t, err)
				for e, err := range view.Page(timeseries.InstantMin, timeseries.InstantMax, 0, -1) {
					must(t, err)
					value := fmt.Sprint(e.Values[0])
					if s.Name == "HR" {
						add("HR", "%s %s %s", d.ID, e.At, value)
					}
					add("All", "%s %s %s %s %s", d.ID, s.Name, e.At, value, city)
					g := seriesSums[s.Name]
					seriesSums[s.Name] = group{g.sum + e.Values[0], g.count + 1}
				}
			}
		}
		return nil
	}))
	for name, total := range counterSums {
		add("Counted", `{"Name":%q,"Value":%d}`, name, total)
	}
	for name, g := range seriesSums {
		add("Sums", `{"Name":%q,"Value":%v,"Count":%d}`, name, g.sum, g.count)
	}
	for _, list := range rows {
		slices.Sort(list)
	}
	return rows
}

// After a change to a counter, an index maps only that counter again. After an append to a time
// series, it maps only the segment, the stored run of time series entries, that has changed.
// wantMappedAfter runs a command, and checks how many counters or segments the named index then
// maps.
func TestIndexes_MapOnlyChangedItems(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()))
	must(t, db.Do(t.Context(), newPut("users/1", `{"@metadata":{"@collection":"Users"}}`)))
	appendSeries := func(from, n int) *database.ChangeSeries {
		c := &database.ChangeSeries{}
		c.In.ID, c.In.Name = "users/1", "HR"
		for i := range n {
			c.In.Appends = append(c.In.Appends, timeseries.Entry{At: timeseries.Instant(from+i) * 60_000, Values: []float64{float64(i) / 7}})
		}
		return c
	}
	increment := func(names ...string) *database.ChangeCounters {
		c := &database.ChangeCounters{ID: "users/1"}
		for _, name := range names {
			c.Ops = append(c.Ops, counter.Op{Kind: counter.Increment, Name: name, Value: 1})
		}
		return c
	}
	must(t, db.Do(t.Context(), appendSeries(0, 5000)))
	must(t, db.Do(t.Context(), increment("a", "b", "c", "d")))
	must(t, db.Indexes().ApplyDefinitions([]byte(extensionIndexes), nil))
	wantMappedAfter := func(name string, cmd database.Command, want int64) {
		t.Helper()
		idx, err := db.Indexes().Index(name)
		must(t, err)
		must(t, idx.Wait(t.Context()))
		before, err := idx.Stats()
		must(t, err)
		must(t, db.Do(t.Context(), cmd))
		must(t, idx.Wait(t.Context()))
		after, err := idx.Stats()
		must(t, err)
		if got := after.Attempts - before.Attempts; got != want {
			t.Errorf("index %s mapped %d items, want %d", name, got, want)
		}
	}
	wantMappedAfter("Counters", increment("b"), 1)
	wantMappedAfter("Counters", increment("e"), 1)
	wantMappedAfter("Counters", newPut("users/1", `{"n":1,"@metadata":{"@collection":"Users"}}`), 0)
	wantMappedAfter("HR", appendSeries(5000, 1), 1)
	wantMappedAfter("HR", newPut("users/1", `{"n":2,"@metadata":{"@collection":"Users"}}`), 0)
	wantMappedAfter("HR", increment("a"), 0)
	idx, err := db.Indexes().Index("HR")
	must(t, err)
	if s, err := idx.Stats(); err != nil || s.Entries != 5001 || s.State != index.StateNormal {
		t.Errorf("Stats() = %+v, %v, want 5001 entries and state Normal", s, err)
	}
}
