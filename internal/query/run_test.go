package query_test

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// testDatabase is an in-memory store together with a naive model of it: the list of its documents
// in the order of their last writes.
type testDatabase struct {
	env   *storage.Env
	store *bundle.Store
	docs  []modelDoc

	scripts     *script.Engine
	values      compareExchangeValues
	clockOffset time.Duration // added to the clock that queries see
}

// modelDoc is a document in the naive model.
type modelDoc struct {
	id, collection string
	refs           []string // IDs of other documents; see testDatabase.put
}

func newDatabase(t rapid.TB) *testDatabase {
	clock := func() time.Time { return time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC) }
	env, err := storage.Open(storage.Options{FS: memfs.New(), Dir: "db", Now: clock, Rand: rand.New(rand.NewPCG(1, 2)), ManualFlush: true})
	if err != nil {
		t.Fatal(err)
	}
	store := bundle.New(bundle.Options{NodeTag: "A", DatabaseID: "2ZYfAzcv8Ee+U/12oFmTJQ", Now: clock, Rand: rand.New(rand.NewPCG(3, 4))})
	return &testDatabase{env: env, store: store}
}

func (d *testDatabase) close(t rapid.TB) {
	if err := d.env.Close(); err != nil {
		t.Fatal(err)
	}
}

// put creates or overwrites the document, in the store and in the model. The stored JSON is
// {"refs":[{"to":ID,"n":position},…],"one":first ID or null}.
func (d *testDatabase) put(t rapid.TB, doc modelDoc) {
	var text strings.Builder
	text.WriteString(`{"refs":[`)
	for i, ref := range doc.refs {
		if i > 0 {
			text.WriteByte(',')
		}
		fmt.Fprintf(&text, `{"to":%q,"n":%d}`, ref, i)
	}
	text.WriteString(`],"one":` + firstRefJSON(doc.refs))
	if doc.collection != docstore.EmptyCollection {
		fmt.Fprintf(&text, `,"@metadata":{"@collection":%q}`, doc.collection)
	}
	text.WriteString("}")
	data, err := jsondoc.Parse([]byte(text.String()))
	if err != nil {
		t.Fatal(err)
	}
	d.update(t, func(tx *storage.WriteTx) error {
		_, err := d.store.Put(tx, docstore.Put{ID: doc.id, Data: data})
		return err
	})
	if i := d.indexOf(doc.id); i >= 0 {
		doc.id = d.docs[i].id // the ID keeps the casing of the first write
		d.docs = slices.Delete(d.docs, i, i+1)
	}
	d.docs = append(d.docs, doc)
}

func firstRefJSON(refs []string) string {
	if len(refs) == 0 {
		return "null"
	}
	return fmt.Sprintf("%q", refs[0])
}

func (d *testDatabase) delete(t rapid.TB, id string) {
	d.update(t, func(tx *storage.WriteTx) error {
		_, _, err := d.store.Delete(tx, id, docstore.Any())
		return err
	})
	if i := d.indexOf(id); i >= 0 {
		d.docs = slices.Delete(d.docs, i, i+1)
	}
}

func (d *testDatabase) update(t rapid.TB, fn func(*storage.WriteTx) error) {
	if err := d.env.Update(fn); err != nil {
		t.Fatal(err)
	}
}

func (d *testDatabase) indexOf(id string) int {
	return slices.IndexFunc(d.docs, func(s modelDoc) bool { return strings.EqualFold(s.id, id) })
}

// outcome is the observable result of a query.
type outcome struct {
	IDs      []string
	Included []string
	Total    int64
	Index    string
}

// run parses, plans and runs a query twice, checks that both runs agree, and returns the result and
// its etag.
func (d *testDatabase) run(t rapid.TB, text, params string, page query.Page) (outcome, int64) {
	t.Helper()
	p, err := planQuery(t, text, params)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	var first, second outcome
	var etag int64
	for _, result := range []*outcome{&first, &second} {
		err := d.env.View(func(tx *storage.ReadTx) error {
			r, err := p.Run(context.Background(), tx, d.queryDatabase(), page)
			if err != nil {
				return err
			}
			if etag != 0 && r.Etag != etag {
				t.Errorf("%s: the etag changed from %d to %d without a write", text, etag, r.Etag)
			}
			etag = r.Etag
			*result, err = readOutcome(r)
			return err
		})
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
	if diff := gocmp.Diff(first, second); diff != "" {
		t.Errorf("%s: the second run gave a different result:\n%s", text, diff)
	}
	return first, etag
}

func readOutcome(r *query.Result) (outcome, error) {
	result := outcome{Total: r.Total, Index: r.IndexName}
	for row, err := range r.Rows() {
		if err != nil {
			return result, err
		}
		result.IDs = append(result.IDs, row.Document.ID)
	}
	included, err := includedDocuments(r)
	for _, doc := range included {
		result.Included = append(result.Included, doc.ID)
	}
	return result, err
}

var unlimitedPage = query.Page{Size: math.MaxInt}

// The naive evaluator.

// querySpec is a query in structured form, which the naive evaluator can run on the model.
type querySpec struct {
	source        string // empty means @all_docs
	ids           []string
	prefix        string
	where         string // the kind of where clause: "" (none), "ids", "prefix" or "true"
	order         string // order by id(): "" (none), "up" or "down"
	offset, limit int    // -1 means absent from the query
	include       string // "", or a path
	page          query.Page
}

func (q querySpec) text() string {
	var b strings.Builder
	b.WriteString("from @all_docs")
	if q.source != "" {
		b.Reset()
		fmt.Fprintf(&b, "from '%s' as d", q.source)
	}
	switch q.where {
	case "ids":
		b.WriteString(" where id() in ($ids)")
	case "prefix":
		b.WriteString(" where startsWith(id(), $prefix)")
	case "true":
		b.WriteString(" where true")
	}
	b.WriteString(map[string]string{"": "", "up": " order by id()", "down": " order by id() desc"}[q.order])
	if q.include != "" {
		b.WriteString(" include " + q.include)
	}
	switch {
	case q.offset >= 0 && q.limit >= 0:
		fmt.Fprintf(&b, " limit %d, %d", q.offset, q.limit)
	case q.limit >= 0:
		fmt.Fprintf(&b, " limit %d", q.limit)
	case q.offset >= 0:
		fmt.Fprintf(&b, " offset %d", q.offset)
	}
	return b.String()
}

func (q querySpec) params() string {
	b := []byte(`{"ids":[`)
	for i, id := range q.ids {
		if i > 0 {
			b = append(b, ',')
		}
		b = jsondoc.AppendString(b, id)
	}
	b = append(b, `],"prefix":`...)
	b = jsondoc.AppendString(b, q.prefix)
	return string(append(b, '}'))
}

// runNaive evaluates q by scanning every document.
func (d *testDatabase) runNaive(q querySpec) outcome {
	matches := q.filterAndSort(d.docs)
	result := outcome{Total: int64(len(matches)), Index: "AllDocs"}
	if q.source != "" {
		result.Index = "collection/" + q.source
	}
	start, size := q.page.Start, q.page.Size
	if q.offset >= 0 || q.limit >= 0 {
		start = max(q.offset, 0)
	}
	if q.limit >= 0 {
		size = min(size, q.limit)
	}
	matches = matches[min(start, len(matches)):]
	matches = matches[:min(size, len(matches))]
	for _, doc := range matches {
		result.IDs = append(result.IDs, doc.id)
		refs := doc.refs
		switch q.include {
		case "":
			refs = nil
		case "one", "d.one":
			refs = refs[:min(1, len(refs))]
		}
		for _, ref := range refs {
			if i := d.indexOf(ref); i >= 0 && !slices.Contains(result.Included, d.docs[i].id) {
				result.Included = append(result.Included, d.docs[i].id)
			}
		}
	}
	return result
}

// filterAndSort returns the documents that match q, in the order of its result.
func (q querySpec) filterAndSort(docs []modelDoc) []modelDoc {
	var out []modelDoc
	for _, doc := range docs {
		if q.source != "" && !strings.EqualFold(doc.collection, q.source) {
			continue
		}
		switch q.where {
		case "ids":
			if !slices.ContainsFunc(q.ids, func(id string) bool { return strings.EqualFold(id, doc.id) }) {
				continue
			}
		case "prefix":
			if !strings.HasPrefix(strings.ToLower(doc.id), strings.ToLower(q.prefix)) {
				continue
			}
		}
		out = append(out, doc)
	}
	byID := func(a, b modelDoc) int { return cmp.Compare(strings.ToLower(a.id), strings.ToLower(b.id)) }
	switch {
	case q.order == "down":
		slices.SortFunc(out, func(a, b modelDoc) int { return byID(b, a) })
	case q.order == "up", q.where == "prefix":
		slices.SortFunc(out, byID)
	}
	return out
}

// Generators.

var (
	sampleIDs         = []string{"users/1-A", "users/2-A", "Users/10-A", "orders/1-A", "ORDERS/2-A", "ördérs/3", "x", "users"}
	sampleCollections = []string{"Users", "Orders", docstore.EmptyCollection}
)

func drawCasing(t *rapid.T, s string) string {
	switch rapid.IntRange(0, 3).Draw(t, "case") {
	case 0:
		return strings.ToUpper(s)
	case 1:
		return strings.ToLower(s)
	}
	return s
}

func drawIDs(t *rapid.T, minLen int) []string {
	ids := rapid.SliceOfN(rapid.SampledFrom(append([]string{"missing", ""}, sampleIDs...)), minLen, 5).Draw(t, "ids")
	for i := range ids {
		ids[i] = drawCasing(t, ids[i])
	}
	return ids
}

func drawQuerySpec(t *rapid.T) querySpec {
	q := querySpec{
		source:  rapid.SampledFrom([]string{"", "Users", "Orders", "@empty", "Nothing", "uSERS"}).Draw(t, "source"),
		where:   rapid.SampledFrom([]string{"", "ids", "prefix", "true"}).Draw(t, "where"),
		order:   rapid.SampledFrom([]string{"", "up", "down"}).Draw(t, "order"),
		prefix:  drawCasing(t, rapid.SampledFrom([]string{"", "u", "users", "users/", "users/1", "ör", "z"}).Draw(t, "prefix")),
		ids:     drawIDs(t, 0),
		include: rapid.SampledFrom([]string{"", "one", "refs[].to", "'refs[].to'", "refs.to"}).Draw(t, "include"),
		offset:  rapid.IntRange(-1, 4).Draw(t, "offset"),
		limit:   rapid.IntRange(-1, 4).Draw(t, "limit"),
		page: query.Page{
			Start: rapid.IntRange(0, 3).Draw(t, "start"),
			Size:  rapid.SampledFrom([]int{0, 1, 3, math.MaxInt}).Draw(t, "size"),
		},
	}
	if q.source != "" && q.include == "one" && rapid.Bool().Draw(t, "aliased") {
		q.include = "d.one"
	}
	return q
}

// After any sequence of writes, a query returns the same result as a scan of all documents.
func TestRun_MatchesNaive(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		d := newDatabase(rt)
		defer d.close(rt)
		for range rapid.IntRange(0, 20).Draw(rt, "writes") {
			d.randomWrite(rt)
		}
		for range rapid.IntRange(1, 8).Draw(rt, "queries") {
			q := drawQuerySpec(rt)
			got, _ := d.run(rt, q.text(), q.params(), q.page)
			if diff := gocmp.Diff(d.runNaive(q), got); diff != "" {
				rt.Fatalf("%s with %s, page %+v\n-naive +got:\n%s", q.text(), q.params(), q.page, diff)
			}
		}
	})
}

// randomWrite writes or deletes one document.
func (d *testDatabase) randomWrite(t *rapid.T) {
	id := rapid.SampledFrom(sampleIDs).Draw(t, "id")
	if rapid.IntRange(0, 3).Draw(t, "delete if 0") == 0 {
		d.delete(t, drawCasing(t, id))
		return
	}
	collection := rapid.SampledFrom(sampleCollections).Draw(t, "collection")
	if i := d.indexOf(id); i >= 0 {
		collection = d.docs[i].collection // a document cannot change its collection
	}
	d.put(t, modelDoc{id: drawCasing(t, id), collection: collection, refs: drawIDs(t, 0)})
}

// The etag is stable while nothing is written, and changes whenever the result changes. The
// compared result includes the change vectors of its documents, so that overwriting a document
// counts as a change even if the IDs stay the same.
func TestRun_EtagChangesWithResult(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		d := newDatabase(rt)
		defer d.close(rt)
		queries := []querySpec{drawQuerySpec(rt), drawQuerySpec(rt), drawQuerySpec(rt)}
		stateByEtag := make([]map[int64]string, len(queries)) // one map for each query
		for range rapid.IntRange(1, 15).Draw(rt, "writes") {
			d.randomWrite(rt)
			for i, q := range queries {
				got, etag := d.run(rt, q.text(), q.params(), q.page)
				state := fmt.Sprint(got, d.changeVectors(rt, append(got.IDs, got.Included...)))
				if stateByEtag[i] == nil {
					stateByEtag[i] = map[int64]string{}
				}
				if before, ok := stateByEtag[i][etag]; ok && before != state {
					rt.Fatalf("%s: etag %d for two different results:\n%s\n%s", q.text(), etag, before, state)
				}
				stateByEtag[i][etag] = state
			}
		}
	})
}

// The etag covers the query, its parameters and the page.
func TestRun_EtagDistinguishesQueries(t *testing.T) {
	d := newDatabase(t)
	defer d.close(t)
	d.put(t, modelDoc{id: "a", collection: "Users"})
	seen := map[int64]string{}
	wantNewEtag := func(text, params string, page query.Page) {
		t.Helper()
		_, etag := d.run(t, text, params, page)
		description := fmt.Sprint(text, params, page)
		if other, ok := seen[etag]; ok {
			t.Errorf("two different queries have the etag %d:\n%s\n%s", etag, other, description)
		}
		seen[etag] = description
	}
	wantNewEtag("from Users", "", unlimitedPage)
	wantNewEtag("from Users", "{}", unlimitedPage)
	wantNewEtag("from Users", "", query.Page{Start: 1, Size: math.MaxInt})
	wantNewEtag("from Users", "", query.Page{Size: 1})
	wantNewEtag("from @all_docs", "", unlimitedPage)
	wantNewEtag("from Users where id() = $p", `{"p":"a"}`, unlimitedPage)
	wantNewEtag("from Users where id() = $p", `{"p":"b"}`, unlimitedPage)
}

// changeVectors returns the change vectors of the documents.
func (d *testDatabase) changeVectors(t rapid.TB, ids []string) []string {
	t.Helper()
	var vectors []string
	err := d.env.View(func(tx *storage.ReadTx) error {
		for _, id := range ids {
			doc, _, err := d.store.Get(tx, id)
			if err != nil {
				return err
			}
			vectors = append(vectors, doc.ChangeVector)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return vectors
}

func includedDocuments(r *query.Result) (docs []query.IncludedDocument, _ error) {
	for doc, err := range r.IncludedDocuments() {
		if err != nil {
			return nil, err
		}
		docs = append(docs, doc)
	}
	return docs, nil
}
