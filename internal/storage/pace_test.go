package storage_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// A background flush should pause while small commits keep arriving, but not if commits stop, if
// they change a lot of data, or if memory is low, which the test signals with Env.Trim. The flush
// consists of three batches that take 2 ms each, so it must have paused if it is still running
// after 40 ms.
func TestFlush_PausesDuringLightWriteLoad(t *testing.T) {
	t.Run("plain", func(t *testing.T) { testFlushPacing(t, 1, func() *storage.Encryption { return nil }) })
	t.Run("encrypted", func(t *testing.T) {
		if testing.Short() {
			t.Skip("takes 200 MiB, and the short suite has to fit a small machine: see make unit")
		}
		testFlushPacing(t, 8, func() *storage.Encryption { return storagetest.Encryption(0, 1) })
	})
}

// testFlushPacing runs the cases for flushes that write batchMiB MiB at a time. That is the batch
// size of the data file: 1 MiB, or 8 MiB with encryption. Each case starts the flush by committing
// slightly more than three batches, which exceeds FlushAboveBytes, and then calls its workload once
// per millisecond.
func testFlushPacing(t *testing.T, batchMiB int, encryption func() *storage.Encryption) {
	t.Helper()
	smallCommit := func(env *storage.Env, step int) error { return put(env, "small", fmt.Sprint(step)) }
	checkPacing := func(name string, wantPause bool, workload func(env *storage.Env, step int) error) {
		synctest.Test(t, func(t *testing.T) {
			opts := storagetest.InMemory()
			opts.ManualFlush, opts.FlushAboveBytes, opts.Encryption = false, int64(3*batchMiB)<<20, encryption()
			opts.FS = &storagetest.SlowFS{FS: memfs.New(memfs.WithoutCrashTracking()), Delay: func(name string, bytes int) error {
				if name == dataFile && bytes > 512<<10 {
					<-time.After(2 * time.Millisecond / time.Duration(batchMiB))
				}
				return nil
			}}
			env := storagetest.NewEnvWith(t, opts)
			defer env.MustClose(t)
			before := env.Stats().Flushes
			must(t, put(env.Env, "large", strings.Repeat("x", batchMiB<<20)))
			must(t, env.Update(func(tx *storage.WriteTx) error {
				for i := range 36 * batchMiB {
					putInTx(t, tx, fmt.Sprint(i), strings.Repeat("x", 60<<10))
				}
				return nil
			}))
			for step := range 40 {
				synctest.Wait()
				must(t, workload(env.Env, step))
				<-time.After(time.Millisecond)
			}
			if paused := env.Stats().Flushes == before; paused != wantPause {
				t.Errorf("%s: flush still running after 40 ms = %v, want the opposite", name, paused)
			}
		})
	}
	checkPacing("small commits", true, smallCommit)
	checkPacing("no commits", false, func(*storage.Env, int) error { return nil })
	checkPacing("large commits", false, func(env *storage.Env, step int) error {
		return put(env, fmt.Sprint("more", step), strings.Repeat("x", batchMiB*60<<10))
	})
	checkPacing("low memory", false, func(env *storage.Env, step int) error {
		if step == 10 {
			env.Trim()
		}
		return smallCommit(env, step)
	})
}
