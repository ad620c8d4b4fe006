package storage_test

import (
	"fmt"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// A snapshot caches only some of its structures. Concurrent readers must find every structure in
// the snapshot's state, in any lookup order, including structures that do not fit into the cache.
func TestRead_FindsEveryStructureOfItsSnapshot(t *testing.T) {
	const structures = 40
	env := storagetest.Open(t, memfs.New())
	for round := range 3 {
		must(t, env.Update(func(tx *storage.WriteTx) error {
			for i := range structures {
				tree, err := tx.WriteTree(fmt.Sprint("tree ", i))
				if err != nil {
					return err
				}
				if err := tree.Put(fmt.Append(nil, "key ", round), fmt.Append(nil, i)); err != nil {
					return err
				}
			}
			return nil
		}))
		var readers sync.WaitGroup
		for reader := range 4 {
			readers.Go(func() {
				if err := env.View(func(tx *storage.ReadTx) error { return wantTrees(tx, structures, reader*7, round) }); err != nil {
					t.Error(err)
				}
			})
		}
		readers.Wait()
	}
}

// wantTrees looks up every tree twice, starting at the given index, and checks that it has the
// contents of the given round.
func wantTrees(tx *storage.ReadTx, structures, first, round int) error {
	for range 2 {
		for i := range structures {
			i = (i + first) % structures
			tree, ok := tx.Tree(fmt.Sprint("tree ", i))
			value, found, err := tree.Get(fmt.Append(nil, "key ", round))
			if !ok || err != nil || string(value) != fmt.Sprint(i) || tree.Entries() != uint64(round+1) {
				return fmt.Errorf("tree %d in round %d: tree exists %v, key found %v, value %q, %d entries, error %w; want the tree's number as the value, and one entry per round so far", i, round, ok, found, value, tree.Entries(), err)
			}
			if _, ok := tx.FixedTree(fmt.Sprint("tree ", i)); ok {
				return fmt.Errorf("tree %d is found as a fixed-size tree", i)
			}
		}
		if _, ok := tx.Tree("none"); ok {
			return fmt.Errorf("found a tree that was never created")
		}
	}
	return nil
}

func TestRead_AllocatesNothingOnceWarm(t *testing.T) {
	env := storagetest.Open(t, memfs.New())
	must(t, put(env, "a", "1"))
	allocs := testing.AllocsPerRun(100, func() {
		tx, err := env.Read()
		must(t, err)
		if got := get(t, tx, "a"); got != "1" {
			t.Fatalf("got %q, want 1", got)
		}
		tx.Close()
	})
	if allocs >= 1 { // an average, which tolerates a rare allocation after a GC empties the transaction pool
		t.Errorf("a read allocates %v times, want none", allocs)
	}
}

// A write transaction caches its catalog lookups, including misses. Creating or dropping a
// structure must update that cache.
func TestWrite_InvalidatesCachedLookups(t *testing.T) {
	env := storagetest.Open(t, memfs.New())
	wantTree := func(tx storage.Tx, exists bool) {
		t.Helper()
		for range 2 {
			if _, ok := tx.Tree("tree"); ok != exists {
				t.Errorf("transaction %d finds a tree: %v, want %v", tx.ID(), ok, exists)
			}
			if _, ok := tx.FixedTree("tree"); ok {
				t.Errorf("transaction %d finds the tree as a fixed-size tree", tx.ID())
			}
		}
	}
	create := func(tx *storage.WriteTx) {
		t.Helper()
		wantTree(tx, false)
		_, err := tx.WriteTree("tree")
		must(t, err)
		wantTree(tx, true)
	}
	tx, err := env.Write()
	must(t, err)
	create(tx)
	tx.Rollback()
	must(t, env.Update(func(tx *storage.WriteTx) error { wantTree(tx, false); return nil }))
	must(t, env.Update(func(tx *storage.WriteTx) error { create(tx); return nil }))
	must(t, env.View(func(tx *storage.ReadTx) error { wantTree(tx, true); return nil }))
	must(t, env.Update(func(tx *storage.WriteTx) error {
		wantTree(tx, true)
		must(t, tx.Drop("tree"))
		wantTree(tx, false)
		return nil
	}))
	must(t, env.Update(func(tx *storage.WriteTx) error { create(tx); return tx.Drop("tree") }))
	must(t, env.View(func(tx *storage.ReadTx) error { wantTree(tx, false); return nil }))
}
