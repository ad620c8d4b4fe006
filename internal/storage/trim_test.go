package storage_test

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
)

// openWithBackground opens an in-memory environment with its background goroutines. The caller must
// be in a synctest bubble.
func openWithBackground(t *testing.T, configure func(o *storage.Options)) *storage.Env {
	t.Helper()
	o := storage.Options{FS: memfs.New(), Dir: "env", Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), FlushEvery: time.Hour}
	configure(&o)
	env, err := storage.Open(o)
	must(t, err)
	t.Cleanup(func() { must(t, env.Close()) })
	return env
}

// putValues writes the given number of 1,500-byte values in one transaction.
func putValues(t *testing.T, env *storage.Env, keys int) {
	t.Helper()
	tx, err := env.Write()
	must(t, err)
	tree, err := tx.WriteTree("t")
	must(t, err)
	for i := range keys {
		must(t, tree.Put([]byte{byte(i >> 8), byte(i)}, make([]byte, 1500)))
	}
	must(t, tx.Commit())
}

// Trim empties the buffer pool and requests a flush. That flush returns the buffers of the flushed
// pages to the pool, so the test calls Trim a second time before it expects an empty pool.
func TestTrim_FlushesAndEmptiesPool(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := openWithBackground(t, func(*storage.Options) {})
		putValues(t, env, 500)
		if unflushed := env.Stats().UnflushedBytes; unflushed < 500*1500 {
			t.Fatalf("UnflushedBytes = %d, want at least the size of the values", unflushed)
		}
		env.Trim()
		synctest.Wait()
		if s := env.Stats(); s.UnflushedBytes != 0 || s.HeldBytes != 0 {
			t.Errorf("after Trim: UnflushedBytes = %d, HeldBytes = %d, want 0 for both", s.UnflushedBytes, s.HeldBytes)
		}
		env.Trim()
		synctest.Wait()
		if pooled := env.PooledBytes(); pooled != 0 {
			t.Errorf("PooledBytes after Trim = %d, want 0", pooled)
		}
		putValues(t, env, 500)
	})
}

func TestPool_StaysWithinLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := openWithBackground(t, func(o *storage.Options) { o.PoolBytesMax = 256 << 10 })
		for range 3 {
			putValues(t, env, 500)
			must(t, env.Flush())
		}
		if pooled := env.PooledBytes(); pooled != 256<<10 {
			t.Errorf("PooledBytes = %d, want PoolBytesMax", pooled)
		}
	})
}
