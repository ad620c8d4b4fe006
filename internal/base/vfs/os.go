package vfs

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// OS returns the operating system's file system. Names are absolute paths, or paths relative to the
// working directory.
func OS() FS { return osFS{} }

type osFS struct{}

func (osFS) Open(name string, mode Mode) (File, error) {
	f, err := openOSFile(filepath.FromSlash(name), mode)
	if err != nil {
		return nil, osError(err)
	}
	return f, nil
}

// MkdirAll syncs the parent of each directory that it creates, outermost first.
func (s osFS) MkdirAll(dir string) error {
	dir = filepath.FromSlash(dir)
	info, err := os.Stat(dir)
	if err == nil && info.IsDir() {
		return nil
	}
	if err == nil {
		return fmt.Errorf("create directory %q: %w: a file is in its place", dir, os.ErrExist)
	}
	if !errors.Is(err, os.ErrNotExist) {
		return osError(err)
	}
	parent := filepath.Dir(dir)
	if err := s.MkdirAll(parent); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return osError(err)
	}
	return s.SyncDir(parent)
}

func (osFS) Remove(name string) error {
	return osError(os.Remove(filepath.FromSlash(name)))
}

func (osFS) RemoveAll(name string) error {
	return osError(os.RemoveAll(filepath.FromSlash(name)))
}

func (osFS) Rename(oldName, newName string) error {
	return osError(rename(filepath.FromSlash(oldName), filepath.FromSlash(newName)))
}

func (osFS) List(dir string) ([]string, error) {
	entries, err := os.ReadDir(filepath.FromSlash(dir)) // sorted by name
	if err != nil {
		return nil, osError(err)
	}
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = entry.Name()
	}
	return names, nil
}

func (osFS) Stat(name string) (Info, error) {
	info, err := os.Stat(filepath.FromSlash(name))
	if err != nil {
		return Info{}, osError(err)
	}
	if info.IsDir() {
		return Info{IsDir: true}, nil
	}
	return Info{
		SizeBytes: info.Size(),
		Shared:    isShared(info.Mode()),
		Identity:  fileIdentity(info),
		Origin:    fileOrigin(name, info),
	}, nil
}

func (osFS) SyncDir(dir string) error {
	return syncDir(filepath.FromSlash(dir))
}

func (osFS) Lock(name string) (io.Closer, error) {
	f, err := os.OpenFile(filepath.FromSlash(name), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, osError(err)
	}
	acquired, err := lockFile(f)
	if err == nil && !acquired {
		err = &LockedError{Name: name}
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil // closing the file releases the lock
}

// osError wraps err so that, on every platform, a full disk matches ErrNoSpace and a shortage of
// resources matches ErrExhausted. Other errors and nil are returned unchanged.
func osError(err error) error {
	switch {
	case err == nil || IsTransient(err):
		return err
	case isNoSpace(err):
		return fmt.Errorf("%w: %w", ErrNoSpace, err)
	case isExhausted(err):
		return fmt.Errorf("%w: %w", ErrExhausted, err)
	}
	return err
}

// syncError is like osError for syncs and durable writes, which must not be retried, so it never
// adds ErrExhausted. Whatever caused the kernel to lose data, it reports the loss only once, so a
// retry could succeed although the data is gone.
func syncError(err error) error {
	if err == nil || !isNoSpace(err) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrNoSpace, err)
}

// control calls fn with the file's descriptor or handle, which stays valid during the call.
func control(f *os.File, fn func(fd uintptr) error) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	var fnErr error
	if raw.Control(func(fd uintptr) { fnErr = fn(fd) }) != nil { // Control fails only if the file is closed
		return &os.PathError{Op: "use", Path: f.Name(), Err: os.ErrClosed}
	}
	return fnErr
}
