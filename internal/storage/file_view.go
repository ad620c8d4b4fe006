package storage

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/readahead"
)

// A fileView gives snapshots read access to the data file. When the file grows it gets a new view,
// and older snapshots keep theirs.
//
// A view is normally a memory mapping. If pages cannot be used in place, the view only records the
// file's length, and pages are read into the frameCache of the calling transaction.
type fileView struct {
	file      *sharedFile
	pages     int64
	region    vfs.Mapping // nil if pages are read into frames
	bytes     []byte
	readAhead *readahead.Policy // nil if the operating system decides
	states    pageStates
	refs      atomic.Int64 // references from the dataFile and from snapshots
}

// newFileView returns a view of the first pageCount pages of file, with one reference. prev is the
// view that it replaces, or nil.
func newFileView(file *sharedFile, pageCount int64, prev *fileView, mapped bool) (*fileView, error) {
	v := &fileView{file: file, pages: pageCount}
	v.refs.Store(1)
	if prev != nil {
		v.states = prev.states
	}
	v.states = v.states.grow(pageCount)
	if mapped {
		if err := v.mapFile(); err != nil {
			return nil, err
		}
	}
	file.refs.Add(1)
	return v, nil
}

func (v *fileView) mapFile() (err error) {
	if v.region, err = v.file.Map(v.pages * pageBytes); err != nil {
		return err
	}
	v.bytes = v.region.Bytes()
	v.readAhead = readahead.New(v.region, &v.file.warmUpBytes)
	return nil
}

// page returns page no, or the whole overflow run that starts there, from the data file. Without a
// mapping, the page is read into f. It returns a *CorruptError if the page fails verification or
// was written after transaction newest.
func (v *fileView) page(no page.No, newest TxID, f *frameCache) ([]byte, error) {
	if uint64(no) >= uint64(v.pages) {
		return nil, corruptPage(no, fmt.Errorf("the file has %d pages", v.pages))
	}
	if v.region == nil {
		return f.page(v, no, newest)
	}
	data := v.bytes[no*pageBytes:]
	if f.skipsLargeRows && hasPlausibleHeader(data, no) && holdsRows(data) && page.RunLen(data) >= readahead.LongRunPages {
		return data[:page.RunLen(data)*pageBytes], nil
	}
	if f.evictionSampler.Selects(no) {
		v.checkEviction(no)
	}
	if !v.isTrusted(data, no) {
		err := v.verify(data, no, newest)
		isSalvageable := f.salvagesRows && hasPlausibleHeader(data, no) && holdsRows(data)
		if err != nil && !isSalvageable {
			return nil, err
		}
	}
	if err := v.states.checkVersion(data, no); err != nil {
		return nil, err
	}
	pages := page.RunLen(data)
	if pages >= readahead.LongRunPages && v.readAhead.DetectEviction(no+page.No(pages/2)) {
		v.readAhead.AccessRun(no, pages)
	}
	return data[: pages*pageBytes : pages*pageBytes], nil
}

// isTrusted reports whether page no, which starts data, may be used without verifying its checksum.
func (v *fileView) isTrusted(data []byte, no page.No) bool {
	block := v.states.block(no)
	return block.verified.has(no) && hasPlausibleHeader(data, no) && (holdsRows(data) || block.trusted.has(no))
}

// hasPlausibleHeader reports whether data starts with page no, and is long enough for its run.
func hasPlausibleHeader(data []byte, no page.No) bool {
	return page.Number(data) == no && uint(page.OverflowBytes(data)) <= uint(len(data)-page.HeaderBytes)
}

// verify verifies page no, which starts data, and records that.
func (v *fileView) verify(data []byte, no page.No, newest TxID) error {
	if err := v.reverify(no); err != nil {
		return err
	}
	if err := checkNotNewer(data, no, newest); err != nil {
		return err
	}
	block := v.states.block(no)
	block.verified.add(no)
	if !holdsRows(data) {
		block.trusted.add(no)
		v.file.trust.pages.Add(int64(page.RunLen(data)))
	}
	return nil
}

// checkEviction clears all verified bits if page no has its bit, but has left memory.
func (v *fileView) checkEviction(no page.No) {
	if v.isVerified(no) && v.readAhead.DetectEviction(no) {
		v.states.forgetVerified()
	}
}

// reverify verifies page no in the mapping, even if it was verified before.
func (v *fileView) reverify(no page.No) error {
	if v.region == nil || uint64(no) >= uint64(v.pages) {
		return nil // frames are verified whenever they are loaded
	}
	data := v.bytes[no*pageBytes:]
	if !v.isVerified(no) {
		v.readAhead.Access(no)
		v.readAhead.AccessRun(no+1, plausibleRunLen(data, no)-1)
	}
	if err := page.Verify(data, no); err != nil {
		return corruptPage(no, err)
	}
	return nil
}

// checkNotNewer returns a *CorruptError if page p was written after transaction newest.
func checkNotNewer(p []byte, no page.No, newest TxID) error {
	if tx := TxID(page.Tx(p)); tx > newest {
		return corruptPage(no, fmt.Errorf("written by transaction %d, read as of %d", tx, newest))
	}
	return nil
}

// read fills p from the file, starting at page no. Bytes beyond the end of the file read as zero.
func (v *fileView) read(p []byte, no page.No) error {
	if off := uint64(no) * pageBytes; off < uint64(len(v.bytes)) {
		v.readAhead.Access(no)
		v.readAhead.AccessRun(no+1, len(p)/pageBytes-1)
		clear(p[copy(p, v.bytes[off:]):])
		return nil
	}
	n, err := v.file.ReadAt(p, int64(no)*pageBytes)
	clear(p[n:])
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read %d bytes at page %d: %w", len(p), no, err)
	}
	return nil
}

func corruptPage(no page.No, err error) *CorruptError {
	return &CorruptError{File: dataName, Page: no, Err: err}
}

func (v *fileView) isVerified(no page.No) bool { return v.states.block(no).verified.has(no) }

// release drops one reference, and closes the view with the last one. Errors are ignored, because
// the view was only read and callers could not act on them.
func (v *fileView) release() {
	if v.refs.Add(-1) > 0 {
		return
	}
	if v.region != nil {
		_ = v.region.Close()
	}
	_ = v.file.release()
}

// sharedFile is the open data file with a reference count. Unmapped views keep reading from it
// after the environment is closed, for as long as they have readers.
type sharedFile struct {
	vfs.File
	refs        atomic.Int64 // references from views and from the dataFile
	warmUpBytes atomic.Int64 // see readahead.New
	trust       trustPeriod
}

// release drops one reference, and closes the file with the last one.
func (s *sharedFile) release() error {
	if s.refs.Add(-1) > 0 {
		return nil
	}
	return s.Close()
}
