package spill

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"path"
	"strconv"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/bufpool"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// chunkBytes is the amount that Write encrypts at a time.
const chunkBytes = 256 << 10

// truncateStepBytes is the amount that Close frees at a time. Freeing a large file at once can delay
// the syncs of all other files for half a second, if the file system discards the freed blocks.
const truncateStepBytes = 8 << 20

// A Dir is a directory of temporary files. It is safe for concurrent use.
type Dir struct {
	fs        vfs.FS
	path      string
	lastFile  atomic.Uint64
	sizeBytes atomic.Int64
}

// NewDir returns the Dir at the given path. The directory is created with its first file.
func NewDir(fs vfs.FS, path string) *Dir { return &Dir{fs: fs, path: path} }

// Clear removes the files that an earlier process has left. It must precede the first Create.
func (d *Dir) Clear() error { return d.fs.RemoveAll(d.path) }

// SizeBytes returns the total size of the open files.
func (d *Dir) SizeBytes() int64 { return d.sizeBytes.Load() }

// Create returns a new, empty file. The caller must close it.
func (d *Dir) Create() (*File, error) {
	var key [32]byte
	_, _ = rand.Read(key[:]) // never fails
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return nil, err
	}
	if err := d.fs.MkdirAll(d.path); err != nil {
		return nil, fmt.Errorf("create the directory for temporary files: %w", err)
	}
	name := path.Join(d.path, strconv.FormatUint(d.lastFile.Add(1), 10))
	file, err := d.fs.Open(name, vfs.Write|vfs.Create|vfs.Exclusive)
	if err != nil {
		return nil, fmt.Errorf("create a temporary file: %w", err)
	}
	return &File{dir: d, name: name, file: file, block: block}, nil
}

// A File is an append-only temporary file. It is not buffered. Only ReadAt is safe for concurrent use.
type File struct {
	dir       *Dir
	name      string
	file      vfs.File // nil after Close
	block     cipher.Block
	sizeBytes int64
}

// Size returns the number of bytes written.
func (f *File) Size() int64 { return f.sizeBytes }

// Write appends p. After an error, the file must not be written again.
func (f *File) Write(p []byte) (written int, err error) {
	buf := bufpool.Get(min(len(p), chunkBytes))
	defer bufpool.Put(buf)
	stream := f.keyStreamAt(f.sizeBytes)
	for written < len(p) {
		n := min(len(p)-written, chunkBytes)
		stream.XORKeyStream(buf[:n], p[written:written+n])
		if _, err := f.file.WriteAt(buf[:n], f.sizeBytes); err != nil {
			return written, fmt.Errorf("write a temporary file: %w", err)
		}
		written += n
		f.sizeBytes += int64(n)
		f.dir.sizeBytes.Add(int64(n))
	}
	return written, nil
}

// ReadAt implements io.ReaderAt.
func (f *File) ReadAt(p []byte, offset int64) (int, error) {
	n, err := f.file.ReadAt(p, offset)
	if n > 0 {
		f.keyStreamAt(offset).XORKeyStream(p[:n], p[:n])
	}
	return n, err
}

func (f *File) keyStreamAt(offset int64) cipher.Stream {
	var counter, skipped [aes.BlockSize]byte
	binary.BigEndian.PutUint64(counter[8:], uint64(offset/aes.BlockSize))
	stream := cipher.NewCTR(f.block, counter[:])
	stream.XORKeyStream(skipped[:], skipped[:offset%aes.BlockSize])
	return stream
}

// Close removes the file. It does nothing if f is nil or already closed.
func (f *File) Close() error {
	if f == nil || f.file == nil {
		return nil
	}
	for size := f.sizeBytes - truncateStepBytes; size > 0; size -= truncateStepBytes {
		if f.file.Truncate(size) != nil {
			break // Removing the file frees the rest.
		}
	}
	err := f.file.Close()
	f.file = nil
	f.dir.sizeBytes.Add(-f.sizeBytes)
	return errors.Join(err, f.dir.fs.Remove(f.name))
}
