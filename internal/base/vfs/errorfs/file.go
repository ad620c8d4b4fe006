package errorfs

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// file wraps an open file of the underlying file system.
type file struct {
	fs    *FS
	inner vfs.File
	name  string
}

func (f *file) ReadAt(p []byte, off int64) (int, error) {
	err := f.fs.begin(Op{Kind: ReadAt, Name: f.name, Off: off, Bytes: int64(len(p))})
	return transfer(f.inner.ReadAt, p, off, err)
}

func (f *file) WriteAt(p []byte, off int64) (int, error) {
	err := f.fs.begin(Op{Kind: WriteAt, Name: f.name, Off: off, Bytes: int64(len(p))})
	return transfer(f.inner.WriteAt, p, off, err)
}

// transfer calls readOrWrite, subject to the injected error err. It transfers all of p if err is
// nil, a prefix if err is a *PartialError, and nothing otherwise.
func transfer(readOrWrite func([]byte, int64) (int, error), p []byte, off int64, err error) (int, error) {
	if err == nil {
		return readOrWrite(p, off)
	}
	partial, ok := errors.AsType[*PartialError](err)
	if !ok {
		return 0, err
	}
	n, innerErr := readOrWrite(p[:min(partial.Bytes, len(p))], off)
	if innerErr != nil {
		return n, innerErr
	}
	return n, partial.Err
}

func (f *file) Size() (int64, error) {
	if err := f.fs.beginAtomic(Op{Kind: Size, Name: f.name}); err != nil {
		return 0, err
	}
	return f.inner.Size()
}

func (f *file) Truncate(size int64) error {
	if err := f.fs.beginAtomic(Op{Kind: Truncate, Name: f.name, Bytes: size}); err != nil {
		return err
	}
	return f.inner.Truncate(size)
}

func (f *file) Discard(off, length int64) error {
	if err := f.fs.beginAtomic(Op{Kind: Discard, Name: f.name, Off: off, Bytes: length}); err != nil {
		return err
	}
	return f.inner.Discard(off, length)
}

func (f *file) Allocate(off, length int64) error {
	if err := f.fs.beginAtomic(Op{Kind: Allocate, Name: f.name, Off: off, Bytes: length}); err != nil {
		return err
	}
	return f.inner.Allocate(off, length)
}

func (f *file) Sync() error {
	if err := f.fs.beginAtomic(Op{Kind: Sync, Name: f.name}); err != nil {
		return err
	}
	return f.inner.Sync()
}

func (f *file) Map(length int64) (vfs.Mapping, error) {
	if err := f.fs.beginAtomic(Op{Kind: Map, Name: f.name, Bytes: length}); err != nil {
		return nil, err
	}
	return f.inner.Map(length)
}

// Close closes the underlying file even if an error is injected, because close(2) also releases the
// descriptor when it fails.
func (f *file) Close() error {
	err := f.fs.beginAtomic(Op{Kind: Close, Name: f.name})
	return errors.Join(err, f.inner.Close())
}
