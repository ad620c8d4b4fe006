package database_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// Commands that were queued together form one batch, and rejected ones are counted separately.
func TestBatches_CountsMergedCommands(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	runQueued(t, db, []database.Command{newPut("a", `{}`), &writeThenFail{id: "bad", fail: func() error { return errors.New("injected command failure") }}, newPut("b", `{}`)})
	stats := db.BatchStats()
	// The first batch holds the command with which runQueued blocks the committer. The second holds
	// the commands that were queued behind it.
	if len(stats.Recent) != 2 {
		t.Fatalf("stats = %+v, want 2 entries in Recent", stats)
	}
	last := stats.Recent[1]
	if last.Commands != 3 || last.Refused != 1 || last.Bytes <= 10 || last.Start.IsZero() || last.Duration <= 0 {
		t.Errorf("last batch = %+v, want 3 commands, 1 refused, more than 10 bytes, and a nonzero start and duration", last)
	}
	if stats.Count != 2 || stats.Commands != 4 || stats.Refused != 1 || stats.Largest != 3 || stats.Bytes != int64(last.Bytes) || stats.Longest < last.Duration ||
		stats.Time < stats.Longest {
		t.Errorf("totals = %+v, want 2 batches, 4 commands, 1 refused, and a largest batch of 3", stats)
	}
}

// The most recent batches are listed in order, however many have run. listedMax equals
// recentBatchesMax.
func TestBatches_KeepsTheNewest(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	db := openDB(t, memfs.New(memfs.WithoutCrashTracking()))
	const listedMax, extra = 512, 100
	for i := range listedMax + extra {
		if err := db.Do(t.Context(), newPut(fmt.Sprint(i), `{}`)); err != nil {
			t.Fatal(err)
		}
	}
	stats := db.BatchStats()
	if stats.Count != listedMax+extra || len(stats.Recent) != listedMax {
		t.Fatalf("%d batches, %d listed; want 612 and 512", stats.Count, len(stats.Recent))
	}
	for i := 1; i < listedMax; i++ {
		if stats.Recent[i].Start.Before(stats.Recent[i-1].Start) {
			t.Errorf("batch %d began before batch %d", i, i-1)
		}
	}
}

// The environment's I/O events reflect the database's commits. The test also checks that an idle
// database has no open transactions, and that Close closes the channel of DB.Closing.
func TestEnvironments_ReportIO(t *testing.T) {
	t.Parallel()
	db := openDB(t, memfs.New())
	envs := db.Environments()
	if len(envs) != 1 || envs[0].Name != "documents" || envs[0].Type != "Documents" || envs[0].Dir != "db1" {
		t.Fatalf("environments = %+v, want one named documents, of type Documents, in directory db1", envs)
	}
	// the first write also grows the data file, so the test examines the second
	if err := db.Do(t.Context(), newPut("a", `{}`)); err != nil {
		t.Fatal(err)
	}
	last := envs[0].IO.Last()
	if err := db.Do(t.Context(), newPut("a", `{}`)); err != nil {
		t.Fatal(err)
	}
	events, _ := envs[0].IO.Since(last, 10, nil)
	// Other events are allowed, because the next journal may be created at the same time.
	if !slices.ContainsFunc(events, func(e iometrics.Event) bool { return e.Kind == iometrics.JournalWrite }) {
		t.Errorf("events = %+v, want at least one JournalWrite", events)
	}
	if open := envs[0].Transactions(); len(open) != 0 {
		t.Errorf("an idle database has open transactions: %+v", open)
	}
	select {
	case <-db.Closing():
		t.Error("the Closing channel is closed before Close")
	default:
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	<-db.Closing()
}

// Commands that fail because of a broken disk count as refused.
func TestBatches_CountsFailedCommits(t *testing.T) {
	t.Parallel()
	disk := errorfs.New(memfs.New())
	db, err := database.Open(smallOptions(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	disk.Fail(failJournalWrites)
	if err := db.Do(t.Context(), newPut("a", `{}`)); err == nil {
		t.Fatal("a write succeeded on a broken disk")
	}
	if stats := db.BatchStats(); stats.Commands != 1 || stats.Refused != 1 {
		t.Errorf("%d commands, %d refused; want 1 and 1", stats.Commands, stats.Refused)
	}
}
