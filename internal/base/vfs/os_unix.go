//go:build linux || darwin

package vfs

import (
	"errors"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// openShared opens a file with the given flags and extra platform-specific flags. Other processes
// can still use the file, which is the default on Unix but not on Windows.
func openShared(name string, flags, extra int) (*os.File, error) {
	return os.OpenFile(name, flags|extra, 0o600)
}

// isShared reports whether mode grants any permission to the group or to others. It computes
// Info.Shared, and is unrelated to the concurrent access that openShared allows.
func isShared(mode os.FileMode) bool { return mode.Perm()&0o077 != 0 }

func rename(oldName, newName string) error { return os.Rename(oldName, newName) }

// syncDir syncs the directory itself, which is the only way in POSIX to make its entries durable.
func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return osError(err)
	}
	return errors.Join(syncError(d.Sync()), d.Close())
}

// lockFile tries to lock f with flock(2). The lock belongs to the open file, so a second Lock in
// the same process fails too.
func lockFile(f *os.File) (acquired bool, err error) {
	err = control(f, func(fd uintptr) error {
		return retryInterrupted(func() error { return unix.Flock(int(fd), unix.LOCK_EX|unix.LOCK_NB) })
	})
	if errors.Is(err, unix.EWOULDBLOCK) {
		return false, nil
	}
	return err == nil, err
}

func isNoSpace(err error) bool {
	return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT)
}

func isExhausted(err error) bool {
	for _, transient := range [...]error{unix.EMFILE, unix.ENFILE, unix.ENOMEM, unix.EAGAIN, unix.EINTR, unix.ENOBUFS} {
		if errors.Is(err, transient) {
			return true
		}
	}
	return false
}

// retryInterrupted repeats call for as long as it fails with EINTR. The Go runtime's own signals
// cause that on some file systems.
func retryInterrupted(call func() error) error {
	for {
		if err := call(); !errors.Is(err, unix.EINTR) {
			return err
		}
	}
}

// unixMapping is a mapping created by mmap(2).
type unixMapping struct {
	bytes []byte
	once  sync.Once
	err   error
}

func mapFile(f *os.File, length int) (Mapping, error) {
	m := &unixMapping{}
	err := control(f, func(fd uintptr) (err error) {
		m.bytes, err = unix.Mmap(int(fd), 0, length, unix.PROT_READ, unix.MAP_SHARED)
		return err
	})
	if err != nil {
		return nil, err
	}
	return m, nil
}

func (m *unixMapping) Bytes() []byte { return m.bytes }

func (m *unixMapping) Close() error {
	m.once.Do(func() { m.err = unix.Munmap(m.bytes) })
	return m.err
}
