package query_test

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// indexedDatabase is a database with one index, which serves every query, whatever collection or
// index the query names. The index is called Shops. It stores the fields "city" and "line", and
// "body" is a full-text field.
//
// A document with a "lines" array has one index entry for each item, and any other document has a
// single entry.
type indexedDatabase struct {
	*testDatabase
	indexEnv *storage.Env
}

func newIndexedDatabase(t testing.TB) *indexedDatabase {
	t.Helper()
	indexEnv, err := storage.Open(storage.Options{FS: memfs.New(), Dir: "index", Now: time.Now, Rand: rand.New(rand.NewPCG(5, 6)), ManualFlush: true})
	if err != nil {
		t.Fatal(err)
	}
	d := &indexedDatabase{newDatabase(t), indexEnv}
	t.Cleanup(func() {
		d.close(t)
		if err := indexEnv.Close(); err != nil {
			t.Error(err)
		}
	})
	return d
}

// write stores and indexes a document. Each item of "lines" becomes an entry with the item, in the
// field "line", and the document's other fields.
func (d *indexedDatabase) write(t testing.TB, id, text string) {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	d.update(t, func(tx *storage.WriteTx) error {
		_, err := d.store.Put(tx, docstore.Put{ID: id, Data: doc})
		return err
	})
	d.index(t, id, doc)
}

// index adds doc to the index without storing it.
func (d *indexedDatabase) index(t testing.TB, id string, doc jsondoc.Doc) {
	t.Helper()
	var fields []entry.Field
	for name, v := range doc.Root().Fields() {
		if name != "lines" {
			fields = append(fields, entry.Field{Name: name, Value: v})
		}
	}
	entries := []entry.Entry{{Fields: fields}}
	if lines, ok := doc.Root().Field("lines"); ok {
		entries = nil
		for line := range lines.Items() {
			entries = append(entries, entry.Entry{Fields: append(slices.Clip(fields), entry.Field{Name: "line", Value: line})})
		}
	}
	err := d.indexEnv.Update(func(tx *storage.WriteTx) error {
		w, err := inverted.NewWriter(tx, map[string]entry.Options{"city": {Stored: true}, "line": {Stored: true}, "body": {Indexing: entry.Search}})
		if err != nil {
			return err
		}
		if err := w.Put(strings.ToLower(id), entries); err != nil {
			return err
		}
		return w.Flush(tx)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// queryIDs runs a query on snapshots of the index and the documents, and returns the IDs of its
// rows.
func (d *indexedDatabase) queryIDs(t *testing.T, text string, page query.Page) (rows []string, r *query.Result) {
	t.Helper()
	r = d.queryEach(t, text, "", page, func(_ *query.Result, row *query.Row) { rows = append(rows, row.Document.ID) })
	return rows, r
}

// queryEach runs a query on snapshots of the index and the documents, and calls visit for every
// row.
func (d *indexedDatabase) queryEach(t *testing.T, text, params string, page query.Page, visit func(*query.Result, *query.Row)) (r *query.Result) {
	t.Helper()
	p, err := planQuery(t, text, params)
	if err != nil {
		t.Fatal(err)
	}
	return d.runPlan(t, p, page, visit)
}

// runPlan is like queryEach for a query that is already planned.
func (d *indexedDatabase) runPlan(t testing.TB, p *query.Plan, page query.Page, visit func(*query.Result, *query.Row)) (r *query.Result) {
	t.Helper()
	err := d.indexEnv.View(func(tx *storage.ReadTx) error {
		reader, err := inverted.NewReader(tx)
		if err != nil {
			return err
		}
		return d.env.View(func(documents *storage.ReadTx) error {
			db := query.Database{Store: d.store, Index: &query.Index{Name: "Shops", Reader: reader, Etag: int64(tx.ID())}}
			if r, err = p.Run(context.Background(), documents, db, page); err != nil {
				return err
			}
			for row, err := range r.Rows() {
				if err != nil {
					return err
				}
				visit(r, &row)
			}
			return nil
		})
	})
	if err != nil {
		t.Fatalf("%s: %v", p, err)
	}
	return r
}

func TestRun_ReturnsIndexMatches(t *testing.T) {
	d := newIndexedDatabase(t)
	d.write(t, "Shops/1", `{"city":"Ulm","size":7}`)
	d.write(t, "Shops/2", `{"city":"Bonn","size":30}`)
	d.write(t, "Shops/3", `{"city":"ulm","size":12}`)
	d.write(t, "Shops/4", `{"size":1}`)
	check := func(text string, total int64, want ...string) {
		t.Helper()
		got, r := d.queryIDs(t, text, unlimitedPage)
		if diff := cmp.Diff(want, got); diff != "" || r.Total != total || r.IndexName != "Shops" {
			t.Errorf("%s: Total = %d, IndexName = %s, want %d and Shops\n-want +got:\n%s", text, r.Total, r.IndexName, total, diff)
		}
	}
	check("from Shops where city = 'ULM' order by size as long", 2, "Shops/1", "Shops/3")
	check("from index Shops where size > 5 order by size as long desc limit 1, 5", 3, "Shops/3", "Shops/1")
	check("from index Shops order by city, size as double", 4, "Shops/4", "Shops/2", "Shops/1", "Shops/3")
	check("from Shops where id() in ('shops/4', 'shops/2', 'x') and size > 0 order by id() desc", 2, "Shops/4", "Shops/2")
	check("from index Shops where size > 5 order by size as long filter city != 'bonn'", 2, "Shops/1", "Shops/3")

	// A document that was deleted after it was indexed is skipped, and the page continues after it.
	d.delete(t, "Shops/1")
	got, r := d.queryIDs(t, "from Shops order by size as long", query.Page{Start: 1, Size: 2})
	if diff := cmp.Diff([]string{"Shops/3", "Shops/2"}, got); diff != "" || r.Skipped != 1 || r.Total != 4 {
		t.Errorf("Skipped = %d, Total = %d, want 1 and 4; IDs (-want +got):\n%s", r.Skipped, r.Total, diff)
	}
}

// A client starts the next page after the returned and the skipped matches. It then sees each
// document once, for any page size.
func TestRun_PagingSkipsDuplicateDocuments(t *testing.T) {
	d := newIndexedDatabase(t)
	d.write(t, "a", `{"lines":[1,4,9]}`)
	d.write(t, "b", `{"lines":[2,3]}`)
	d.write(t, "c", `{"lines":[5]}`)
	d.write(t, "d", `{"lines":[6,7,8]}`)
	for size := 1; size < 6; size++ {
		var all []string
		for start := 0; start < 9; {
			rows, r := d.queryIDs(t, "from index X order by line as long", query.Page{Start: start, Size: size})
			if r.Total != 9 {
				t.Fatalf("got a total of %d, want 9", r.Total)
			}
			if all = append(all, rows...); len(rows) < size {
				break
			}
			start += size + int(r.Skipped)
		}
		if got := strings.Join(all, ""); got != "abcd" {
			t.Errorf("pages of %d: got %s, want abcd", size, got)
		}
	}
	rows, r := d.queryIDs(t, "from index X order by line as long", query.Page{Start: 1, Size: 7, KeepDuplicates: true})
	if got := strings.Join(rows, ""); got != "bbacddd" || r.Skipped != 0 {
		t.Errorf("with KeepDuplicates: got %s and Skipped %d, want bbacddd and 0", got, r.Skipped)
	}
}

// Paging also works if some matches produce no row, or if a document produces several.
func TestRun_PagingWithFilterAndDistinct(t *testing.T) {
	d := newIndexedDatabase(t)
	d.write(t, "a", `{"lines":[1,4,9],"kind":"x"}`)
	d.write(t, "b", `{"lines":[2,3],"kind":"y"}`)
	d.write(t, "c", `{"lines":[5],"kind":"x"}`)
	d.write(t, "d", `{"lines":[6,7,8],"kind":"z"}`)
	check := func(text, want string) {
		t.Helper()
		for size := 1; size < 10; size++ {
			all := ""
			for start := 0; ; {
				rows, r := d.queryIDs(t, text, query.Page{Start: start, Size: size})
				if r.Total != int64(len(want)) {
					t.Errorf("%s: got a total of %d, want %d", text, r.Total, len(want))
				}
				if all += strings.Join(rows, ""); len(rows) < size {
					break
				}
				start += size + int(r.Skipped)
			}
			if all != want {
				t.Errorf("%s: pages of %d: got %s, want %s", text, size, all, want)
			}
		}
	}
	check("from index X order by line as long filter kind != 'y'", "acd")
	check("from index X order by line as long select distinct kind", "abd")
	check("from index X order by line as long filter id() != 'a' select distinct kind", "bcd")
	check("from index X order by line as long select line, kind", "abbacddda")
	check("from index X where line > 2 order by line as long select distinct line", "bacddda")
}

// The explanation of a row is an array of strings. The first string starts with the row's score,
// and each further string with the score of one matching clause. Here the clauses are the three
// operands of "or"; the "and" in the second operand is not split. The scores of the clauses add up
// to the row's score, so the test expects a sum of 0 after negating the first number.
func TestRun_ExplainsScores(t *testing.T) {
	d := newIndexedDatabase(t)
	d.write(t, "a", `{"body":"cats and dogs chase cats","city":"Ulm"}`)
	d.write(t, "b", `{"body":"my dogs sleep","city":"Bonn"}`)
	d.write(t, "c", `{"body":"fish swim","city":"Ulm"}`)
	const text = "from index X where (search(body, 'cats') or (search(body, 'dogs') and city = 'Bonn') or boost(city = 'ulm', 3)) and id() != 'z' include explanations()"
	r := d.queryEach(t, text, "", unlimitedPage, func(*query.Result, *query.Row) {})
	extras, err := jsondoc.Parse([]byte(`{"x":0` + searchExtras(t, r) + `}`))
	if err != nil {
		t.Fatal(err)
	}
	explained, _ := extras.Root().Field("Explanations")
	for id, clauseCount := range map[string]int{"a": 2, "b": 1, "c": 1} {
		texts, _ := explained.Field(id)
		sum := 0.0
		for i := range texts.Len() {
			var n float64
			if _, err := fmt.Sscan(texts.At(i).Str(), &n); err != nil {
				t.Fatal(err)
			}
			if i == 0 {
				n = -n
			}
			sum += n
		}
		if math.Abs(sum) > 1e-9 || texts.Len() != 1+clauseCount {
			t.Errorf("%s: got %s, want %d parts that add up to the first number", id, texts.Raw(), clauseCount)
		}
	}
}

func TestRun_EtagFollowsIndexAndDocuments(t *testing.T) {
	d := newIndexedDatabase(t)
	d.write(t, "a", `{"n":1}`)
	etag := func() int64 {
		_, r := d.queryIDs(t, "from index X where n = 1", unlimitedPage)
		return r.Etag
	}
	first := etag()
	if second := etag(); second != first {
		t.Errorf("the etag changed from %d to %d without a write", first, second)
	}
	d.delete(t, "a")
	deleted := etag()
	d.write(t, "b", `{"n":1}`)
	if written := etag(); deleted == first || written == deleted || written == first {
		t.Errorf("got the etags %d, %d and %d, want three different ones", first, deleted, written)
	}
	beforeReindex := etag()
	// only the index changes, as when it catches up with an earlier write
	if d.index(t, "b", jsondoc.Doc{}); etag() == beforeReindex {
		t.Errorf("the etag is still %d after the index changed", beforeReindex)
	}
}

// The first argument of check lists the expected documents in order, by their one-letter IDs.
func TestRun_MoreLikeThisAndLucenePhrases(t *testing.T) {
	d := newIndexedDatabase(t)
	d.write(t, "a", `{"body":"cats and dogs chase cats"}`)
	d.write(t, "b", `{"body":"my dogs sleep"}`)
	d.write(t, "c", `{"body":"cats cats cats"}`)
	d.write(t, "d", `{"body":"fish swim and swim"}`)
	d.write(t, "stop", `{"StopWords":["Dogs"]}`)
	check := func(want, text, params string) {
		t.Helper()
		got := ""
		d.queryEach(t, text, params, unlimitedPage, func(_ *query.Result, row *query.Row) { got += row.Document.ID })
		if got != want {
			t.Errorf("%s with %s: got %q, want %q", text, params, got, want)
		}
	}
	const noMinimums = `"MinimumTermFrequency":1,"MinimumDocumentFrequency":1`
	check("c", "from index X where moreLikeThis(id() = 'A', $o)", `{"o":{"MinimumTermFrequency":2}}`)
	check("c", `from index X where moreLikeThis(id() = 'A', '{"MinimumTermFrequency":2}')`, "")
	check("cb", "from index X where moreLikeThis(id() = 'a', $o) and id() != 'd'", `{"o":{`+noMinimums+`,"Boost":null}}`)
	check("c", "from index X where moreLikeThis(id() = 'a', $o) and id() != 'd'", `{"o":{`+noMinimums+`,"StopWordsDocumentId":"stop"}}`)
	check("", "from index X where moreLikeThis(id() = 'nobody')", "")
	// Like moreLikeThis(), a phrase in lucene() depends on the index, so Result.rewrite translates
	// it when the query runs.
	check("a", "from index X where lucene(body, '\"dogs chase\"')", "")
	check("", `from index X where lucene(body, '"chase dogs" OR "cats dogs" OR "cats chase"~0')`, "")
	check("", `from index X where lucene(body, '"chase dogs"~1')`, "")
	check("a", `from index X where lucene(body, '"chase dogs"~2')`, "")
	check("a", `from index X where lucene(body, '"Dogs \\"chase* cats"')`, "")
	check("ac", "from index X where lucene(body, 'cats AND NOT sleep') order by id()", "")
	check("d", "from index X where moreLikeThis($d, $o)", `{"d":"{\"Body\":\"do fish fly\"}","o":{`+noMinimums+`}}`)
	check("d", "from index X where moreLikeThis($d, $o)", `{"d":"{\"Body\":[\"do fish\",\"fly\"]}","o":{`+noMinimums+`}}`)
	check("d", "from index X where moreLikeThis($d, $o)", `{"d":"{\"Text\":[{\"Body\":\"do fish\"},7]}","o":{`+noMinimums+`}}`)
}

func TestRun_Highlights(t *testing.T) {
	d := newIndexedDatabase(t)
	d.write(t, "a", `{"body":"The quick brown fox jumps over the lazy dog, and another fox watches from far away"}`)
	d.write(t, "b", `{"body":["nothing", "a dog"]}`)
	check := func(text, params, want string) {
		t.Helper()
		r := d.queryEach(t, text, params, unlimitedPage, func(*query.Result, *query.Row) {})
		if got := searchExtras(t, r); got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
	const tags = `{"o":{"preTags":["<1>","<2>"],"PostTags":["</>"],"GroupKey":null}}`
	check("from index X where search(body, 'fox dog') order by id() include highlight(body, 20, 2, $o)", tags,
		`,"Highlightings":{"body":{"a":["<1>fox</> jumps over the","<2>dog</>, and another <1>fox</>"],"b":["a <1>dog</>"]}}`)
	check("from index X where search(body, 'jumps over') include highlight(body, 60, 1, $o)", tags,
		`,"Highlightings":{"body":{"a":["brown fox <1>jumps</> <2>over</> the lazy dog, and another fox watches"]}}`)
	check("from index X where id() = 'a' include highlight(body, 20, 2)", "", `,"Highlightings":{"body":{}}`)
}

func searchExtras(t interface{ Fatal(...any) }, r *query.Result) string {
	text, err := r.AppendSearchExtras(nil)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
