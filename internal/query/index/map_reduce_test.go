package index_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// testDatabase is an in-memory database with a set of indexes.
type testDatabase struct {
	outputWrites chan int     // receives the number of documents in each output write
	clockStep    atomic.Int64 // nanoseconds by which the clock advances each time it is read
	// nanoseconds by which the clock has advanced so far
	elapsed atomic.Int64
	t       testing.TB
	env     *storage.Env
	store   *bundle.Store
	indexes *index.Set
	close   func()
}

func (db *testDatabase) View(fn func(tx *storage.ReadTx) error) error { return db.env.View(fn) }
func (db *testDatabase) Store() *bundle.Store                         { return db.store }

func (db *testDatabase) ViewContext(_ context.Context, fn func(*storage.ReadTx) error) error {
	return db.View(fn)
}

// WriteOutput stores the documents, wakes all indexes, and signals outputWrites.
func (db *testDatabase) WriteOutput(_ context.Context, docs []index.OutputDocument) error {
	err := db.env.Update(func(tx *storage.WriteTx) (err error) {
		for _, d := range docs {
			if d.Data == nil {
				_, _, err = db.store.Delete(tx, d.ID, docstore.Expected{})
			} else {
				_, err = db.store.Put(tx, docstore.Put{ID: d.ID, Data: d.Data, Source: version.IndexOutput, SkipUnchanged: true})
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	db.indexes.Notify([]string{""})
	db.outputWrites <- len(docs)
	return err
}

// collectionLines returns the documents of a collection with their flags, one sorted line each.
func (db *testDatabase) collectionLines(name string) (list []string) {
	db.t.Helper()
	must(db.t, db.View(func(tx *storage.ReadTx) error {
		for d, err := range db.store.InCollection(tx, name, 0) {
			must(db.t, err)
			list = append(list, fmt.Sprintf("%s %s", d.Data.Text(), d.Flags.Append(nil)))
		}
		return nil
	}))
	slices.Sort(list)
	return list
}

func openDatabase(t testing.TB) *testDatabase {
	t.Helper()
	db := openDatabaseOn(t, memfs.New())
	t.Cleanup(db.close)
	return db
}

// openDatabaseOn opens a testDatabase on fs. The caller must close it.
func openDatabaseOn(t testing.TB, fs *memfs.FS, configure ...func(*index.Options)) *testDatabase {
	t.Helper()
	db := &testDatabase{t: t, outputWrites: make(chan int, 100)}
	now := func() time.Time { return time.Unix(1_700_000_000, db.elapsed.Add(db.clockStep.Load())) }
	env, err := storage.Open(storage.Options{FS: fs, Dir: "db", Rand: rand.New(rand.NewPCG(1, 2)), Now: now, ManualFlush: true})
	must(t, err)
	engine := script.New(script.Options{RuntimesMax: 1})
	db.env, db.store = env, bundle.New(bundle.Options{NodeTag: "A", DatabaseID: "0123456789012345678901", Now: now, Rand: rand.New(rand.NewPCG(3, 4))})
	o := index.Options{
		Database: "shop", DatabaseID: "0123456789012345678901", FS: fs, Dir: "db/Indexes", Now: now,
		Rand: rand.New(rand.NewPCG(5, 6)), Documents: db, Scripts: engine, OutputWriter: db,
		Storage: index.StorageOptions{ManualFlush: true},
	}
	for _, fn := range configure {
		fn(&o)
	}
	db.indexes = index.Open(o)
	db.close = func() {
		db.indexes.Close()
		must(t, env.Close())
		engine.Close()
	}
	return db
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// put stores documents by ID. An empty text deletes the document. put then wakes all indexes, by
// passing an empty collection name to Set.Notify.
func (db *testDatabase) put(collection string, documents map[string]string) {
	db.t.Helper()
	must(db.t, db.env.Update(func(tx *storage.WriteTx) error {
		for id, text := range documents {
			if text == "" {
				if _, _, err := db.store.Delete(tx, id, docstore.Expected{}); err != nil {
					return err
				}
				continue
			}
			data, err := jsondoc.Parse(fmt.Appendf(nil, `%s,"@metadata":{"@collection":%q}}`, text[:len(text)-1], collection))
			must(db.t, err)
			if _, err := db.store.Put(tx, docstore.Put{ID: id, Data: data}); err != nil {
				return err
			}
		}
		return nil
	}))
	db.indexes.Notify([]string{""})
}

// reduceResults waits for the index and returns the reduce results that match q.
func (db *testDatabase) reduceResults(x *index.Index, q inverted.Query, order ...inverted.Order) (list []string) {
	db.t.Helper()
	must(db.t, x.Wait(db.t.Context()))
	sn, err := x.OpenSnapshot()
	must(db.t, err)
	defer sn.Close()
	if !sn.IsMapReduce() {
		db.t.Error("not a map-reduce index")
	}
	found, err := sn.Reader.Search(context.Background(), inverted.Request{Query: q, Order: order})
	must(db.t, err)
	findResult := sn.ResultFinder()
	for hit, err := range found.Hits() {
		must(db.t, err)
		row, ok, err := findResult(hit.ID)
		if must(db.t, err); !ok {
			db.t.Errorf("%s has no result", hit.ID)
			continue
		}
		list = append(list, string(row.Text()))
	}
	return list
}

func parseValue(t testing.TB, text string) jsondoc.Value {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	must(t, err)
	return doc.Root()
}

// wantLines checks that got consists of exactly the lines in want. Without any, got must be empty.
func (db *testDatabase) wantLines(got []string, want ...string) {
	db.t.Helper()
	if !slices.Equal(got, want) {
		db.t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestMapReduce_AutoIndex(t *testing.T) {
	db := openDatabase(t)
	requirements := index.Requirements{
		Collection: "Orders", GroupBy: []index.GroupKey{{Path: "Company"}},
		Fields: []index.RequiredField{{Kind: index.Sum, Path: "Freight"}, {Kind: index.Exact, Path: "Company"}},
	}
	_, missing := db.indexes.Find(requirements)
	record, err := json.Marshal(map[string]json.RawMessage{missing.Name: missing.JSON()})
	must(t, err)
	must(t, db.indexes.ApplyDefinitions(nil, record))
	x, _ := db.indexes.Find(requirements)
	if x == nil {
		t.Fatalf("%s does not serve the query that it was created for", missing.Name)
	}

	db.put("Orders", map[string]string{
		"orders/1": `{"Company":"A","Freight":1.5}`, "orders/2": `{"Company":"A","Freight":2}`,
		"orders/3": `{"Company":"b","Freight":9}`, "orders/4": `{"Freight":0}`,
	})
	db.put("Others", map[string]string{"others/1": `{"Company":"A","Freight":100}`})
	byFreight := inverted.Order{By: inverted.ByDouble, Field: "sum(Freight)", Descending: true}
	db.wantLines(db.reduceResults(x, inverted.All{}, byFreight),
		`{"Company":"b","Count":1,"sum(Freight)":9}`, `{"Company":"A","Count":2,"sum(Freight)":3.5}`, `{"Company":null,"Count":1,"sum(Freight)":0}`)
	low := parseValue(t, "2")
	db.wantLines(db.reduceResults(x, inverted.Range{Field: "Count", Low: &low}), `{"Company":"A","Count":2,"sum(Freight)":3.5}`)
	db.wantLines(db.reduceResults(x, inverted.Equal{Field: "Company", Value: parseValue(t, `"B"`)}), `{"Company":"b","Count":1,"sum(Freight)":9}`)
	db.wantLines(db.reduceResults(x, inverted.Equal{Field: "exact(Company)", Value: parseValue(t, `"B"`)}))

	db.put("Orders", map[string]string{"orders/1": "", "orders/2": `{"Company":"b","Freight":1}`, "Orders/4": ""})
	db.wantLines(db.reduceResults(x, inverted.All{}, byFreight), `{"Company":"b","Count":2,"sum(Freight)":10}`)
}

func TestMapReduce_StaticIndex(t *testing.T) {
	for name, texts := range map[string]string{
		"C#": `"Maps": ["from o in docs.Orders from l in o.Lines select new { l.Product, Count = 1, Total = l.Quantity * l.Price }"],
			"Reduce": "from r in results group r by r.Product into g select new { Product = g.Key, Count = g.Sum(x => x.Count), Total = g.Sum(x => x.Total) }"`,
		"JavaScript": `"Maps": ["map('Orders', o => o.Lines.map(l => ({ Product: l.Product, Count: 1, Total: total(l) })))"],
			"Reduce": "groupBy(r => r.Product).aggregate(g => ({ Product: g.key, Count: sum(g, 'Count'), Total: sum(g, 'Total') }))",
			"AdditionalSources": {"Sums": "function total(l) { return l.Quantity * l.Price; } function sum(g, name) { return g.values.reduce((a, v) => a + v[name], 0); }"}`,
	} {
		t.Run(name, func(t *testing.T) { testStaticMapReduce(t, texts) })
	}
}

func testStaticMapReduce(t *testing.T, properties string) {
	t.Helper()
	db := openDatabase(t)
	must(t, db.indexes.ApplyDefinitions([]byte(`{"Orders/Totals":{"Name": "Orders/Totals",`+properties+`}}`), nil))
	x, err := db.indexes.Index("Orders/Totals")
	must(t, err)
	db.put("Orders", map[string]string{
		"orders/1": `{"Lines":[{"Product":"p/1","Quantity":2,"Price":10},{"Product":"p/2","Quantity":1,"Price":5},{"Product":"p/1","Quantity":1,"Price":1}]}`,
		"orders/2": `{"Lines":[{"Product":"p/1","Quantity":1,"Price":100}]}`,
	})
	byTotal := inverted.Order{By: inverted.ByDouble, Field: "Total"}
	db.wantLines(db.reduceResults(x, inverted.All{}, byTotal), `{"Product":"p/2","Count":1,"Total":5}`, `{"Product":"p/1","Count":3,"Total":121}`)
	db.put("Orders", map[string]string{"orders/1": ""})
	db.wantLines(db.reduceResults(x, inverted.All{}, byTotal), `{"Product":"p/1","Count":1,"Total":100}`)
}

// totalsDefinition returns `"name":{definition}`, a property for a database record. The index sums
// Total over the documents of sourceCollection, grouped by groupField, and writes the results to
// outputCollection.
func totalsDefinition(name, sourceCollection, groupField, outputCollection string) string {
	return fmt.Sprintf(`"%s":{"Name":"%[1]s","OutputReduceToCollection":"%[4]s",
		"Maps":["from o in docs.%[2]s select new { o.%[3]s, o.Total }"],
		"Reduce":"from r in results group r by r.%[3]s into g select new { %[3]s = g.Key, Total = g.Sum(x => x.Total) }"}`, name, sourceCollection, groupField, outputCollection)
}

func TestMapReduce_OutputDocuments(t *testing.T) {
	db := openDatabase(t)
	must(t, db.indexes.ApplyDefinitions([]byte("{"+totalsDefinition("A", "Orders", "Company", "Totals")+"}"), nil))
	db.put("Orders", map[string]string{"o/1": `{"Company":"a","Total":1}`, "o/2": `{"Company":"b","Total":2}`})
	<-db.outputWrites
	const end = `,"@metadata":{"@collection":"Totals"}} Artificial, FromIndex`
	db.wantLines(db.collectionLines("Totals"), `{"Company":"a","Total":1`+end, `{"Company":"b","Total":2`+end)
	db.put("Orders", map[string]string{"o/1": "", "o/2": `{"Company":"b","Total":3}`})
	<-db.outputWrites
	db.wantLines(db.collectionLines("Totals"), `{"Company":"b","Total":3`+end)

	// A new definition takes over. It first writes its own output documents, and in a second write
	// deletes the old ones that it does not produce.
	must(t, db.indexes.ApplyDefinitions([]byte("{"+totalsDefinition("A", "Orders", "City", "Totals")+"}"), nil))
	<-db.outputWrites
	<-db.outputWrites
	db.wantLines(db.collectionLines("Totals"), `{"City":null,"Total":3`+end)
}

// The existing indexes form the chain Orders → A → Days → B → Months. wantError cuts the property
// name off the result of totalsDefinition to get the bare definition.
func TestMapReduce_RejectsOutputCycles(t *testing.T) {
	db := openDatabase(t)
	must(t, db.indexes.ApplyDefinitions([]byte("{"+totalsDefinition("A", "Orders", "Day", "Days")+","+totalsDefinition("B", "Days", "Month", "Months")+"}"),
		nil))
	wantError := func(text, want string) {
		t.Helper()
		d, err := index.ParseDefinition([]byte(text[strings.Index(text, ":")+1:]))
		must(t, err)
		if err := db.indexes.Check(d); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Check() = %v, want an error containing %s", err, want)
		}
	}
	wantError(totalsDefinition("C", "Orders", "Day", "Orders"), `the index would index its own output: Orders, read by "C"`)
	wantError(totalsDefinition("C", "Months", "Year", "Orders"),
		`Orders, read by "A", which outputs to Days, read by "B", which outputs to Months, read by "C"`)
	db.put("Years", map[string]string{"y": `{"Year":1}`})
	wantError(totalsDefinition("C", "Months", "Year", "Years"), "there are documents in Years already")
}
