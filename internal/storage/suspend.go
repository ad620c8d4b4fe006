package storage

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/vfs/lazyfile"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

// An environment without work is suspended: it has no goroutines, no timers and no pooled buffers,
// and its only open file is the lock. Reads work as usual, because a mapping outlives its
// descriptor. If pages are not mapped, the data file and the image files stay open.
//
// Only a write transaction creates work, so Write is the only operation that resumes. It reopens
// all files before the transaction begins. A shortage of descriptors thus refuses a write that has
// not started, and never interrupts a commit, a flush or a sync.

// Suspended reports whether the environment is suspended. If it is, every commit is in the data
// file, and no write transaction has begun since the environment was suspended.
func (e *Env) Suspended() bool { return e.suspended.Load() }

// hasWork reports whether the background goroutines have anything to do or to retry.
func (e *Env) hasWork() bool {
	current := e.chain.current.Load()
	return current == nil || !e.writable.Load() || e.Failed() != nil || e.journalSpaceLow.Load() ||
		e.synced.Load().tx != current.tx || e.chain.hasOldSnapshots() || e.holds.hasRetained.Load()
}

// trySuspend suspends the environment unless it has work, and reports whether it did.
func (e *Env) trySuspend() bool {
	if !e.writerMu.TryLock() {
		return false
	}
	defer e.writerMu.Unlock()
	e.writer.retirePending()
	if e.closed || e.writer.pending != nil || e.hasWork() {
		return false
	}
	e.pool.drain()
	e.trimWriterLocked()
	e.writer.dropCaches()
	e.releaseFiles()
	e.suspended.Store(true)
	return true
}

// resumeLocked ends a suspension. It may return a *DiskFullError, which leaves the environment
// suspended, or a *FailedError. The caller must hold writerMu.
func (e *Env) resumeLocked() error {
	if !e.suspended.Load() {
		return nil
	}
	if err := e.reopenFiles(); err != nil {
		e.releaseFiles()
		return e.failUnlessTransient(err)
	}
	e.suspended.Store(false)
	e.startGoroutines()
	return nil
}

// reopenFiles records its work as one write to the directory, so that a volume that hangs here is
// reported like any other stalled write.
func (e *Env) reopenFiles() (err error) {
	files := e.releasableFiles()
	if len(files) == 0 {
		return nil
	}
	op := e.io.Begin(iometrics.OtherWrite, ".", 0)
	defer func() { op.Done(err) }()
	for _, f := range files {
		if err := f.Reopen(); err != nil {
			return err
		}
	}
	return nil
}

// releaseFiles only logs errors, because they cannot affect data that is already durable.
func (e *Env) releaseFiles() {
	var err error
	for _, f := range e.releasableFiles() {
		err = errors.Join(err, f.Release())
	}
	if err != nil {
		e.opts.Logger.Warn("failed to close a file of an idle environment", "dir", e.opts.Dir, "err", err)
	}
}

// releasableFiles returns the files that readers do not need. The caller must hold writerMu, and no
// commit may be pending.
func (e *Env) releasableFiles() []*lazyfile.File {
	if e.opts.KeepFilesOpen {
		return nil
	}
	files := append(e.log.OpenFiles(), e.headers.files[:]...)
	if f, ok := e.data.file.File.(*lazyfile.File); ok {
		files = append(files, f)
	}
	return files
}
