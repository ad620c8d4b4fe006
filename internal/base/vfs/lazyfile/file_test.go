package lazyfile_test

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/lazyfile"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// openSynced returns an open file that holds "abc" durably.
func openSynced(t *testing.T) (*lazyfile.File, *errorfs.FS) {
	t.Helper()
	disk := errorfs.New(memfs.New())
	f, err := lazyfile.Open(disk, "file", vfs.Write|vfs.Create|vfs.Exclusive)
	must(t, err)
	_, err = f.WriteAt([]byte("abc"), 0)
	must(t, errors.Join(err, f.Sync()))
	return f, disk
}

func TestRelease_KeepsDescriptorUntilChangesAreDurable(t *testing.T) {
	t.Parallel()
	changes := map[string]func(*lazyfile.File) error{
		"write":    func(f *lazyfile.File) error { _, err := f.WriteAt([]byte("x"), 0); return err },
		"truncate": func(f *lazyfile.File) error { return f.Truncate(1) },
		"allocate": func(f *lazyfile.File) error { return f.Allocate(0, 10) },
		"discard":  func(f *lazyfile.File) error { return f.Discard(0, 1) },
	}
	for name, change := range changes {
		f, disk := openSynced(t)
		must(t, errors.Join(change(f), f.Release()))
		if got := disk.OpCount(errorfs.Close); got != 0 {
			t.Errorf("%s: %d closes before the sync, want 0", name, got)
		}
		must(t, errors.Join(f.Sync(), f.Release()))
		if got := disk.OpCount(errorfs.Close); got != 1 {
			t.Errorf("%s: %d closes after the sync, want 1", name, got)
		}
	}
}

func TestFile_ReopensOnUse(t *testing.T) {
	t.Parallel()
	f, disk := openSynced(t)
	must(t, f.Release())
	disk.Fail(func(errorfs.Op) error { return vfs.ErrExhausted })
	must(t, f.Sync())
	got := make([]byte, 3)
	if _, err := f.ReadAt(got, 0); !vfs.IsTransient(err) {
		t.Errorf("ReadAt without descriptors: got %v, want a transient error", err)
	}
	disk.Fail(nil)
	if _, err := f.ReadAt(got, 0); err != nil || string(got) != "abc" {
		t.Errorf("ReadAt = %q, %v; want abc", got, err)
	}
	must(t, f.Close())
	if _, err := f.ReadAt(got, 0); !errors.Is(err, fs.ErrClosed) {
		t.Errorf("ReadAt after Close: got %v, want fs.ErrClosed", err)
	}
}

func TestReopen_RejectsRemovedOrReplacedFile(t *testing.T) {
	t.Parallel()
	f, disk := openSynced(t)
	must(t, errors.Join(f.Release(), disk.Remove("file")))
	if err := f.Reopen(); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("removed file: got %v, want fs.ErrNotExist", err)
	}
	must(t, vfs.WriteFileDurable(disk, "file", []byte("another")))
	if err := f.Reopen(); err == nil || vfs.IsTransient(err) {
		t.Errorf("replaced file: got %v, want a permanent error", err)
	}
}
