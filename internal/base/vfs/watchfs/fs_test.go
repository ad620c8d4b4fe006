package watchfs_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/base/vfs/watchfs"
)

// Each case delays one operation by two seconds, on a file system with a time limit of one second.
// The large write is not a stall, because its 12 MiB are allowed about 1.26 seconds more.
func TestFS_DetectsStallsOfCommitOperations(t *testing.T) {
	check := func(name string, mode vfs.Mode, op func(vfs.File) error, wantStall bool) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			slow := errorfs.New(memfs.New())
			disk := watchfs.New(slow, time.Second)
			file, err := disk.Open("file", vfs.Write|vfs.Create|mode)
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			gate, done := slow.BlockNext(func(errorfs.Op) bool { return true }), make(chan error)
			go func() { done <- op(file) }()
			if <-time.After(999 * time.Millisecond); disk.Stalled() {
				t.Errorf("%s is reported as stalled before the limit", name)
			}
			if <-time.After(time.Second); disk.Stalled() != wantStall {
				t.Errorf("%s after 2 s: Stalled() = %v, want %v", name, !wantStall, wantStall)
			}
			gate.Release <- nil
			if err := <-done; err != nil {
				t.Fatal(err)
			}
			if <-time.After(time.Second); disk.Stalled() || disk.StalledWithin(time.Second) || disk.StalledWithin(2*time.Second) != wantStall {
				t.Errorf("%s: one second after it ended, Stalled or StalledWithin is wrong; want only StalledWithin(2s) to be true, and only after a stall", name)
			}
		})
	}
	write := func(bytes int) func(vfs.File) error {
		return func(f vfs.File) error { _, err := f.WriteAt(vfs.AlignedBytes(bytes), 0); return err }
	}
	check("a durable write", vfs.WriteThrough, write(vfs.AlignBytes), true)
	check("a large durable write", vfs.WriteThrough, write(12<<20), false)
	check("an allocation", 0, func(f vfs.File) error { return f.Allocate(0, 1<<10) }, true)
	check("a buffered write", 0, write(vfs.AlignBytes), false)
	check("a sync", 0, vfs.File.Sync, false)
}
