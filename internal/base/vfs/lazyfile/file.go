package lazyfile

import (
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// File is a vfs.File that opens itself again when it is used after Release. Any operation except
// Sync may therefore fail like vfs.FS.Open, and then has no effect. The file must not be renamed or
// removed before Close.
type File struct {
	fs   vfs.FS
	name string
	mode vfs.Mode

	changes atomic.Uint64 // number of completed operations that need a sync
	synced  atomic.Uint64 // the value of changes before the last successful sync

	// mu is held across I/O: for reading while file is used, and for writing while it is replaced.
	mu           sync.RWMutex
	file         vfs.File // nil after Release or Close
	releasedSize int64    // length of the file at Release
	closed       bool
}

// Open opens the named file like fsys.Open.
func Open(fsys vfs.FS, name string, mode vfs.Mode) (*File, error) {
	file, err := fsys.Open(name, mode)
	if err != nil {
		return nil, err
	}
	f := &File{fs: fsys, name: name, mode: mode &^ (vfs.Create | vfs.Exclusive), file: file}
	if mode&vfs.WriteThrough == 0 {
		f.changes.Add(1) // the file may be new, or have changes that an earlier process did not sync
	}
	return f, nil
}

// Release closes the descriptor, unless the file is in use or has changes that are not durable.
// Mappings stay valid. The file remains usable even if Release returns an error.
func (f *File) Release() error {
	if !f.mu.TryLock() {
		return nil
	}
	defer f.mu.Unlock()
	if f.file == nil || f.changes.Load() != f.synced.Load() {
		return nil
	}
	size, err := f.file.Size()
	if err != nil {
		return err
	}
	file := f.file
	f.file, f.releasedSize = nil, size
	return file.Close()
}

// Reopen opens the file if it was released, so that operations cannot fail for lack of a descriptor
// until the next Release. It fails if the file has been removed or its length has changed.
func (f *File) Reopen() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return &fs.PathError{Op: "use", Path: f.name, Err: fs.ErrClosed}
	}
	if f.file != nil {
		return nil
	}
	file, err := f.fs.Open(f.name, f.mode)
	if err != nil {
		return fmt.Errorf("reopen %q: %w", f.name, err)
	}
	size, err := file.Size()
	if err == nil && size != f.releasedSize {
		err = fmt.Errorf("its length has changed from %d to %d bytes", f.releasedSize, size)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("reopen %q: %w", f.name, err), file.Close())
	}
	f.file = file
	return nil
}

// acquire returns with f.file open and f.mu held for reading, unless it fails.
func (f *File) acquire() error {
	for {
		f.mu.RLock()
		if f.file != nil {
			return nil
		}
		f.mu.RUnlock()
		if err := f.Reopen(); err != nil {
			return err
		}
	}
}

// change runs an operation whose effect is not durable before the next Sync.
func (f *File) change(op func(vfs.File) error) error {
	if err := f.acquire(); err != nil {
		return err
	}
	defer f.mu.RUnlock()
	defer f.changes.Add(1) // counted afterwards, because a concurrent Sync may miss the change
	return op(f.file)
}

// ReadAt reads len(p) bytes at off, after reopening the file if necessary.
func (f *File) ReadAt(p []byte, off int64) (int, error) {
	if err := f.acquire(); err != nil {
		return 0, err
	}
	defer f.mu.RUnlock()
	return f.file.ReadAt(p, off)
}

// WriteAt writes p at off, after reopening the file if necessary.
func (f *File) WriteAt(p []byte, off int64) (int, error) {
	if err := f.acquire(); err != nil {
		return 0, err
	}
	defer f.mu.RUnlock()
	if f.mode&vfs.WriteThrough == 0 {
		defer f.changes.Add(1)
	}
	return f.file.WriteAt(p, off)
}

// Size returns the length in bytes.
func (f *File) Size() (int64, error) {
	if err := f.acquire(); err != nil {
		return 0, err
	}
	defer f.mu.RUnlock()
	return f.file.Size()
}

// Truncate sets the length of the file.
func (f *File) Truncate(size int64) error {
	return f.change(func(file vfs.File) error { return file.Truncate(size) })
}

// Allocate reserves disk blocks for a range.
func (f *File) Allocate(off, length int64) error {
	return f.change(func(file vfs.File) error { return file.Allocate(off, length) })
}

// Discard frees the disk blocks of a range.
func (f *File) Discard(off, length int64) error {
	return f.change(func(file vfs.File) error { return file.Discard(off, length) })
}

// Sync makes the file's data and length durable. It does not reopen a released file, which has
// nothing to sync.
func (f *File) Sync() error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.closed {
		return &fs.PathError{Op: "sync", Path: f.name, Err: fs.ErrClosed}
	}
	if f.file == nil {
		return nil
	}
	changes := f.changes.Load()
	if err := f.file.Sync(); err != nil {
		return err
	}
	f.synced.Store(changes)
	return nil
}

// Map maps the first length bytes of the file.
func (f *File) Map(length int64) (vfs.Mapping, error) {
	if err := f.acquire(); err != nil {
		return nil, err
	}
	defer f.mu.RUnlock()
	return f.file.Map(length)
}

// Close waits for running operations, and closes the file permanently.
func (f *File) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	file := f.file
	f.file, f.closed = nil, true
	if file == nil {
		return nil
	}
	return file.Close()
}
