package storage_test

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// suspendTime is long enough for an idle environment with the default options to be suspended.
const suspendTime = 15 * time.Second

func passTime(d time.Duration) {
	time.Sleep(d) //nolint:forbidigo // virtual time
	synctest.Wait()
}

func backgroundOptions(disk vfs.FS) storage.Options {
	opts := storagetest.Options(disk)
	opts.ManualFlush = false
	return opts
}

func wantSuspended(t *testing.T, env *storage.Env, want bool) {
	t.Helper()
	if got := env.Suspended(); got != want {
		t.Fatalf("Suspended = %v, want %v", got, want)
	}
}

func wantStored(t *testing.T, env *storage.Env, key, want string) {
	t.Helper()
	must(t, env.View(func(tx *storage.ReadTx) error {
		if got := get(t, tx, key); got != want {
			t.Errorf("%s has %d bytes, want the %d that were stored", key, len(got), len(want))
		}
		return nil
	}))
}

// The test leaves the environment open. synctest.Test therefore fails if any goroutine is left, and
// without a goroutine no timer of an environment can be running.
func TestSuspend_LeavesNoGoroutinesFilesOrBuffers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		counter := &openCountingFS{FS: disk}
		opts := backgroundOptions(counter)
		opts.Encryption = nil
		env, err := storage.Open(opts)
		must(t, err)
		wantSuspended(t, env, true)
		for round := range 3 {
			value := strings.Repeat("v", 200_000<<round) // the data file grows in each round
			must(t, put(env, "key", value))
			wantSuspended(t, env, false)
			passTime(suspendTime)
			wantSuspended(t, env, true)

			want := 0
			if !isMapped(t, env) {
				want = 1
			}
			if got := int(counter.opened.Load()) - disk.OpCount(errorfs.Close); got != want {
				t.Errorf("%d files are open besides the lock, want %d", got, want)
			}
			if got := env.BufferBytes(); got != 0 {
				t.Errorf("BufferBytes = %d, want 0", got)
			}
			before := disk.OpCount(errorfs.Open)
			wantStored(t, env, "key", value)
			must(t, errors.Join(env.Flush(), env.Sync(), env.CanWrite()))
			if got := disk.OpCount(errorfs.Open) - before; got != 0 {
				t.Errorf("%d files were opened without a write, want 0", got)
			}
		}
	})
}

func isMapped(t *testing.T, env *storage.Env) bool {
	t.Helper()
	tx, err := env.Read()
	must(t, err)
	defer tx.Close()
	return tx.InMemory()
}

// openCountingFS counts the successful calls of Open.
type openCountingFS struct {
	vfs.FS
	opened atomic.Int64
}

func (c *openCountingFS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := c.FS.Open(name, mode)
	if err == nil {
		c.opened.Add(1)
	}
	return f, err
}

// Writes arrive before, at and after the moment of suspension. Each survives a power cut at once.
func TestSuspend_KeepsCommitsDurable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := memfs.New()
		env := storagetest.OpenWith(t, backgroundOptions(disk))
		for pause := 9; pause <= 14; pause++ {
			var wg sync.WaitGroup
			for writer := range 3 {
				wg.Go(func() {
					time.Sleep(time.Duration(pause) * time.Second) //nolint:forbidigo // virtual time
					if err := put(env, fmt.Sprint(pause, writer), "value"); err != nil {
						t.Error(err)
					}
				})
			}
			wg.Wait()
			synctest.Wait()
			for _, mode := range memfs.CrashModes() {
				recovered := storagetest.Open(t, disk.AfterCrash(mode, uint64(pause)))
				for earlier := 9; earlier <= pause; earlier++ {
					for writer := range 3 {
						wantStored(t, recovered, fmt.Sprint(earlier, writer), "value")
					}
				}
			}
		}
	})
}

func TestSuspend_WaitsForOldReaderAndOpenWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := storagetest.OpenWith(t, backgroundOptions(memfs.New(memfs.WithoutCrashTracking())))
		reader, err := env.Read()
		must(t, err)
		must(t, put(env, "key", "value"))
		passTime(time.Minute)
		wantSuspended(t, env, false)

		writer, err := env.Write()
		must(t, err)
		writer.Rollback()
		reader.Close()
		passTime(suspendTime)
		wantSuspended(t, env, true)

		writer, err = env.Write()
		must(t, err)
		passTime(time.Minute)
		wantSuspended(t, env, false)
		writer.Rollback()
		passTime(suspendTime)
		wantSuspended(t, env, true)
	})
}

func TestSuspend_WaitsForDeferredCommits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := storagetest.OpenWith(t, backgroundOptions(memfs.New(memfs.WithoutCrashTracking())))
		must(t, storagetest.NewWorkload(1).CommitDeferred(env))
		passTime(time.Minute)
		wantSuspended(t, env, false)
		must(t, env.Persist())
		passTime(suspendTime)
		wantSuspended(t, env, true)
	})
}

// Each file in turn cannot be reopened. The write is refused, reads continue, and a retry succeeds.
func TestSuspend_ResumesAfterLackOfDescriptors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		env := storagetest.OpenWith(t, backgroundOptions(disk))
		must(t, put(env, "key", "value"))
		for available := range 4 {
			passTime(suspendTime)
			disk.Fail(func(op errorfs.Op) error {
				if !op.HasKind(errorfs.Open) {
					return nil
				}
				if available--; available < 0 {
					return vfs.ErrExhausted
				}
				return nil
			})
			err := put(env, "key", "refused")
			if _, ok := errors.AsType[*storage.DiskFullError](err); !ok || env.Failed() != nil {
				t.Fatalf("got %v, failed: %v; want a *DiskFullError and no failure", err, env.Failed())
			}
			wantSuspended(t, env, true)
			wantStored(t, env, "key", "value")
			disk.Fail(nil)
			must(t, put(env, "other", fmt.Sprint(env.Stats().Tx)))
		}
	})
}

func TestSuspend_KeepsFilesOpenIfAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		opts := backgroundOptions(disk)
		opts.KeepFilesOpen = true
		env := storagetest.OpenWith(t, opts)
		must(t, put(env, "key", "value"))
		passTime(suspendTime)
		wantSuspended(t, env, true)
		before := disk.OpCount(errorfs.Open)
		must(t, put(env, "key", "other"))
		if got := disk.OpCount(errorfs.Open) - before; got != 0 {
			t.Errorf("the write opened %d files, want 0", got)
		}
	})
}

// A write after a suspension is watched like any other.
func TestSuspend_RestartsWatchdog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowDisk{t: t, log: &logBuffer{}}
		opts := backgroundOptions(&storagetest.SlowFS{FS: memfs.New(memfs.WithoutCrashTracking()), Delay: d.wait})
		opts.Now, opts.Logger = time.Now, slog.New(slog.NewTextHandler(d.log, nil))
		env := storagetest.OpenWith(t, opts)
		passTime(suspendTime)
		wantSuspended(t, env, true)
		d.delayFiles(".journal", false, 5*time.Second, nil)
		must(t, put(env, "key", "value"))
		if got := d.log.String(); !strings.Contains(got, "disk operation is stalled") {
			t.Errorf("the log is %q, want a stalled operation", got)
		}
	})
}
