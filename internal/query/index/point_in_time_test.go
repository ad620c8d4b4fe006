package index_test

import (
	"context"
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// define makes text the only definition of the database, and returns its index.
func (db *testDatabase) define(name, text string) *index.Index {
	db.t.Helper()
	must(db.t, db.indexes.ApplyDefinitions([]byte(`{"`+name+`":`+text+`}`), nil))
	x, err := db.indexes.Index(name)
	must(db.t, err)
	return x
}

// findUlmIDs returns the IDs of the documents with City = Ulm in the index as of tx.
func (db *testDatabase) findUlmIDs(x *index.Index, tx *storage.ReadTx) (ids []string) {
	db.t.Helper()
	sn, err := x.OpenSnapshotAt(db.t.Context(), tx)
	must(db.t, err)
	defer sn.Close()
	found, err := sn.Reader.Search(context.Background(), inverted.Request{Query: inverted.Equal{Field: "City", Value: parseValue(db.t, `"Ulm"`)}})
	must(db.t, err)
	for hit, err := range found.Hits() {
		must(db.t, err)
		ids = append(ids, hit.ID)
	}
	return ids
}

// A point-in-time snapshot reflects the documents of that time, even if a document was since
// written, deleted or added, or a loaded document has changed.
func TestOpenSnapshotAt_MatchesOlderSnapshot(t *testing.T) {
	db := openDatabase(t)
	x := db.define("A", `{"Name":"A","Maps":["from o in docs.Orders select new { LoadDocument(o.Company, \"Companies\").City }"]}`)
	db.put("Companies", map[string]string{"c/1": `{"City":"Ulm"}`, "c/2": `{"City":"Bonn"}`})
	db.put("Orders", map[string]string{"o/1": `{"Company":"c/1"}`})
	db.put("Orders", map[string]string{"o/2": `{"Company":"c/1"}`})
	for name, change := range map[string]func(){
		"nothing":          func() {},
		"other collection": func() { db.put("Others", map[string]string{"x": `{"Company":"c/1"}`}) },
		"written":          func() { db.put("Orders", map[string]string{"o/1": `{"Company":"c/2"}`}) },
		"deleted":          func() { db.put("Orders", map[string]string{"o/2": ""}) },
		"added":            func() { db.put("Orders", map[string]string{"o/3": `{"Company":"c/1"}`}) },
		"loaded by maps":   func() { db.put("Companies", map[string]string{"c/1": `{"City":"Kiel"}`}) },
	} {
		tx, err := db.env.Read()
		must(t, err)
		before := db.findUlmIDs(x, tx)
		change()
		must(t, x.Wait(t.Context()))
		if after := db.findUlmIDs(x, tx); len(before) == 0 && name == "nothing" || len(after) != len(before) {
			t.Errorf("change %s: the old snapshot finds %v, want %v as before the change", name, after, before)
		}
		tx.Close()
		db.put("Companies", map[string]string{"c/1": `{"City":"Ulm"}`, "c/2": `{"City":"Bonn"}`})
		db.put("Orders", map[string]string{"o/1": `{"Company":"c/1"}`, "o/2": `{"Company":"c/1"}`, "o/3": ""})
	}
}

// A point-in-time build that is too large for one query is rejected. The first query needs no
// build, because nothing has changed since its snapshot.
func TestOpenSnapshotAt_EnforcesSizeLimit(t *testing.T) {
	db := openDatabaseOn(t, memfs.New(), func(o *index.Options) { o.BatchBytesMax, o.PointInTimeBytesMax = 1, 1 })
	defer db.close()
	x := db.define("A", `{"Name":"A","Maps":["from o in docs.Orders select new { o.City }"]}`)
	for _, id := range []string{"o/1", "o/2", "o/3"} {
		db.put("Orders", map[string]string{id: `{"City":"Ulm"}`})
	}
	tx, err := db.env.Read()
	must(t, err)
	defer tx.Close()
	if got := db.findUlmIDs(x, tx); len(got) != 3 {
		t.Errorf("found %v, want 3 documents", got)
	}
	db.put("Orders", map[string]string{"o/1": ""})
	_, err = x.OpenSnapshotAt(t.Context(), tx)
	if _, ok := errors.AsType[*index.PointInTimeError](err); !ok {
		t.Errorf("OpenSnapshotAt() = %v, want a PointInTimeError", err)
	}
}
