package query_test

import (
	"context"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/querytest"
	"github.com/rookerydb/rookery/internal/storage"
)

// TestSameAnswer_IndexAndScan runs random queries on an index and on a scan of all documents,
// before and after documents change and the index is reopened. Both must find the same documents,
// in a valid order. "make answers" runs more queries.
func TestSameAnswer_IndexAndScan(t *testing.T) {
	tiertest.Medium(t)
	queryCount := 0
	defer func() { t.Logf("%d queries", queryCount) }()
	rapid.Check(t, func(t *rapid.T) {
		fi := newIndexFixture(t)
		defer fi.checkAndClose(t)
		if rapid.IntRange(0, 299).Draw(t, "many copies if 299") == 299 {
			// Rarely, write 400 copies of each document. A term's posting list can then grow long
			// enough to be stored as a bitmap, which uses other code paths.
			fi.copies = 400
		}
		for range rapid.IntRange(1, 3).Draw(t, "rounds") {
			fi.changeDocuments(t)
			if rapid.Bool().Draw(t, "reopen") {
				fi.checkAndClose(t)
				fi.open(t)
			}
			for range queriesPerRound {
				fi.checkQuery(t, fi.docs.DrawQuery(t))
				queryCount++
			}
		}
	})
}

const queriesPerRound = 25

// indexFixture holds documents and one index with every field that a generated query can need.
type indexFixture struct {
	docs   querytest.Model
	copies int // number of documents that each change writes with the same content
	disk   *memfs.FS
	env    *storage.Env
	w      *inverted.Writer
}

func newIndexFixture(t rapid.TB) *indexFixture {
	t.Helper()
	fi := &indexFixture{docs: querytest.Model{}, copies: 1, disk: memfs.New(memfs.WithoutCrashTracking())}
	fi.open(t)
	return fi
}

func (fi *indexFixture) open(t rapid.TB) {
	t.Helper()
	var err error
	fi.env, err = storage.Open(storage.Options{
		FS: fi.disk, Dir: "index", ManualFlush: true, Rand: rand.New(rand.NewPCG(1, 2)),
		Now: func() time.Time { return time.Unix(1e9, 0) },
	})
	if err != nil {
		t.Fatal(err)
	}
	options := map[string]entry.Options{}
	for _, f := range allFields() {
		options[f.Name()] = entry.Options{Indexing: [...]entry.Indexing{index.Exact: entry.Exact, index.Search: entry.Search}[f.Kind], Positions: f.Positions}
	}
	fi.view(t, func(tx storage.Tx) error {
		fi.w, err = inverted.NewWriter(tx, options)
		return err
	})
}

// allFields returns the index fields for every path of a generated query: a plain field, an exact
// field, and a full-text field with positions.
func allFields() []index.RequiredField {
	var fields []index.RequiredField
	for _, path := range querytest.Paths() {
		fields = append(fields, index.RequiredField{Path: path}, index.RequiredField{Kind: index.Exact, Path: path},
			index.RequiredField{Kind: index.Search, Path: path, Positions: true})
	}
	return fields
}

// checkAndClose verifies the structure of the index, and closes its environment.
func (fi *indexFixture) checkAndClose(t rapid.TB) {
	t.Helper()
	fi.view(t, func(tx storage.Tx) error {
		for err := range inverted.Check(tx) {
			t.Error(err)
		}
		return nil
	})
	if err := fi.env.Close(); err != nil {
		t.Fatal(err)
	}
}

func (fi *indexFixture) view(t rapid.TB, fn func(storage.Tx) error) {
	t.Helper()
	if err := fi.env.View(func(tx *storage.ReadTx) error { return fn(tx) }); err != nil {
		t.Fatal(err)
	}
}

// changeDocuments writes and deletes some documents, in one batch. Each change picks one of 12 base
// IDs, and applies to all of its copies, whose IDs are 12 apart.
func (fi *indexFixture) changeDocuments(t *rapid.T) {
	t.Helper()
	for range rapid.IntRange(1, 8).Draw(t, "changes") {
		baseID := rapid.IntRange(1, 12).Draw(t, "id")
		_, exists := fi.docs[documentID(baseID)]
		var doc jsondoc.Doc
		if !exists || rapid.IntRange(0, 3).Draw(t, "delete if 3") < 3 {
			doc = querytest.DrawDocument(t)
		}
		indexEntry := buildEntry(doc)
		for i := range fi.copies {
			fi.write(t, documentID(baseID+12*i), doc, indexEntry)
		}
	}
	if err := fi.env.Update(fi.w.Flush); err != nil {
		t.Fatal(err)
	}
}

func documentID(n int) string { return "things/" + strconv.Itoa(n) }

// write puts a document, or deletes it if doc is nil.
func (fi *indexFixture) write(t rapid.TB, id string, doc jsondoc.Doc, indexEntry entry.Entry) {
	t.Helper()
	var err error
	if doc == nil {
		delete(fi.docs, id)
		err = fi.w.Delete(id)
	} else {
		fi.docs[id] = doc
		err = fi.w.Put(id, []entry.Entry{indexEntry})
	}
	if err != nil {
		t.Fatal(err)
	}
}

// buildEntry returns the index entry of a document, in which each field holds an array of its
// values. A path that the document lacks gets no field, whereas an empty array in the document
// gives a field without values.
func buildEntry(doc jsondoc.Doc) entry.Entry {
	var e entry.Entry
	for _, f := range allFields() {
		var values []string
		fieldpath.Parse(f.Path).Walk(doc.Root(), func(v jsondoc.Value) bool {
			values = append(values, string(v.Raw()))
			return true
		})
		if len(values) == 0 && !fieldpath.Parse(f.Path).Exists(doc.Root()) {
			continue
		}
		array, err := jsondoc.Parse([]byte("[" + strings.Join(values, ",") + "]"))
		if err != nil {
			panic(err)
		}
		e.Fields = append(e.Fields, entry.Field{Name: f.Name(), Value: array.Root()})
	}
	return e
}

// checkQuery runs a query on the index and checks the result against the documents.
func (fi *indexFixture) checkQuery(t rapid.TB, q querytest.Query) {
	t.Helper()
	plan, err := query.NewPlan(q.Parsed, q.Params)
	if err != nil {
		t.Fatalf("%s with %s: %v", q.Text, q.Params.Text(), err)
	}
	request, ok := plan.Request()
	if !ok {
		return // the query needs no index
	}
	var ids []string
	fi.view(t, func(tx storage.Tx) error {
		r, err := inverted.NewReader(tx)
		if err != nil {
			return err
		}
		result, err := r.Search(context.Background(), request)
		if err != nil {
			t.Fatalf("%s with %s: %v", q.Text, q.Params.Text(), err)
		}
		for hit, err := range result.Hits() {
			if err != nil {
				return err
			}
			ids = append(ids, hit.ID)
		}
		if result.Total != len(ids) {
			t.Errorf("%s: Total = %d, want the number of hits, %d", q.Text, result.Total, len(ids))
		}
		return nil
	})
	fi.docs.Check(t, q, ids)
}
