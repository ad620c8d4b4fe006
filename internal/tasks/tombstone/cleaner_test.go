package tombstone_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/tasks/tombstone"
)

// A tombstone survives the first pass after its delete, and is removed by the second. It is
// therefore kept for at least one full interval between passes.
//
// The tests apply empty index definitions first, because until then the database does not know
// which indexes need its tombstones.
func TestCleaner_RemovesTombstonesOfPreviousPass(t *testing.T) {
	db := databasetest.Open(t, time.Unix(1_700_000_000, 0))
	defer db.MustClose()
	if err := db.Indexes().ApplyDefinitions(nil, nil); err != nil {
		t.Fatal(err)
	}
	cleaner := tombstone.Cleaner{DB: db.DB}
	wantPassRemoves := func(want int) {
		t.Helper()
		if got, err := cleaner.Pass(t.Context()); got != want || err != nil {
			t.Errorf("%d tombstones were removed, want %d; %v", got, want, err)
		}
	}
	wantPassRemoves(0)
	for i, id := range []string{"users/1", "users/2", "users/3"} {
		db.MustPut(id, `{"@metadata":{"@collection":"Users"}}`)
		db.MustDo(&database.Delete{ID: id})
		wantPassRemoves(min(i, 1))
	}
	wantPassRemoves(1)
	wantPassRemoves(0)
}

// The markers of deleted time series ranges are purged in the same way, even if no document was
// deleted.
func TestCleaner_RemovesDeletedRanges(t *testing.T) {
	db := databasetest.Open(t, time.Unix(1_700_000_000, 0))
	defer db.MustClose()
	if err := db.Indexes().ApplyDefinitions(nil, nil); err != nil {
		t.Fatal(err)
	}
	cleaner := tombstone.Cleaner{DB: db.DB}
	db.MustPut("users/1", `{"@metadata":{"@collection":"Users"}}`)
	db.MustDo(&database.ChangeSeries{
		In: bundle.SeriesChange{ID: "users/1", Name: "HR", Appends: []timeseries.Entry{{At: 1, Values: []float64{1}}, {At: 2, Values: []float64{1}}}},
	})
	db.MustDo(&database.ChangeSeries{In: bundle.SeriesChange{ID: "users/1", Name: "HR", Deletes: []bundle.SeriesRange{{From: 1, To: 1}}}})
	for pass, want := range []int64{1, 0} {
		if _, err := cleaner.Pass(t.Context()); err != nil {
			t.Fatal(err)
		}
		s, err := db.Stats()
		if err != nil || s.Series.DeletedRanges != want {
			t.Errorf("pass %d left %d deleted ranges, want %d; %v", pass, s.Series.DeletedRanges, want, err)
		}
	}
}

func TestCleaner_RemovesBacklogOfEarlierProcesses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const deletes = 1000
		deletedAt := time.Unix(1_700_000_000, 0)
		db := databasetest.Open(t, deletedAt)
		defer db.MustClose()
		for i := range deletes {
			db.MustPut(fmt.Sprint("users/", i), `{}`)
			db.MustDo(&database.Delete{ID: fmt.Sprint("users/", i)})
		}
		wantRemoved := func(before time.Time, want int) {
			t.Helper()
			cleaner := tombstone.Cleaner{DB: db.DB}
			if got, err := cleaner.RemoveBacklog(t.Context(), before, retry.Sleep); got != want || err != nil {
				t.Errorf("RemoveBacklog = %d, %v; want %d", got, err, want)
			}
		}
		wantRemoved(deletedAt.Add(time.Minute), 0) // Indexes may still need them.
		if err := db.Indexes().ApplyDefinitions(nil, nil); err != nil {
			t.Fatal(err)
		}
		wantRemoved(deletedAt, 0)
		wantRemoved(deletedAt.Add(time.Minute), deletes)
	})
}
