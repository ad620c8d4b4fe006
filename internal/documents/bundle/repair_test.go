package bundle_test

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// The known vector includes each write of the replica itself, which must not make the new tombstone look like
// a version that the settled one has deleted.
func TestRepairer_SupersedesSettledTombstone(t *testing.T) {
	m := &storeFixture{disk: memfs.New(memfs.WithoutCrashTracking()), now: time.Unix(1e9, 0)}
	m.open(t)
	defer func() { _ = m.env.Close() }()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	m.update(t, func(tx *storage.WriteTx) error {
		body, err := jsondoc.Parse([]byte(`{}`))
		check(err)
		_, err = m.store.Put(tx, docstore.Put{ID: "a", Data: body})
		check(err)
		_, _, err = m.store.Delete(tx, "a", docstore.Any())
		check(err)
		known, err := m.store.KnownVector(tx)
		check(err)
		check(m.store.AdvanceSettled(tx, known))

		before, err := bundle.NewDigester(m.store, tx).Load(bundle.DocumentPart, "a")
		check(err)
		check(bundle.NewRepairer(m.store).Supersede(tx, before.Etag, nil))
		after, err := bundle.NewDigester(m.store, tx).Load(bundle.DocumentPart, "a")
		if after.Etag <= before.Etag || after.ChangeVector == before.ChangeVector {
			t.Errorf("got %+v, want a successor of %+v", after, before)
		}
		return err
	})
}
