package e2e_test

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// smallDisk is a separate file system of limited size. A ballast file next to the server's data
// controls its free space.
type smallDisk struct{ dir string }

// mountSmallDisk mounts a tmpfs for the duration of the test. This needs root, so the test is
// skipped for other users.
func mountSmallDisk(t *testing.T, size string) smallDisk {
	t.Helper()
	if testing.Short() {
		t.Skip("runs the real binary")
	}
	d := smallDisk{t.TempDir()}
	if err := syscall.Mount("tmpfs", d.dir, "tmpfs", syscall.MS_NODEV|syscall.MS_NOSUID, "mode=700,size="+size); err != nil {
		t.Skipf("cannot mount a tmpfs: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(d.dir, 0); err != nil {
			t.Errorf("unmount %s: %v", d.dir, err)
			_ = syscall.Unmount(d.dir, syscall.MNT_DETACH) // otherwise removing the directory would fail too
		}
	})
	return d
}

// dataDir returns the server's data directory.
func (d smallDisk) dataDir() string { return filepath.Join(d.dir, "data") }

func (d smallDisk) ballastPath() string { return filepath.Join(d.dir, "ballast") }

// freeBytes returns the free space of the file system.
func (d smallDisk) freeBytes(t *testing.T) int64 {
	t.Helper()
	var stat syscall.Statfs_t
	if err := syscall.Statfs(d.dir, &stat); err != nil {
		t.Fatal(err)
	}
	return int64(stat.Bavail) * int64(stat.Bsize) //nolint:unconvert // it is 32 bits wide in 32-bit programs
}

// fillAllBut recreates the ballast so that only the given number of bytes is free.
func (d smallDisk) fillAllBut(t *testing.T, bytes int64) {
	t.Helper()
	file, err := os.Create(d.ballastPath())
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for tries := 1; ; tries++ { // the server may use space between the check and the allocation
		ballastBytes := d.freeBytes(t) - bytes
		if ballastBytes <= 0 {
			t.Fatalf("%d bytes are free before the disk is filled, but %d should remain: the server uses too much space", ballastBytes+bytes, bytes)
		}
		err := syscall.Fallocate(int(file.Fd()), 0, 0, ballastBytes)
		if err == nil {
			return
		}
		if !errors.Is(err, syscall.ENOSPC) || tries == 100 {
			t.Fatalf("ballast of %d bytes: %v", ballastBytes, err)
		}
		if err := file.Truncate(0); err != nil {
			t.Fatal(err)
		}
	}
}

// free deletes the ballast.
func (d smallDisk) free(t *testing.T) {
	t.Helper()
	if err := os.Remove(d.ballastPath()); err != nil {
		t.Fatal(err)
	}
}

// fill grows the ballast until the disk is full.
func (d smallDisk) fill(t *testing.T) {
	t.Helper()
	file, err := os.OpenFile(d.ballastPath(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for err == nil {
		_, err = file.Write(make([]byte, 4096))
	}
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
}
