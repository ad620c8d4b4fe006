package docstore_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/revision"
	"github.com/rookerydb/rookery/internal/storage"
)

// An import merges equal revisions unless they are marked. Only the revision that is the document's
// version may go without a mark.
func TestPortableOrder_MarksRevisionsWithTheTimeOfTheDocument(t *testing.T) {
	t.Parallel()
	check := func(document string, want ...bool) {
		t.Helper()
		f := newFixture(t)
		defer f.checkAndClose()
		f.MustUpdate(t, func(tx *storage.WriteTx) error {
			_, err := f.store.Put(tx, docstore.Put{ID: "a", Data: mustParse(t, document)})
			for i := 0; i < len(want) && err == nil; i++ {
				_, err = f.store.RestoreRevision(tx, docstore.RestoredRevision{
					ID: "a", ChangeVector: localVector(strconv.Itoa(100 + i)), At: f.now,
					Data: mustParse(t, `{"V":1}`), From: docstore.FromBackup,
				})
			}
			return err
		})
		var got []bool
		f.MustView(t, func(tx storage.Tx) {
			order := revision.NewPortableOrder(f.store.Revisions())
			if more, err := order.Scan(tx); more || err != nil {
				t.Fatalf("Scan() = %v, %v, want false", more, err)
			}
			for d, err := range f.store.Revisions().Since(tx, 0) {
				if err != nil {
					t.Fatal(err)
				}
				marks, err := order.MarksOf(tx, &d)
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, marks.IsRepeated)
			}
		})
		if !slices.Equal(got, want) {
			t.Errorf("document %s: repeated = %v, want %v", document, got, want)
		}
	}
	check(`{"V":1}`, false)
	check(`{"V":1}`, true, false)
	check(`{"V":2}`, true, true)
}
