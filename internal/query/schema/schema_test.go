package schema_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// fixture is a document store with the collection Things.
type fixture struct {
	*schema.Presence
	t     *testing.T
	env   *storage.Env
	store *docstore.Store
}

var thingsSource = schema.Source{Collection: "Things"}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	return newFixtureWithOptions(t, storagetest.Options(memfs.New(memfs.WithoutCrashTracking())))
}

func newFixtureWithOptions(t *testing.T, o storage.Options) *fixture {
	t.Helper()
	fx := &fixture{t: t, env: storagetest.OpenWith(t, o)}
	fx.store = docstore.New(docstore.Options{NodeTag: "A", DatabaseID: strings.Repeat("A", 22), Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2))})
	fx.Presence = schema.NewPresence(fx.store, fx.view)
	return fx
}

func (fx *fixture) view(_ context.Context, fn func(*storage.ReadTx) error) error {
	return fx.env.View(fn)
}

func (fx *fixture) must(err error) {
	fx.t.Helper()
	if err != nil {
		fx.t.Fatal(err)
	}
}

// put writes n documents. doc returns the numeric part of each document's ID, and its fields as
// JSON.
func (fx *fixture) put(n int, doc func(i int) (id int, fields string)) {
	fx.t.Helper()
	fx.must(fx.env.Update(func(tx *storage.WriteTx) error {
		for i := range n {
			id, fields := doc(i)
			data, err := jsondoc.Parse([]byte(`{` + fields + `,"@metadata":{"@collection":"Things"}}`))
			if err == nil {
				_, err = fx.store.Put(tx, docstore.Put{ID: fmt.Sprint("things/", id), Data: data})
			}
			if err != nil {
				return err
			}
		}
		return nil
	}))
}

func (fx *fixture) describe(sample int) (d *schema.Description, byPath map[string]*schema.Field) {
	fx.t.Helper()
	fx.must(fx.env.View(func(tx *storage.ReadTx) (err error) {
		d, err = schema.Describe(fx.t.Context(), schema.Collection{Tx: tx, Store: fx.store, Name: "things"}, schema.Options{Sample: sample})
		return err
	}))
	byPath = map[string]*schema.Field{}
	for _, f := range d.Fields {
		byPath[f.Path] = f
	}
	return d, byPath
}

// The sample is spread evenly over the documents, although their etags are unevenly distributed:
// one document, written 800 times, has used up half of all etags. The other documents alternate
// between two kinds, which a sample with a fixed step would not cover equally.
func TestDescribe_SamplesOldAndNewDocumentsEvenly(t *testing.T) {
	fx := newFixture(t)
	fx.put(800, func(i int) (int, string) { return i, fmt.Sprintf(`"Quarter%d":1,"Kind%d":1`, i/200, i%2) })
	fx.put(800, func(int) (int, string) { return -1, `"Newest":1` })
	d, fields := fx.describe(200)
	if d.Documents != 801 || d.Sampled != 200 || d.Truncated || fields["Newest"].Count != 1 {
		t.Errorf("Describe() = %+v, want 801 documents, 200 sampled, no truncation, and the newest document included", d)
	}
	for path, want := range map[string]int{"Quarter0": 50, "Quarter1": 50, "Quarter2": 50, "Quarter3": 50, "Kind0": 100, "Kind1": 100} {
		if f := fields[path]; f == nil || f.Count < want*3/4 || f.Count > want*5/4 {
			t.Errorf("%s: got %+v, want about %d", path, f, want)
		}
	}
}

// The document exceeds several limits: Map has too many fields for one object, Deep is nested too
// deeply, Long is longer than the 80 characters of an example, the next name is too long for a
// path, and the top level has more than FieldsMax fields.
func TestDescribe_IsBounded(t *testing.T) {
	fx := newFixture(t)
	names := func(n int) string {
		list := make([]string, n)
		for i := range list {
			list[i] = fmt.Sprintf(`"n%d":1`, i)
		}
		return strings.Join(list, ",")
	}
	deep := strings.Repeat(`{"d":`, 20) + "1" + strings.Repeat("}", 20)
	fx.put(1, func(int) (int, string) {
		return 1, `"Map":{` + names(3000) + `},"Deep":` + deep + `,"Long":"` + strings.Repeat("ä", 500) + `","` +
			strings.Repeat("x", 2000) + `":1,` + names(3000)
	})
	d, fields := fx.describe(0)
	if !d.Truncated || len(d.Fields) != schema.FieldsMax || fields["Deep"+strings.Repeat(".d", schema.DepthMax)] != nil || fields["Deep.d.d"] == nil {
		t.Errorf("Describe(): truncated = %t, %d fields; want truncation at FieldsMax fields and DepthMax levels", d.Truncated, len(d.Fields))
	}
	if got, want := string(fields["Long"].Samples[0]), `"`+strings.Repeat("ä", 80)+`…"`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// IsAbsent must not scan a document again once it knows that the document lacks the field Late. The
// second argument of wantAbsent is the most documents that the call may read: those not scanned
// yet, up to the first match. In addition, a call that finds the collection changed or the field
// present first tries the previous match and the newest document.
func TestPresence_ReadsEachDocumentOnce(t *testing.T) {
	fx := newFixture(t)
	wantAbsent := func(want bool, readMax int64) {
		t.Helper()
		before := fx.DocumentsRead("Things", "Late")
		got, err := fx.IsAbsent(t.Context(), thingsSource, "Late")
		if read := fx.DocumentsRead("Things", "Late") - before; got != want || err != nil || read > readMax {
			t.Errorf("absent: %t, %v, after %d documents; want %t after %d at most", got, err, read, want, readMax)
		}
	}
	fx.put(300, func(i int) (int, string) { return i, `"A":1` })
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	if absent, err := fx.IsAbsent(canceled, thingsSource, "Late"); absent || !errors.Is(err, context.Canceled) {
		t.Errorf("IsAbsent with a canceled context = %t, %v; want false, context.Canceled", absent, err)
	}
	wantAbsent(true, 301)
	wantAbsent(true, 0)
	fx.put(3, func(i int) (int, string) { return i, `"A":2` })
	wantAbsent(true, 4)
	fx.put(5, func(i int) (int, string) { return i, []string{`"A":1`, `"A":1`, `"Late":null`, `"A":1`, `"A":1`}[i] })
	wantAbsent(false, 4)
	wantAbsent(false, 1)
	wantAbsent(false, 0)
	fx.put(1, func(int) (int, string) { return 2, `"A":3` })
	wantAbsent(true, 5)
}

// A scan or a sample can read more pages than one transaction may hold. Without memory mapping,
// pages are read into memory and count toward that limit, as they do in encrypted databases.
func TestPresence_ReadsMoreThanATransactionMayHold(t *testing.T) {
	o := storagetest.Options(memfs.New(memfs.WithoutCrashTracking()))
	o.NoMmap, o.TxPageBytesMax = true, 2<<20
	fx := newFixtureWithOptions(t, o)
	for batch := range 8 {
		fx.put(200, func(i int) (int, string) { return batch*200 + i, `"A":"` + strings.Repeat("x", 1500) + `"` })
	}
	fx.must(fx.env.Close()) // Reopen, so that the pages are read from the file.
	fx.env = storagetest.OpenWith(t, o)
	fx.Presence = schema.NewPresence(fx.store, fx.view)
	if absent, err := fx.IsAbsent(t.Context(), thingsSource, "B"); !absent || err != nil {
		t.Errorf("IsAbsent(B) = %t, %v; want true", absent, err)
	}
	for _, size := range []int{1000, 1600} {
		if d, _ := fx.describe(size); d.Sampled != size {
			t.Errorf("sampled %d documents, want %d", d.Sampled, size)
		}
	}
}

// fieldPaths implements schema.QueryFields for a fixed list of paths. Its hash is trivial, because
// no test uses two different lists.
type fieldPaths []string

func (p fieldPaths) NamesHash() uint64 { return uint64(len(p[0])) }

func (p fieldPaths) Mentions() (list []schema.Mention) {
	for _, path := range p {
		list = append(list, schema.Mention{Path: path})
	}
	return list
}

// The first call of Hints, which AllocsPerRun does not measure, reads one document and finds the
// field. Later calls for the same query neither read documents nor allocate.
func TestHints_CostNothingWithoutMistakes(t *testing.T) {
	fx := newFixture(t)
	fx.put(1, func(i int) (int, string) { return i, `"A":1` })
	names, now, ctx := schema.QueryFields(fieldPaths{"A"}), time.Now(), t.Context()
	if allocs := testing.AllocsPerRun(10, func() { _, _ = fx.Hints(ctx, thingsSource, names, now) }); allocs > 0 || fx.DocumentsRead("Things", "A") != 1 {
		t.Errorf("Hints(): %v allocations, %d documents read; want 0 and 1", allocs, fx.DocumentsRead("Things", "A"))
	}
}

// One call of Hints scans at most 10,000 documents for a field, so it does not reach document
// 14,000, the only one with Prize and Rare. Until the scan is complete, hints mention only a
// sample, and only for names that resemble an existing field. A second later the scan finishes:
// Prize and Rare exist, and the other two are absent.
func TestHints_ReportAbsenceOnlyAfterFullScan(t *testing.T) {
	if testing.Short() {
		t.Skip("needs more documents than a hint reads")
	}
	fx := newFixture(t)
	fx.put(15_000, func(i int) (int, string) {
		if i == 14_000 {
			return i, `"Prize":1,"Rare":1`
		}
		return i, `"Price":1`
	})
	now := time.Now()
	wantHints := func(want ...string) {
		t.Helper()
		hints, err := fx.Hints(t.Context(), thingsSource, fieldPaths{"Prize", "Prise", "Rare", "Other"}, now)
		var got []string
		for _, h := range hints {
			got = append(got, h.Message)
		}
		if err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("got %q, %v\nwant %q", got, err, want)
		}
	}
	for range 2 { // A write does not trigger another scan within the same second.
		wantHints(`The field "Prize" was not found in a sample of the documents in Things. Did you mean "Price"?`,
			`The field "Prise" was not found in a sample of the documents in Things. Did you mean "Price"?`)
		fx.put(1, func(int) (int, string) { return 0, `"Price":2` })
	}
	now = now.Add(time.Second)
	wantHints(`No document in Things has the field "Prise". Did you mean "Price"?`, `No document in Things has the field "Other".`)
}
