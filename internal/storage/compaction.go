package storage

import (
	"errors"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/btree"
	"github.com/rookerydb/rookery/internal/storage/journal"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// A Compaction builds a second environment next to one that is not open, and then swaps it in. Data
// files only grow, so this is how space is returned to the file system.
//
//	c, err := BeginCompaction(opts)  // opens the source, and an empty target in compact/
//	…                                // the caller copies the data; see Copy
//	err = c.Seal(stop)               // makes the copy durable and checks all of it
//	result, err := c.Swap()          // writes the swap marker and moves the files
//	err = c.Close()                  // removes the copy, unless it was swapped in
//
// The directory stays locked throughout. The swap marker is the commit point: until Swap has
// written it, an error, a crash or Close leaves the original unchanged. A Compaction is not safe
// for concurrent use.
//
// The copy gets a new environment ID. Its journals can therefore never be mistaken for the
// original's, and an encrypted environment never reuses a derived key for different data.
type Compaction struct {
	opts                Options // options of the original
	lock                io.Closer
	source, target      *Env // nil when closed
	bytesBefore         int64
	sealed, swapStarted bool
}

// CompactionResult describes the outcome of a compaction.
type CompactionResult struct {
	BytesBefore, BytesAfter int64 // total size of the environment's files, including journals
	// UnshippedCommits is the number of commits that a LogHold had not yet advanced past. Their
	// changes are in the copy, but their log records are lost.
	UnshippedCommits uint64
}

// BeginCompaction opens the environment described by opts and creates the one that will replace it.
// It first finishes or removes the leftovers of an earlier compaction. The copy uses the same
// options, and draws its ID from opts.Rand.
//
// It returns the same errors as Open, and *MissingError if there is no environment.
func BeginCompaction(opts Options) (*Compaction, error) {
	opts = opts.withDefaults()
	invariant.Assert(opts.Rand != nil, "a compaction needs Rand")
	if opts.ReadOnly {
		return nil, &ReadOnlyError{Dir: opts.Dir}
	}
	if found, err := fileExists(opts.FS, opts.path(dataName)); err != nil || !found {
		return nil, errors.Join(err, &MissingError{Dir: opts.Dir})
	}
	lock, err := opts.FS.Lock(opts.path(lockName))
	if err != nil {
		return nil, fmt.Errorf("compact environment %q: %w", opts.Dir, err)
	}
	opts.ManualFlush = true
	c := &Compaction{opts: opts, lock: lock}
	if err := c.open(); err != nil {
		return nil, errors.Join(fmt.Errorf("compact environment %q: %w", opts.Dir, asDiskFull(err)), c.Close())
	}
	return c, nil
}

// open opens both environments. On a full disk, it calls DiscardFreePages and retries the target.
func (c *Compaction) open() (err error) {
	if c.source, err = openLocked(c.opts, borrowedLock{}); err != nil {
		return err
	}
	if c.bytesBefore, err = envBytes(&c.opts); err != nil {
		return err
	}
	if c.target, err = Open(c.targetOptions()); !vfs.IsTransient(err) {
		return err
	}
	if err := errors.Join(c.DiscardFreePages(), removeCompactionFiles(&c.opts)); err != nil {
		return err
	}
	c.target, err = Open(c.targetOptions())
	return err
}

// borrowedLock is a no-op lock for an environment whose directory lock is owned by the Compaction.
type borrowedLock struct{}

func (borrowedLock) Close() error { return nil }

func (c *Compaction) targetOptions() Options {
	opts := c.opts
	opts.Dir = c.opts.compactPath("")
	return opts
}

// Source returns the original environment. The caller must only read it, and must close its
// transactions before Swap.
func (c *Compaction) Source() *Env { return c.source }

// Target returns the copy, which is initially empty.
func (c *Compaction) Target() *Env { return c.target }

// BytesBefore returns the total size of the original's files.
func (c *Compaction) BytesBefore() int64 { return c.bytesBefore }

// Seal finishes the copy: it makes the copy durable, reopens it as after a restart, checks all of
// it, and truncates it to the size that it needs. Seal calls stop before each page and returns its
// error, if any.
//
// It returns a *CopyError if the check finds a problem.
func (c *Compaction) Seal(stop func() error) error {
	invariant.Assert(c.target != nil && !c.sealed, "compaction sealed twice, or closed")
	if err := c.closeTarget(); err != nil {
		return err
	}
	opts := c.targetOptions()
	// Remove the spare journals, so that the next log does not start in a large file.
	if err := journal.RemoveSpares(c.targetJournalDir()); err != nil {
		return err
	}
	target, err := Open(opts)
	if err != nil {
		return err
	}
	c.target = target
	if err := checkAll(target, stop); err != nil {
		return err
	}
	pages := max(int64(target.chain.current.Load().nextPage), growPagesMin)
	if err := c.closeTarget(); err != nil {
		return err
	}
	if err := c.shrinkTarget(pages); err != nil {
		return err
	}
	c.sealed = true
	return nil
}

func (c *Compaction) closeTarget() error {
	target := c.target
	c.target = nil
	return target.Close()
}

// CheckAll runs Check on a copy that was made without a Compaction. It calls stop before each page,
// and returns the first problem as a *CopyError.
func (e *Env) CheckAll(stop func() error) error { return checkAll(e, stop) }

// checkAll runs Check until stop returns an error, and returns the first problem as a *CopyError.
func checkAll(env *Env, stop func() error) error {
	tx, err := env.Read()
	if err != nil {
		return err
	}
	defer tx.Close()
	var stopErr error
	pages := stoppableReader{pages: tx.verifyingPages(), stop: func() error { stopErr = stop(); return stopErr }}
	for problem := range checkPages(tx, pages) {
		if stopErr != nil {
			return stopErr
		}
		return &CopyError{Name: problem.Name, Reason: problem.Err.Error()}
	}
	return stopErr
}

// stoppableReader calls stop before it reads each page.
type stoppableReader struct {
	pages btree.Reader
	stop  func() error
}

func (s stoppableReader) Page(no PageNo) ([]byte, error) {
	if err := s.stop(); err != nil {
		return nil, err
	}
	return s.pages.Page(no)
}

// Mark forwards to the underlying reader if that is a page.Scope.
func (s stoppableReader) Mark() int {
	if scope, ok := s.pages.(page.Scope); ok {
		return scope.Mark()
	}
	return 0
}

// Release forwards to the underlying reader if that is a page.Scope.
func (s stoppableReader) Release(mark int) {
	if scope, ok := s.pages.(page.Scope); ok {
		scope.Release(mark)
	}
}

func (c *Compaction) targetJournalDir() (vfs.FS, string) {
	opts := c.targetOptions()
	return opts.FS, opts.journalDir()
}

// shrinkTarget truncates the copy's data file to the given number of pages, removes spare journals
// and image files, which are only needed for writing, and syncs the directories.
func (c *Compaction) shrinkTarget(pages int64) error {
	opts := c.targetOptions()
	if err := journal.RemoveSpares(c.targetJournalDir()); err != nil {
		return err
	}
	if err := removeImages(&opts); err != nil {
		return err
	}
	if err := truncateFile(opts.FS, opts.path(dataName), pages*pageBytes); err != nil {
		return fmt.Errorf("truncate data file: %w", err)
	}
	for _, dir := range []string{opts.journalDir(), opts.Dir, c.opts.Dir} {
		if err := opts.FS.SyncDir(dir); err != nil {
			return err
		}
	}
	return nil
}

// truncateFile durably truncates the file to length, if it is longer.
func truncateFile(fsys vfs.FS, name string, length int64) (err error) {
	f, err := fsys.Open(name, vfs.Write)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	size, err := f.Size()
	if err != nil || size <= length {
		return err
	}
	if err := f.Truncate(length); err != nil {
		return err
	}
	return f.Sync()
}

// Swap replaces the original with the sealed copy. No transaction may be open on the source.
//
// If Swap fails, the next Open settles on either the original or the copy. Both hold the same data.
func (c *Compaction) Swap() (CompactionResult, error) {
	invariant.Assert(c.sealed && c.source != nil, "compaction swapped before it was sealed, or after it was closed")
	unshipped := c.source.holds.maxLag()
	marker, err := c.closeSource()
	if err != nil {
		return CompactionResult{}, err
	}
	if err := writeSwapMarker(&c.opts, marker); err != nil {
		return CompactionResult{}, fmt.Errorf("mark the compacted environment as complete: %w", asDiskFull(err))
	}
	c.swapStarted = true
	if unshipped > 0 {
		c.opts.Logger.Warn("compaction removed log that was not backed up yet; the next full backup covers it",
			"dir", c.opts.Dir, "commits", unshipped)
	}
	if err := finishSwap(&c.opts, marker); err != nil {
		return CompactionResult{}, fmt.Errorf("%w; the next open resumes it", asDiskFull(err))
	}
	bytesAfter, err := envBytes(&c.opts)
	return CompactionResult{BytesBefore: c.bytesBefore, BytesAfter: bytesAfter, UnshippedCommits: unshipped}, err
}

// closeSource closes the original and returns the swap marker that identifies both environments.
func (c *Compaction) closeSource() (m swapMarker, err error) {
	if n := c.source.chain.readerCount(); n > 0 {
		invariant.Assert(false, "%d read transactions are still open on the source during the swap", n)
	}
	if err := c.source.Failed(); err != nil { // a read hit corruption, so the copy is incomplete
		return m, err
	}
	source := c.source
	c.source = nil
	if err := source.Close(); err != nil {
		return m, err
	}
	old, err := readNewestHeader(c.opts, c.opts.Dir)
	if err != nil {
		return m, err
	}
	replacement, err := readNewestHeader(c.opts, c.opts.compactPath(""))
	return swapMarker{old: old.env, new: replacement.env, sequence: old.sequence}, err
}

// Close closes both environments, removes the copy unless Swap has started to move it into place,
// and unlocks the directory. It is idempotent.
func (c *Compaction) Close() error {
	if c.lock == nil {
		return nil
	}
	var err error
	if c.target != nil {
		err = c.target.abort()
	}
	if c.source != nil {
		err = errors.Join(err, c.source.Close())
	}
	if !c.swapStarted {
		err = errors.Join(err, dropCopy(&c.opts))
	}
	err = errors.Join(err, c.lock.Close())
	c.source, c.target, c.lock = nil, nil, nil
	return err
}

// abort closes, without flushing, an environment that is about to be removed.
func (e *Env) abort() error {
	// Set the failure directly, because fail would log an error.
	e.failure.CompareAndSwap(nil, &FailedError{Dir: e.opts.Dir, Err: errAborted})
	return e.Close()
}

var errAborted = errors.New("the copy was abandoned")
