package storage_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// Transactions lists the writer, and the readers grouped by snapshot, along with the pages that
// each retains. An expected entry without a Kind describes readers, because storage.Reading is the
// zero value.
func TestTransactions_AreListedWhileOpen(t *testing.T) {
	now := time.Unix(1_700_000_000, 0)
	opts := storagetest.Options(memfs.New())
	opts.Now = func() time.Time { return now }
	env := storagetest.OpenWith(t, opts)
	wantTransactions := func(list ...storage.Transaction) {
		t.Helper()
		if diff := cmp.Diff(list, env.Transactions()); diff != "" {
			t.Error(diff)
		}
	}
	beginRead := func() *storage.ReadTx {
		t.Helper()
		tx, err := env.Read()
		must(t, err)
		return tx
	}
	wantTransactions()
	must(t, put(env, "key", "one")) // this is transaction 2; transaction 1 initialized the environment
	now = now.Add(time.Second)
	old, other := beginRead(), beginRead()
	wantTransactions(storage.Transaction{ID: 2, Count: 2, OldestAge: time.Second})

	now = now.Add(time.Second)
	writer, err := env.Write()
	must(t, err)
	tree, err := writer.WriteTree("tree")
	must(t, err)
	must(t, tree.Put([]byte("key"), []byte("two")))
	now = now.Add(time.Second)
	list := env.Transactions()
	if len(list) != 2 || list[0].PagesHeld < 1 {
		t.Fatalf("Transactions = %+v, want two, the first of which retains pages (and a journal record, if it is a reader)", list)
	}
	wantTransactions(storage.Transaction{Kind: storage.Writing, ID: 3, Count: 1, OldestAge: time.Second, PagesHeld: list[0].PagesHeld},
		storage.Transaction{ID: 2, Count: 2, OldestAge: 3 * time.Second})
	pages := list[0].PagesHeld
	commit, err := writer.CommitAsync()
	must(t, err)
	wantTransactions(storage.Transaction{Kind: storage.Committing, ID: 3, Count: 1, OldestAge: time.Second, PagesHeld: pages},
		storage.Transaction{ID: 2, Count: 2, OldestAge: 3 * time.Second})
	must(t, commit.Wait())

	now = now.Add(time.Second)
	newest := beginRead()
	list = env.Transactions()
	// the old readers retain the journal record of transaction 3
	if len(list) != 2 || list[0].PagesHeld < 1 || list[0].HeldBytes < 4096 {
		t.Fatalf("Transactions = %+v, want two, the first of which retains pages (and a journal record, if it is a reader)", list)
	}
	wantTransactions(storage.Transaction{ID: 2, Count: 2, OldestAge: 4 * time.Second, ReplacedAge: time.Second, PagesHeld: list[0].PagesHeld, HeldBytes: list[0].HeldBytes},
		storage.Transaction{ID: 3, Count: 1, OldestAge: time.Second})
	old.Close()
	other.Close()
	newest.Close()
	wantTransactions()
}
