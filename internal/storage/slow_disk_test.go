package storage_test

import (
	"errors"
	"fmt"
	"log/slog"
	"path"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// slowDisk is an environment on a disk with configurable latency, running in a synctest bubble.
type slowDisk struct {
	t   *testing.T
	env *storage.Env
	log *logBuffer

	mu    sync.Mutex
	delay func(name string, bytes int) (time.Duration, error) // nil means no delay
}

// runOnSlowDisk runs a scenario. The flush and sync timers are set so that they never fire; the
// scenario calls Flush and Sync itself.
func runOnSlowDisk(t *testing.T, scenario func(d *slowDisk)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		d := &slowDisk{t: t, log: &logBuffer{}}
		opts := storagetest.Options(&storagetest.SlowFS{FS: memfs.New(memfs.WithoutCrashTracking()), Delay: d.wait})
		opts.Now, opts.ManualFlush, opts.FlushEvery, opts.SyncEvery = time.Now, false, 24*time.Hour, 24*time.Hour
		opts.Logger = slog.New(slog.NewTextHandler(d.log, nil))
		d.env = storagetest.OpenWith(t, opts)
		must(t, put(d.env, "cached", "value"))
		scenario(d)
	})
}

// wait is the Delay hook of storagetest.SlowFS. bytes is 0 for a sync.
func (d *slowDisk) wait(name string, bytes int) error {
	d.mu.Lock()
	delay := d.delay
	d.mu.Unlock()
	if delay == nil {
		return nil
	}
	latency, err := delay(path.Base(name), bytes)
	time.Sleep(latency) //nolint:forbidigo // virtual time
	return err
}

// delayFiles slows down the files whose names contain part: each write, or each sync if syncs is
// set, takes latency and then returns err.
func (d *slowDisk) delayFiles(part string, syncs bool, latency time.Duration, err error) {
	d.setDelay(func(name string, bytes int) (time.Duration, error) {
		if strings.Contains(name, part) && syncs == (bytes == 0) {
			return latency, err
		}
		return 0, nil
	})
}

func (d *slowDisk) setDelay(delay func(name string, bytes int) (time.Duration, error)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.delay = delay
}

// startBlocked runs op in a goroutine and checks that it blocks. The channel delivers its result.
func (d *slowDisk) startBlocked(op func() error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- op() }()
	synctest.Wait()
	select {
	case err := <-done:
		d.t.Fatalf("the operation did not block on the disk: %v", err)
	default:
	}
	return done
}

// advance advances the virtual clock and waits until all goroutines are idle.
func (d *slowDisk) advance(duration time.Duration) {
	time.Sleep(duration) //nolint:forbidigo // virtual time
	synctest.Wait()
}

// wantInstantRead checks that a read does not wait for the disk. It reads the key "cached", which
// runOnSlowDisk has written and whose page is in memory.
func (d *slowDisk) wantInstantRead() {
	d.t.Helper()
	before := time.Now()
	must(d.t, d.env.View(func(tx *storage.ReadTx) error {
		if got := get(d.t, tx, "cached"); got != "value" {
			d.t.Errorf("read %q, want value", got)
		}
		return nil
	}))
	if waited := time.Since(before); waited != 0 {
		d.t.Errorf("a read waited for %v", waited)
	}
}

// wantLogged checks that exactly count log lines contain all of parts.
func (d *slowDisk) wantLogged(count int, parts ...string) {
	d.t.Helper()
	found := 0
	for line := range strings.Lines(d.log.String()) {
		matches := true
		for _, part := range parts {
			matches = matches && strings.Contains(line, part)
		}
		if matches {
			found++
		}
	}
	if found != count {
		d.t.Errorf("%d log lines contain %q, want %d:\n%s", found, parts, count, d.log)
	}
}

// wantSlow checks that count operations were counted as slow.
func (d *slowDisk) wantSlow(count uint64) {
	d.t.Helper()
	if got := d.env.Stats().SlowIO; got != count {
		d.t.Errorf("%d slow operations, want %d", got, count)
	}
}

// logBuffer collects log output. It is safe for concurrent use.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// A hanging journal write is reported within five seconds. Reads continue, and writes resume when
// the disk recovers.
func TestSlowDisk_HangingJournalWrite(t *testing.T) {
	runOnSlowDisk(t, func(d *slowDisk) {
		d.delayFiles(".journal", false, 30*time.Second, nil)
		commit := d.startBlocked(func() error { return put(d.env, "key", "late") })
		d.wantInstantRead()
		d.wantSlow(0)
		d.advance(5 * time.Second)
		d.wantLogged(1, "disk operation is stalled", "kind=JournalWrite", "file=journals/0000000000000000002.journal", "bytes=4096", "duration=")
		d.wantSlow(1)
		if running := d.env.IO().Running(); len(running) != 1 || !running[0].Slow || running[0].Kind != iometrics.JournalWrite {
			t.Errorf("Running = %+v, want one slow journal write", running)
		}
		d.wantInstantRead()
		d.advance(26 * time.Second)
		must(t, <-commit)
		d.wantSlow(1)
		d.wantLogged(1, "slow disk operation", "kind=JournalWrite", "duration=30s", "count=1")
		d.setDelay(nil)
		must(t, put(d.env, "key", "quick"))
		d.advance(time.Hour)
		d.wantLogged(2, "disk operation")
		d.wantSlow(1)
	})
}

// A slow sync of the data file blocks neither reads nor commits.
func TestSlowDisk_SyncBlocksNoReadsOrCommits(t *testing.T) {
	runOnSlowDisk(t, func(d *slowDisk) {
		must(t, d.env.Flush())
		d.delayFiles("data", true, 10*time.Second, nil)
		sync := d.startBlocked(d.env.Sync)
		d.advance(5 * time.Second)
		d.wantLogged(1, "disk operation is stalled", "kind=Sync", "file=data")
		d.wantInstantRead()
		before := time.Now()
		must(t, put(d.env, "key", "beside the sync"))
		if waited := time.Since(before); waited != 0 {
			t.Errorf("a commit waited for %v", waited)
		}
		d.advance(6 * time.Second)
		must(t, <-sync)
		d.wantSlow(1)
	})
}

// Commits and reads continue during a slow flush, and the flushed pages are readable afterwards.
// Only the flush's individual writes are logged as slow, not the flush as a whole.
func TestSlowDisk_FlushBlocksNoReadsOrCommits(t *testing.T) {
	storagetest.SkipIfEncrypted(t, "encrypted environments also write page images")
	runOnSlowDisk(t, func(d *slowDisk) {
		must(t, put(d.env, "large", strings.Repeat("x", 3<<20)))
		d.delayFiles("data", false, 4*time.Second, nil)
		flush := d.startBlocked(d.env.Flush)
		d.advance(3 * time.Second)
		d.wantLogged(1, "disk operation is stalled", "kind=DataWrite", "file=data")
		d.wantInstantRead()
		must(t, put(d.env, "key", "beside the flush"))
		d.advance(time.Minute)
		must(t, <-flush)
		d.wantInstantRead()
		d.advance(2 * time.Minute)
		slow := d.env.Stats().SlowIO
		if slow < 2 {
			t.Errorf("%d slow operations, want at least 2", slow)
		}
		d.wantLogged(int(slow), "disk operation is stalled")
		d.wantLogged(0, "kind=Flush")
	})
}

// Everything works on a uniformly slow disk, and single small writes do not count as slow.
func TestSlowDisk_WorksAtOneMegabytePerSecond(t *testing.T) {
	runOnSlowDisk(t, func(d *slowDisk) {
		d.setDelay(func(_ string, bytes int) (time.Duration, error) {
			return 20*time.Millisecond + time.Duration(bytes)*time.Second/1_000_000, nil
		})
		start := time.Now()
		for i := range 20 {
			must(t, put(d.env, fmt.Sprintf("small %d", i), "value"))
			d.wantInstantRead()
		}
		d.wantSlow(0)
		for i := range 4 {
			must(t, put(d.env, fmt.Sprintf("large %d", i), incompressible(1<<20)))
		}
		d.advance(2 * time.Second)
		if d.env.Stats().SlowIO == 0 {
			t.Error("a megabyte took longer than a second, and was not counted")
		}
		must(t, d.env.Flush())
		must(t, d.env.Sync())
		s := d.env.Stats()
		if elapsed := time.Since(start); elapsed < time.Duration(s.JournaledBytes+s.FlushedBytes-1<<20)*time.Second/1_000_000 {
			t.Errorf("%d bytes in %v: the disk was not slow", s.JournaledBytes+s.FlushedBytes, elapsed)
		}
		d.wantLogged(1, "slow disk operation", "kind=JournalWrite")
		d.setDelay(nil)
		must(t, put(d.env, "key", "value"))
	})
}

// A sync that hangs and then fails stops all writes. It is reported while it hangs, before its
// outcome is known.
func TestSlowDisk_HangsThenFails(t *testing.T) {
	runOnSlowDisk(t, func(d *slowDisk) {
		must(t, d.env.Flush())
		d.delayFiles("data", true, 20*time.Second, errDisk)
		sync := d.startBlocked(d.env.Sync)
		d.advance(5 * time.Second)
		d.wantLogged(1, "disk operation is stalled", "kind=Sync", "file=data")
		d.advance(16 * time.Second)
		var failed *storage.FailedError
		if err := <-sync; !errors.As(err, &failed) {
			t.Errorf("Sync = %v, want *FailedError", err)
		}
		d.wantInstantRead()
		if slow := d.env.IO().Slow(); len(slow) != 1 || !slow[0].Failed || slow[0].Duration != 20*time.Second {
			t.Errorf("Slow = %+v, want one failed operation of 20s", slow)
		}
	})
}

// The watchdog is already running while the environment is being opened. It reports the slow write
// that fills a new journal file, "making.new", with zeros.
func TestSlowDisk_IsReportedDuringOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowDisk{t: t, log: &logBuffer{}}
		d.delayFiles("making.new", false, 10*time.Second, nil)
		opts := storagetest.Options(&storagetest.SlowFS{FS: memfs.New(memfs.WithoutCrashTracking()), Delay: d.wait})
		opts.Now, opts.ManualFlush = time.Now, false
		opts.Logger = slog.New(slog.NewTextHandler(d.log, nil))
		opened := d.startBlocked(func() error {
			env, err := storage.Open(opts)
			if err != nil {
				return err
			}
			return env.Close()
		})
		d.advance(3 * time.Second)
		d.wantLogged(1, "disk operation is stalled", "kind=JournalFill", "file=journals/making.new", "bytes=8192")
		d.advance(time.Hour)
		must(t, <-opened)
	})
}

// incompressible returns n bytes that the journal cannot compress, so that all of them reach the
// disk.
func incompressible(n int) string {
	pool := newRowPool()
	return string(pool[:n])
}
