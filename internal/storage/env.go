package storage

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/base/ctxsync"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// Env is an open environment: a data file with its headers and journals. It is safe for concurrent
// use.
type Env struct {
	bufferAccount bufferAccount

	opts  Options
	id    journal.EnvID
	lock  io.Closer
	chain snapshotChain
	pool  bufferPool
	frameSource
	readTxPool sync.Pool // idle *ReadTx values
	io         *iometrics.Recorder

	failure atomic.Pointer[FailedError] // the first permanent failure, after which nothing is written

	initMu              sync.Mutex  // held during initWritable; see writable.go
	writable            atomic.Bool // set when initWritable has succeeded; until then only reads work
	lastReplayedJournal uint64      // number of the last journal in which recovery found records

	// writerMu is the writer lock. It is held from Write to CommitAsync or Rollback, and while a
	// flush publishes its snapshot. The fields writeTxStatus and commitStatus describe the open
	// write transaction and the pending commit; Env.Transactions reads them without the lock.
	writerMu                    ctxsync.Mutex
	log                         *journal.Log // until writable is set, only the holder of initMu may use it
	writer                      writer
	writeTxStatus, commitStatus writeStatus
	lastOwnerID                 ownerID
	closed                      bool

	filesClosed, unlocked atomic.Bool // the last steps of Close; see unlockIfUnused

	flushMu      ctxsync.Mutex // held while pages are written to the data file
	flushWaiters atomic.Int32  // number of goroutines waiting for flushMu; see lockFlush
	data         *dataFile
	flushed      atomic.Pointer[commitState] // the last state written to the data file, possibly not durable yet

	syncMu   sync.Mutex // held while the data file is synced and the headers are written
	headers  *headerFiles
	keyCache *keyCache                   // nil unless encrypted
	synced   atomic.Pointer[commitState] // the state in the newest header

	holds holdRegistry

	failedAllocationPages atomic.Int64 // data file length, in pages, needed by the last commit that a full disk rejected
	journalSpaceLow       atomic.Bool  // the disk was too full for a journal: flush and sync promptly to recycle old ones

	extraFlushBytes atomic.Int64 // see SetExtraFlushBytes

	suspended atomic.Bool // changed under writerMu; see suspend.go

	counts     counters
	background background
	watchdog   watchdog
}

// Failed returns the *FailedError that prevents writes to the environment, or nil.
func (e *Env) Failed() error {
	if f := e.failure.Load(); f != nil {
		return f
	}
	return nil
}

// IO returns the recorder of the environment's disk operations since Open. It remains valid after
// Close.
func (e *Env) IO() *iometrics.Recorder { return e.io }

// Fail makes the environment refuse all further writes because of err. It returns when the last commit has
// ended.
func (e *Env) Fail(err error) {
	_ = e.fail(err)
	e.writerMu.Lock()
	defer e.writerMu.Unlock()
	e.writer.waitPending()
}

// fail puts the environment into the failed state, in which it permanently refuses writes. It
// returns the *FailedError of the first failure.
func (e *Env) fail(err error) error {
	f := &FailedError{Dir: e.opts.Dir, Err: err}
	if e.failure.CompareAndSwap(nil, f) {
		e.opts.Logger.Error("storage environment failed", "dir", e.opts.Dir, "err", err)
		if tx, err := e.Read(); err == nil {
			tx.snap.file.states.forgetVerified() // distrust the disk; older mappings share these bits
			tx.Close()
		}
	}
	return e.Failed()
}

// failUnlessTransient converts a write error for callers. A transient error, such as a full disk,
// becomes a *DiskFullError; any other error fails the environment.
func (e *Env) failUnlessTransient(err error) error {
	if err == nil || e.Failed() == nil && vfs.IsTransient(err) {
		return asDiskFull(err)
	}
	return e.fail(err)
}

// failIfCorrupt fails the environment if the read error err reports corruption, because further
// writes could only spread it. It returns err.
func (e *Env) failIfCorrupt(err error) error {
	if fault.Of(err) != fault.Corrupt {
		return err
	}
	e.counts.lastCorruption.Store(new(err))
	e.counts.corruptReads.Add(1)
	if e.failure.Load() == nil {
		_ = e.fail(err) // the reader gets the original error
	}
	return err
}

// Close stops the background goroutines, flushes and syncs, and closes the files. It waits for an
// open write transaction, and new transactions are refused from then on. Open read transactions
// remain valid, and the directory stays locked until the last of them is closed. Close is
// idempotent.
//
// Committed data is safe whatever Close returns: anything that it could not flush is in the
// journals. Only deferred commits may be lost after an error.
func (e *Env) Close() error {
	e.writerMu.Lock()
	if e.closed {
		e.writerMu.Unlock()
		return nil
	}
	e.closed = true
	e.writer.waitPending()
	var persistErr error
	if e.chain.current.Load().deferred != nil && e.Failed() == nil {
		persistErr = e.persistAndUnlock()
	} else {
		e.writerMu.Unlock()
	}

	e.background.stop()
	e.bufferAccount.account.Close()
	e.initMu.Lock() // waits for a running initWritable; none can start later
	defer e.initMu.Unlock()
	err := errors.Join(persistErr, e.flushAndSync())
	// Lock before closing e.chain, the chain of snapshots, because a running flush could otherwise
	// publish a snapshot, which would make the chain open again.
	e.flushMu.Lock()
	defer e.flushMu.Unlock()
	e.syncMu.Lock()
	defer e.syncMu.Unlock()
	e.saveVersions()
	e.holds.close()
	e.chain.close()
	if e.log != nil {
		err = errors.Join(err, e.log.Close())
	}
	err = errors.Join(err, e.data.close(), e.headers.close())
	e.filesClosed.Store(true)
	e.watchdog.stop()
	return errors.Join(err, e.unlockIfUnused())
}

// unlockIfUnused releases the snapshots of a closed environment that have no readers, and unlocks
// the directory once the last reader is gone. Unlocking earlier would let the next Open overwrite
// pages that these readers still read from the data file.
func (e *Env) unlockIfUnused() error {
	e.chain.reap()
	if !e.filesClosed.Load() || e.chain.readerCount() > 0 || !e.unlocked.CompareAndSwap(false, true) {
		return nil
	}
	return e.lock.Close()
}

// flushAndSync writes as much to the data file as open readers allow, so that the next Open has
// nothing to replay.
func (e *Env) flushAndSync() error {
	if !e.writable.Load() || e.Failed() != nil {
		return nil
	}
	if err := e.flush(); err != nil {
		return err
	}
	return e.sync()
}
