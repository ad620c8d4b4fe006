package vfs

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// syncFile calls fdatasync(2), which syncs the data and any change of length. That is all that is
// needed to read the data back.
func syncFile(f *os.File) error {
	return control(f, func(fd uintptr) error {
		return retryInterrupted(func() error { return unix.Fdatasync(int(fd)) })
	})
}

// writeBack sends the dirty pages of the whole file to the disk and waits for them, with
// sync_file_range(2). That does not make them durable.
//
// The kernel reports a write error only once, so the next sync will not see an error that writeBack
// has returned. The caller must therefore not ignore it.
func writeBack(f *os.File) error {
	const all = unix.SYNC_FILE_RANGE_WAIT_BEFORE | unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
	err := control(f, func(fd uintptr) error {
		return retryInterrupted(func() error { return unix.SyncFileRange(int(fd), 0, 0, all) })
	})
	// These errors mean that f is not a regular file, or that the call is not supported.
	if errors.Is(err, unix.ESPIPE) || errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EINVAL) {
		return nil
	}
	return err
}

// reserve calls fallocate(2). It returns false if the file system does not support that.
func reserve(f *os.File, off, length int64) (bool, error) {
	err := control(f, func(fd uintptr) error {
		return retryInterrupted(func() error { return unix.Fallocate(int(fd), 0, off, length) })
	})
	if errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.ENOSYS) {
		return false, nil
	}
	return err == nil, err
}

// discard punches a hole with fallocate(2). It does nothing if the file system does not support
// that.
func discard(f *os.File, off, length int64) error {
	err := control(f, func(fd uintptr) error {
		return retryInterrupted(func() error {
			return unix.Fallocate(int(fd), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, off, length)
		})
	})
	if errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.ENOSYS) {
		return nil
	}
	return err
}

// writeThrough makes durable writes that bypass the page cache. Each write is one request to the
// disk, with no separate flush.
type writeThrough struct {
	file      *os.File
	direct    bool // opened with O_DIRECT; see writeBuffered
	syncAfter bool // O_DSYNC is not supported, so each write is followed by fdatasync
}

// openWriteThrough opens name with the most efficient flags that the file system supports. File
// systems reject unsupported flags with EINVAL, as tmpfs did for O_DIRECT before Linux 6.6. Some do
// so only at the first write.
func openWriteThrough(name string) (*writeThrough, error) {
	strategies := []struct {
		flags             int
		direct, syncAfter bool
	}{
		{flags: unix.O_DIRECT | unix.O_DSYNC, direct: true},
		{flags: unix.O_DSYNC},
		{syncAfter: true},
	}
	var file *os.File
	var err error
	for _, strategy := range strategies {
		file, err = openShared(name, os.O_RDWR, strategy.flags)
		if err == nil {
			return &writeThrough{file: file, direct: strategy.direct, syncAfter: strategy.syncAfter}, nil
		}
		if !errors.Is(err, unix.EINVAL) && !errors.Is(err, unix.EOPNOTSUPP) {
			break
		}
	}
	return nil, err
}

func (w *writeThrough) writeAt(p []byte, off int64) (int, error) {
	n, err := w.file.WriteAt(p, off)
	if errors.Is(err, unix.EINVAL) && w.direct {
		n, err = w.writeBuffered(p, off, n)
	}
	if err == nil && w.syncAfter {
		err = syncFile(w.file)
	}
	return n, err
}

// writeBuffered completes a write that the file system rejected because of O_DIRECT, after n bytes
// had been written. It clears O_DIRECT for good and writes p[n:]. O_DSYNC stays set, so writes are
// still durable.
func (w *writeThrough) writeBuffered(p []byte, off int64, n int) (int, error) {
	err := control(w.file, func(fd uintptr) error {
		flags, err := unix.FcntlInt(fd, unix.F_GETFL, 0)
		if err != nil {
			return err
		}
		_, err = unix.FcntlInt(fd, unix.F_SETFL, flags&^unix.O_DIRECT)
		return err
	})
	if err != nil {
		return n, err
	}
	more, err := w.file.WriteAt(p[n:], off+int64(n))
	return n + more, err
}

func (w *writeThrough) close() error { return w.file.Close() }

// fileIdentity returns Info.Identity. It includes the time of the last status change, which no
// program that copies files can preserve.
func fileIdentity(info os.FileInfo) string {
	st, _ := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("%s %d %d %d", bootID(), st.Dev, st.Ino, st.Ctim.Nano())
}

// bootID returns a string that changes when the machine is restarted, or "" if it is unavailable.
var bootID = sync.OnceValue(func() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
})

// fileOrigin returns the creation time of a file, or its inode if the file system does not record that.
func fileOrigin(name string, info os.FileInfo) string {
	var x unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, name, 0, unix.STATX_BTIME, &x) == nil && x.Mask&unix.STATX_BTIME != 0 {
		return fmt.Sprintf("%d.%09d", x.Btime.Sec, x.Btime.Nsec)
	}
	st, _ := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("inode %d", st.Ino)
}
