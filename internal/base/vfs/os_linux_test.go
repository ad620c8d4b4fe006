package vfs_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/vfstest"
)

// sharedMemory is the tmpfs that Linux mounts for all users. It supports fewer features than a disk
// file system.
const sharedMemory = "/dev/shm"

func TestOS_ConformsOnTmpfs(t *testing.T) {
	vfstest.Run(t, func(t testing.TB) (vfs.FS, string) {
		t.Helper()
		return vfs.OS(), tmpfsDir(t)
	})
}

func tmpfsDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp(sharedMemory, "vfs")
	if err != nil {
		t.Skip("tmpfs is not available: ", err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// A full disk is reported as ErrNoSpace, which also wraps the system's error.
func TestOS_FullDiskIsErrNoSpace(t *testing.T) {
	f, err := vfs.OS().Open("/dev/full", vfs.Write)
	if err != nil {
		t.Skip("/dev/full is not available: ", err)
	}
	defer f.Close()
	_, err = f.WriteAt([]byte("x"), 0)
	if !errors.Is(err, vfs.ErrNoSpace) || !errors.Is(err, unix.ENOSPC) {
		t.Errorf("got %v, want vfs.ErrNoSpace wrapping ENOSPC", err)
	}
}

// Running out of file descriptors is reported as a transient error by every operation that opens a
// file.
func TestOS_ShortageIsErrExhausted(t *testing.T) {
	dir := t.TempDir()
	var before unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &before); err != nil {
		t.Fatal(err)
	}
	lowLimit := before
	lowLimit.Cur = 3 // only stdin, stdout and stderr
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &lowLimit); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Setrlimit(unix.RLIMIT_NOFILE, &before) }()
	_, openErr := vfs.OS().Open(dir+"/file", vfs.Write|vfs.Create)
	_, listErr := vfs.OS().List(dir)
	_, lockErr := vfs.OS().Lock(dir + "/lock")
	for what, err := range map[string]error{"open": openErr, "list": listErr, "lock": lockErr, "sync of a directory": vfs.OS().SyncDir(dir)} {
		if !errors.Is(err, vfs.ErrExhausted) || !errors.Is(err, unix.EMFILE) || !vfs.IsTransient(err) {
			t.Errorf("%s: got %v, want vfs.ErrExhausted wrapping EMFILE", what, err)
		}
	}
}

// Dirty pages are written back during a long sequence of writes, so no sync has to wait for all of
// them.
func TestOS_LimitsDirtyPages(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	f, err := vfs.OS().Open(name, vfs.Write|vfs.Create)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	const mib = 1 << 20
	for i := range int64(32) {
		if _, err := f.WriteAt(make([]byte, mib), i*mib); err != nil {
			t.Fatal(err)
		}
	}
	osFile, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer osFile.Close()
	var stat unix.Cachestat_t
	if err := unix.Cachestat(uint(osFile.Fd()), &unix.CachestatRange{}, &stat, 0); err != nil || stat.Cache == 0 {
		t.Skip("page cache statistics are not available: ", err)
	}
	if dirty := int64(stat.Dirty+stat.Writeback) * int64(os.Getpagesize()); dirty > 5*mib {
		t.Errorf("%d of 32 MiB are dirty or under writeback, want at most 5", dirty/mib)
	}
}

// Lock fails while another process holds the lock, and succeeds after that process has exited.
func TestOS_LockFailsWhileHeldByAnotherProcess(t *testing.T) {
	name := filepath.Join(t.TempDir(), "lock")
	flock, err := exec.LookPath("flock")
	if err != nil {
		t.Skip("flock is not available: ", err)
	}
	other := exec.Command(flock, "--exclusive", name, "sh", "-c", "echo held; read _")
	in, err := other.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := other.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := other.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := out.Read(make([]byte, 5)); err != nil { // the process holds the lock now
		t.Fatal(err)
	}
	var locked *vfs.LockedError
	if _, err := vfs.OS().Lock(name); !errors.As(err, &locked) {
		t.Errorf("got %v, want *LockedError", err)
	}
	if err := in.Close(); err != nil {
		t.Fatal(err)
	}
	_ = other.Wait() // The shell exits with an error, because its read command finds standard input closed.
	lock, err := vfs.OS().Lock(name)
	if err != nil {
		t.Fatal(err)
	}
	if err := lock.Close(); err != nil {
		t.Error(err)
	}
}
