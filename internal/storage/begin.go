package storage

import (
	"errors"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// An environment that was recovered can be read at once. To be written it needs a new log, the recovered pages in its data file,
// and a header that names both, so that recovery never depends on what it found twice. Where that has to wait for room on the
// disk, all stays as recovery found it, and each write tries again, as does the flusher now and then.

// beginWhenOpened readies a recovered environment for writing, if that can be done now.
func (e *Env) beginWhenOpened() error {
	err := e.begin()
	if err == nil || e.Failed() != nil || !vfs.Passes(err) {
		return err
	}
	e.opts.Logger.Warn("environment can be read, but not written yet", "dir", e.opts.Dir, "err", err)
	return nil
}

// beWritable readies the environment for writing, unless that was done. *DiskFullError, *FailedError, *ClosedError.
func (e *Env) beWritable() error {
	if e.writable.Load() {
		return nil
	}
	e.beginning.Lock()
	defer e.beginning.Unlock()
	if e.isClosed() {
		return &ClosedError{Dir: e.opts.Dir}
	}
	if err := e.Failed(); err != nil || e.writable.Load() {
		return err
	}
	if err := e.begin(); err != nil {
		return e.failUnlessPassing(err)
	}
	e.opts.Logger.Info("environment can be written again", "dir", e.opts.Dir)
	return nil
}

func (e *Env) isClosed() bool {
	e.turn.Lock()
	defer e.turn.Unlock()
	return e.closed
}

// begin begins a new log, and brings data file and headers to the recovered state. After an error that passes it may be called
// again, and goes on where it was.
func (e *Env) begin() (err error) {
	if e.log == nil {
		if e.log, err = e.createLog(); err != nil {
			e.log = nil
			if write, ok := errors.AsType[*journal.WriteError](err); ok {
				return forGood(write)
			}
			return err
		}
	}
	if err := e.flush(); err != nil {
		return err
	}
	upTo := e.chain.current.Load().mark
	upTo.end = e.log.End()
	e.flushed.Store(&upTo) // also when there was nothing to flush
	if err := e.sync(); err != nil {
		return err
	}
	if e.data.crypto != nil {
		e.data.crypto.images.recovered()
	}
	e.writable.Store(true)
	return nil
}

// createLog begins the log behind the recovered state.
func (e *Env) createLog() (*journal.Log, error) {
	opts, prev := e.journalOptions(e.id), e.chain.current.Load().hash
	opts.Replayed = e.replayed
	log, err := journal.Create(opts, prev)
	if errors.Is(err, vfs.ErrNoSpace) && e.holds.giveWayBeforeLog() {
		log, err = journal.Create(opts, prev)
	}
	if err == nil {
		e.holds.useLog(log)
	}
	return log, err
}
