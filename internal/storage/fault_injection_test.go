package storage_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

var errDisk = errors.New("input/output error")

// runScript runs a workload with flushes, syncs and one reopen, until the first error. It returns
// the environment, or nil if it is not open at that point. It stores the states up to the last
// confirmed commit in digests.
func runScript(opts storage.Options, seed uint64, commits int, w *storagetest.Workload, digests *[]uint64) (*storage.Env, error) {
	random := rand.New(rand.NewPCG(seed, 3))
	*digests = []uint64{w.Digest()}
	env, err := storage.Open(opts)
	if err != nil {
		return nil, err
	}
	var pending pendingCommit
	for i := range commits {
		p, err := w.CommitAsync(env)
		if commitErr := pending.wait(digests); commitErr != nil {
			return env, checkSameError(commitErr, err)
		}
		if err != nil {
			return env, err
		}
		pending = pendingCommit{p, w.Digest()}
		if random.IntN(3) == 0 { // otherwise the next commit is pipelined
			err = pending.wait(digests)
		}
		if err == nil && random.IntN(6) == 0 {
			err = env.Flush()
		}
		if err == nil && random.IntN(8) == 0 {
			err = env.Sync()
		}
		if err != nil {
			_ = pending.wait(digests) // a failed flush may still have written the commit
			return env, err
		}
		// If the commit is done, because a flush has written it, check its outcome now. Had it
		// failed, the next commit would not build on it, and checkSameError would wrongly expect
		// that commit to fail too.
		if pending.commit.Done() {
			if err := pending.wait(digests); err != nil {
				return env, err
			}
		}
		if i == commits/2 {
			err := env.Close()
			if commitErr := pending.wait(digests); commitErr != nil || err != nil {
				return nil, errors.Join(commitErr, err)
			}
			if env, err = storage.Open(opts); err != nil {
				return nil, err
			}
		}
	}
	if err := pending.wait(digests); err != nil {
		return env, err
	}
	return nil, env.Close()
}

// pendingCommit is a commit to wait for, and the digest of the state after it.
type pendingCommit struct {
	commit *storage.PendingCommit
	digest uint64
}

// wait waits for the commit and, if it succeeds, appends its state to digests.
func (c *pendingCommit) wait(digests *[]uint64) error {
	err := c.commit.Wait()
	if err == nil && c.commit != nil {
		*digests = append(*digests, c.digest)
	}
	c.commit = nil
	return err
}

// checkSameError returns commitErr, the error of a failed commit, after checking that nextErr, from
// the commit that built on it, is the same error.
func checkSameError(commitErr, nextErr error) error {
	if nextErr == nil || !errors.Is(nextErr, commitErr) {
		return fmt.Errorf("a commit failed (%w), and the commit that built on it returned %v, want the same error", commitErr, nextErr) //nolint:errorlint // the error is only printed
	}
	return commitErr
}

// TestFault_AnySingleOperationMayFail runs runScript with several seeds, and makes each of its file
// operations fail in turn: with an I/O error, a full disk, and a partial write. The environment
// must return a typed error, keep serving reads, accept no writes after a permanent failure, and
// have every confirmed commit after it is reopened.
func TestFault_AnySingleOperationMayFail(t *testing.T) {
	scripts, step := 3, 1
	if testing.Short() {
		scripts, step = 2, 7
	}
	if n, err := strconv.Atoi(os.Getenv("ROOKERY_FAULT_SCRIPTS")); err == nil {
		scripts = n
	}
	outcomes := map[string]int{}
	for seed := range uint64(scripts) {
		var digests []uint64
		counting := errorfs.New(memfs.New(memfs.WithoutCrashTracking()))
		_, err := runScript(storagetest.Options(counting), seed, 30, storagetest.NewWorkload(seed), &digests)
		must(t, err)
		for n := 0; n < counting.OpCount(); n += step {
			for _, cause := range []error{errDisk, vfs.ErrNoSpace, &errorfs.PartialError{Bytes: 4096, Err: errDisk}} {
				failOnce(t, seed, n, cause, digests, outcomes)
			}
		}
	}
	for _, kind := range []string{"failed", "disk full", "Open or Close failed"} {
		if outcomes[kind] == 0 {
			t.Errorf("%s never happened: %v", kind, outcomes)
		}
	}
}

// failOnce runs the script of seed with file operation n failing with cause, checks the
// environment, and counts the outcome in outcomes. want holds the states of a run without failures.
func failOnce(t *testing.T, seed uint64, n int, cause error, want []uint64, outcomes map[string]int) {
	t.Helper()
	inner := memfs.New(memfs.WithoutCrashTracking())
	disk := errorfs.New(inner)
	disk.Fail(errorfs.Nth(n, cause))
	w := storagetest.NewWorkload(seed)
	var digests []uint64
	name := fmt.Sprintf("seed %d, operation %d: %v", seed, n, cause)
	env, err := runScript(storagetest.Options(disk), seed, 30, w, &digests)
	var diskFullErr *storage.DiskFullError
	var failedErr *storage.FailedError
	switch {
	case err == nil:
		outcomes["no effect"]++
	case env == nil:
		outcomes["Open or Close failed"]++
	case errors.As(err, &diskFullErr):
		outcomes["disk full"]++
		wantUsable(t, name, env, digests)
	case errors.As(err, &failedErr):
		outcomes["failed"]++
		wantFailed(t, name, env, digests)
	default:
		outcomes["other: "+err.Error()]++
		if fault.Of(err) == fault.Internal && env.Failed() == nil && !errors.Is(err, errDisk) {
			t.Errorf("%s: untyped error %v", name, err)
		}
	}
	if env != nil {
		_ = env.Close()
	}
	wantAfterReopen(t, name, inner, want, len(digests)-1)
}

// wantUsable checks that a full disk was treated as a transient error.
func wantUsable(t *testing.T, name string, env *storage.Env, digests []uint64) {
	t.Helper()
	if env.Failed() != nil {
		t.Errorf("%s: a full disk failed the environment: %v", name, env.Failed())
		return
	}
	if got := envDigest(t, env); got != digests[len(digests)-1] {
		t.Errorf("%s: the state differs from the last confirmed commit", name)
	}
	err := env.Update(func(tx *storage.WriteTx) error {
		_, err := tx.WriteTree("after a full disk")
		return err
	})
	if err != nil {
		t.Errorf("%s: write after space was freed = %v, want nil", name, err)
	}
}

// wantFailed checks that reads still work, and that writes, flushes and syncs are refused, although
// the disk would now accept them.
func wantFailed(t *testing.T, name string, env *storage.Env, digests []uint64) {
	t.Helper()
	if got := envDigest(t, env); got != digests[len(digests)-1] {
		t.Errorf("%s: the state differs from the last confirmed commit", name)
	}
	for operation, err := range map[string]error{
		"update": env.Update(func(*storage.WriteTx) error { return nil }), "flush": env.Flush(), "sync": env.Sync(),
	} {
		if _, ok := errors.AsType[*storage.FailedError](err); !ok {
			t.Errorf("%s: %s after a failure = %v, want *FailedError", name, operation, err)
		}
	}
}

// wantAfterReopen checks that the reopened environment has the state after acked commits, or after
// one more, because a commit that reported an error may still have reached the disk.
func wantAfterReopen(t *testing.T, name string, disk vfs.FS, digests []uint64, acked int) {
	t.Helper()
	env, err := storage.Open(storagetest.Options(disk))
	if err != nil {
		t.Fatalf("%s: reopen: %v", name, err)
	}
	defer env.Close()
	got := envDigest(t, env)
	if got != digests[acked] && (acked+1 >= len(digests) || got != digests[acked+1]) {
		t.Fatalf("%s: after reopening, the state differs from the confirmed one", name)
	}
	storagetest.Check(t, env)
	if t.Failed() {
		t.Fatal(name)
	}
}

func TestOpen_FailsIfAlreadyOpen(t *testing.T) {
	disk := memfs.New()
	storagetest.Open(t, disk)
	_, err := storage.Open(storagetest.Options(disk))
	var locked *vfs.LockedError
	if !errors.As(err, &locked) || fault.Of(err) != fault.Unavailable {
		t.Errorf("got %v, want *vfs.LockedError", err)
	}
}

func TestClose_RejectsLaterCalls(t *testing.T) {
	env := storagetest.Open(t, memfs.New())
	reader, err := env.Read()
	must(t, err)
	must(t, env.Close())
	must(t, env.Close())
	_, readErr := env.Read()
	for operation, err := range map[string]error{
		"read": readErr, "flush": env.Flush(), "sync": env.Sync(), "update": env.Update(func(*storage.WriteTx) error { return nil }),
	} {
		if _, ok := errors.AsType[*storage.ClosedError](err); !ok {
			t.Errorf("%s after Close = %v, want *ClosedError", operation, err)
		}
	}
	if _, err := storagetest.ReadDigest(reader); err != nil {
		t.Errorf("read by a transaction opened before Close = %v, want nil", err)
	}
	reader.Close()
}

func TestOpen_ReadOnlyChangesNothing(t *testing.T) {
	disk, w := memfs.New(), storagetest.NewWorkload(1)
	env, err := storage.Open(storagetest.Options(disk))
	must(t, err)
	for range 30 {
		must(t, w.Commit(env))
	}
	// nothing was flushed, so all commits are only in the journals
	crashed := disk.AfterCrash(memfs.SyncedOnly, 0, memfs.Record())
	ops := crashed.OpCount()
	opts := storagetest.Options(crashed)
	opts.ReadOnly = true
	readOnly := storagetest.OpenWith(t, opts)
	if got := envDigest(t, readOnly); got != w.Digest() {
		t.Error("the read-only environment has the wrong state")
	}
	for operation, err := range map[string]error{
		"update": readOnly.Update(func(*storage.WriteTx) error { return nil }), "flush": readOnly.Flush(), "sync": readOnly.Sync(),
	} {
		if _, ok := errors.AsType[*storage.ReadOnlyError](err); !ok {
			t.Errorf("%s = %v, want *ReadOnlyError", operation, err)
		}
	}
	must(t, readOnly.Close())
	for _, op := range crashed.Ops()[ops:] {
		if op.Kind != memfs.Lock && op.Kind != memfs.Create {
			t.Errorf("file operation %v, want none but creating and taking the lock", op)
		}
	}
	must(t, env.Close())
}

func TestCommit_ResumesWhenSpaceIsFreed(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	env := storagetest.Open(t, disk)
	must(t, put(env, "before", "1"))
	disk.SetSizeBytesMax(disk.UsedBytes() + 1<<10)
	for range 3 { // repeated failures must have no cumulative effect
		err := error(nil)
		for i := 0; err == nil && i < 100; i++ {
			err = put(env, fmt.Sprint("full ", i), string(make([]byte, 1000)))
		}
		var diskFullErr *storage.DiskFullError
		if !errors.As(err, &diskFullErr) || fault.Of(err) != fault.Unavailable {
			t.Fatalf("got %v, want *DiskFullError", err)
		}
		must(t, env.View(func(tx *storage.ReadTx) error {
			if got := get(t, tx, "before"); got != "1" {
				t.Errorf("reads %q, want 1", got)
			}
			return nil
		}))
	}
	disk.SetSizeBytesMax(0)
	must(t, put(env, "after", string(make([]byte, 100_000))))
}

// A sync frees journals for reuse, so a full disk blocks updates of existing data only until the
// next sync.
func TestCommit_RecyclesJournalsWhenDiskIsFull(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	env := storagetest.Open(t, disk)
	for range 3 { // Warm up, so that flushes have created all their files before the disk fills.
		must(t, put(env, "key", "value"))
		must(t, env.Flush())
	}
	must(t, env.Sync())
	disk.SetSizeBytesMax(disk.UsedBytes() + 20<<10)
	refused := 0
	for i := range 200 {
		err := put(env, "key", fmt.Sprint(i))
		if _, ok := errors.AsType[*storage.DiskFullError](err); ok {
			refused++
			must(t, env.Flush())
			must(t, env.Sync())
			must(t, put(env, "key", fmt.Sprint("once more ", i)))
			continue
		}
		must(t, err)
	}
	if refused == 0 || env.Stats().Journals.Recycled < 10 {
		t.Errorf("%d commits refused, journals %+v; want at least one refused and 10 journals recycled", refused, env.Stats().Journals)
	}
}

// Committed pages always have space in the data file. A full disk therefore fails commits, but
// never a flush.
func TestFlush_NeedsNoFreeSpace(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	opts := storagetest.Options(disk)
	opts.JournalBytesMin, opts.MaxUnflushedBytes = 64<<20, 512<<10
	opts.JournalBytesMax = opts.JournalBytesMin
	env := storagetest.OpenWith(t, opts)
	must(t, put(env, "before", "1"))
	must(t, env.Flush()) // creates the image files of an encrypted environment
	disk.SetSizeBytesMax(disk.UsedBytes() + 1<<20)
	count, err := 0, error(nil)
	for ; err == nil && count < 3000; count++ {
		err = put(env, fmt.Sprint("full ", count), string(make([]byte, 5000)))
	}
	if _, ok := errors.AsType[*storage.DiskFullError](err); !ok {
		t.Fatalf("got %v, want *DiskFullError", err)
	}
	if held := env.Stats().HeldBytes; held > 2*opts.MaxUnflushedBytes {
		t.Errorf("%d bytes of page versions in memory, want at most twice MaxUnflushedBytes (%d)", held, opts.MaxUnflushedBytes)
	}
	must(t, env.Flush())
	must(t, env.Sync())
	disk.SetSizeBytesMax(0)
	must(t, put(env, fmt.Sprint("full ", count-1), "after"))
	must(t, env.Flush())
}
