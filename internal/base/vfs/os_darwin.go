package vfs

import (
	"fmt"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// syncFile uses F_FULLFSYNC, as os.File.Sync does on this platform. A plain fsync would leave data
// in the drive's cache.
func syncFile(f *os.File) error { return f.Sync() }

// writeBack does nothing, because this platform cannot write back data without also waiting for the
// drive's cache.
func writeBack(*os.File) error { return nil }

// reserve preallocates blocks at the end of the file, and reports whether the file is now at least
// off+length bytes long. F_PREALLOCATE does not change the file's length, so if the file must grow,
// reserve returns false and the caller extends it. It is not an error if the file system does not
// support preallocation.
func reserve(f *os.File, off, length int64) (bool, error) {
	info, err := f.Stat()
	if err != nil {
		return false, err
	}
	more := off + length - info.Size()
	if more <= 0 {
		return true, nil
	}
	store := unix.Fstore_t{Flags: unix.F_ALLOCATEALL, Posmode: unix.F_PEOFPOSMODE, Length: more}
	err = control(f, func(fd uintptr) error {
		return retryInterrupted(func() error { return unix.FcntlFstore(fd, unix.F_PREALLOCATE, &store) })
	})
	if err != nil && isNoSpace(err) {
		return false, err
	}
	return false, nil
}

// discard does nothing, because this platform can deallocate only ranges that are aligned to the
// file system's block size.
func discard(*os.File, int64, int64) error { return nil }

// writeThrough follows each write with a flush of the drive's cache, because this platform has no
// flag for open(2) that makes a write flush that cache too.
type writeThrough struct {
	file *os.File
}

func openWriteThrough(name string) (*writeThrough, error) {
	file, err := openShared(name, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	return &writeThrough{file: file}, nil
}

func (w *writeThrough) writeAt(p []byte, off int64) (int, error) {
	n, err := w.file.WriteAt(p, off)
	if err == nil {
		err = syncFile(w.file)
	}
	return n, err
}

func (w *writeThrough) close() error { return w.file.Close() }

// fileIdentity returns Info.Identity. It includes the time of the last status change, which no
// program that copies files can preserve.
func fileIdentity(info os.FileInfo) string {
	st, _ := info.Sys().(*syscall.Stat_t)
	bootID, _ := unix.Sysctl("kern.bootsessionuuid") // empty if it is unavailable
	return fmt.Sprintf("%s %d %d %d", bootID, st.Dev, st.Ino, st.Ctimespec.Nano())
}

// fileOrigin includes the inode, because a copy can keep the creation time.
func fileOrigin(_ string, info os.FileInfo) string {
	st, _ := info.Sys().(*syscall.Stat_t)
	return fmt.Sprintf("%d %d", st.Ino, st.Birthtimespec.Nano())
}
