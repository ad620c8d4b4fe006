package storage_test

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

func TestRenew_MovesToTheNewestState(t *testing.T) {
	env := storagetest.Open(t, memfs.New())
	must(t, put(env, "a", "1"))
	must(t, env.Flush()) // so that reads come from the data file
	tx, err := env.Read()
	must(t, err)
	defer tx.Close()
	must(t, put(env, "a", "2"))
	must(t, env.Flush())
	if got := get(t, tx, "a"); got != "1" {
		t.Errorf("before Renew: %q, want 1", got)
	}
	must(t, tx.Renew())
	if got := get(t, tx, "a"); got != "2" {
		t.Errorf("after Renew: %q, want 2", got)
	}
	must(t, env.Flush())
	must(t, tx.Renew())
	if got := get(t, tx, "a"); got != "2" {
		t.Errorf("after a flush and another Renew: %q, want 2", got)
	}
	must(t, put(env, "c", "1"))
	if s := env.Stats(); s.Readers != 1 || s.HeldBytes != s.UnflushedBytes {
		t.Errorf("Readers = %d, HeldBytes = %d, want 1 and UnflushedBytes (%d)", s.Readers, s.HeldBytes, s.UnflushedBytes)
	}
	must(t, env.Close())
	if _, ok := errors.AsType[*storage.ClosedError](tx.Renew()); !ok {
		t.Error("Renew after Close did not return a *ClosedError")
	}
	if got := get(t, tx, "a"); got != "2" {
		t.Errorf("after Close: %q, want 2", got)
	}
}

// Several readers renew while pages are allocated, freed and flushed. Every snapshot that they see
// must be consistent.
func TestRenew_IsSafeWithConcurrentWriter(t *testing.T) {
	opts := storagetest.Options(memfs.New(memfs.WithoutCrashTracking()))
	opts.ManualFlush = false
	opts.FlushAboveBytes, opts.SyncAboveBytes = 64<<10, 256<<10
	opts.FlushEvery, opts.SyncEvery = time.Millisecond, 3*time.Millisecond
	env := storagetest.OpenWith(t, opts)
	random := rand.New(rand.NewPCG(3, 4))
	if _, err := incrementCounter(env, random); err != nil {
		t.Fatal(err)
	}
	stop := make(chan struct{})
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			tx, err := env.Read()
			must(t, err)
			defer tx.Close()
			for last := int64(0); ; {
				current := readCounter(t, tx)
				if current < last {
					t.Errorf("a reader saw the counter at %d, and at %d after Renew; want it never to decrease", last, current)
				}
				last = current
				select {
				case <-stop:
					return
				default:
					must(t, tx.Renew())
				}
			}
		})
	}
	for range 1500 {
		if _, err := incrementCounter(env, random); err != nil {
			t.Fatal(err)
		}
	}
	close(stop)
	readers.Wait()
}

// With several readers of different ages, memory holds at most one version of each page per reader,
// plus one for the newest state. The data file uses no more pages than without readers. To make
// that comparable, the test makes the same commits for every number of readers.
func TestLongReaders_HoldOneVersionOfAPageEach(t *testing.T) {
	commits := 4000
	if testing.Short() {
		commits = 800
	}
	usedPagesByReaders := map[int]uint64{}
	for _, readers := range []int{0, 1, 5} {
		env := storagetest.Open(t, memfs.New(memfs.WithoutCrashTracking()))
		random := rand.New(rand.NewPCG(7, 8))
		write := func(n int) {
			t.Helper()
			for range n {
				must(t, put(env, fmt.Sprintf("key %04d", random.IntN(2000)), string(make([]byte, 50+random.IntN(100)))))
				s := env.Stats()
				// Versions that no snapshot can read are released only when the next snapshot is
				// published, so allow for the pages of one extra commit.
				const slack = 16 * 8192
				if bound := int64(readers+1)*int64(s.UsedPages)*8192 + slack; s.HeldBytes > bound {
					t.Fatalf("%d bytes held with %d readers, want at most %d", s.HeldBytes, readers, bound)
				}
			}
		}
		write(commits)
		must(t, env.Flush())
		var old []*storage.ReadTx
		for range readers {
			tx, err := env.Read()
			must(t, err)
			old = append(old, tx)
			write(commits / 5)
			must(t, env.Flush())
		}
		write(commits / 5 * (5 - readers))
		if s := env.Stats(); readers > 0 && s.HeldBytes < int64(s.UsedPages)*8192/2 {
			t.Errorf("%d bytes of page versions in memory, want the readers to retain at least half of the %d pages", s.HeldBytes, s.UsedPages)
		}
		usedPagesByReaders[readers] = env.Stats().UsedPages
		for _, tx := range old {
			tx.Close()
		}
		must(t, env.Flush())
		if s := env.Stats(); s.HeldBytes != s.UnflushedBytes || s.UnflushedBytes != 0 {
			t.Errorf("HeldBytes = %d, UnflushedBytes = %d after all readers closed, want 0 for both", s.HeldBytes, s.UnflushedBytes)
		}
	}
	if usedPagesByReaders[1] != usedPagesByReaders[0] || usedPagesByReaders[5] != usedPagesByReaders[0] {
		t.Errorf("pages in use by number of readers: %v, want the same", usedPagesByReaders)
	}
}

// A reader is logged once when its snapshot has been superseded for 30 s, the default of
// Options.OldReaderAfter. High memory use is logged once too, along with the reader that causes it.
// After Renew, the reader is logged again if its new snapshot becomes old.
func TestOldReader_IsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log logBuffer
		opts := storagetest.Options(memfs.New(memfs.WithoutCrashTracking()))
		opts.Logger = slog.New(slog.NewTextHandler(&log, nil))
		opts.ManualFlush, opts.Now, opts.MaxUnflushedBytes = false, time.Now, 1<<20
		env := storagetest.OpenWith(t, opts)
		wait := func(d time.Duration) {
			time.Sleep(d) //nolint:forbidigo // virtual time
			synctest.Wait()
		}
		count := func(message string) int { return strings.Count(log.String(), message) }
		const oldReaderWarning, memoryWarning = "old reader holds page versions", "page versions use half"

		must(t, put(env, "a", "1"))
		tx, err := env.Read()
		must(t, err)
		wait(time.Hour) // a reader of the newest snapshot retains nothing
		if count(oldReaderWarning) != 0 {
			t.Errorf("logged a reader of the newest state:\n%s", log.String())
		}
		must(t, put(env, "a", "2"))
		wait(29 * time.Second)
		if count(oldReaderWarning) != 0 {
			t.Errorf("logged a reader after 29 s, want no warning before 30 s:\n%s", log.String())
		}
		wait(10 * time.Minute)
		if count(oldReaderWarning) != 1 || !strings.Contains(log.String(), "readers=1 age=30s pages_held=") {
			t.Errorf("an old reader was logged %d times, want once with its age:\n%s", count(oldReaderWarning), log.String())
		}
		for i := 0; env.Stats().HeldBytes < 600<<10; i++ {
			must(t, put(env, fmt.Sprint("key ", i), string(make([]byte, 1900))))
		}
		wait(10 * time.Minute)
		if count(memoryWarning) != 1 || !strings.Contains(log.String(), "bound_bytes=1048576") {
			t.Errorf("memory pressure was logged %d times, want once:\n%s", count(memoryWarning), log.String())
		}
		must(t, tx.Renew())
		must(t, put(env, "a", "3"))
		wait(time.Minute)
		if count(oldReaderWarning) != 2 {
			t.Errorf("after Renew the reader was logged %d times in all, want twice:\n%s", count(oldReaderWarning), log.String())
		}
		tx.Close()
		must(t, env.Close())
	})
}
