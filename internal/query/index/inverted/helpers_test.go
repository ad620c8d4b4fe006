package inverted_test

import (
	"encoding/json"
	"errors"
	"fmt"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// testFieldOptions returns the field options for tests. The field "row" is only stored: a test puts
// a unique value there to recognize the row in a hit.
func testFieldOptions() map[string]entry.Options {
	return map[string]entry.Options{"exact": {Indexing: entry.Exact}, "text": {Indexing: entry.Search}, "row": {Indexing: entry.NotIndexed, Stored: true}}
}

// testIndex is an inverted index in its own storage environment.
type testIndex struct {
	*storagetest.Env
	writer *inverted.Writer
	// extensionItems makes put store each row as a separate extension item of its document. An
	// extension item, such as one counter, is put and deleted on its own, under the document ID
	// followed by a zero byte and a suffix; see extension_items.go.
	extensionItems bool
}

func newIndex(t rapid.TB) *testIndex {
	t.Helper()
	idx := &testIndex{Env: storagetest.NewEnv(t)}
	idx.resetWriter(t)
	return idx
}

func (idx *testIndex) resetWriter(t rapid.TB) {
	t.Helper()
	idx.MustView(t, func(tx storage.Tx) {
		var err error
		if idx.writer, err = inverted.NewWriter(tx, testFieldOptions()); err != nil {
			t.Fatal(err)
		}
	})
}

func (idx *testIndex) reopen(t rapid.TB) {
	t.Helper()
	idx.check(t)
	idx.Reopen(t)
	idx.resetWriter(t)
}

// close checks the index and closes it.
func (idx *testIndex) close(t rapid.TB) {
	t.Helper()
	idx.check(t)
	idx.MustClose(t)
}

func (idx *testIndex) check(t rapid.TB) {
	t.Helper()
	idx.MustView(t, func(tx storage.Tx) {
		for err := range inverted.CheckCompounds(tx) {
			t.Error(err)
		}
		for err := range inverted.Check(tx) {
			t.Error(err)
		}
	})
}

func (idx *testIndex) flush(t rapid.TB) {
	t.Helper()
	idx.MustUpdate(t, idx.writer.Flush)
}

// put buffers the rows of a document. Each row is an object of its fields. If idx.extensionItems is
// set, put stores row i as extension item i of the document, and deletes the remaining items up to
// rowsMax, which an earlier put may have stored.
func (idx *testIndex) put(t rapid.TB, id string, rows ...jsondoc.Doc) {
	t.Helper()
	var err error
	if idx.extensionItems {
		for i, row := range toEntries(append(rows, make([]jsondoc.Doc, rowsMax-len(rows))...)) {
			itemID := fmt.Sprintf("%s\x00%d", id, i)
			if i < len(rows) {
				err = errors.Join(err, idx.writer.Put(itemID, []entry.Entry{row}))
			} else {
				err = errors.Join(err, idx.writer.Delete(itemID))
			}
		}
	} else {
		err = idx.writer.Put(id, toEntries(rows))
	}
	if err != nil {
		t.Fatal(err)
	}
}

// rowsMax is the maximum number of rows per document that tests put as extension items.
const rowsMax = 3

// toEntries converts rows to index entries. To exercise boosts, every second row has a boost of 2,
// and all fields have a boost of len(rows)-1. Boosts of 0 and 1 change nothing, so the fields are
// boosted only if there are at least three rows. A nil row gives an empty entry.
func toEntries(rows []jsondoc.Doc) []entry.Entry {
	entries := make([]entry.Entry, len(rows))
	for i, row := range rows {
		if row == nil {
			continue
		}
		if i%2 == 1 {
			entries[i].Boost = 2
		}
		for name, value := range row.Root().Fields() {
			entries[i].Fields = append(entries[i].Fields, entry.Field{Name: name, Value: value, Boost: float64(len(rows) - 1)})
		}
	}
	return entries
}

// toDoc converts v to a document through JSON.
func toDoc(t rapid.TB, v any) jsondoc.Doc {
	t.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	d, err := jsondoc.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return d
}
