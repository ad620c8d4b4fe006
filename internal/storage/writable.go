package storage

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// A recovered environment is readable immediately. Before it accepts writes, it needs a new log,
// the recovered pages in its data file, and a header that records both, so that a later recovery
// never reads the old log, whose end the crash may have torn. If the disk is too full for that, the
// next recovery finds the same state. Every write then retries the initialization, and so does the
// flusher periodically.

// tryInitWritable makes a freshly recovered environment writable if possible. It logs a transient
// error, such as a full disk, and returns nil.
func (e *Env) tryInitWritable() error {
	err := e.initWritable()
	if err == nil || e.Failed() != nil || !vfs.IsTransient(err) {
		return err
	}
	e.opts.Logger.Warn("environment is readable, but not yet writable", "dir", e.opts.Dir, "err", err)
	return nil
}

// ensureWritable makes the environment writable unless it already is. It may return a
// *DiskFullError, *FailedError or *ClosedError.
func (e *Env) ensureWritable() error {
	if e.writable.Load() {
		return nil
	}
	e.initMu.Lock()
	defer e.initMu.Unlock()
	if e.isClosed() {
		return &ClosedError{Dir: e.opts.Dir}
	}
	if err := e.Failed(); err != nil || e.writable.Load() {
		return err
	}
	if err := e.initWritable(); err != nil {
		return e.failUnlessTransient(err)
	}
	e.opts.Logger.Info("environment is writable again", "dir", e.opts.Dir)
	return nil
}

func (e *Env) isClosed() bool {
	e.writerMu.Lock()
	defer e.writerMu.Unlock()
	return e.closed
}

// initWritable creates a new log and brings the data file and the headers up to the recovered
// state. After a transient error it may be called again, and resumes where it stopped.
func (e *Env) initWritable() (err error) {
	if e.log == nil {
		if e.log, err = e.createLog(); err != nil {
			e.log = nil
			if writeErr, ok := errors.AsType[*journal.WriteError](err); ok {
				return vfs.Permanent(writeErr)
			}
			return err
		}
	}
	if err := e.flush(); err != nil {
		return err
	}
	upTo := e.chain.current.Load().commitState
	upTo.end = e.log.End()
	e.flushed.Store(&upTo) // even if nothing was flushed, the header must point to the new log
	if err := e.sync(); err != nil {
		return err
	}
	if e.data.crypto != nil {
		e.data.crypto.images.FinishRecovery()
	}
	e.writable.Store(true)
	return nil
}

// createLog creates a log that continues from the recovered state.
func (e *Env) createLog() (*journal.Log, error) {
	opts, prev := e.journalOptions(e.id), e.chain.current.Load().hash
	opts.LastReplayedJournal = e.lastReplayedJournal
	log, err := journal.Create(opts, prev)
	if errors.Is(err, vfs.ErrNoSpace) && e.holds.reclaimWithoutLog() {
		log, err = journal.Create(opts, prev)
	}
	// If every journal contains records that recovery needed, a flush and a sync make all but the
	// last one obsolete. The headers then point to the end of the old log.
	if errors.Is(err, vfs.ErrNoSpace) && e.lastReplayedJournal > e.headers.firstJournal() {
		if err := e.flush(); err != nil {
			return nil, err
		}
		if err := e.sync(); err != nil {
			return nil, err
		}
		e.holds.reclaimWithoutLog()
		log, err = journal.Create(opts, prev)
	}
	if err == nil {
		e.holds.setLog(log)
	}
	return log, err
}
