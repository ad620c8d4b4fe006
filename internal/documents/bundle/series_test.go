package bundle_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

func must(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newStore returns a store that keeps five revisions of each document, and whose clock advances by
// one second on each reading.
func newStore(t rapid.TB) *bundle.Store {
	now := time.Unix(1_700_000_000, 0)
	store := bundle.New(bundle.Options{
		NodeTag: "A", DatabaseID: "0123456789012345678901", Rand: rand.New(rand.NewPCG(3, 4)),
		Now: func() time.Time { now = now.Add(time.Second); return now },
	})
	policies, err := docpolicy.ParseRevisionConfig([]byte(`{"Default":{"MinimumRevisionsToKeep":5}}`))
	must(t, err)
	store.Configure(func(cfg *docpolicy.Config) { cfg.Revisions = policies })
	return store
}

func openEnv(t rapid.TB, disk *memfs.FS) *storage.Env {
	env, err := storage.Open(storage.Options{
		FS: disk, Dir: "db", Rand: rand.New(rand.NewPCG(1, 2)), Now: func() time.Time { return time.Unix(1, 0) }, ManualFlush: true,
	})
	must(t, err)
	return env
}

// seriesModel pairs a store with maps that model its expected contents.
type seriesModel struct {
	disk      *memfs.FS
	env       *storage.Env
	store     *bundle.Store
	documents map[string]map[string]map[timeseries.Instant]timeseries.Entry // by document ID, then by series name
}

func (m *seriesModel) update(t *rapid.T, fn func(tx *storage.WriteTx) error) {
	t.Helper()
	must(t, m.env.Update(fn))
}

var (
	documentIDs = []string{"users/1", "users/10", "Users/2"}
	seriesNames = []string{"HR", "hr2", "B P", "INC:Likes"}
)

func (m *seriesModel) put(t *rapid.T) {
	id := rapid.SampledFrom(documentIDs).Draw(t, "id")
	data, err := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"Users"}}`))
	must(t, err)
	m.update(t, func(tx *storage.WriteTx) error {
		_, err := m.store.Put(tx, docstore.Put{ID: id, Data: data})
		return err
	})
	if m.documents[id] == nil {
		m.documents[id] = map[string]map[timeseries.Instant]timeseries.Entry{}
	}
}

func (m *seriesModel) delete(t *rapid.T) {
	id := rapid.SampledFrom(documentIDs).Draw(t, "id")
	m.update(t, func(tx *storage.WriteTx) error {
		_, _, err := m.store.Delete(tx, id, docstore.Any())
		return err
	})
	delete(m.documents, id)
}

func (m *seriesModel) restart(t *rapid.T) {
	must(t, m.env.Close())
	m.env, m.store = openEnv(t, m.disk), newStore(t)
}

// minutes generates timestamps in the first 41 minutes of four periods that are 30 days apart. They
// often collide, and span more time than one segment can hold.
var minutes = rapid.Custom(func(t *rapid.T) timeseries.Instant {
	month := rapid.IntRange(0, 3).Draw(t, "month")
	return timeseries.Instant(month*30*24*60+rapid.IntRange(0, 40).Draw(t, "minute")) * 60_000
})

// change deletes random ranges of one series, and then appends random entries to it or increments
// them. It checks that the document is written only if the series is created or removed. The model
// gives the entries of an incremental series the tag "TC:INC", because reads return the sums of
// such a series with that tag.
func (m *seriesModel) change(t *rapid.T) {
	id, name := rapid.SampledFrom(documentIDs).Draw(t, "id"), rapid.SampledFrom(seriesNames).Draw(t, "name")
	in := bundle.SeriesChange{ID: strings.ToUpper(id), Name: name}
	for range rapid.IntRange(0, 2).Draw(t, "deletes") {
		r := bundle.SeriesRange{From: timeseries.InstantMin, To: timeseries.InstantMax}
		if rapid.IntRange(0, 3).Draw(t, "partial") > 0 {
			r.From = minutes.Draw(t, "from")
			r.To = r.From + timeseries.Instant(rapid.IntRange(0, 20).Draw(t, "length"))*60_000
		}
		in.Deletes = append(in.Deletes, r)
	}
	entries := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) timeseries.Entry {
		return timeseries.Entry{At: minutes.Draw(t, "at"), Values: []float64{float64(rapid.IntRange(-5, 5).Draw(t, "value"))}}
	}), 0, 30).Draw(t, "entries")
	incremental := timeseries.KindOf(name) == timeseries.Incremental
	if incremental {
		in.Increments = entries
	} else {
		in.Appends = entries
	}
	var out bundle.SeriesResult
	err := m.env.Update(func(tx *storage.WriteTx) (err error) {
		out, err = m.store.ChangeSeries(tx, in)
		return err
	})
	seriesByName, ok := m.documents[id]
	if !ok {
		if err == nil {
			t.Fatalf("ChangeSeries on a missing document succeeded, want an error")
		}
		return
	}
	must(t, err)
	existed := len(seriesByName[name]) > 0
	series := seriesByName[name]
	if series == nil {
		series = map[timeseries.Instant]timeseries.Entry{}
		seriesByName[name] = series
	}
	for _, r := range in.Deletes {
		maps.DeleteFunc(series, func(at timeseries.Instant, _ timeseries.Entry) bool { return at >= r.From && at <= r.To })
	}
	for _, e := range entries {
		if old, ok := series[e.At]; ok && incremental {
			e.Values[0] += old.Values[0]
		}
		if incremental {
			e.Tag = "TC:INC"
		}
		series[e.At] = e
	}
	if changed := existed != (len(series) > 0); changed != (out.DocumentChangeVector != "") {
		t.Fatalf("the set of series changed: %v, DocumentChangeVector = %q; want a vector only if the set changed", changed, out.DocumentChangeVector)
	}
	if out.DocumentChangeVector != "" {
		m.checkRevision(t, id, out.DocumentChangeVector)
	}
}

// checkRevision checks that the revision with the given change vector summarizes the document's
// current time series.
func (m *seriesModel) checkRevision(t *rapid.T, id, vector string) {
	var want []string
	for _, name := range sortedNames() {
		if times := slices.Sorted(maps.Keys(m.documents[id][name])); len(times) > 0 {
			want = append(want, fmt.Sprintf(`%q:{"Count":%d,"Start":"%s","End":"%s"}`, name, len(times), times[0], times[len(times)-1]))
		}
	}
	must(t, m.env.View(func(tx *storage.ReadTx) error {
		doc, ok, err := m.store.Revisions().ByVector(tx, vector)
		must(t, err)
		text := "{" + strings.Join(want, ",") + "}"
		if len(want) == 0 {
			text = ""
		}
		if got := string(doc.Extensions.TimeSeries); !ok || got != text {
			t.Fatalf("revision %s has the series snapshot %s, want %s", vector, got, text)
		}
		return nil
	}))
}

// sortedNames returns seriesNames in the order in which the store lists them: by lower-case name.
func sortedNames() []string {
	return slices.SortedFunc(slices.Values(seriesNames), func(a, b string) int {
		return strings.Compare(strings.ToLower(a), strings.ToLower(b))
	})
}

// trim deletes one end of a series, starting or ending at one of its entries.
func (m *seriesModel) trim(t *rapid.T) {
	id, name := rapid.SampledFrom(documentIDs).Draw(t, "id"), rapid.SampledFrom(seriesNames).Draw(t, "name")
	series := m.documents[id][name]
	if len(series) == 0 {
		return
	}
	at := rapid.SampledFrom(slices.Sorted(maps.Keys(series))).Draw(t, "at")
	r := bundle.SeriesRange{From: at, To: timeseries.InstantMax}
	if rapid.Bool().Draw(t, "start") {
		r = bundle.SeriesRange{From: timeseries.InstantMin, To: at}
	}
	m.update(t, func(tx *storage.WriteTx) error {
		_, err := m.store.ChangeSeries(tx, bundle.SeriesChange{ID: id, Name: name, Deletes: []bundle.SeriesRange{r}})
		return err
	})
	maps.DeleteFunc(series, func(at timeseries.Instant, _ timeseries.Entry) bool { return at >= r.From && at <= r.To })
}

// copy copies the entries from a random time on, from the series HR of one document to the series
// hr2 of the same or another document.
func (m *seriesModel) copy(t *rapid.T) {
	from, to := rapid.SampledFrom(documentIDs).Draw(t, "from"), rapid.SampledFrom(documentIDs).Draw(t, "to")
	if m.documents[from] == nil || m.documents[to] == nil {
		return
	}
	r := bundle.SeriesRange{From: minutes.Draw(t, "first"), To: timeseries.InstantMax}
	m.update(t, func(tx *storage.WriteTx) error {
		_, err := m.store.CopySeries(tx, bundle.SeriesCopy{ID: from, Name: "HR", TargetID: to, TargetName: "hr2", Range: r})
		return err
	})
	for at, e := range m.documents[from]["HR"] {
		if at >= r.From {
			if m.documents[to]["hr2"] == nil {
				m.documents[to]["hr2"] = map[timeseries.Instant]timeseries.Entry{}
			}
			m.documents[to]["hr2"][at] = e
		}
	}
}

// check compares each series with the model: its entries, its summary (seriesstore.Record), and its
// name in the document's list of time series. It also checks the store's consistency.
func (m *seriesModel) check(t *rapid.T) {
	must(t, m.env.View(func(tx *storage.ReadTx) error {
		for _, id := range documentIDs {
			m.checkDocument(t, tx, id)
		}
		for problem := range m.store.Check(tx) {
			t.Fatalf("check: %v", problem)
		}
		return nil
	}))
}

func (m *seriesModel) checkDocument(t *rapid.T, tx storage.Tx, id string) {
	var names []string
	for _, name := range sortedNames() {
		series := m.documents[id][name]
		view, record, ok, err := m.store.Series(tx, id, strings.ToUpper(name))
		must(t, err)
		if ok != (len(series) > 0) {
			t.Fatalf("series %s of %s: exists = %v, want %d entries", name, id, ok, len(series))
		}
		if !ok {
			continue
		}
		var want, got []timeseries.Entry
		for _, at := range slices.Sorted(maps.Keys(series)) {
			want = append(want, series[at])
		}
		for e, err := range view.Page(timeseries.InstantMin, timeseries.InstantMax, 0, -1) {
			must(t, err)
			got = append(got, e.Clone())
		}
		if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("%s of %s (-want +got):\n%s", name, id, diff)
		}
		if record.Entries != len(want) || record.Start != want[0].At || record.End != want[len(want)-1].At || record.Name != name {
			t.Fatalf("got record %+v, want the name and time range of the model's %d entries", record, len(want))
		}
		names = append(names, fmt.Sprintf("%q", name))
	}
	doc, ok, err := m.store.Get(tx, id)
	must(t, err)
	if ok != (m.documents[id] != nil) {
		t.Fatalf("document %s: exists = %v, want the opposite", id, ok)
	}
	want := ""
	if len(names) > 0 {
		want = "[" + strings.Join(names, ",") + "]"
	}
	if got := string(doc.Extensions.TimeSeries); got != want {
		t.Fatalf("@timeseries of %s: got %s, want %s", id, got, want)
	}
}

// TestSeries_MatchMaps applies random operations to documents and their time series, and compares
// the result with a model.
func TestSeries_MatchMaps(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := &seriesModel{disk: memfs.New(), store: newStore(t), documents: map[string]map[string]map[timeseries.Instant]timeseries.Entry{}}
		m.env = openEnv(t, m.disk)
		defer func() { must(t, m.env.Close()) }()
		m.put(t)
		t.Repeat(map[string]func(*rapid.T){
			"put": m.put, "delete": m.delete, "change": m.change, "change again": m.change, "copy": m.copy, "trim": m.trim, "restart": m.restart, "": m.check,
		})
	})
}
