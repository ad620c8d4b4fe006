package storage_test

import (
	"bytes"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

func TestSetExtraFlushBytes_PostponesFlushes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New()
		opts := storagetest.Options(disk)
		opts.ManualFlush, opts.FlushAboveBytes, opts.SyncAboveBytes = false, 256<<10, 512<<10
		env := storagetest.OpenWith(t, opts)
		before := env.Stats().Flushes
		env.SetExtraFlushBytes(8 << 20)
		for i := 0; env.Stats().UnflushedBytes < 3<<20; i++ {
			must(t, env.Update(func(tx *storage.WriteTx) error {
				tree, err := tx.WriteTree("values")
				must(t, err)
				return tree.Put([]byte(strconv.Itoa(i)), bytes.Repeat([]byte("x"), 100<<10))
			}))
			synctest.Wait()
			if got := env.Stats().Flushes - before; got != 0 {
				t.Fatalf("got %d flushes below the raised threshold", got)
			}
		}
		recovered := storagetest.Open(t, disk.AfterCrash(memfs.SyncedOnly, 0))
		if got, want := envDigest(t, recovered), envDigest(t, env); got != want {
			t.Errorf("digest after a power cut = %#x, want %#x", got, want)
		}

		env.SetExtraFlushBytes(0)
		putDeferred(t, env, "key", 10)
		synctest.Wait()
		if env.Stats().Flushes == before {
			t.Error("got no flush after the threshold was lowered")
		}
	})
}

func TestSetExtraFlushBytes_RaisesLimitOfDeferredChanges(t *testing.T) {
	t.Parallel()
	opts := storagetest.Options(memfs.New())
	opts.FlushAboveBytes = 1 << 20
	env := storagetest.OpenWith(t, opts)
	env.SetExtraFlushBytes(4 << 20)
	before := env.Stats().Commits
	for i := range 12 {
		putDeferred(t, env, strconv.Itoa(i), 100<<10)
	}
	if got := env.Stats().Commits - before; got != 1 {
		t.Errorf("1.2 MiB of changes wrote %d records, want one for each MiB", got)
	}
}
