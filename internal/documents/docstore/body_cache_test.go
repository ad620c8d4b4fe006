package docstore_test

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// The test controls the garbage collector, so it must not run in parallel.
func TestDecompressCached_SharesBodiesThatAreReadOften(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	f := newFixture(t)
	padding := strings.Repeat("x", 130<<10)
	texts := map[string]string{}
	put := func(id string, n int) {
		t.Helper()
		texts[id] = fmt.Sprintf(`{"n":%d,"s":%q}`, n, padding)
		f.MustUpdate(t, func(tx *storage.WriteTx) error {
			_, err := f.store.Put(tx, docstore.Put{ID: id, Data: mustParse(t, texts[id])})
			return err
		})
	}
	// read returns P for each read into a pooled buffer, and S for each read of a shared body.
	read := func(id string, count int) (kinds string) {
		t.Helper()
		f.MustView(t, func(tx storage.Tx) {
			for range count {
				d, _, err := f.store.BorrowLazily(tx, id)
				if err == nil {
					err = f.store.DecompressCached(&d)
				}
				if err != nil || string(d.Data.Text()) != texts[id] {
					t.Fatalf("got %.20q, %v, want %.20q", d.Data.Text(), err, texts[id])
				}
				if d.Buffer == nil {
					kinds += "S"
				} else {
					kinds += "P"
				}
				d.Release()
			}
		})
		return kinds
	}
	wantAdmission := func(when string) {
		t.Helper()
		if got, want := read("a", 6), "PPPSSS"; got != want {
			t.Errorf("%s: the reads were %s, want %s", when, got, want)
		}
	}
	put("a", 1)
	wantAdmission("at first")
	put("a", 2)
	wantAdmission("after a write")
	runtime.GC()
	wantAdmission("after a garbage collection")
	for i := range 64 {
		put(fmt.Sprint(i), i)
		read(fmt.Sprint(i), 1)
	}
	wantAdmission("after reads of many other documents")
}
