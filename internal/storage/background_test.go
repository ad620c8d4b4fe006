package storage_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// Without further commits, the changes are first flushed and later synced, as the defaults of
// FlushEvery (1 s) and SyncEvery (30 s) require. The test runs in virtual time. Each call of
// wantAfter sleeps, and then checks the total numbers of flushes and syncs, and whether any of the
// log is unsynced.
func TestBackground_FlushesAndSyncsWhenIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := storagetest.Options(memfs.New(memfs.WithoutCrashTracking()))
		opts.ManualFlush = false
		env := storagetest.OpenWith(t, opts)
		before := env.Stats()
		must(t, put(env, "key", "value"))
		wantAfter := func(d time.Duration, flushes, syncs uint64, unsynced bool) {
			t.Helper()
			time.Sleep(d) //nolint:forbidigo // virtual time
			synctest.Wait()
			s := env.Stats()
			if s.Flushes-before.Flushes != flushes || s.Syncs-before.Syncs != syncs || (s.UnsyncedBytes > 0) != unsynced {
				t.Errorf("%d flushes, %d syncs, %d bytes unsynced; want %d flushes, %d syncs, any bytes unsynced: %v",
					s.Flushes-before.Flushes, s.Syncs-before.Syncs, s.UnsyncedBytes, flushes, syncs, unsynced)
			}
		}
		wantAfter(0, 0, 0, true)
		wantAfter(3*time.Second, 1, 0, true)
		wantAfter(30*time.Second, 1, 1, false)
		wantAfter(time.Hour, 1, 1, false) // no further flushes or syncs without changes
	})
}

// A flush that failed on a full disk is retried automatically once space is available.
func TestBackground_RetriesFlushAfterFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		opts := storagetest.Options(disk)
		opts.ManualFlush, opts.JournalBytesMin = false, 1<<20
		env := storagetest.OpenWith(t, opts)
		must(t, put(env, "large", string(make([]byte, 400_000))))
		// Fail the writes themselves, as on a copy-on-write file system, where preallocation does
		// not reserve space.
		disk.Fail(func(op errorfs.Op) error {
			if op.HasKind(errorfs.WriteAt) && op.Name == dataFile {
				return vfs.ErrNoSpace
			}
			return nil
		})
		time.Sleep(10 * time.Second) //nolint:forbidigo // virtual time
		synctest.Wait()
		if s := env.Stats(); s.UnflushedBytes == 0 || env.Failed() != nil {
			t.Fatalf("%d bytes unflushed, failed: %v; want some, and no failure", s.UnflushedBytes, env.Failed())
		}
		disk.Fail(nil)
		time.Sleep(5 * time.Second) //nolint:forbidigo // virtual time
		synctest.Wait()
		if s := env.Stats(); s.UnflushedBytes != 0 {
			t.Errorf("UnflushedBytes = %d 5 s after space was freed, want 0", s.UnflushedBytes)
		}
		must(t, env.View(func(tx *storage.ReadTx) error {
			if got := len(get(t, tx, "large")); got != 400_000 {
				t.Errorf("read %d bytes, want 400000", got)
			}
			return nil
		}))
	})
}
