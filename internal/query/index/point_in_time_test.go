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

// define applies one static definition and returns its index.
func (s *shop) define(name, text string) *index.Index {
	s.t.Helper()
	must(s.t, s.indexes.ApplyDefinitions([]byte(`{"`+name+`":`+text+`}`), nil))
	x, err := s.indexes.Index(name)
	must(s.t, err)
	return x
}

// findUlmIDs returns the IDs of the documents with City = Ulm in the index as of tx.
func (s *shop) idsAt(x *index.Index, tx *storage.ReadTx) (ids []string) {
	s.t.Helper()
	r, err := x.OpenSnapshotAt(s.t.Context(), tx)
	must(s.t, err)
	defer r.Close()
	found, err := r.Reader.Search(context.Background(), inverted.Request{Query: inverted.Equal{Field: "City", Value: value(s.t, `"Ulm"`)}})
	must(s.t, err)
	for hit, err := range found.Hits() {
		must(s.t, err)
		ids = append(ids, hit.ID)
	}
	return ids
}

// A point-in-time snapshot reflects the documents of that time, even if a document was since
// written, deleted or added, or a loaded document has changed.
func TestOpenSnapshotAt_MatchesOlderSnapshot(t *testing.T) {
	s := openShop(t)
	x := s.define("A", `{"Name":"A","Maps":["from o in docs.Orders select new { LoadDocument(o.Company, \"Companies\").City }"]}`)
	s.put("Companies", map[string]string{"c/1": `{"City":"Ulm"}`, "c/2": `{"City":"Bonn"}`})
	s.put("Orders", map[string]string{"o/1": `{"Company":"c/1"}`})
	s.put("Orders", map[string]string{"o/2": `{"Company":"c/1"}`})
	for name, change := range map[string]func(){
		"nothing":          func() {},
		"other collection": func() { s.put("Others", map[string]string{"x": `{"Company":"c/1"}`}) },
		"written":          func() { s.put("Orders", map[string]string{"o/1": `{"Company":"c/2"}`}) },
		"deleted":          func() { s.put("Orders", map[string]string{"o/2": ""}) },
		"added":            func() { s.put("Orders", map[string]string{"o/3": `{"Company":"c/1"}`}) },
		"loaded by maps":   func() { s.put("Companies", map[string]string{"c/1": `{"City":"Kiel"}`}) },
	} {
		tx, err := s.env.Read()
		must(t, err)
		before := s.idsAt(x, tx)
		change()
		must(t, x.Wait(t.Context()))
		if after := s.idsAt(x, tx); len(before) == 0 && name == "nothing" || len(after) != len(before) {
			t.Errorf("change %s: the old snapshot finds %v, want %v as before the change", name, after, before)
		}
		tx.Close()
		s.put("Companies", map[string]string{"c/1": `{"City":"Ulm"}`, "c/2": `{"City":"Bonn"}`})
		s.put("Orders", map[string]string{"o/1": `{"Company":"c/1"}`, "o/2": `{"Company":"c/1"}`, "o/3": ""})
	}
}

// A point-in-time build that is too large for one query is rejected.
func TestOpenSnapshotAt_EnforcesSizeLimit(t *testing.T) {
	s := openShopOn(t, memfs.New(), func(o *index.Options) { o.BatchBytesMax, o.PointInTimeBytesMax = 1, 1 })
	defer s.close()
	x := s.define("A", `{"Name":"A","Maps":["from o in docs.Orders select new { o.City }"]}`)
	for _, id := range []string{"o/1", "o/2", "o/3"} {
		s.put("Orders", map[string]string{id: `{"City":"Ulm"}`})
	}
	tx, err := s.env.Read()
	must(t, err)
	defer tx.Close()
	if got := s.idsAt(x, tx); len(got) != 3 {
		t.Errorf("found %v, want 3 documents", got)
	}
	s.put("Orders", map[string]string{"o/1": ""})
	_, err = x.OpenSnapshotAt(t.Context(), tx)
	if _, ok := errors.AsType[*index.PointInTimeError](err); !ok {
		t.Errorf("OpenSnapshotAt() = %v, want a PointInTimeError", err)
	}
}
