package docstore_test

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// After random writes, PrefixChanged and CollectionChanged report true if and only if one of the
// writes since the etag was to the prefix or collection. A document's collection is the first
// letter of its ID. putOrDelete returns the ID that it wrote, or "" if there was nothing to delete.
//
// The test also checks Store.Matches: a precondition taken at that etag still holds if the document
// was not written since, or if it was missing then and is missing again.
func TestChangeFeed_ReportsWritesSinceEtag(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newFixture(t)
		defer f.checkAndClose()
		ids := rapid.SampledFrom([]string{"users/1", "Users/2", "orders/1", "orders/2", "x"})
		putOrDelete := func() string {
			id := ids.Draw(t, "id")
			collection := strings.ToUpper(id[:1])
			f.MustUpdate(t, func(tx *storage.WriteTx) error {
				if rapid.Bool().Draw(t, "delete") {
					_, existed, err := f.store.Delete(tx, id, docstore.Any())
					if !existed {
						id = ""
					}
					return err
				}
				_, err := f.store.Put(tx, docstore.Put{ID: id, Data: mustParse(t, fmt.Sprintf(`{"@metadata":{"@collection":%q}}`, collection))})
				return err
			})
			return strings.ToLower(id)
		}
		for range rapid.IntRange(0, 6).Draw(t, "before") {
			putOrDelete()
		}
		var since int64
		stateBefore := map[string]docstore.Expected{}
		f.MustView(t, func(tx storage.Tx) {
			stats, err := f.store.Stats(tx)
			if err != nil {
				t.Fatal(err)
			}
			since = stats.LastEtag
			for d, err := range f.store.Newest(tx) {
				if err != nil {
					t.Fatal(err)
				}
				stateBefore[strings.ToLower(d.ID)] = docstore.At(d.ChangeVector)
			}
		})
		written := map[string]bool{}
		for range rapid.IntRange(0, 4).Draw(t, "after") {
			written[putOrDelete()] = true
		}
		f.MustView(t, func(tx storage.Tx) {
			for _, prefix := range []string{"users/", "ORDERS/", "x", "none", ""} {
				want := false
				for id := range written {
					want = want || id != "" && strings.HasPrefix(id, strings.ToLower(prefix))
				}
				if got, err := f.store.ChangeFeed().PrefixChanged(tx, prefix, since, math.MaxInt); got != want || err != nil {
					t.Errorf("PrefixChanged(%q) = %v, %v, want true only if it matches one of %v", prefix, got, err, written)
				}
				if got, err := f.store.ChangeFeed().CollectionChanged(tx, prefix[:min(1, len(prefix))], since); prefix != "" && prefix != "none" && (got != want || err != nil) {
					t.Errorf("CollectionChanged for prefix %q = %v, %v, want true only if it matches one of %v", prefix, got, err, written)
				}
			}
			for _, id := range []string{"users/1", "users/2", "x"} {
				expected, existedBefore := stateBefore[id]
				if !existedBefore {
					expected = docstore.Missing()
				}
				_, exists, err := f.store.Get(tx, id)
				if err != nil {
					t.Fatal(err)
				}
				want := !written[id] || !existedBefore && !exists
				if got, _, err := f.store.Matches(tx, id, expected); got != want || err != nil {
					t.Errorf("Matches(%s) = %v, %v, want %v", id, got, err, want)
				}
			}
		})
	})
}

// If there are more changes than the limit, PrefixChanged reports true.
func TestPrefixChanged_ReportsTrueBeyondLimit(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	for i := range 5 {
		f.MustUpdate(t, func(tx *storage.WriteTx) error {
			_, err := f.store.Put(tx, docstore.Put{ID: fmt.Sprint("a/", i), Data: mustParse(t, `{}`)})
			return err
		})
	}
	f.MustView(t, func(tx storage.Tx) {
		for limit, want := range map[int]bool{4: true, 5: false} {
			if got, err := f.store.ChangeFeed().PrefixChanged(tx, "b/", 0, limit); got != want || err != nil {
				t.Errorf("PrefixChanged with limit %d and 5 changes = %v, %v, want true only if the limit is below 5", limit, got, err)
			}
		}
	})
}

// The documents are larger than the pages that a transaction may pin, as with encryption.
func TestCountChangesSince_ReadsNoDocumentsOfCollection(t *testing.T) {
	options := storagetest.InMemory()
	options.NoMmap, options.TxPageBytesMax = true, 128<<10
	f := &fixture{Env: storagetest.NewEnvWith(t, options), t: t, now: time.Unix(1e9, 0)}
	defer f.MustClose(t)
	f.newStore(1)
	data := mustParse(t, fmt.Sprintf(`{"Text":%q,"@metadata":{"@collection":"A"}}`, strings.Repeat("x", 500)))
	f.MustUpdate(t, func(tx *storage.WriteTx) (err error) {
		for i := 0; i < 1000 && err == nil; i++ {
			_, err = f.store.Put(tx, docstore.Put{ID: fmt.Sprint("a/", i), Data: data})
		}
		return err
	})
	if err := errors.Join(f.Flush(), f.Sync()); err != nil {
		t.Fatal(err)
	}
	f.Reopen(t)
	f.MustView(t, func(tx storage.Tx) {
		for _, c := range []struct{ after, limit, want int64 }{{0, 2000, 1000}, {30, 2000, 970}, {0, 50, 50}, {math.MaxInt64, 50, 0}} {
			got, _, err := f.store.ChangeFeed().CountChangesSince(tx, "A", c.after, 0, c.limit)
			if got != c.want || err != nil {
				t.Errorf("%+v: got %d, %v", c, got, err)
			}
		}
	})
}
