package docstore_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// collectionReader tracks the documents of a collection using only Store.InCollection and
// Store.RemovedDocuments. The collection "" means all documents, which it reads with Store.Since.
type collectionReader struct {
	collection               string
	writtenEtag, removedEtag int64 // the etags up to which it has read the written and the removed documents
	ids                      map[string]bool
}

func (r *collectionReader) catchUp(t *rapid.T, store *docstore.Store, tx storage.Tx) {
	for removed, err := range store.RemovedDocuments(tx, r.collection, r.removedEtag) {
		if err != nil || removed.Etag <= r.removedEtag {
			t.Fatalf("RemovedDocuments yielded %+v after etag %d, error %v, want a higher etag", removed, r.removedEtag, err)
		}
		delete(r.ids, strings.ToLower(removed.ID))
		r.removedEtag = removed.Etag
	}
	documents := store.Since(tx, r.writtenEtag, 0)
	if r.collection != "" {
		documents = store.InCollection(tx, r.collection, r.writtenEtag)
	}
	for d, err := range documents {
		if err != nil {
			t.Fatal(err)
		}
		r.ids[strings.ToLower(d.ID)] = true
		r.writtenEtag = d.Etag
	}
}

// A departure records that a document has left a collection without leaving a tombstone there (see
// departures.go). A document that moves back and forth between two collections has only one
// departure from each.
func TestRemovedDocuments_KeepsOnlyLastDeparture(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	for i := range 10 {
		f.MustUpdate(t, func(tx *storage.WriteTx) error {
			if _, _, err := f.store.Delete(tx, "x", docstore.Any()); err != nil {
				return err
			}
			_, err := f.store.Put(tx, docstore.Put{ID: "x", Data: mustParse(t, fmt.Sprintf(`{"@metadata":{"@collection":"C%d"}}`, i%2))})
			return err
		})
	}
	f.MustView(t, func(tx storage.Tx) {
		for _, name := range []string{"departures", "departures-by-id"} {
			if tree, _ := tx.Tree(name); tree.Entries() != 2 {
				t.Errorf("%s has %d entries, want 2", name, tree.Entries())
			}
		}
	})
}

// A reader that occasionally reads the written and the removed documents ends up with the correct
// set, whatever happened in between. A put that would move an existing document is rejected, and
// the test ignores that error; a document moves only if it is deleted first, or is in conflict.
func TestRemovedDocuments_ReadersTrackCollections(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newFixture(t)
		defer f.checkAndClose()
		readers := []*collectionReader{{collection: "a"}, {collection: "B"}, {}}
		for _, reader := range readers {
			reader.ids = map[string]bool{}
		}
		pick := func(name string, choices ...string) string { return rapid.SampledFrom(choices).Draw(t, name) }
		t.Repeat(map[string]func(*rapid.T){
			"put": func(t *rapid.T) {
				in := docstore.Put{
					ID: pick("id", "x", "Y", "z"), Data: mustParse(t, fmt.Sprintf(`{"@metadata":{"@collection":%q}}`, pick("collection", "A", "b"))),
				}
				f.MustUpdate(t, func(tx *storage.WriteTx) error {
					if rapid.Bool().Draw(t, "delete before") {
						if _, _, err := f.store.Delete(tx, in.ID, docstore.Any()); err != nil {
							return err
						}
					}
					if _, err := f.store.Put(tx, in); err != nil && !strings.Contains(err.Error(), "collection") {
						return err
					}
					return nil
				})
			},
			"delete": func(t *rapid.T) {
				f.MustUpdate(t, func(tx *storage.WriteTx) error {
					_, _, err := f.store.Delete(tx, pick("id", "x", "y", "z"), docstore.Any())
					return err
				})
			},
			"conflict": func(t *rapid.T) {
				v := docstore.Version{Deleted: rapid.Bool().Draw(t, "version is a delete")}
				v.ID, v.Collection, v.LastModified = pick("id", "x", "y", "z"), "A", time.Unix(1, 0)
				v.ChangeVector = fmt.Sprintf("Z:%d-%s", rapid.IntRange(1, 9).Draw(t, "version"), strings.Repeat("z", 22))
				if !v.Deleted {
					v.Data = mustParse(t, `{"@metadata":{"@collection":"A"}}`)
				}
				f.MustUpdate(t, func(tx *storage.WriteTx) error {
					_, err := f.store.AddConflict(tx, v)
					return err
				})
			},
			"follow": func(t *rapid.T) {
				f.MustView(t, func(tx storage.Tx) { readers[rapid.IntRange(0, 2).Draw(t, "reader")].catchUp(t, f.store, tx) })
			},
		})
		f.MustView(t, func(tx storage.Tx) {
			all := map[string]bool{}
			for _, reader := range readers {
				reader.catchUp(t, f.store, tx)
				want := map[string]bool{}
				for d, err := range f.store.Newest(tx) {
					if err != nil {
						t.Fatal(err)
					}
					all[strings.ToLower(d.ID)] = true
					want[strings.ToLower(d.ID)] = strings.EqualFold(d.Collection, reader.collection)
				}
				maps.DeleteFunc(want, func(_ string, in bool) bool { return !in })
				if reader.collection == "" {
					want = all
				}
				if diff := cmp.Diff(want, reader.ids); diff != "" {
					t.Fatalf("IDs tracked for collection %q (-want +got): %s", reader.collection, diff)
				}
			}
		})
	})
}
