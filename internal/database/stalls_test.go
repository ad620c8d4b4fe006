package database_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// A stall is a batch that takes at least 10 ms. Stalls lists the ten longest stalls of the last ten
// minutes, each with its cause.
//
// wantStall runs cmd while background runs, and checks the resulting stall. Each stall that it
// causes is longer than the one before, so it comes first in Stalls. To keep a background flush or
// sync busy during the whole stall, wantStall delays the first access to the data file by one
// second more than the stall. For the CPU stall, a writeThenFail command spends 50 ms in its
// callback and succeeds.
func TestStalls_ReportTheirCause(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		// journalLatency delays every write or sync of a journal, and dataLatency only the next one
		// of the data file
		var journalLatency, dataLatency atomic.Int64
		o := smallOptions(&storagetest.SlowFS{FS: memfs.New(memfs.WithoutCrashTracking()), Delay: func(name string, _ int) error {
			switch {
			case strings.HasSuffix(name, ".journal"):
				<-time.After(time.Duration(journalLatency.Load()))
			case strings.HasSuffix(name, "/data"):
				<-time.After(time.Duration(dataLatency.Swap(0)))
			}
			return nil
		}})
		o.Now, o.Storage.JournalBytesMin = time.Now, 1<<20
		db, err := database.Open(o)
		must(t, err)
		defer db.Close()
		wantStall := func(want database.Cause, duration time.Duration, cmd database.Command, background func() error) {
			t.Helper()
			dataLatency.Store(int64(duration + time.Second))
			done := make(chan error, 1)
			go func() { done <- background() }()
			synctest.Wait()
			must(t, db.Do(t.Context(), cmd))
			must(t, <-done)
			if got := db.Stalls(); len(got) == 0 || got[0].Cause != want || got[0].Duration != duration || got[0].Commands != 1 {
				t.Fatalf("Stalls() = %+v, want the first with cause %s and duration %v", got, want, duration)
			}
		}
		noBackgroundWork := func() error { return nil }
		setJournalLatency := func(duration time.Duration) time.Duration { journalLatency.Store(int64(duration)); return duration }

		setJournalLatency(9 * time.Millisecond)
		if must(t, db.Do(t.Context(), newPut("a", `{}`))); len(db.Stalls()) > 0 {
			t.Errorf("Stalls() = %+v after a batch of 9 ms, want none", db.Stalls())
		}
		wantStall(database.CauseDisk, setJournalLatency(20*time.Millisecond), newPut("b", `{}`), noBackgroundWork)
		wantStall(database.CauseFlush, setJournalLatency(30*time.Millisecond), newPut("c", `{}`), db.Env().Flush)
		wantStall(database.CauseSync, setJournalLatency(40*time.Millisecond), newPut("d", `{}`), db.Env().Sync)
		setJournalLatency(0)
		wantStall(database.CauseCPU, 50*time.Millisecond,
			&writeThenFail{id: "e", fail: func() error { <-time.After(50 * time.Millisecond); return nil }}, noBackgroundWork)

		setJournalLatency(15 * time.Millisecond)
		for range 20 {
			must(t, db.Do(t.Context(), newPut("f", `{}`)))
		}
		if got := db.Stalls(); len(got) != 10 || got[3].Cause != database.CauseDisk || got[3].Duration != 20*time.Millisecond {
			t.Errorf("Stalls() = %+v, want the ten longest, with the disk stall of 20 ms in fourth place", got)
		}
		<-time.After(5 * time.Minute)
		setJournalLatency(12 * time.Millisecond)
		must(t, db.Do(t.Context(), newPut("g", `{}`)))
		if <-time.After(6 * time.Minute); len(db.Stalls()) != 1 || db.Stalls()[0].Duration != 12*time.Millisecond {
			t.Errorf("Stalls() = %+v after the longer stalls expired, want only the stall of 12 ms", db.Stalls())
		}
		if <-time.After(5 * time.Minute); len(db.Stalls()) > 0 {
			t.Errorf("Stalls() = %+v eleven minutes after the last stall, want none", db.Stalls())
		}
	})
}
