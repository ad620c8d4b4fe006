package storage_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// putAsync is like put, but does not wait for the commit to be durable.
func putAsync(t testing.TB, env *storage.Env, key, value string) *storage.PendingCommit {
	t.Helper()
	tx, err := env.Write()
	must(t, err)
	putInTx(t, tx, key, value)
	p, err := tx.CommitAsync()
	must(t, err)
	return p
}

func putInTx(t testing.TB, tx *storage.WriteTx, key, value string) {
	t.Helper()
	tree, err := tx.WriteTree("tree")
	must(t, err)
	must(t, tree.Put([]byte(key), []byte(value)))
}

func getLatest(t testing.TB, env *storage.Env, key string) (value string) {
	t.Helper()
	must(t, env.View(func(tx *storage.ReadTx) error {
		value = get(t, tx, key)
		return nil
	}))
	return value
}

func TestCommitAsync_OnlyNextWriterSeesPendingCommit(t *testing.T) {
	disk := errorfs.New(memfs.New())
	env := storagetest.Open(t, disk)
	must(t, put(env, "a", "0"))
	gate := disk.BlockNext(storagetest.IsJournalWrite)
	first := putAsync(t, env, "a", "1")
	done := make(chan error)
	go func() { done <- first.Wait() }()
	<-gate.Reached

	tx, err := env.Write() // does not wait for the journal
	must(t, err)
	if got := get(t, tx, "a"); got != "1" || tx.Base() != first || first.Done() {
		t.Errorf("the next transaction reads %q, base done = %v, want 1 from a pending base", got, first.Done())
	}
	putInTx(t, tx, "a", "2")
	old, err := env.Read()
	must(t, err)
	defer old.Close()
	if got := get(t, old, "a"); got != "0" {
		t.Errorf("a reader sees %q, want the durable value 0", got)
	}
	gate.Release <- nil
	must(t, <-done)
	if got := getLatest(t, env, "a"); got != "1" {
		t.Errorf("after the first commit a reader sees %q, want 1", got)
	}
	must(t, tx.Commit())
	if got, before := getLatest(t, env, "a"), get(t, old, "a"); got != "2" || before != "0" {
		t.Errorf("a new reader sees %q and the old reader %q, want 2 and 0", got, before)
	}
	if s := env.Stats(); s.PipelinedCommits != 1 {
		t.Errorf("%d pipelined commits, want 1", s.PipelinedCommits)
	}
}

// A committer that never calls Wait must not block operations that depend on its commit. A flush
// only waits for the commit if it has pages to write, so that case makes an earlier commit first.
func TestCommitAsync_IsWrittenByDependentOperation(t *testing.T) {
	for name, dependentOp := range map[string]func(*storage.Env) error{
		"commit":       func(env *storage.Env) error { return put(env, "b", "1") },
		"empty commit": func(env *storage.Env) error { return env.Update(func(*storage.WriteTx) error { return nil }) },
		"rollback": func(env *storage.Env) error {
			refused := errors.New("refused")
			if err := env.Update(func(*storage.WriteTx) error { return refused }); !errors.Is(err, refused) {
				return fmt.Errorf("update returned %w, want the callback's error", err)
			}
			return nil
		},
		"flush": func(env *storage.Env) error { return env.Flush() },
		"close": func(env *storage.Env) error { return env.Close() },
	} {
		t.Run(name, func(t *testing.T) {
			disk := memfs.New()
			env := storagetest.Open(t, disk)
			if name == "flush" {
				must(t, put(env, "b", "1"))
			}
			p := putAsync(t, env, "a", "1")
			must(t, dependentOp(env))
			if !p.Done() {
				t.Error("the pending commit is not durable")
			}
			must(t, p.Wait())
			must(t, env.Close())
			if got := getLatest(t, storagetest.Open(t, disk), "a"); got != "1" {
				t.Errorf("after reopening the value is %q, want 1", got)
			}
		})
	}
}

// A failed commit must fail the transaction that builds on it, whatever that transaction does and
// however far it has progressed.
func TestCommitAsync_FailurePropagatesToNextTransaction(t *testing.T) {
	nextTransactions := map[string]func(tx *storage.WriteTx) error{
		"changes": func(tx *storage.WriteTx) error { putInTx(t, tx, "a", "2"); return nil },
		"many changes": func(tx *storage.WriteTx) error {
			for i := range 300 {
				putInTx(t, tx, fmt.Sprint("b", i), string(make([]byte, 500)))
			}
			return tx.Drop("other")
		},
		"no changes": func(*storage.WriteTx) error { return nil },
		"rolls back": func(tx *storage.WriteTx) error { putInTx(t, tx, "b", "2"); return errors.New("refused") },
	}
	for name, change := range nextTransactions {
		for _, cause := range []error{errDisk, vfs.ErrNoSpace} {
			for _, failsBeforeNextTx := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/%v/early=%v", name, cause, failsBeforeNextTx), func(t *testing.T) {
					testFailurePropagates(t, change, cause, failsBeforeNextTx)
				})
			}
		}
	}
}

// testFailurePropagates makes the journal write of a pending commit fail with cause, and runs
// change in the next transaction. If failsBeforeNextTx is set, the commit has already failed by
// then, so the next transaction does not build on it and may succeed. After a disk error the
// environment must refuse writes; after a full disk it must accept them again.
func testFailurePropagates(t *testing.T, change func(*storage.WriteTx) error, cause error, failsBeforeNextTx bool) {
	t.Helper()
	inner := memfs.New(memfs.WithoutCrashTracking())
	disk := errorfs.New(inner)
	env := storagetest.OpenWith(t, storagetest.Options(disk))
	must(t, put(env, "a", "0"))
	tx, err := env.Write()
	must(t, err)
	putInTx(t, tx, "a", "1")
	if _, err := tx.WriteTree("other"); err != nil {
		t.Fatal(err)
	}
	putInTx(t, tx, "long", randomString(80_000)) // needs a new journal file
	p, err := tx.CommitAsync()
	must(t, err)
	if errors.Is(cause, vfs.ErrNoSpace) {
		disk.Fail(errorfs.From(0, cause, errorfs.Allocate, errorfs.Rename))
	} else {
		disk.Fail(errorfs.From(0, cause, errorfs.WriteAt))
	}
	if failsBeforeNextTx {
		_ = p.Wait()
	}
	nextErr := env.Update(func(tx *storage.WriteTx) error {
		if tx.Base() != p && !failsBeforeNextTx {
			t.Error("the next transaction does not build on the pending commit")
		}
		return change(tx)
	})
	err = p.Wait()
	if err == nil || !errors.Is(err, cause) {
		t.Fatalf("first commit = %v, want %v", err, cause)
	}
	if !failsBeforeNextTx && !errors.Is(nextErr, err) {
		t.Errorf("next commit = %v, want the error of the first: %v", nextErr, err)
	}
	if got := getLatest(t, env, "a"); got != "0" && (!failsBeforeNextTx || got != "2") {
		t.Errorf("a reader sees %q, want nothing from the failed commit", got)
	}
	disk.Fail(nil)
	if errors.Is(cause, errDisk) {
		if _, ok := errors.AsType[*storage.FailedError](put(env, "c", "1")); !ok {
			t.Error("a write was accepted after a journal failure")
		}
		return
	}
	if _, ok := errors.AsType[*storage.DiskFullError](err); !ok || env.Failed() != nil {
		t.Fatalf("commit = %v, Failed = %v, want *DiskFullError and nil", err, env.Failed())
	}
	if held, unflushed := env.Stats().HeldBytes, env.Stats().UnflushedBytes; held != unflushed {
		t.Errorf("HeldBytes = %d, want UnflushedBytes (%d)", held, unflushed)
	}
	must(t, put(env, "c", "1"))
	if a, c := getLatest(t, env, "a"), getLatest(t, env, "c"); c != "1" || a == "1" {
		t.Errorf("after space was freed a = %q, c = %q, want c = 1 and nothing from the failed commit", a, c)
	}
}

// A commit that is still pending when the environment fails must never be written.
func TestCommitAsync_IsRefusedWhenTheDiskFailedMeanwhile(t *testing.T) {
	inner := memfs.New(memfs.WithoutCrashTracking())
	disk := errorfs.New(inner)
	env := storagetest.Open(t, disk)
	must(t, put(env, "a", "0"))
	must(t, env.Flush())
	p := putAsync(t, env, "a", "1")
	disk.Fail(errorfs.Nth(0, errDisk, errorfs.Sync))
	if err := env.Sync(); err == nil {
		t.Fatal("the sync did not fail")
	}
	if _, ok := errors.AsType[*storage.FailedError](p.Wait()); !ok {
		t.Errorf("Wait = %v, want *FailedError", p.Wait())
	}
	if got := getLatest(t, env, "a"); got != "0" {
		t.Errorf("a reader sees %q, want 0 because the commit failed", got)
	}
	_ = env.Close() // reports the failure
	if got := getLatest(t, storagetest.Open(t, inner), "a"); got != "0" {
		t.Errorf("after reopening the value is %q, want 0 because the commit failed", got)
	}
}

// randomString returns n bytes of incompressible data.
func randomString(n int) string {
	random := rand.New(rand.NewPCG(1, uint64(n)))
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(random.Uint32())
	}
	return string(b)
}

// Many goroutines commit, roll back and read while flushes and syncs run. Each transaction
// increments a counter, and a reader must never see a lower value than a confirmed commit has
// written.
func TestCommitAsync_ConcurrentWritersLoseNothing(t *testing.T) {
	const writers, commitsPerWriter = 8, 200
	disk := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
	// simulate disk latency, so that commits are pipelined
	disk.Fail(func(errorfs.Op) error { runtime.Gosched(); return nil })
	opts := storagetest.Options(disk)
	opts.ManualFlush = false
	opts.FlushAboveBytes, opts.SyncAboveBytes = 64<<10, 256<<10
	opts.FlushEvery, opts.SyncEvery = time.Millisecond, 3*time.Millisecond
	env := storagetest.OpenWith(t, opts)
	var acked atomic.Int64
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			random := rand.New(rand.NewPCG(uint64(w), 5))
			for range commitsPerWriter {
				n, err := incrementCounter(env, random)
				if err != nil {
					t.Error(err)
					return
				}
				before := acked.Load()
				acked.CompareAndSwap(before, max(before, n))
				must(t, env.View(func(tx *storage.ReadTx) error {
					if got := readCounter(t, tx); got < max(n, before) {
						t.Errorf("a reader sees the counter at %d, want at least the confirmed values %d and %d", got, n, before)
					}
					return nil
				}))
			}
		})
	}
	wg.Wait()
	must(t, env.View(func(tx *storage.ReadTx) error {
		if got := readCounter(t, tx); got != writers*commitsPerWriter {
			t.Errorf("counted %d, want %d", got, writers*commitsPerWriter)
		}
		return nil
	}))
	if s := env.Stats(); s.PipelinedCommits < writers || s.Flushes < 3 {
		t.Errorf("%d pipelined commits, %d flushes; want at least as many pipelined commits as writers, and 3 flushes", s.PipelinedCommits, s.Flushes)
	}
}

var errRefused = errors.New("refused")

// incrementCounter increments the counter and returns its new value. Sometimes it rolls back a
// first attempt.
func incrementCounter(env *storage.Env, random *rand.Rand) (n int64, err error) {
	for rollBack := random.IntN(4) == 0; ; rollBack = false {
		err := env.Update(func(tx *storage.WriteTx) error {
			tree, err := tx.WriteTree("tree")
			if err != nil {
				return err
			}
			value, _, err := tree.Get([]byte("counter"))
			if err != nil {
				return err
			}
			n = int64(len(value)) + 1 // the counter is the value's length, so that pages are allocated and freed
			if err := tree.Put([]byte("counter"), make([]byte, n)); err != nil {
				return err
			}
			if rollBack {
				return errRefused
			}
			return tree.Put(fmt.Append(nil, "key ", random.IntN(300)), make([]byte, random.IntN(400)))
		})
		if !errors.Is(err, errRefused) {
			return n, err
		}
	}
}

func readCounter(t *testing.T, tx storage.Tx) int64 {
	t.Helper()
	tree, _ := tx.Tree("tree")
	value, _, err := tree.Get([]byte("counter"))
	must(t, err)
	return int64(len(value))
}
