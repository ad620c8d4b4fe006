package journal

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/lazyfile"
)

// pool owns the files of a log: the files in use, the next file, and the spares.
//
// The next file is created while commits still go to the current one. The goroutine that creates it
// sets p.creating, and any other goroutine that needs the file waits on the condition p.changed.
// File operations that touch the disk run without p.mu.
type pool struct {
	opts Options

	// true if the next file has yet to be created; atomic, so that it can be checked after each
	// commit without taking mu
	needsNext atomic.Bool

	mu          sync.Mutex
	changed     *sync.Cond // signaled when p.creating becomes false
	files       []fileInfo // files in use, sorted by number; the last is the current one
	spares      []fileInfo
	next        *preparedFile
	creating    bool
	lastNumber  uint64 // highest number that any file has had
	filledBytes int64  // bytes of zeros written to new files
	recycled    uint64 // number of spares reused
	rotations   uint64
}

// preparedFile is a file that is ready for records: all its blocks have been written, and its name
// is durable.
type preparedFile struct {
	fileInfo
	handle *lazyfile.File
}

// newPool takes over the files in the directory. Files up to Options.LastReplayedJournal count as
// in use and may be retired later; those above it become spares. If that option is 0, all files
// count as in use. newPool also deletes any temporary file left by a crash.
func newPool(opts Options) (*pool, error) {
	listed, err := listFiles(opts.FS, opts.Dir)
	if err != nil {
		return nil, err
	}
	for _, name := range listed.tempFiles {
		if err := opts.FS.Remove(opts.path(name)); err != nil {
			return nil, fmt.Errorf("remove incomplete journal: %w", err)
		}
	}
	p := &pool{opts: opts, files: listed.journals, spares: listed.spares}
	p.changed = sync.NewCond(&p.mu)
	for _, f := range slices.Concat(listed.journals, listed.spares) {
		p.lastNumber = max(p.lastNumber, f.Number)
	}
	return p, p.convertUnusedToSpares()
}

// convertUnusedToSpares turns the files that were prepared but never used into spares. This lets a
// log start even if the disk has no space for another file.
func (p *pool) convertUnusedToSpares() error {
	if p.opts.LastReplayedJournal == 0 {
		return nil
	}
	for n := len(p.files); n > 0 && p.files[n-1].Number > p.opts.LastReplayedJournal; n-- {
		f := p.files[n-1]
		if err := p.opts.FS.Rename(p.opts.path(fileName(f.Number)), p.opts.path(spareName(f.Number))); err != nil {
			return fmt.Errorf("recycle unused journal %d: %w", f.Number, err)
		}
		p.files, p.spares = p.files[:n-1], append(p.spares, f)
	}
	return nil
}

// takeNext returns the next file. If no prepared file can hold minBytes bytes, it creates one now.
func (p *pool) takeNext(minBytes int64) (*preparedFile, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waitForCreateLocked()
	if p.next != nil && p.next.SizeBytes < minBytes {
		if err := p.replaceNextLocked(minBytes); err != nil {
			return nil, err
		}
	}
	if p.next == nil {
		if err := p.createNextLocked(minBytes); err != nil {
			return nil, err
		}
	}
	taken := p.next
	p.next = nil
	p.needsNext.Store(true)
	p.files = append(p.files, taken.fileInfo)
	p.rotations++
	return taken, nil
}

// prepare creates the next file, unless it exists or another goroutine is creating it.
func (p *pool) prepare() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.next != nil || p.creating {
		return nil
	}
	return p.createNextLocked(0)
}

func (p *pool) waitForCreateLocked() {
	for p.creating {
		p.changed.Wait()
	}
}

// replaceNextLocked replaces a next file that is too small for a large record. The small file never
// holds a record, and is retired like any other. If the large file cannot be created, the small one
// remains the next file, for smaller records.
func (p *pool) replaceNextLocked(minBytes int64) error {
	small := p.next
	p.next = nil
	if err := p.createNextLocked(minBytes); err != nil {
		p.next = small
		p.needsNext.Store(false)
		return err
	}
	p.files = append(p.files, small.fileInfo)
	return small.handle.Close()
}

// createNextLocked creates the next file with space for at least minBytes bytes, reusing a spare if
// one is large enough. It releases mu while it works.
func (p *pool) createNextLocked(minBytes int64) error {
	size := p.nextSizeLocked(minBytes)
	p.lastNumber++
	number := p.lastNumber
	spare, hasSpare := p.takeSpareLocked(size, minBytes)
	p.creating = true
	p.mu.Unlock()
	created, err := p.createFile(number, size, spare, hasSpare)
	if minSize := p.minFileSize(minBytes); errors.Is(err, vfs.ErrNoSpace) && size > minSize && !hasSpare {
		created, err = p.createFile(number, minSize, spare, hasSpare) // a small file is better than none
	}
	p.mu.Lock()
	p.creating = false
	p.changed.Broadcast()
	if err != nil {
		return err
	}
	p.next = created
	p.needsNext.Store(false)
	if hasSpare {
		p.recycled++
	} else {
		p.filledBytes += created.SizeBytes
	}
	return nil
}

// nextSizeLocked returns the size of the next file. The first file after opening has BytesMin
// bytes, and each later one is twice as large as the current file, up to BytesMax. A record that
// needs more gets a file that is large enough for it.
func (p *pool) nextSizeLocked(minBytes int64) int64 {
	size := p.opts.BytesMin
	if n := len(p.files); n > 0 && p.rotations > 0 {
		size = min(2*p.files[n-1].SizeBytes, p.opts.BytesMax)
	}
	return max(size, p.minFileSize(minBytes))
}

// minFileSize returns the smallest file size, BytesMin times a power of two, that holds a record of
// minBytes bytes.
func (p *pool) minFileSize(minBytes int64) int64 {
	size := p.opts.BytesMin
	for size < minBytes {
		size *= 2
	}
	return size
}

// takeSpareLocked removes and returns the largest spare that holds minBytes bytes and is at least a
// quarter of the wanted size. Files therefore stop growing while spares are available. That is
// intended: filling a new file with zeros costs as much as writing the records that it will hold.
func (p *pool) takeSpareLocked(size, minBytes int64) (fileInfo, bool) {
	best := -1
	for i, s := range p.spares {
		if s.SizeBytes >= max(minBytes, size/4) && (best < 0 || s.SizeBytes > p.spares[best].SizeBytes) {
			best = i
		}
	}
	if best < 0 {
		return fileInfo{}, false
	}
	spare := p.spares[best]
	p.spares = slices.Delete(p.spares, best, best+1)
	return spare, true
}

// createFile prepares the journal file with the given number: by renaming spare if recycle is set,
// and otherwise by filling a new file of the given size with zeros.
func (p *pool) createFile(number uint64, size int64, spare fileInfo, recycle bool) (*preparedFile, error) {
	name := p.opts.path(fileName(number))
	source := p.opts.path(tempName)
	if recycle {
		source, size = p.opts.path(spareName(spare.Number)), spare.SizeBytes
	} else if err := p.createZeroed(source, size); err != nil {
		return nil, fmt.Errorf("create journal %d: %w", number, errors.Join(err, p.removeIfExists(source)))
	}
	if err := p.opts.FS.Rename(source, name); err != nil {
		if recycle {
			p.putBack(&p.spares, spare)
		}
		return nil, fmt.Errorf("rename journal %d: %w", number, err)
	}
	// vfs.ErrExhausted means that the sync was not even attempted, so it is safe to try again
	// later.
	if err := p.opts.FS.SyncDir(p.opts.Dir); errors.Is(err, vfs.ErrExhausted) {
		p.revertToSpare(fileInfo{Number: number, SizeBytes: size})
		return nil, fmt.Errorf("sync the journal directory: %w", err)
	} else if err != nil {
		// A failed sync is fatal even if the disk is merely full, because the file's new name may
		// be lost.
		err = fmt.Errorf("sync the journal directory: %w", err)
		return nil, &WriteError{At: Position{Journal: number}, Err: err}
	}
	handle, err := lazyfile.Open(p.opts.FS, name, vfs.Write|vfs.WriteThrough)
	if err != nil {
		p.revertToSpare(fileInfo{Number: number, SizeBytes: size})
		return nil, fmt.Errorf("open journal %d: %w", number, err)
	}
	return &preparedFile{Number: number, SizeBytes: size, handle: handle}, nil
}

// revertToSpare turns a file that already has its journal name, but cannot be used now, into a
// spare. If the rename fails, the file is retired later; it holds no records.
func (p *pool) revertToSpare(f fileInfo) {
	if p.opts.FS.Rename(p.opts.path(fileName(f.Number)), p.opts.path(spareName(f.Number))) == nil {
		p.putBack(&p.spares, f)
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.files = append(p.files, f)
}

// createZeroed creates a file and writes zeros to all its blocks, because a write to blocks that
// are only preallocated costs twice as much.
func (p *pool) createZeroed(name string, size int64) (err error) {
	f, err := p.opts.FS.Open(name, vfs.Write|vfs.Create)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if err := f.Allocate(0, size); err != nil {
		return err
	}
	zeros := make([]byte, min(size, fillBytes))
	for off := int64(0); off < size; off += int64(len(zeros)) {
		if _, err := f.WriteAt(zeros[:min(size-off, int64(len(zeros)))], off); err != nil {
			return err
		}
	}
	return f.Sync()
}

func (p *pool) removeIfExists(name string) error {
	if _, err := p.opts.FS.Stat(name); err != nil {
		return nil
	}
	return p.opts.FS.Remove(name)
}

// retire turns the files whose numbers are less than firstKept into spares, but deletes any that
// are larger than Options.BytesMax. Of the spares, it keeps the SparesMax largest and deletes the
// others.
func (p *pool) retire(firstKept uint64) error {
	for {
		retired, keep, ok := p.popRetirable(firstKept)
		if !ok {
			return nil
		}
		if err := p.retireFile(retired, keep); err != nil {
			return err
		}
	}
}

// popRetirable removes the first file from p.files if its number is less than firstKept. keep
// reports whether the file is worth keeping as a spare.
func (p *pool) popRetirable(firstKept uint64) (retired fileInfo, keep, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.files) == 0 || p.files[0].Number >= firstKept {
		return fileInfo{}, false, false
	}
	retired = p.files[0]
	p.files = slices.Delete(p.files, 0, 1)
	keep = len(p.spares) < SparesMax || p.smallestSpareLocked() < retired.SizeBytes
	// A file above BytesMax was created for a huge record. Keeping it would waste disk space
	// forever.
	return retired, keep && retired.SizeBytes <= p.opts.BytesMax, true
}

func (p *pool) smallestSpareLocked() int64 {
	smallest := p.spares[0].SizeBytes
	for _, s := range p.spares[1:] {
		smallest = min(smallest, s.SizeBytes)
	}
	return smallest
}

// retireFile deletes a retired file or, if keep is set, renames it to a spare. If that makes too
// many spares, it deletes the smallest.
func (p *pool) retireFile(retired fileInfo, keep bool) error {
	name := p.opts.path(fileName(retired.Number))
	if !keep {
		if err := p.opts.FS.Remove(name); err != nil {
			p.putBack(&p.files, retired)
			return fmt.Errorf("remove used journal %d: %w", retired.Number, err)
		}
		return nil
	}
	if err := p.opts.FS.Rename(name, p.opts.path(spareName(retired.Number))); err != nil {
		p.putBack(&p.files, retired)
		return fmt.Errorf("recycle used journal %d: %w", retired.Number, err)
	}
	p.mu.Lock()
	p.spares = append(p.spares, retired)
	dropped, drop := p.takeSurplusLocked()
	p.mu.Unlock()
	if !drop {
		return nil
	}
	if err := p.opts.FS.Remove(p.opts.path(spareName(dropped.Number))); err != nil {
		return fmt.Errorf("remove spare journal %d: %w", dropped.Number, err)
	}
	return nil
}

// putBack reinserts f at the front of list, which is p.files or p.spares, after a file operation
// failed without effect, so that the operation can be retried.
func (p *pool) putBack(list *[]fileInfo, f fileInfo) {
	p.mu.Lock()
	defer p.mu.Unlock()
	*list = slices.Insert(*list, 0, f)
}

// takeSurplusLocked removes and returns the smallest spare if there are more than SparesMax.
func (p *pool) takeSurplusLocked() (fileInfo, bool) {
	if len(p.spares) <= SparesMax {
		return fileInfo{}, false
	}
	smallest := 0
	for i, s := range p.spares {
		if s.SizeBytes < p.spares[smallest].SizeBytes {
			smallest = i
		}
	}
	dropped := p.spares[smallest]
	p.spares = slices.Delete(p.spares, smallest, smallest+1)
	return dropped, true
}

// close closes the next file. The file stays in the directory, where the next open finds it.
func (p *pool) close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waitForCreateLocked()
	if p.next == nil {
		return nil
	}
	next := p.next
	p.next = nil
	return next.handle.Close()
}
