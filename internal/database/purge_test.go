package database_test

import (
	"context"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// A tombstone is kept until every index has processed it.
func TestCleanTombstones_WaitsForIndexes(t *testing.T) {
	t.Parallel()
	db := databasetest.Open(t, time.Unix(1_700_000_000, 0))
	defer db.MustClose()
	wantPurged := func(want int) {
		t.Helper()
		if got, err := db.CleanTombstones(t.Context(), 1000); got != want || err != nil {
			t.Errorf("%d tombstones were removed, want %d; %v", got, want, err)
		}
	}
	db.MustPut("users/1", `{"N":1,"@metadata":{"@collection":"Users"}}`)
	db.MustPut("users/2", `{"N":1,"@metadata":{"@collection":"Users"}}`)
	db.MustDo(&database.Delete{ID: "users/2"})
	wantPurged(0) // nothing is purged until the index definitions are known
	must(t, db.Indexes().ApplyDefinitions([]byte(`{"A":{"Name":"A","Maps":["from u in docs.Users select new { u.N }"]}}`), nil))
	idx, err := db.Indexes().Index("A")
	must(t, err)
	must(t, idx.Wait(t.Context()))
	wantPurged(1)
	idx.Pause()
	db.MustDo(&database.Delete{ID: "users/1"})
	wantPurged(0)
	idx.Resume()
	must(t, idx.Wait(t.Context()))
	wantPurged(1)
	snapshot, err := idx.OpenSnapshot()
	must(t, err)
	defer snapshot.Close()
	if found, err := snapshot.Reader.Search(context.Background(), inverted.Request{Query: inverted.All{}}); err != nil || found.Total != 0 {
		t.Errorf("the index has %d entries (error: %v), want 0", found.Total, err)
	}
}

// An index retains only the tombstones of its own collections. Other tombstones are purged while
// the index is paused or disabled, even after a restart.
func TestCleanTombstones_IgnoresIndexesOfOtherCollections(t *testing.T) {
	t.Parallel()
	db := databasetest.Open(t, time.Unix(1_700_000_000, 0))
	defer func() { db.MustClose() }()
	wantPurged := func(want int) {
		t.Helper()
		if got, err := db.CleanTombstones(t.Context(), 1000); got != want || err != nil {
			t.Errorf("%d tombstones were removed, want %d; %v", got, want, err)
		}
	}
	for _, id := range []string{"users/1", "users/2"} {
		db.MustPut(id, `{"N":1,"@metadata":{"@collection":"Users"}}`)
	}
	defineIndex := func(state string) {
		t.Helper()
		must(t, db.Indexes().ApplyDefinitions([]byte(`{"A":{"Name":"A","State":"`+state+`","Maps":["from u in docs.Users select new { u.N }"]}}`), nil))
	}
	putAndDelete := func(id string) {
		t.Helper()
		db.MustPut(id, `{"@metadata":{"@collection":"Sessions"}}`)
		db.MustDo(&database.Delete{ID: id})
	}
	defineIndex("Normal")
	idx, err := db.Indexes().Index("A")
	must(t, err)
	must(t, idx.Wait(t.Context()))
	// While an indexing batch runs, the index retains all later tombstones, of any collection.
	// Pause waits for such a batch to end, so that it cannot prevent the purge below.
	idx.Pause()
	putAndDelete("sessions/1")
	wantPurged(1)
	db.MustReopen()
	defineIndex("Disabled")
	putAndDelete("sessions/2")
	wantPurged(1)
	db.MustDo(&database.Delete{ID: "users/1"})
	putAndDelete("sessions/3")
	wantPurged(0) // tombstones are purged in etag order, and the index still needs the earlier tombstone of users/1
	defineIndex("Normal")
	idx, err = db.Indexes().Index("A")
	must(t, err)
	must(t, idx.Wait(t.Context()))
	wantPurged(2)
}
