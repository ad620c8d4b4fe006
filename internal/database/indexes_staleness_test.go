package database_test

import (
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/storage"
)

// An index that is not stale reflects every write that was acknowledged earlier. After Wait, the
// index always reflects these writes. A round calls Wait only while upToDateCount is even, so that
// staleness is checked both with and without a preceding Wait.
func TestIndexes_NonStaleIndexHasAcknowledgedWrites(t *testing.T) {
	t.Parallel()
	rounds := 300
	if !testing.Short() {
		rounds = 3000
	}
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()))
	idx, _ := ensureAutoIndex(t, db, index.Requirements{Collection: "Users", Fields: []index.RequiredField{{Path: "v"}}})
	const writers = 4
	// acked[w] is the last acknowledged step of writer w. Odd steps put the writer's document with
	// the value step*writers+w, and even steps delete it.
	var acked [writers]atomic.Int64
	var done atomic.Bool
	var running sync.WaitGroup
	for w := range writers {
		running.Go(func() {
			for v := int64(1); !done.Load(); v++ {
				id := fmt.Sprint("users/", w)
				if v%2 == 0 { // a delete without any put must also make the index stale
					if err := db.Do(t.Context(), &database.Delete{ID: id}); err != nil {
						t.Error(err)
					}
					acked[w].Store(v)
					continue
				}
				if err := db.Do(t.Context(), newPut(id, fmt.Sprintf(`{"v":%d,"@metadata":{"@collection":"Users"}}`, v*writers+int64(w)))); err != nil {
					t.Error(err)
				}
				acked[w].Store(v)
			}
		})
	}
	upToDateCount := 0
	for range rounds {
		before := [writers]int64{}
		for w := range before {
			before[w] = acked[w].Load()
		}
		if upToDateCount%2 == 0 {
			must(t, idx.Wait(t.Context()))
			for w, v := range indexedValues(t, idx, writers) {
				if v < before[w] && v != 0 { // 0 means that the document is currently deleted
					t.Fatalf("after Wait, the index has writer %d at step %d, but step %d was acknowledged before the Wait", w, v, before[w])
				}
			}
		}
		if checkIfUpToDate(t, db, idx) {
			upToDateCount++
		}
	}
	done.Store(true)
	running.Wait()
	must(t, idx.Wait(t.Context()))
	if !checkIfUpToDate(t, db, idx) {
		t.Error("the index is stale although all writers have stopped")
	}
	t.Logf("up to date in %d of %d checks", upToDateCount, rounds)
}

// A caller that waits after its write always finds that write in the index.
func TestIndexes_WaitSeesOwnWrite(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()))
	idx, _ := ensureAutoIndex(t, db, index.Requirements{Collection: "Users", Fields: []index.RequiredField{{Path: "v"}}})
	for v := range 300 {
		if v%3 == 2 {
			must(t, db.Do(t.Context(), &database.Delete{ID: "users/1"}))
		} else {
			must(t, db.Do(t.Context(), newPut("users/1", fmt.Sprintf(`{"v":%d,"@metadata":{"@collection":"Users"}}`, v))))
		}
		if v%2 == 0 {
			// a write to another collection, which does not wake the index
			must(t, db.Do(t.Context(), newPut("others/1", `{}`)))
		}
		must(t, idx.Wait(t.Context()))
		if !checkIfUpToDate(t, db, idx) {
			t.Fatalf("stale after write %d and a wait", v)
		}
	}
}

// A paused index becomes stale with every change in its collection, but not with changes in other
// collections. wantStale lets the index catch up, pauses it, runs the commands, and then checks
// whether the index is stale.
func TestIndexes_StaleAfterEachChange(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()))
	idx, _ := ensureAutoIndex(t, db, index.Requirements{Collection: "Users", Fields: []index.RequiredField{{Path: "v"}}})
	wantStale := func(want bool, commands ...database.Command) {
		t.Helper()
		idx.Resume()
		must(t, idx.Wait(t.Context()))
		idx.Pause()
		for _, cmd := range commands {
			must(t, db.Do(t.Context(), cmd))
		}
		if stale := !checkIfUpToDate(t, db, idx); stale != want {
			t.Errorf("stale: %v, want %v", stale, want)
		}
	}
	user := newPut("users/1", `{"v":1,"@metadata":{"@collection":"Users"}}`)
	wantStale(true, user)
	wantStale(false, newPut("others/1", `{}`), &database.Delete{ID: "others/1"})
	wantStale(true, &database.Delete{ID: "users/1"})
	wantStale(true, user, &database.Delete{ID: "users/1"})
	wantStale(true, user)
	// the ID is reused in another collection
	wantStale(true, &database.Delete{ID: "users/1"}, newPut("users/1", `{"v":1}`))
	wantStale(false)
}

// indexedValues returns, for each writer, the step whose value is in the index, or 0 if its
// document is not indexed.
func indexedValues(t testing.TB, idx *index.Index, writers int64) []int64 {
	t.Helper()
	snapshot, err := idx.OpenSnapshot()
	must(t, err)
	defer snapshot.Close()
	values := make([]int64, writers)
	for term, err := range snapshot.Reader.Terms(t.Context(), "v", "") {
		must(t, err)
		n, err := strconv.ParseInt(term.Text, 10, 64)
		must(t, err)
		values[n%writers] = n / writers
	}
	return values
}

// checkIfUpToDate reports whether the index is up to date. If it is, checkIfUpToDate also fails the
// test unless the terms of the field "v" match the documents.
func checkIfUpToDate(t testing.TB, db *database.DB, idx *index.Index) (upToDate bool) {
	t.Helper()
	snapshot, err := idx.OpenSnapshot()
	must(t, err)
	defer snapshot.Close()
	must(t, db.View(func(tx *storage.ReadTx) error {
		stale, err := snapshot.IsStale(tx)
		if stale || err != nil {
			return err
		}
		upToDate = true
		got, want := map[string]int{}, map[string]int{}
		for term, err := range snapshot.Reader.Terms(t.Context(), "v", "") {
			must(t, err)
			got[term.Text] = term.Rows
		}
		for d, err := range db.Store().InCollection(tx, "Users", 0) {
			must(t, err)
			v, _ := d.Data.Root().Field("v")
			want[string(v.Raw())]++
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatalf("the index is not stale, but differs from the documents (-documents +index):\n%s", diff)
		}
		return nil
	}))
	return upToDate
}
