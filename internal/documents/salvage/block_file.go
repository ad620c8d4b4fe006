package salvage

import (
	"errors"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// blockFile reads a file through a read-ahead window. A block is an aligned part of the file with
// the size of a page. If the disk fails to read a block, only that block is lost, and the blocks
// around it remain readable.
type blockFile struct {
	file      vfs.File
	sizeBytes int64
	// windowBytes is the minimum size of a read.
	windowBytes int
	buf         []byte
	start       int64           // offset of buf in the file
	unreadable  map[int64]error // unreadable page-sized blocks in buf, by file offset
}

// openBlockFile opens the named file for reading.
func openBlockFile(fsys vfs.FS, name string) (*blockFile, error) {
	file, err := fsys.Open(name, 0)
	if err != nil {
		return nil, err
	}
	size, err := file.Size()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("stat %s: %w", name, err), file.Close())
	}
	return &blockFile{file: file, sizeBytes: size, windowBytes: windowBytes}, nil
}

func (f *blockFile) close() error { return f.file.Close() }

// pageCount returns the number of complete pages in the file.
func (f *blockFile) pageCount() page.No { return page.No(f.sizeBytes / page.SizeBytes) }

// readAt returns n bytes at off, or fewer at the end of the file. They are valid until the next
// call. If the disk could not read a block in that range, readAt returns the disk's error.
func (f *blockFile) readAt(off int64, n int) ([]byte, error) {
	n = int(min(int64(n), max(0, f.sizeBytes-off)))
	if n == 0 {
		return nil, nil
	}
	if off < f.start || off+int64(n) > f.start+int64(len(f.buf)) {
		f.fill(off&^(page.SizeBytes-1), n+int(off&(page.SizeBytes-1)))
	}
	for at := off &^ (page.SizeBytes - 1); len(f.unreadable) > 0 && at < off+int64(n); at += page.SizeBytes {
		if err := f.unreadable[at]; err != nil {
			return nil, err
		}
	}
	at := int(off - f.start)
	return f.buf[at : at+n : at+n], nil
}

// fill reads a window of at least n bytes at off, which must be a multiple of page.SizeBytes. If
// that read fails, fill retries block by block.
func (f *blockFile) fill(off int64, n int) {
	want := int(min(int64(max(n, f.windowBytes)), f.sizeBytes-off))
	if cap(f.buf) < want || cap(f.buf) > reusedBufferBytesMax && want <= reusedBufferBytesMax {
		f.buf = make([]byte, want)
	}
	f.buf, f.start, f.unreadable = f.buf[:want], off, nil
	if f.readFull(f.buf, off) == nil {
		return
	}
	f.unreadable = map[int64]error{}
	for at := 0; at < want; at += page.SizeBytes {
		block := f.buf[at:min(at+page.SizeBytes, want)]
		if err := f.readFull(block, off+int64(at)); err != nil {
			clear(block)
			f.unreadable[off+int64(at)] = err
		}
	}
}

// readFull fills b from offset off. It also fails if the file is shorter than its reported size.
func (f *blockFile) readFull(b []byte, off int64) error {
	n, err := f.file.ReadAt(b, off)
	if n == len(b) {
		return nil
	}
	if err == nil || errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// readPage returns the page with the given number. The result is short if the file ends within the
// page, and empty beyond the end.
func (f *blockFile) readPage(no page.No) ([]byte, error) { return f.readRun(no, 1) }

// readRun is like readPage, but returns several consecutive pages.
func (f *blockFile) readRun(no page.No, pages int) ([]byte, error) {
	if no > f.pageCount() {
		return nil, nil
	}
	return f.readAt(int64(no)*page.SizeBytes, pages*page.SizeBytes)
}
