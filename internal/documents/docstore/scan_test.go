package docstore_test

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// The documents are larger than the pages that a transaction may pin or cache.
func TestScan_ReleasesOnlyItsOwnPages(t *testing.T) {
	options := storagetest.InMemory()
	options.NoMmap, options.TxPageBytesMax, options.TxCacheBytes = true, 256<<10, 1
	f := &fixture{Env: storagetest.NewEnvWith(t, options), t: t, now: time.Unix(1e9, 0)}
	defer f.MustClose(t)
	f.newStore(1)
	data := mustParse(t, fmt.Sprintf(`{"Text":%q,"@metadata":{"@collection":"A"}}`, strings.Repeat("x", 500)))
	id := func(i int) string { return fmt.Sprintf("a/%03d", i) }
	f.MustUpdate(t, func(tx *storage.WriteTx) (err error) {
		for i := 0; i < 1000 && err == nil; i++ {
			_, err = f.store.Put(tx, docstore.Put{ID: id(i), Data: data})
		}
		return err
	})
	if err := errors.Join(f.Flush(), f.Sync()); err != nil {
		t.Fatal(err)
	}
	f.Reopen(t)
	f.MustView(t, func(tx storage.Tx) {
		earlier, _, err := f.store.Get(tx, id(500))
		if err != nil {
			t.Fatal(err)
		}
		want := bytes.Clone(earlier.Data)
		check := func(name string, docs iter.Seq2[docstore.Document, error], from, to int) {
			next := from
			for d, err := range docs {
				if err != nil || d.ID != id(next) || !bytes.Equal(d.Data, want) {
					t.Fatalf("%s: got %q, %v; want %s with its content", name, d.ID, err, id(next))
				}
				next++
			}
			if next != to || !bytes.Equal(earlier.Data, want) {
				t.Fatalf("%s: ended at %d, want %d and the earlier document intact", name, next, to)
			}
		}
		pins := storage.NewScanPins(tx)
		check("since", f.store.ScanSince(tx, 10, pins), 10, 1000)
		check("collection", f.store.ScanCollection(tx, "a", pins), 0, 1000)
		check("prefix", f.store.ScanPrefix(tx, docstore.PrefixQuery{Prefix: "A/"}, pins), 0, 1000)
		check("page", f.store.ScanPrefix(tx, docstore.PrefixQuery{Start: 800, Limit: 150}, pins), 800, 950)
		check("matches", f.store.ScanPrefix(tx, docstore.PrefixQuery{Prefix: "a/", Matches: "9*"}, pins), 900, 1000)
	})
}
