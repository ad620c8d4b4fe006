package errorfs_test

import (
	"errors"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

func open(t *testing.T, disk vfs.FS, name string) vfs.File {
	t.Helper()
	f, err := disk.Open(name, vfs.Write|vfs.Create)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// runAllOps runs each kind of operation and returns the errors.
func runAllOps(disk vfs.FS) []error {
	var errs []error
	add := func(err error) { errs = append(errs, err) }
	add(disk.MkdirAll("d/e"))
	f, err := disk.Open("d/f", vfs.Write|vfs.Create)
	add(err)
	if err != nil {
		// The rule fails only one operation, so this second attempt succeeds.
		f, _ = disk.Open("d/f", vfs.Write|vfs.Create)
	}
	_, err = f.WriteAt([]byte("bytes"), 0)
	add(err)
	_, err = f.ReadAt(make([]byte, 1), 0)
	add(err)
	_, err = f.Size()
	add(err)
	add(f.Truncate(3))
	add(f.Allocate(0, 10))
	add(f.Discard(0, 10))
	add(f.Sync())
	_, err = f.Map(1)
	add(err)
	add(f.Close())
	add(disk.Rename("d/f", "d/g"))
	add(disk.SyncDir("d"))
	_, err = disk.List("d")
	add(err)
	_, err = disk.Stat("d")
	add(err)
	lock, err := disk.Lock("lock")
	add(err)
	if err == nil {
		err = lock.Close()
	}
	add(err)
	add(disk.Remove("lock"))
	add(disk.RemoveAll("d"))
	return errs
}

func newDiskWithDir(t *testing.T) vfs.FS {
	t.Helper()
	disk := memfs.New()
	if err := disk.MkdirAll("d"); err != nil {
		t.Fatal(err)
	}
	return disk
}

func TestFail_EachOperationInTurn(t *testing.T) {
	clean := errorfs.New(newDiskWithDir(t))
	if err := errors.Join(runAllOps(clean)...); err != nil {
		t.Fatal(err)
	}
	for n := range clean.OpCount() {
		disk := errorfs.New(newDiskWithDir(t))
		var failed errorfs.Op
		nth := errorfs.Nth(n, syscall.EIO)
		disk.Fail(func(op errorfs.Op) error {
			err := nth(op)
			if err != nil {
				failed = op
			}
			return err
		})
		if !errors.Is(errors.Join(runAllOps(disk)...), syscall.EIO) {
			t.Errorf("operation %d (%v) did not fail", n, failed.Kind)
		}
		if failed.Seq != n {
			t.Errorf("operation %d has Seq %d, want them equal", n, failed.Seq)
		}
	}
}

func TestFail_SyncLeavesDataUnsynced(t *testing.T) {
	mem := memfs.New()
	disk := errorfs.New(mem)
	f := open(t, disk, "f")
	if err := disk.SyncDir("."); err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt([]byte("bytes"), 0); err != nil {
		t.Fatal(err)
	}
	disk.Fail(errorfs.From(0, syscall.EIO, errorfs.Sync))
	for range 2 {
		if err := f.Sync(); !errors.Is(err, syscall.EIO) {
			t.Fatalf("got %v, want EIO", err)
		}
	}
	got, err := vfs.ReadFile(mem.AfterCrash(memfs.SyncedOnly, 0), "f")
	if err != nil || len(got) != 0 {
		t.Errorf("after the power cut the file holds %q (%v), want nothing", got, err)
	}
	disk.Fail(nil)
	if err := f.Sync(); err != nil {
		t.Error(err)
	}
}

func TestFail_PartialWrite(t *testing.T) {
	disk := errorfs.New(memfs.New())
	f := open(t, disk, "f")
	checkWrite := func(injected error, wantN int, wantErr error, want string) {
		t.Helper()
		disk.Fail(errorfs.Nth(0, injected, errorfs.WriteAt))
		n, err := f.WriteAt([]byte("bytes"), 0)
		if n != wantN || !errors.Is(err, wantErr) {
			t.Errorf("WriteAt = %d, %v; want %d, %v", n, err, wantN, wantErr)
		}
		got, err := vfs.ReadFile(disk, "f")
		if err != nil || string(got) != want {
			t.Errorf("ReadFile = %q, %v; want %q", got, err, want)
		}
	}
	checkWrite(vfs.ErrNoSpace, 0, vfs.ErrNoSpace, "")
	checkWrite(&errorfs.PartialError{Bytes: 3, Err: vfs.ErrNoSpace}, 3, vfs.ErrNoSpace, "byt")
	checkWrite(&errorfs.PartialError{Bytes: 4}, 4, nil, "byte")
	checkWrite(&errorfs.PartialError{Bytes: 99, Err: syscall.EIO}, 5, syscall.EIO, "bytes")
}

func TestFail_BlockedOperationDoesNotBlockOthers(t *testing.T) {
	disk := errorfs.New(memfs.New())
	f := open(t, disk, "f")
	for _, want := range []error{nil, vfs.ErrNoSpace} {
		until, done := make(chan error), make(chan error, 1)
		disk.Fail(errorfs.Nth(0, &errorfs.WaitError{Until: until}, errorfs.WriteAt))
		go func() {
			_, err := f.WriteAt([]byte("late"), 0)
			done <- err
		}()
		// reads past the end; it only matters that it does not block
		if _, err := f.ReadAt(make([]byte, 1), 9); err == nil {
			t.Error("a read past the end succeeded")
		}
		select {
		case err := <-done:
			t.Fatalf("the write did not wait: %v", err)
		case until <- want:
		}
		if err := <-done; !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestOpCount_CountsByKind(t *testing.T) {
	disk := errorfs.New(memfs.New())
	f := open(t, disk, "f")
	for range 3 {
		if _, err := f.WriteAt([]byte("x"), 0); err != nil {
			t.Fatal(err)
		}
	}
	_ = f.Sync()
	got := []int{disk.OpCount(), disk.OpCount(errorfs.WriteAt), disk.OpCount(errorfs.Sync, errorfs.Open), disk.OpCount(errorfs.MutatingKinds()...)}
	if diff := cmp.Diff([]int{5, 3, 2, 4}, got); diff != "" {
		t.Errorf("-want +got\n%s", diff)
	}
}
