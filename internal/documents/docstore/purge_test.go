package docstore_test

import (
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// A departure records that a document has left a collection without leaving a tombstone there (see
// departures.go). Departures are purged collection by collection, so a newer one may be purged
// before an older one. The store remembers the etag up to which it may have purged
// (Store.PurgedEtag), and CollectionChanged must report true for any earlier etag.
func TestPurgeTombstones_PurgedEtagNeverDecreases(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	put := func(id, collection string) {
		f.MustUpdate(t, func(tx *storage.WriteTx) error {
			_, err := f.store.Put(tx, docstore.Put{ID: id, Data: mustParse(t, fmt.Sprintf(`{"@metadata":{"@collection":%q}}`, collection))})
			return err
		})
	}
	for _, collection := range []string{"Z", "A"} { // the departures get the etags 3 and 6
		put("in "+collection, collection)
		f.MustUpdate(t, func(tx *storage.WriteTx) error {
			_, _, err := f.store.Delete(tx, "in "+collection, docstore.Any())
			return err
		})
		put("in "+collection, "M")
	}
	purge := func(upto int64, limit int) {
		t.Helper()
		f.MustUpdate(t, func(tx *storage.WriteTx) error {
			got, err := f.store.PurgeTombstones(tx, upto, limit)
			if got.Departures != 1 {
				t.Errorf("PurgeTombstones = %+v for etags up to %d, want one departure", got, upto)
			}
			return err
		})
	}
	purge(6, 1) // removes only the departure from A (etag 6), which sorts first
	purge(3, 9) // removes the departure from Z (etag 3), and must not lower the purged etag
	f.MustView(t, func(tx storage.Tx) {
		if changed, err := f.store.ChangeFeed().CollectionChanged(tx, "A", 4); !changed || err != nil {
			t.Errorf("CollectionChanged of A since etag 4 is false or failed (error %v), want true, because a later departure was purged", err)
		}
	})
}
