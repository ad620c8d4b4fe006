package query_test

import (
	"context"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
)

// runIncludes reads all rows of a query. It returns the IDs of the included documents, and the
// other included data.
func (d *testDatabase) runIncludes(t testing.TB, text, params string) (ids []string, in query.Included) {
	t.Helper()
	p, err := planQuery(t, text, params)
	if err != nil {
		t.Fatal(err)
	}
	err = d.env.View(func(tx *storage.ReadTx) error {
		r, err := p.Run(context.Background(), tx, d.queryDatabase(), unlimitedPage)
		if err != nil {
			return err
		}
		for row, err := range r.Rows() {
			if err == nil {
				_, err = r.AppendRow(nil, &row)
			}
			if err != nil {
				return err
			}
		}
		docs, err := includedDocuments(r)
		for _, doc := range docs {
			ids = append(ids, doc.ID)
		}
		in = r.Included()
		return err
	})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return ids, in
}

func TestIncludes_Documents(t *testing.T) {
	d := newShopDatabase(t)
	wantIncluded := func(text string, want ...string) {
		t.Helper()
		if ids, _ := d.runIncludes(t, text, ""); !gocmp.Equal(ids, want) {
			t.Errorf("%s: included %q, want %q", text, ids, want)
		}
	}
	wantIncluded("from Orders include Company, 'Lines[].Product'", "companies/1", "products/1", "products/2", "companies/2")
	wantIncluded("from Orders as o load o.Company as c include c", "companies/1", "companies/2")
	wantIncluded("from Orders include 'Refs.$Values', 'Refs.$Keys', 'Number(products/)'", "products/2", "companies/2", "products/1")
	// A prefix does not hide a whole ID.
	wantIncluded("from Orders include 'Company(companies/)'", "companies/1", "companies/2")
	// An include path that the document does not have is looked up in the projected row.
	wantIncluded("from Orders as o select { who: o.Company } include who", "companies/1", "companies/2")
	wantIncluded("from Orders as o select o.Company as who include who limit 1", "companies/1")
	wantIncluded("declare function f(o) { include(o.Company); return { a: 1 } } from Orders as o select f(o)", "companies/1", "companies/2")
	wantIncluded("declare function f(o) { o.Lines.forEach(l => include(l.Product)); return 1 } from Orders as o where id() = 'orders/1' select f(o) as n",
		"products/1", "products/2")
}

// The series of people/1 has an entry every 20 minutes from 09:50 to 12:10 (see
// newHeartRateDatabase), which determines the ranges that first and last resolve to.
func TestIncludes_ExtensionsAndCompareExchangeKeys(t *testing.T) {
	d := newHeartRateDatabase(t)
	d.update(t, func(tx *storage.WriteTx) error {
		_, err := d.store.ChangeCounters(tx, "people/1", []counter.Op{{Name: "likes", Kind: counter.Increment, Value: 3}})
		return err
	})
	// The .NET client sends the name of a counter without quotes.
	d.wantRows(t, "from People as p where id() = 'people/1' select counter(p, likes) as N", "", `{"N":3}`)
	wantIncluded := func(include, params string, want query.Included) {
		t.Helper()
		if _, in := d.runIncludes(t, "from People as p where id() = 'people/1' include "+include, params); !gocmp.Equal(in, want) {
			t.Errorf("include %s (-want +got):\n%s", include, gocmp.Diff(want, in))
		}
	}
	counters := func(id string, names ...string) query.Included {
		return query.Included{Counters: []query.IncludedCounters{{ID: id, Names: names}}}
	}
	wantIncluded("counters()", "", counters("people/1"))
	wantIncluded("counters('likes'), counters($more)", `{"more":["a","b"]}`, counters("people/1", "likes", "a", "b"))
	wantIncluded("counters(Doctor, 'likes')", "", counters("people/2", "likes"))
	wantIncluded("counters(Nobody)", "", query.Included{Counters: []query.IncludedCounters{}})

	at := func(clock string) timeseries.Instant {
		parsed, err := time.Parse("2006-01-02T15:04", "2024-03-01T"+clock)
		if err != nil {
			t.Fatal(err)
		}
		return timeseries.InstantOf(parsed)
	}
	series := func(from, to timeseries.Instant) query.Included {
		return query.Included{Series: []query.IncludedSeries{{ID: "people/1", Name: "HeartRate", From: from, To: to}}}
	}
	wantIncluded("timeseries('HeartRate', null, null)", "", series(timeseries.InstantMin, timeseries.InstantMax))
	wantIncluded("timeseries('HeartRate', '2024-03-01T10:00:00Z', $to)", `{"to":null}`, series(at("10:00"), timeseries.InstantMax))
	wantIncluded("timeseries('@all_timeseries', last(2))", "", series(at("11:50"), timeseries.InstantMax))
	wantIncluded("timeseries('HeartRate', last(1, 'Hour'))", "", series(at("11:10"), timeseries.InstantMax))
	wantIncluded("timeseries('HeartRate', first(3))", "", series(timeseries.InstantMin, at("10:30")))
	wantIncluded("cmpxchg(Name), cmpxchg(Doctor)", "", query.Included{CompareExchangeKeys: []string{"Ann", "people/2"}})
}

// The etag must cover document extensions, because a document does not change when the value of one
// of its counters does. It must also cover compare-exchange values. Adding any key changes the
// state of the fake compareExchangeValues.
func TestIncludes_EtagChangesWithExtensions(t *testing.T) {
	d := newHeartRateDatabase(t)
	incrementCounter := func() {
		d.update(t, func(tx *storage.WriteTx) error {
			_, err := d.store.ChangeCounters(tx, "people/1", []counter.Op{{Name: "likes", Kind: counter.Increment, Value: 1}})
			return err
		})
	}
	incrementCounter()
	var at timeseries.Instant
	appendEntry := func() {
		at++
		d.update(t, func(tx *storage.WriteTx) error {
			entry := timeseries.Entry{At: at, Values: []float64{1}}
			_, err := d.store.ChangeSeries(tx, bundle.SeriesChange{ID: "people/1", Name: "HeartRate", Appends: []timeseries.Entry{entry}})
			return err
		})
	}
	for text, change := range map[string]func(){
		"from People include counters()":                                   incrementCounter,
		"from People select counter('likes')":                              incrementCounter,
		"from People as p select { n: counter(p, 'likes') }":               incrementCounter,
		"from People include timeseries('HeartRate', null, null)":          appendEntry,
		"from People select timeseries(from HeartRate)":                    appendEntry,
		"from People include cmpxchg(Name)":                                func() { d.values["new"] = "1" },
		"from People as p select { n: cmpxchg(p.Name), m: p.Name.length }": func() { d.values["newer"] = "1" },
	} {
		_, before := d.run(t, text, "", unlimitedPage)
		if change(); before == queryEtag(t, d, text) {
			t.Errorf("%s: the result changed but the etag did not", text)
		}
	}
}

// A script that reads the clock gives a different result later, so clients must not reuse the
// cached one.
func TestRun_EtagOfTimeDependentQuery(t *testing.T) {
	d := newShopDatabase(t)
	checkEtag := func(text string, wantChange bool) {
		t.Helper()
		d.clockOffset = 0
		before := queryEtag(t, d, text)
		d.clockOffset = time.Hour
		if after := queryEtag(t, d, text); (before != after) != wantChange {
			t.Errorf("%s: the etag is %d, and %d an hour later; want a change only if the script reads the clock", text, before, after)
		}
	}
	checkEtag("from Orders as o select { age: new Date() - new Date(o.OrderedAt) }", true)
	checkEtag("from Orders as o select { at: new Date(o.OrderedAt).getTime() }", false)
	checkEtag("from Orders", false)
}

func queryEtag(t testing.TB, d *testDatabase, text string) int64 {
	t.Helper()
	_, etag := d.run(t, text, "", unlimitedPage)
	return etag
}
