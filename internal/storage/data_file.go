package storage

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/doublewrite"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// dataFile seals pages, by checksumming or encrypting them, writes them to the data file in
// batches, and grows the file. It is owned by the holder of Env.flushMu.
type dataFile struct {
	file   *sharedFile
	pages  int64       // number of pages that view covers
	view   *fileView   // view of the whole file
	mapped bool        // whether views are memory mappings
	crypto *pageCrypto // nil unless pages are encrypted

	sealed        []byte // the current batch: sealed pages that are not yet written
	runs          []sealedRun
	written       int64 // total bytes written since Open
	writtenAtSave int64 // the value of written at the last Env.saveVersions
	imageSpaceLow bool  // the disk was too full to extend an image file
	partialFlush  bool  // the last flush failed, so the file may hold only some of its pages

	allocMu   sync.Mutex   // held while the file grows, which commits trigger too
	allocated atomic.Int64 // pages allocated on disk
	growCount atomic.Int64 // number of times that the file has grown
}

// A sealedRun is a range of adjacent pages in dataFile.sealed.
type sealedRun struct {
	no       page.No
	from, to int // offsets in sealed
}

// openDataFile wraps an existing file, which must be at least pages pages long, and creates its
// first view.
func openDataFile(file vfs.File, pages page.No, mapped bool) (*dataFile, error) {
	size, err := file.Size()
	if err != nil {
		return nil, fmt.Errorf("stat data file: %w", err)
	}
	if size/pageBytes < int64(pages) {
		return nil, &CorruptError{File: dataName, Err: fmt.Errorf("%d pages of %d are left", size/pageBytes, pages)}
	}
	d := &dataFile{file: &sharedFile{File: file}, pages: size / pageBytes, mapped: mapped}
	d.allocated.Store(d.pages)
	if d.view, err = newFileView(d.file, d.pages, nil, mapped); err != nil {
		return nil, fmt.Errorf("map data file: %w", err)
	}
	d.file.refs.Add(1)
	return d, nil
}

// reserve grows the file to at least the given number of pages, and creates a view of all of it for
// the next snapshot. It may be retried after a transient error.
func (d *dataFile) reserve(pages page.No) error {
	if int64(pages) <= d.pages {
		return nil
	}
	if err := d.allocate(int64(pages)); err != nil {
		return err
	}
	return d.refreshView()
}

// refreshView creates a view of the whole file if the file has grown since the last view was
// created. After growth, an old mapping need not reflect later writes; see vfs.File.Map.
func (d *dataFile) refreshView() error {
	d.allocMu.Lock() // A commit may have extended the file, and not yet have recorded that.
	pages := d.allocated.Load()
	d.allocMu.Unlock()
	if pages == d.pages {
		return nil
	}
	view, err := newFileView(d.file, pages, d.view, d.mapped)
	if err != nil {
		return fmt.Errorf("map data file: %w", err)
	}
	d.view.release()
	d.view, d.pages = view, pages
	return nil
}

// allocate allocates disk blocks for at least the given number of pages. It grows the file by an
// eighth, or a small one by more. If the disk is too full for that, it allocates only what is
// needed. It may be called concurrently with a flush.
func (d *dataFile) allocate(need int64) error {
	d.allocMu.Lock()
	defer d.allocMu.Unlock()
	allocated := d.allocated.Load()
	if need <= allocated {
		return nil
	}
	step := max(min(allocated, doublingPagesMax), min(allocated/growDivisor, growPagesMax))
	want := max(need, allocated+step, growPagesMin)
	err := d.extend(allocated, want)
	if errors.Is(err, vfs.ErrNoSpace) && want > need {
		err = d.extend(allocated, need)
	}
	return err
}

func (d *dataFile) extend(allocated, pages int64) error {
	if err := d.file.Allocate(allocated*pageBytes, (pages-allocated)*pageBytes); err != nil {
		return fmt.Errorf("extend data file to %d pages: %w", pages, err)
	}
	d.allocated.Store(pages)
	d.growCount.Add(1)
	return nil
}

// put adds a sealed copy of b to the batch, which the next writeBatch writes at the latest. Pages
// must be added in ascending order.
func (d *dataFile) put(b *buffer) error {
	if len(d.sealed)+len(b.data) > d.batchBytesMax() {
		if err := d.writeBatch(); err != nil {
			return err
		}
	}
	d.view.states.recordWrite(b.data, b.no)
	offset := len(d.sealed)
	memory.CollectBefore(int64(len(b.data)))
	d.sealed = memory.Append(d.sealed, b.data)
	if d.crypto != nil {
		d.crypto.seal(d.sealed, offset, b)
	} else {
		page.Seal(d.sealed[offset:])
	}
	if last := len(d.runs) - 1; last >= 0 && d.runs[last].end() == b.no && offset-d.runs[last].from < dataWriteBytesMax {
		d.runs[last].to = len(d.sealed)
	} else {
		d.runs = append(d.runs, sealedRun{no: b.no, from: offset, to: len(d.sealed)})
	}
	return nil
}

// read fills p with page no, or the overflow run that starts there, in the form of an in-memory
// version: decrypted and without a checksum. It is meant for recovery.load: it reports no
// corruption, and leaves p unchanged if the page is beyond the end of the file.
func (d *dataFile) read(p []byte, no page.No) error {
	if uint64(no) >= uint64(d.pages) {
		return nil
	}
	if err := d.view.read(p, no); err != nil {
		return err
	}
	if d.crypto != nil {
		return d.crypto.open(p, no)
	}
	clear(page.MAC(p))
	return nil
}

// end returns the number of the first page after r.
func (r sealedRun) end() page.No { return r.no + page.No((r.to-r.from)/pageBytes) }

// batchBytesMax returns how many bytes are batched before they are written. Encrypted batches are
// larger, because each one costs a sync of the image file; see writeBatch.
func (d *dataFile) batchBytesMax() int {
	switch {
	case d.imageSpaceLow:
		return lowSpaceBatchBytesMax
	case d.crypto != nil:
		return doublewrite.BatchBytesMax
	}
	return dataWriteBytesMax
}

// writeBatch writes the pages that put has batched. An encrypted page that is torn by a power cut
// is lost entirely, so its image is first made durable in a separate file.
func (d *dataFile) writeBatch() error {
	if len(d.runs) == 0 {
		return nil
	}
	if err := d.writeImages(); err != nil {
		return err
	}
	for _, r := range d.runs {
		if _, err := d.file.WriteAt(d.sealed[r.from:r.to], int64(r.no)*pageBytes); err != nil {
			return fmt.Errorf("write %d bytes at page %d: %w", r.to-r.from, r.no, err)
		}
	}
	d.written += int64(len(d.sealed))
	d.resetBatch()
	if cap(d.sealed) > 2*d.batchBytesMax() {
		d.sealed = nil // do not retain a large buffer because of one large value
	}
	return nil
}

// writeImages makes the images of the batched pages durable. If the disk is full, it syncs the data
// file, which makes the earlier images obsolete, and overwrites them. Because the image file may be
// too short for a full batch, later batches are smaller.
func (d *dataFile) writeImages() error {
	if d.crypto == nil {
		return nil
	}
	err := d.crypto.writeImages(d.sealed)
	if !errors.Is(err, vfs.ErrNoSpace) {
		return err
	}
	d.imageSpaceLow = true
	if !d.crypto.images.CanRewind() {
		return err
	}
	if err := d.sync(); err != nil {
		return vfs.Permanent(err)
	}
	d.crypto.images.Rewind()
	return d.crypto.writeImages(d.sealed)
}

// resetBatch discards the batch, after it was written or after an error.
func (d *dataFile) resetBatch() {
	d.sealed, d.runs = d.sealed[:0], d.runs[:0]
	if d.crypto != nil {
		d.crypto.resetBatch()
	}
}

// sync makes the written pages durable.
func (d *dataFile) sync() error {
	if mutation.Is(mutation.SkipDataSync) {
		return nil
	}
	return d.file.Sync()
}

// close releases the file. Views that still have readers remain valid.
func (d *dataFile) close() error {
	d.view.release()
	err := d.file.release()
	if d.crypto != nil {
		err = errors.Join(err, d.crypto.images.Close())
	}
	return err
}
