package storage_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// After a crash, committed data is readable even if the disk is completely full. Writes resume as
// soon as space is available.
func TestOpen_ReadsOnAFullDisk(t *testing.T) {
	disk, digests := crashedDisk(t, 7)
	removeSpares := func() { // an earlier release, or a user, may have left no spare journals
		names, err := disk.List(storagetest.Dir + "/journals")
		must(t, err)
		for _, name := range names {
			if strings.HasPrefix(name, "spare-") {
				must(t, disk.Remove(storagetest.Dir+"/journals/"+name))
			}
		}
	}
	removeSpares()
	disk.SetSizeBytesMax(1) // as if another program took all the space that recovery frees
	env := storagetest.Open(t, disk)
	last := digests[len(digests)-1]
	for range 2 {
		if got := envDigest(t, env); got != last {
			t.Fatal("the state differs from the last confirmed commit")
		}
		for name, op := range map[string]func() error{"write": func() error { return put(env, "key", "value") }, "flush": env.Flush, "sync": env.Sync} {
			if err := op(); !isDiskFullError(err) {
				t.Errorf("%s: got %v, want *DiskFullError", name, err)
			}
		}
		must(t, env.Close()) // the next Open must find the same state
		env = storagetest.Open(t, disk)
	}
	reader, err := env.Read()
	must(t, err)
	defer reader.Close()
	disk.SetSizeBytesMax(0)
	must(t, put(env, "key", "value"))
	if got, err := storagetest.ReadDigest(reader); err != nil || got != last {
		t.Errorf("the state of an earlier reader changed (error %v)", err)
	}
}

// isDiskFullError reports whether err is a *storage.DiskFullError. Unlike storage.IsDiskFull, it
// also accepts one that reports another exhausted resource.
func isDiskFullError(err error) bool {
	_, ok := errors.AsType[*storage.DiskFullError](err)
	return ok
}

// A server that restarts on a full disk needs no additional space to open the environment, nor to
// commit writes that do not grow the data.
func TestOpen_NeedsNoFreeSpace(t *testing.T) {
	disk := memfs.New()
	env, err := storage.Open(storagetest.Options(disk))
	must(t, err)
	for i := range 40 {
		must(t, put(env, fmt.Sprint("key ", i), strings.Repeat("value ", 500)))
	}
	must(t, env.Close())
	disk.SetSizeBytesMax(disk.UsedBytes())
	for range 5 {
		env, err := storage.Open(storagetest.Options(disk))
		must(t, err)
		must(t, put(env, "key 7", "other"))
		crashed := disk.AfterCrash(memfs.SyncedOnly, 0)
		must(t, env.Close())
		crashed.SetSizeBytesMax(crashed.UsedBytes())
		disk = crashed
	}
}

// A crash can leave every journal in use, so that a new log can start only after a flush and a sync.
func TestOpen_ReusesReplayedJournalsOnAFullDisk(t *testing.T) {
	disk := memfs.New()
	env := storagetest.Open(t, disk)
	for i := range 2 { // creates the image files of an encrypted environment
		must(t, errors.Join(put(env, "warm", fmt.Sprint(i)), env.Flush(), env.Sync()))
	}
	reader, err := env.Read() // prevents flushes, so that no journal is retired
	must(t, err)
	defer reader.Close()
	for i := 0; env.Stats().Journals.Rotations < 3; i++ {
		must(t, put(env, "key", fmt.Sprint(i)))
	}
	want := envDigest(t, env)
	crashed := disk.AfterCrash(memfs.SyncedOnly, 0)
	names, err := crashed.List(storagetest.Dir + "/journals")
	must(t, err)
	for _, unused := range names[3:] {
		must(t, crashed.Remove(storagetest.Dir+"/journals/"+unused))
	}
	crashed.SetSizeBytesMax(crashed.UsedBytes())

	recovered := storagetest.Open(t, crashed)
	if envDigest(t, recovered) != want {
		t.Fatal("the state differs from the last confirmed commit")
	}
	must(t, put(recovered, "key", "other"))
	if envDigest(t, storagetest.Open(t, crashed.AfterCrash(memfs.SyncedOnly, 0))) != envDigest(t, recovered) {
		t.Error("the state differs after a second crash")
	}
}

// On a full disk, transactions that need more pages are refused, but deletions can use a reserve.
// They free space for later writes.
func TestCommit_DeletesOnAFullDisk(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	opts := storagetest.Options(disk)
	opts.DeleteReserveBytesMax = 1 << 20
	env := storagetest.OpenWith(t, opts)
	flushAndSync := func() {
		t.Helper()
		must(t, env.Flush())
		must(t, env.Sync())
	}
	value := strings.Repeat("value ", 300)
	// fill inserts entries until the disk is full, and returns their count.
	fill := func() (count int) {
		t.Helper()
		for failures := 0; failures < 2; count++ {
			err := put(env, fmt.Sprintf("key %05d", count), value)
			if err != nil && !isDiskFullError(err) {
				t.Fatal(err)
			}
			// The write may have failed only because there is no space for a new journal file. A
			// sync makes the old journals reusable, so the disk is really full only if the retry
			// fails too.
			if err != nil {
				flushAndSync()
				count--
				failures++
				continue
			}
			failures = 0
		}
		return count
	}
	// Create the journal files that later commits reuse, and the image files of an encrypted
	// environment, so that the 2 MiB below are left for the data file.
	for range 300 {
		must(t, put(env, "warm", value))
		flushAndSync()
	}
	disk.SetSizeBytesMax(disk.UsedBytes() + 2<<20)
	initialCount := fill()
	if initialCount < 500 {
		t.Fatalf("the disk was full after %d writes, want at least 500", initialCount)
	}
	putTombstone := func(useReserve bool, i int) error {
		return env.Update(func(tx *storage.WriteTx) error {
			if useReserve {
				tx.UseDeleteReserve()
			}
			tombstones, err := tx.WriteTree("tombstones")
			must(t, err)
			// Like a real deletion, this needs new pages before it frees any.
			return tombstones.Put([]byte(fmt.Sprintf("grave %05d", i)), []byte(value[:1000]))
		})
	}
	refused := 0
	for i := range 20 {
		if err := putTombstone(false, i); isDiskFullError(err) {
			refused++
			flushAndSync()
		}
	}
	if refused == 0 {
		t.Error("all writes without UseDeleteReserve succeeded on a full disk, want some refused")
	}
	for i := range 20 {
		if err := putTombstone(true, i); err != nil {
			flushAndSync() // there may have been no space for a journal
			must(t, putTombstone(true, i))
		}
	}
	for i := range initialCount {
		remove := func() error {
			return env.Update(func(tx *storage.WriteTx) error {
				tx.UseDeleteReserve()
				tree, err := tx.WriteTree("tree")
				must(t, err)
				_, err = tree.Delete([]byte(fmt.Sprintf("key %05d", i)))
				return err
			})
		}
		if err := remove(); err != nil {
			flushAndSync()
			must(t, remove())
		}
	}
	if refillCount := fill(); refillCount < initialCount/2 {
		t.Errorf("%d writes fit after deleting all %d entries, want at least half as many", refillCount, initialCount)
	}
}

// Running out of file descriptors or memory fails only the commit or flush that it hits, whichever
// file operation that is. The test ends the shortage after 20 failures, and expects no further
// ones.
func TestCommit_ResumesAfterResourceExhaustion(t *testing.T) {
	for _, kind := range []errorfs.Kind{errorfs.Open, errorfs.Rename, errorfs.SyncDir, errorfs.Allocate, errorfs.Map} {
		disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		env := storagetest.Open(t, disk)
		disk.Fail(errorfs.From(0, vfs.ErrExhausted, kind))
		refused := 0
		for i := range 200 {
			err := put(env, fmt.Sprint("key ", i), strings.Repeat("value ", 500))
			if err == nil && i%7 == 6 {
				err = env.Flush()
			}
			if err == nil {
				continue
			}
			refused++
			if !isDiskFullError(err) || strings.Contains(err.Error(), "disk full") {
				t.Fatalf("%v: got %v, want *DiskFullError that names the exhausted resource", kind, err)
			}
			if refused == 20 {
				disk.Fail(nil)
			}
		}
		neverCalled := kind == errorfs.Map && (storagetest.Encrypted || storage.MappingForbidden)
		if refused != 20 && !neverCalled {
			t.Errorf("%v: %d commits and flushes refused, want 20", kind, refused)
		}
		must(t, put(env, "key", "value"))
		must(t, env.Flush())
		must(t, env.Sync())
		if n := env.Stats().Journals; n.Files > 2 {
			t.Errorf("%v: %d journals in use after a sync, want at most 2", kind, n.Files)
		}
	}
}
