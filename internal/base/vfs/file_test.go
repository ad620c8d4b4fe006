package vfs_test

import (
	"errors"
	"syscall"
	"testing"
	"unsafe"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
)

func TestAlignedBytes_AreAligned(t *testing.T) {
	for _, n := range []int{0, 1, 4095, 4096, 4097, 1 << 20} {
		for range 20 {
			p := vfs.AlignedBytes(n)
			if len(p) != n || cap(p) != n {
				t.Fatalf("got length %d and capacity %d, want %d for both", len(p), cap(p), n)
			}
			if n > 0 && uintptr(unsafe.Pointer(&p[0]))%vfs.AlignBytes != 0 {
				t.Fatalf("AlignedBytes(%d) starts at %p, want a multiple of AlignBytes", n, p)
			}
		}
	}
}

func TestWriteThrough_PanicsWhenNotAligned(t *testing.T) {
	f, err := memfs.New().Open("f", vfs.Write|vfs.Create|vfs.WriteThrough)
	if err != nil {
		t.Fatal(err)
	}
	aligned := vfs.AlignedBytes(3 * vfs.AlignBytes)
	wantPanic := func(p []byte, off int64) {
		t.Helper()
		defer func() {
			if recover() == nil {
				t.Errorf("a write of %d bytes at %d did not panic", len(p), off)
			}
		}()
		_, _ = f.WriteAt(p, off)
	}
	wantPanic(aligned[:vfs.AlignBytes], 512)
	wantPanic(aligned[:100], 0)
	wantPanic(aligned[8:8+vfs.AlignBytes], 0)
}

// Whichever step of WriteFileDurable fails, it returns the error and the file has either the old or
// the new contents. Once the disk works again, WriteFileDurable succeeds.
func TestWriteFileDurable_IsAtomicWhenAnyStepFails(t *testing.T) {
	for n := 0; ; n++ {
		disk := errorfs.New(memfs.New())
		if err := vfs.WriteFileDurable(disk, "f", []byte("old and long")); err != nil {
			t.Fatal(err)
		}
		opsBefore := disk.OpCount()
		disk.Fail(errorfs.Nth(n, syscall.EIO))
		err := vfs.WriteFileDurable(disk, "f", []byte("new"))
		if disk.OpCount()-opsBefore <= n { // the call finished before the nth operation
			if err != nil {
				t.Fatal(err)
			}
			return
		}
		if !errors.Is(err, syscall.EIO) {
			t.Fatalf("operation %d: got %v, want EIO", n, err)
		}
		disk.Fail(nil)
		got, err := vfs.ReadFile(disk, "f")
		if err != nil || string(got) != "old and long" && string(got) != "new" {
			t.Fatalf("after operation %d failed, ReadFile = %q, %v; want the old or the new contents", n, got, err)
		}
		if err := vfs.WriteFileDurable(disk, "f", []byte("newer")); err != nil {
			t.Fatal(err)
		}
	}
}

func TestReadFile_ReportsErrors(t *testing.T) {
	disk := errorfs.New(memfs.New())
	if err := vfs.WriteFileDurable(disk, "f", []byte("bytes")); err != nil {
		t.Fatal(err)
	}
	for _, kind := range []errorfs.Kind{errorfs.Open, errorfs.Size, errorfs.ReadAt, errorfs.Close} {
		disk.Fail(errorfs.Nth(0, syscall.EIO, kind))
		if _, err := vfs.ReadFile(disk, "f"); !errors.Is(err, syscall.EIO) {
			t.Errorf("%v: got %v, want EIO", kind, err)
		}
	}
}
