package vfs

import (
	"errors"
	"fmt"
	"math"
	"os"
	"sync/atomic"
)

// osFile is a file that was opened through the operating system.
//
// A WriteThrough file is opened twice. Reads, mappings, size changes and Sync use an ordinary
// descriptor, because a descriptor for direct I/O would require alignment for reads too.
type osFile struct {
	file         *os.File
	writeThrough *writeThrough // nil unless opened with WriteThrough
	dirtyBytes   atomic.Int64  // bytes written since limitDirty last wrote back
	readOnce     bool          // opened with ReadOnce
}

func openOSFile(name string, mode Mode) (*osFile, error) {
	file, err := openShared(name, openFlags(mode), 0)
	if err != nil {
		return nil, err
	}
	f := &osFile{file: file}
	if err := f.rejectDirectory(); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	isDirect := mode&Uncached != 0 && bypassCache(file)
	if f.readOnce = mode&ReadOnce != 0 && !isDirect; f.readOnce {
		stopReadAhead(file)
	}
	if mode&WriteThrough != 0 {
		if f.writeThrough, err = openWriteThrough(name); err != nil {
			return nil, errors.Join(err, file.Close())
		}
	}
	return f, nil
}

func openFlags(mode Mode) int {
	if mode&(Write|WriteThrough) == 0 {
		return os.O_RDONLY
	}
	flags := os.O_RDWR
	if mode&Create != 0 {
		flags |= os.O_CREATE
	}
	if mode&Exclusive != 0 {
		flags |= os.O_EXCL
	}
	return flags
}

// rejectDirectory returns an error if f is a directory. Opening a directory for reading then fails
// on every platform, as opening one for writing already does.
func (f *osFile) rejectDirectory() error {
	info, err := f.file.Stat()
	if err == nil && info.IsDir() {
		err = fmt.Errorf("open %q: %w: it is a directory", f.file.Name(), os.ErrInvalid)
	}
	return err
}

func (f *osFile) ReadAt(p []byte, off int64) (int, error) {
	if f.readOnce {
		return readOnce(f.file, p, off)
	}
	return f.file.ReadAt(p, off) // loops until p is full, the file ends, or an error occurs
}

func (f *osFile) WriteAt(p []byte, off int64) (int, error) {
	var n int
	var err error
	if f.writeThrough != nil {
		AssertAligned(p, off)
		n, err = f.writeThrough.writeAt(p, off)
		return n, syncError(err)
	}
	if n, err = f.file.WriteAt(p, off); err != nil { // retries after short writes and interruptions
		return n, osError(err)
	}
	// limitDirty may report the failure of an earlier write, which a retry of this write would not
	// repair. Its error is therefore never marked transient.
	return n, f.limitDirty(n)
}

// dirtyBytesMax limits the data of one file that waits in the page cache to be written to the disk.
const dirtyBytesMax = 1 << 20

// limitDirty records that n bytes were written. Each time dirtyBytesMax have accumulated, it writes
// back the file's dirty pages and waits for them. It does not make anything durable.
//
// Without it, all the data would be written by the next Sync, and concurrent syncs of other files,
// such as a journal, would queue behind it. With 256 MiB on a virtual disk, that delay is a whole
// second; with limitDirty, it is a few milliseconds.
func (f *osFile) limitDirty(n int) error {
	if f.dirtyBytes.Add(int64(n)) < dirtyBytesMax {
		return nil
	}
	f.dirtyBytes.Store(0)
	return writeBack(f.file)
}

func (f *osFile) Size() (int64, error) {
	info, err := f.file.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

func (f *osFile) Truncate(size int64) error {
	return osError(f.file.Truncate(size))
}

// Allocate calls the platform's reserve, which reports whether it has also given the file its new
// length. If it has not, Allocate extends the file itself.
func (f *osFile) Allocate(off, length int64) error {
	hasNewLength, err := reserve(f.file, off, length)
	if err != nil || hasNewLength {
		return osError(err)
	}
	return f.extend(off + length)
}

func (f *osFile) Discard(off, length int64) error {
	return osError(discard(f.file, off, length))
}

// extend grows the file to at least size bytes, for file systems that cannot preallocate.
func (f *osFile) extend(size int64) error {
	current, err := f.Size()
	if err != nil || current >= size {
		return err
	}
	return f.Truncate(size)
}

func (f *osFile) Sync() error {
	return syncError(syncFile(f.file))
}

func (f *osFile) Map(length int64) (Mapping, error) {
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	if length < 0 || length > size || length > math.MaxInt {
		return nil, &MapRangeError{Name: f.file.Name(), LengthBytes: length, SizeBytes: size}
	}
	if length == 0 {
		return emptyMapping{}, nil // no platform supports an empty mapping
	}
	m, err := mapFile(f.file, int(length))
	if err != nil {
		return nil, fmt.Errorf("map %d bytes of %q: %w", length, f.file.Name(), osError(err))
	}
	return m, nil
}

func (f *osFile) Close() error {
	err := f.file.Close()
	if f.writeThrough != nil {
		err = errors.Join(err, f.writeThrough.close())
	}
	return osError(err)
}

type emptyMapping struct{}

func (emptyMapping) Bytes() []byte { return nil }
func (emptyMapping) Close() error  { return nil }
