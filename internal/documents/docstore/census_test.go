package docstore_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// In a census (see census.go), a replica deletes its documents that are missing from the list that
// Store.IDs returns on another replica. That list must therefore include documents in conflict, at
// every page size. Of the 12 documents here, 1 to 3 and 5 to 7 are in conflict, so that pages mix
// both kinds.
func TestIDs_ListsDocumentsInConflict(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	var want []string
	f.MustUpdate(t, func(tx *storage.WriteTx) error {
		for i := range 12 {
			id := fmt.Sprintf("d/%02d", i)
			want = append(want, id)
			body := mustParse(t, `{}`)
			if _, err := f.store.Put(tx, docstore.Put{ID: id, Data: body}); err != nil {
				return err
			}
			if i%4 == 0 || i > 8 {
				continue
			}
			v := docstore.Version{ID: id, ChangeVector: "Z:1-BBBBBBBBBBBBBBBBBBBBBB", LastModified: f.now, Data: body}
			if added, err := f.store.AddConflict(tx, v); err != nil || !added {
				t.Fatalf("AddConflict added no conflict (error %v)", err)
			}
		}
		return nil
	})
	f.MustView(t, func(tx storage.Tx) {
		for limit := 1; limit <= len(want)+1; limit++ {
			var got []string
			for more, after := true, ""; more; after = got[len(got)-1] {
				page, hasMore, err := f.store.IDs(tx, after, limit)
				if err != nil || len(page) == 0 || len(page) > limit {
					t.Fatalf("IDs with limit %d after %q = %d IDs, %v, want a non-empty page within the limit", limit, after, len(page), err)
				}
				got, more = append(got, page...), hasMore
			}
			if !slices.Equal(got, want) {
				t.Errorf("IDs in pages of %d = %v, want %v", limit, got, want)
			}
		}
	})
}

// FindOutdated returns the documents that a census deletes. It must skip index output, the
// documents that an index writes. Each replica's index writes its own output, so another replica
// may lack an output document or have a concurrent version of it. If a census deleted such a
// document, the index would not write it again until the documents that it was computed from
// change.
//
// The test treats all local writes as settled. The ordinary document orders/1, which the other
// replica also lacks, is therefore outdated.
func TestFindOutdated_SkipsIndexOutput(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("orders/1", `{}`)
	f.MustUpdate(t, func(tx *storage.WriteTx) error {
		data, err := jsondoc.Parse([]byte(`{"@metadata":{"@collection":"Totals"}}`))
		if err != nil {
			return err
		}
		for _, id := range []string{"totals/concurrent", "totals/missing"} {
			if _, err := f.store.Put(tx, docstore.Put{ID: id, Data: data, Source: version.IndexOutput}); err != nil {
				return err
			}
		}
		return nil
	})
	f.MustUpdate(t, func(tx *storage.WriteTx) error {
		settled, err := f.store.KnownVector(tx)
		if err != nil {
			return err
		}
		remoteVector := changevector.Vector{}.With("Z", 1, "AAAAAAAAAAAAAAAAAAAAAA").String()
		got, err := f.store.FindOutdated(tx, "", "", []string{"totals/concurrent"}, []string{remoteVector}, settled)
		if len(got) != 1 || got[0].ID != "orders/1" {
			t.Errorf("got %+v, want only orders/1", got)
		}
		return err
	})
}
