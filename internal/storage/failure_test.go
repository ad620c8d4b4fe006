package storage_test

import (
	"errors"
	"path"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// A transaction that began before a failure must not be confirmed after it.
func TestCommit_IsRefusedWhenASyncFailedMeanwhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		opts := storagetest.Options(disk)
		opts.ManualFlush = false
		env := storagetest.OpenWith(t, opts)
		must(t, put(env, "key", "before"))
		must(t, env.Flush())
		err := env.Update(func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("tree")
			must(t, err)
			must(t, tree.Put([]byte("key"), []byte("after")))
			disk.Fail(errorfs.Nth(0, errDisk, errorfs.Sync))
			time.Sleep(time.Minute) //nolint:forbidigo // virtual time
			synctest.Wait()
			if env.Failed() == nil {
				t.Error("the sync did not fail")
			}
			return nil
		})
		if _, ok := errors.AsType[*storage.FailedError](err); !ok {
			t.Errorf("Update = %v, want *FailedError", err)
		}
		must(t, env.View(func(tx *storage.ReadTx) error {
			if got := get(t, tx, "key"); got != "before" {
				t.Errorf("read %q, want the value from before the failed commit", got)
			}
			return nil
		}))
	})
}

// A failed background sync of the journal directory may have lost a journal's directory entry, and
// a later successful sync does not prove otherwise.
func TestPrepareJournal_FailedDirectorySyncIsPermanent(t *testing.T) {
	for _, cause := range []error{errDisk, vfs.ErrNoSpace} {
		synctest.Test(t, func(t *testing.T) {
			disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
			opts := storagetest.Options(disk)
			opts.ManualFlush = false
			env := storagetest.OpenWith(t, opts)
			disk.Fail(errorfs.Nth(0, cause, errorfs.SyncDir))
			must(t, put(env, "key", "value")) // wakes the journal preparer
			synctest.Wait()
			if _, ok := errors.AsType[*storage.FailedError](put(env, "key", "other")); !ok {
				t.Errorf("%v: a commit succeeded after a failed sync of the journal directory", cause)
			}
		})
	}
}

// A spare journal whose rename failed on a full disk remains available.
func TestCommit_KeepsSpareJournalAfterFullDisk(t *testing.T) {
	disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
	env := storagetest.Open(t, disk)
	spares := env.Stats().Journals.Spares
	disk.Fail(errorfs.Nth(0, vfs.ErrNoSpace, errorfs.Rename))
	var err error
	for i := 0; err == nil && i < 100; i++ {
		err = put(env, "key", strconv.Itoa(i))
	}
	if _, ok := errors.AsType[*storage.DiskFullError](err); !ok {
		t.Fatalf("got %v, want *DiskFullError", err)
	}
	if got := env.Stats().Journals.Spares; got != spares || spares == 0 {
		t.Errorf("%d spare journals, want the %d from before the failure, and at least one", got, spares)
	}
	must(t, put(env, "key", "value"))
}

// A used journal that cannot be renamed on a full disk is retired by a later sync. Until then, the
// environment still tracks the file, and commits continue to work.
func TestSync_RetriesRetiringJournalAfterFullDisk(t *testing.T) {
	disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
	env := storagetest.Open(t, disk)
	for i := range 5 {
		must(t, put(env, "key", strconv.Itoa(i)))
	}
	must(t, env.Flush())
	before := env.Stats().Journals
	disk.Fail(errorfs.Nth(0, vfs.ErrNoSpace, errorfs.Rename, errorfs.Remove))
	if _, ok := errors.AsType[*storage.DiskFullError](env.Sync()); !ok || env.Failed() != nil {
		t.Fatalf("Failed = %v after a Sync on a full disk, want nil, and a *DiskFullError from the Sync", env.Failed())
	}
	if got := env.Stats().Journals; got.Files+got.Spares != before.Files+before.Spares {
		t.Errorf("%d journals are tracked after the failed sync, want %d", got.Files+got.Spares, before.Files+before.Spares)
	}
	must(t, put(env, "key", "other"))
	must(t, env.Flush())
	must(t, env.Sync())
	if got := env.Stats().Journals; got.Files > 1 {
		t.Errorf("%d journals are in use after a sync, want 1", got.Files)
	}
}

// The next Open must not overwrite pages that an open reader still reads from the data file. The
// test accepts either outcome that guarantees this: Open fails because the directory is still
// locked, or the reader's data is unchanged.
func TestClose_HoldsLockUntilLastReaderCloses(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	env, err := storage.Open(storagetest.Options(disk))
	must(t, err)
	must(t, put(env, "key", "first"))
	must(t, env.Flush())
	reader, err := env.Read()
	must(t, err)
	must(t, put(env, "key", "second"))
	must(t, env.Close())
	next, err := storage.Open(storagetest.Options(disk))
	if err == nil {
		defer next.Close()
		if got := get(t, reader, "key"); got != "first" {
			t.Errorf("after the environment was reopened, the old reader sees %q, want first", got)
		}
	} else if _, ok := errors.AsType[*vfs.LockedError](err); !ok {
		t.Errorf("got %v, want *LockedError", err)
	}
	reader.Close()
	storagetest.Open(t, disk)
}

// Releasing a page version also wipes it if the environment is encrypted.
func TestClose_ReleasesPageVersionsAfterLastReader(t *testing.T) {
	env, err := storage.Open(storagetest.Options(memfs.New(memfs.WithoutCrashTracking())))
	must(t, err)
	must(t, put(env, "key", "first"))
	reader, err := env.Read()
	must(t, err)
	must(t, put(env, "key", "second")) // cannot be flushed while the reader is open
	must(t, env.Close())
	if got := get(t, reader, "key"); got != "first" {
		t.Errorf("after Close, the reader sees %q, want first", got)
	}
	reader.Close()
	if got := env.Stats().HeldBytes; got != 0 {
		t.Errorf("HeldBytes = %d after the last reader closed, want 0", got)
	}
}

// Here all commits are only in the journals, and the headers still record the first transaction.
func TestOpen_DetectsMissingDataFileBeforeFirstSync(t *testing.T) {
	disk := memfs.New()
	env, err := storage.Open(storagetest.Options(disk))
	must(t, err)
	must(t, put(env, "key", "value"))
	crashed := disk.AfterCrash(memfs.SyncedOnly, 0)
	must(t, env.Close())
	must(t, crashed.Remove(dataFile))
	_, err = storage.Open(storagetest.Options(crashed))
	if _, ok := errors.AsType[*storage.CorruptError](err); !ok {
		t.Errorf("got %v, want *CorruptError", err)
	}
}

func activeJournals(t *testing.T, disk vfs.FS) (names []string) {
	t.Helper()
	all, err := disk.List(path.Join(storagetest.Dir, "journals"))
	must(t, err)
	for _, name := range all {
		if !strings.HasPrefix(name, "spare-") {
			names = append(names, path.Join(storagetest.Dir, "journals", name))
		}
	}
	return names
}

// flushedPastHeader returns a disk whose data file contains pages that are newer than the header
// and than some journals.
func flushedPastHeader(t *testing.T) *memfs.FS {
	t.Helper()
	disk := memfs.New()
	env, err := storage.Open(storagetest.Options(disk))
	must(t, err)
	for i := range 12 {
		must(t, put(env, "key "+strconv.Itoa(i), strings.Repeat("value ", 100)))
		if i == 1 {
			must(t, env.Flush())
			must(t, env.Sync())
		}
	}
	must(t, env.Flush())
	crashed := disk.AfterCrash(memfs.AllWritten, 0)
	must(t, env.Close())
	return crashed
}

// The data file contains changes from transactions after the damaged record, so some pages match no
// replayed record and carry later transaction IDs. IgnoreInvalidJournal must still open the
// environment and allow reads.
func TestOpen_IgnoresInvalidJournalWhenPagesAreNewer(t *testing.T) {
	for name, damage := range map[string]func(disk *memfs.FS, journals []string){
		"missing": func(disk *memfs.FS, journals []string) { must(t, disk.Remove(journals[0])) },
		"damaged": func(disk *memfs.FS, journals []string) {
			disk.Corrupt(journals[2], func(b []byte) []byte { b[300]++; return b })
		},
	} {
		t.Run(name, func(t *testing.T) {
			disk := flushedPastHeader(t)
			damage(disk, activeJournals(t, disk))
			opts := storagetest.Options(disk)
			if _, err := storage.Open(opts); err == nil {
				t.Fatal("the damage was not detected")
			}
			opts.IgnoreInvalidJournal = true
			env, err := storage.Open(opts)
			must(t, err)
			must(t, env.View(func(tx *storage.ReadTx) error {
				if got := get(t, tx, "key 1"); got != strings.Repeat("value ", 100) {
					t.Errorf("read %q, want the value that was committed before the header", got)
				}
				return nil
			}))
			must(t, env.Close())
		})
	}
}

// After a failure the disk is no longer trusted, so even pages that were verified before are
// verified again.
func TestFail_ReverifiesPages(t *testing.T) {
	inner := memfs.New(memfs.WithoutCrashTracking())
	disk := errorfs.New(inner)
	opts := storagetest.Options(disk)
	env := storagetest.OpenWith(t, opts)
	must(t, put(env, "key", "value"))
	must(t, env.Flush())
	must(t, env.View(func(tx *storage.ReadTx) error {
		if got := get(t, tx, "key"); got != "value" {
			t.Errorf("read %q before the failure, want value", got)
		}
		return nil
	}))
	inner.Corrupt(opts.Dir+"/"+storage.DataFileName, damageEachPage)
	disk.Fail(errorfs.Nth(0, errDisk, errorfs.Sync))
	if err := env.Sync(); err == nil {
		t.Fatal("the sync did not fail")
	}
	must(t, env.View(func(tx *storage.ReadTx) error {
		tree, _ := tx.Tree("tree")
		value, _, err := tree.Get([]byte("key"))
		if _, ok := errors.AsType[*storage.CorruptError](err); !ok {
			t.Errorf("reads %q with the error %v after the failure, want *CorruptError", value, err)
		}
		return nil
	}))
}
