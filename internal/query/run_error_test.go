package query_test

import (
	"bytes"
	"context"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/storage"
)

// corrupt overwrites every value of a tree with garbage.
func (d *testDatabase) corrupt(t *testing.T, tree string) {
	t.Helper()
	d.update(t, func(tx *storage.WriteTx) error {
		w, err := tx.WriteTree(tree)
		if err != nil {
			return err
		}
		view, _ := tx.Tree(tree)
		var keys [][]byte
		c := view.Cursor()
		for ok := c.First(); ok; ok = c.Next() {
			keys = append(keys, bytes.Clone(c.Key()))
		}
		if len(keys) == 0 {
			t.Fatalf("tree %s is empty: nothing to corrupt", tree)
		}
		for _, key := range keys {
			if err := w.Put(key, bytes.Repeat([]byte{0xEE}, 8)); err != nil {
				return err
			}
		}
		return nil
	})
}

// Unreadable data must produce an error of kind Corrupt from the step that reads it, never a
// shorter result.
//
// Each case names a B+tree of the document store to corrupt, a query, and the method that must
// fail. The trees "documents.collection" and "documents.id" are indexes of the documents table. The
// field "one" holds a document ID (see testDatabase.put).
func TestRun_ReportsCorruption(t *testing.T) {
	wantCorrupt := func(tree, text, wantStep string) {
		t.Helper()
		d := newDatabase(t)
		defer d.close(t)
		d.put(t, modelDoc{id: "users/1-A", collection: "Users", refs: []string{"users/1-A"}})
		d.put(t, modelDoc{id: "users/2-A", collection: "Users", refs: []string{"users/1-A"}})
		d.corrupt(t, tree)
		p, err := planQuery(t, text, "")
		if err != nil {
			t.Fatal(err)
		}
		step, err := d.runUntilError(p)
		if step != wantStep || fault.Of(err) != fault.Corrupt {
			t.Errorf("%s damaged, %s: got %v of kind %v from %s, want one of kind corrupt from %s", tree, text, err, fault.Of(err), step, wantStep)
		}
	}
	wantCorrupt("collections", "from Users", "Run")
	wantCorrupt("docstore", "from @all_docs", "Run")
	wantCorrupt("documents.collection", "from Users", "Rows")
	wantCorrupt("documents.collection", "from Users include one", "Rows")
	wantCorrupt("documents.id", "from Users where id() = 'users/1-A'", "Run")
	wantCorrupt("documents.id", "from Users where startsWith(id(), 'users/')", "Run")
	wantCorrupt("documents.id", "from Users order by id()", "Rows")
	wantCorrupt("documents.id", "from Users order by id() desc", "Rows")
	wantCorrupt("documents.id", "from Users include one", "IncludedDocuments")
}

// runUntilError runs the plan and returns the name of the step that failed.
func (d *testDatabase) runUntilError(p *query.Plan) (step string, err error) {
	err = d.env.View(func(tx *storage.ReadTx) error {
		step = "Run"
		r, err := p.Run(context.Background(), tx, query.Database{Store: d.store}, unlimitedPage)
		if err != nil {
			return err
		}
		step = "Rows"
		for _, err := range r.Rows() {
			if err != nil {
				return err
			}
		}
		step = "IncludedDocuments"
		_, err = includedDocuments(r)
		return err
	})
	return step, err
}
