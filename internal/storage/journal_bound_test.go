package storage_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// journalBytesLimit returns the limit on journal disk space that DESIGN.md promises. The extra
// files are the eight spare files, the first and the last file in use, and the file that is
// prepared next.
func journalBytesLimit(opts storage.Options) int64 {
	const extraFiles = 8 + 3
	return 4*opts.SyncAboveBytes + extraFiles*opts.JournalBytesMax
}

// hotSet rewrites the same hundred keys, a few per transaction, like an index that maintains
// totals.
type hotSet struct {
	env *storage.Env
	// the most disk space, in bytes, that the journals may take
	limit int64
	// the most disk space that the journals have taken so far, including spare files
	peak    int64
	commits int
	// the latest commit, which has not been waited for yet
	prev *storage.PendingCommit
}

// commit rewrites the given number of keys in one pipelined commit: it submits the commit, and only
// then waits for the previous one. It also checks the size of the journals.
func (h *hotSet) commit(t *testing.T, keys int) {
	t.Helper()
	tx, err := h.env.Write()
	must(t, err)
	tree, err := tx.WriteTree("tree")
	must(t, err)
	for i := range keys {
		key := (h.commits*7 + i*13) % 100
		must(t, tree.Put(fmt.Append(nil, key), fmt.Append(nil, "total ", h.commits)))
	}
	p, err := tx.CommitAsync()
	must(t, err)
	must(t, h.prev.Wait())
	h.prev = p
	h.commits++
	h.checkJournals(t)
}

func (h *hotSet) checkJournals(t *testing.T) {
	t.Helper()
	j := h.env.Stats().Journals
	h.peak = max(h.peak, j.Bytes+j.SpareBytes)
	if h.peak > h.limit {
		t.Fatalf("after %d commits the journals take %d bytes, want at most %d: %+v", h.commits, h.peak, h.limit, j)
	}
}

// wantCoverage waits for the last commit, and fails the test if the run was too short to be
// meaningful.
func (h *hotSet) wantCoverage(t *testing.T) {
	t.Helper()
	must(t, h.prev.Wait())
	s := h.env.Stats()
	t.Logf("%d commits, %d bytes journaled; at most %d bytes of journals, bound %d", h.commits, s.JournaledBytes, h.peak, h.limit)
	if s.JournaledBytes < 2*h.limit || s.Journals.Recycled == 0 {
		t.Errorf("%d bytes journaled, %d journals recycled; want at least twice the limit journaled, and one recycled", s.JournaledBytes, s.Journals.Recycled)
	}
}

// hotSetOptions returns options under which only the amount of data triggers flushes and syncs.
func hotSetOptions(fs vfs.FS) storage.Options {
	opts := storagetest.Options(fs)
	opts.ManualFlush = false
	opts.JournalBytesMin, opts.JournalBytesMax, opts.SyncAboveBytes = 16<<10, 64<<10, 256<<10
	opts.FlushEvery, opts.SyncEvery = time.Hour, time.Hour
	return opts
}

// Rewriting the same keys for a long time must not pile up journals, even though few pages are
// unflushed. The limit must hold after every commit.
func TestJournals_StayBoundedUnderAHotSet(t *testing.T) {
	commits := 60_000
	if testing.Short() {
		commits = 3000
	}
	opts := hotSetOptions(memfs.New(memfs.WithoutCrashTracking()))
	h := &hotSet{env: storagetest.OpenWith(t, opts), limit: journalBytesLimit(opts)}
	for range commits {
		h.commit(t, 3)
	}
	h.wantCoverage(t)
}

// TestJournals_StayBoundedOnARealDisk is like TestJournals_StayBoundedUnderAHotSet, with real sync
// latencies.
func TestJournals_StayBoundedOnARealDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the disk")
	}
	opts := hotSetOptions(vfs.OS())
	opts.Dir = t.TempDir()
	h := &hotSet{env: storagetest.OpenWith(t, opts), limit: journalBytesLimit(opts)}
	for range 3000 {
		h.commit(t, 3)
	}
	h.wantCoverage(t)
}

// A long-running reader blocks the flush of any page that it might read from the data file.
// Journals then grow by the amount committed, and shrink again once the reader closes. While the
// reader is open, the test therefore raises the limit by the bytes journaled since the reader
// started, plus 4096 for the record of the next commit.
func TestJournals_GrowOnlyByCommitsDuringLongReader(t *testing.T) {
	commits := 10_000
	if testing.Short() {
		commits = 1500
	}
	opts := hotSetOptions(memfs.New(memfs.WithoutCrashTracking()))
	h := &hotSet{env: storagetest.OpenWith(t, opts), limit: journalBytesLimit(opts)}
	for range 2 {
		h.limit, h.peak = journalBytesLimit(opts), 0
		for range commits {
			h.commit(t, 3)
		}
		old, err := h.env.Read()
		must(t, err)
		value, start := get(t, old, "1"), h.env.Stats().JournaledBytes
		for range commits {
			h.limit = journalBytesLimit(opts) + h.env.Stats().JournaledBytes - start + 4096
			h.commit(t, 3)
		}
		if h.peak < journalBytesLimit(opts) {
			t.Errorf("journals peaked at %d bytes, want the reader to push them above the usual limit", h.peak)
		}
		if got := get(t, old, "1"); got != value {
			t.Errorf("the reader sees %q, want %q", got, value)
		}
		old.Close()
		for range commits {
			h.commit(t, 3) // the first commits flush and sync the backlog
		}
		h.limit, h.peak = journalBytesLimit(opts), 0
		for range commits {
			h.commit(t, 3)
		}
	}
	h.wantCoverage(t)
}

// The test makes a hundred commits per second to the same pages for half an hour. These pages are
// too few to trigger a flush by their size, and there is never an idle period that would trigger
// one.
func TestJournals_StayBoundedUnderLightSteadyLoad(t *testing.T) {
	duration := 30 * time.Minute
	if testing.Short() {
		duration = 2 * time.Minute
	}
	synctest.Test(t, func(t *testing.T) {
		opts := hotSetOptions(memfs.New(memfs.WithoutCrashTracking()))
		opts.FlushEvery, opts.SyncEvery, opts.Now = 0, 0, time.Now // 0 selects the default intervals
		h := &hotSet{env: storagetest.OpenWith(t, opts), limit: journalBytesLimit(opts)}
		for start := time.Now(); time.Since(start) < duration; {
			h.commit(t, 8)
			time.Sleep(10 * time.Millisecond) //nolint:forbidigo // virtual time
		}
		h.wantCoverage(t)
		must(t, h.env.Close())
	})
}
