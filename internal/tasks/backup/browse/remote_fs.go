package browse

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

const pageBytes = archive.PageBytes

// remoteFS is the file system of a scratch database whose data file is read from a backup. All
// other files are ordinary ones. The local file that has the data file's name, called the scratch
// file, holds only the pages that were written after opening, one after another. It is therefore
// only as large as the changes replayed from the log, even on file systems without sparse files.
type remoteFS struct {
	vfs.FS
	dataName string
	backup   *pageReader

	mu sync.RWMutex // guards the fields below
	// size is the length of the data file as the storage engine sees it.
	size           int64
	scratchOffsets map[storage.PageNo]int64 // for each page that was written, its offset in the scratch file
}

// Open opens a file. For the data file it returns a *remoteFile.
func (r *remoteFS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f, err := r.FS.Open(name, mode)
	// Match the data file by prefix, because storage.Assembly first creates it under a longer name.
	if err != nil || !strings.HasPrefix(name, r.dataName) {
		return f, err
	}
	return &remoteFile{remoteFS: r, scratch: f}, nil
}

// remoteFile is the open data file. The storage engine reads and writes it in whole pages.
type remoteFile struct {
	*remoteFS
	scratch vfs.File
}

// forEachPage calls fn for each page of p, which starts at file offset off, and returns the number
// of bytes processed.
func forEachPage(p []byte, off int64, fn func(page []byte, no storage.PageNo) error) (n int, err error) {
	if off%pageBytes != 0 || len(p)%pageBytes != 0 {
		return 0, fmt.Errorf("BUG: %d bytes at %d of a backup's data file are not whole pages", len(p), off)
	}
	for ; n < len(p); n += pageBytes {
		if err := fn(p[n:n+pageBytes], storage.PageNo((off+int64(n))/pageBytes)); err != nil {
			return n, err
		}
	}
	return n, nil
}

func (f *remoteFile) ReadAt(p []byte, off int64) (int, error) {
	return forEachPage(p, off, func(page []byte, no storage.PageNo) error {
		if isLocal, err := f.readLocalPage(page, no); isLocal {
			return err
		}
		return hideEOF(f.backup.readPage(page, no))
	})
}

// readLocalPage reads a page that is in the scratch file or beyond the end of the data file. It
// reports false for any other page, which must be read from the backup.
func (f *remoteFile) readLocalPage(page []byte, no storage.PageNo) (isLocal bool, err error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if int64(no)*pageBytes >= f.size {
		return true, io.EOF
	}
	offset, ok := f.scratchOffsets[no]
	if ok {
		_, err = f.scratch.ReadAt(page, offset)
	}
	return ok, err
}

// hideEOF converts an io.EOF from the target into io.ErrUnexpectedEOF. Otherwise a broken
// connection would be mistaken for the end of the data file, beyond which all pages read as zeros.
func hideEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return fmt.Errorf("%s: %w", err.Error(), io.ErrUnexpectedEOF)
	}
	return err
}

func (f *remoteFile) WriteAt(p []byte, off int64) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return forEachPage(p, off, func(page []byte, no storage.PageNo) error {
		offset, ok := f.scratchOffsets[no]
		if !ok {
			offset = int64(len(f.scratchOffsets)) * pageBytes
		}
		if _, err := f.scratch.WriteAt(page, offset); err != nil {
			return err
		}
		f.scratchOffsets[no], f.size = offset, max(f.size, int64(no+1)*pageBytes)
		return nil
	})
}

func (f *remoteFile) Size() (int64, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.size, nil
}

func (f *remoteFile) Allocate(off, length int64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.size = max(f.size, off+length)
	return nil
}

func (f *remoteFile) Close() error { return f.scratch.Close() }

// Sync does nothing, because a scratch directory does not outlive its process.
func (*remoteFile) Sync() error { return nil }

func (*remoteFile) Discard(int64, int64) error { return nil }

func (*remoteFile) Truncate(int64) error { return errors.ErrUnsupported }

func (*remoteFile) Map(int64) (vfs.Mapping, error) { return nil, errors.ErrUnsupported }
