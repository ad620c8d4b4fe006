package storage_test

import (
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// The test also checks that Rename rejects a name that is taken, and does nothing if the tree to
// rename does not exist. An expected value of "" means that the tree or its key does not exist.
func TestRename_MovesTreeWithUncommittedChanges(t *testing.T) {
	env := storagetest.Open(t, memfs.New())
	put := func(tx *storage.WriteTx, tree, value string) error {
		w, err := tx.WriteTree(tree)
		if err != nil {
			return err
		}
		return w.Put([]byte("key"), []byte(value))
	}
	want := func(tx storage.Tx, tree, want string) {
		t.Helper()
		got := ""
		if view, ok := tx.Tree(tree); ok {
			b, _, err := view.Get([]byte("key"))
			if err != nil {
				t.Fatal(err)
			}
			got = string(b)
		}
		if got != want {
			t.Errorf("%s has %q, want %q", tree, got, want)
		}
	}
	err := env.Update(func(tx *storage.WriteTx) error { return errors.Join(put(tx, "old", "1"), put(tx, "new", "2")) })
	if err != nil {
		t.Fatal(err)
	}
	err = env.Update(func(tx *storage.WriteTx) error {
		if err := tx.Rename("new", "old"); !errors.As(err, new(*storage.NameTakenError)) {
			t.Errorf("Rename to an existing name = %v, want *NameTakenError", err)
		}
		if err := put(tx, "new", "3"); err != nil { // uncommitted changes are renamed with the tree
			return err
		}
		if err := errors.Join(tx.Drop("old"), tx.Rename("new", "old"), tx.Rename("missing", "else")); err != nil {
			return err
		}
		want(tx, "old", "3")
		want(tx, "new", "")
		return put(tx, "new", "4")
	})
	if err != nil {
		t.Fatal(err)
	}
	err = env.View(func(tx *storage.ReadTx) error {
		want(tx, "old", "3")
		want(tx, "new", "4")
		want(tx, "else", "")
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
