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
	db := open(t, memfs.New())
	runQueued(t, db, []database.Command{put("a", `{}`), &writeThenFail{id: "bad", fail: func() error { return errors.New("injected command failure") }}, put("b", `{}`)})
	b := db.Batches()
	if len(b.Recent) != 2 { // the blocking command's batch, and the batch of the commands queued behind it
		t.Fatalf("unexpected result: %+v", b)
	}
	last := b.Recent[1]
	if last.Commands != 3 || last.Refused != 1 || last.Bytes <= 10 || last.Start.IsZero() || last.Duration <= 0 {
		t.Errorf("last batch = %+v, want 3 commands, 1 refused, and a nonzero size, start and duration", last)
	}
	if b.Count != 2 || b.Commands != 4 || b.Refused != 1 || b.Largest != 3 || b.Bytes != int64(last.Bytes) || b.Longest < last.Duration ||
		b.Time < b.Longest {
		t.Errorf("totals = %+v, want 2 batches, 4 commands, 1 refused, and a largest batch of 3", b)
	}
}

// The most recent batches are listed in order, however many have run.
func TestBatches_KeepsTheNewest(t *testing.T) {
	tiertest.MediumUnderRace(t)
	db := open(t, memfs.New(memfs.WithoutCrashes()))
	const kept, more = 512, 100
	for i := range kept + more {
		if err := db.Do(t.Context(), put(fmt.Sprint(i), `{}`)); err != nil {
			t.Fatal(err)
		}
	}
	b := db.Batches()
	if b.Count != kept+more || len(b.Recent) != kept {
		t.Fatalf("%d batches, %d listed; want 612 and 512", b.Count, len(b.Recent))
	}
	for i := 1; i < kept; i++ {
		if b.Recent[i].Start.Before(b.Recent[i-1].Start) {
			t.Errorf("batch %d began before batch %d", i, i-1)
		}
	}
}

// The environment's I/O events reflect the database's commits.
func TestEnvironments_ReportIO(t *testing.T) {
	db := open(t, memfs.New())
	envs := db.Environments()
	if len(envs) != 1 || envs[0].Name != "documents" || envs[0].Type != "Documents" || envs[0].Dir != "db1" {
		t.Fatalf("unexpected result: %+v", envs)
	}
	if err := db.Do(t.Context(), put("a", `{}`)); err != nil { // the data file grows
		t.Fatal(err)
	}
	last := envs[0].IO.Last()
	if err := db.Do(t.Context(), put("a", `{}`)); err != nil {
		t.Fatal(err)
	}
	events, _ := envs[0].IO.Since(last, 10, nil)
	// the next journal may be created at the same time
	if !slices.ContainsFunc(events, func(e iometrics.Event) bool { return e.Kind == iometrics.JournalWrite }) {
		t.Errorf("unexpected result: %+v", events)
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
	disk := errorfs.New(memfs.New())
	db, err := database.Open(smallOptions(disk))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	disk.Fail(failJournalWrites)
	if err := db.Do(t.Context(), put("a", `{}`)); err == nil {
		t.Fatal("a write succeeded on a broken disk")
	}
	if b := db.Batches(); b.Commands != 1 || b.Refused != 1 {
		t.Errorf("%d commands, %d refused; want 1 and 1", b.Commands, b.Refused)
	}
}
