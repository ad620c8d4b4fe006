package storage

import (
	"cmp"
	"errors"
	"time"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// Flush writes committed pages to the data file, up to the oldest snapshot that has readers. Their
// records stay in the journals until Sync. It first makes deferred commits durable.
//
// If the file cannot grow, Flush returns a *DiskFullError; nothing is lost, and the call may be
// retried. It may also return a *FailedError or *ClosedError.
func (e *Env) Flush() error {
	return e.runIfWritable(func() error {
		persistErr := e.Persist() // Flush even after an error, because that may make space for the record.
		return cmp.Or(e.flush(), persistErr)
	})
}

// Sync makes the flushed pages durable, and frees the journals that recovery no longer needs.
//
// It returns a *DiskFullError if a journal could not be freed, which only wastes space. It may also
// return a *FailedError or *ClosedError.
func (e *Env) Sync() error { return e.runIfWritable(e.sync) }

func (e *Env) runIfWritable(fn func() error) error {
	if e.opts.ReadOnly {
		return &ReadOnlyError{Dir: e.opts.Dir}
	}
	if e.isClosed() {
		return &ClosedError{Dir: e.opts.Dir}
	}
	if err := e.ensureWritable(); err != nil {
		return err
	}
	return fn()
}

// flush implements Flush in four steps. It chooses a snapshot that no reader is older than, writes
// that snapshot's unflushed page versions, publishes a snapshot without these versions, and records
// how far the data file has advanced.
//
// Invariant: a page never changes under a reader. A reader takes a page from the data file only if
// its snapshot has no in-memory version of it. Every reader's snapshot is at least as new as the
// flushed one, so it has an in-memory version of each page that the flush writes.
func (e *Env) flush() error { return e.flushPaced(false) }

// flushPaced is like flush, but spreads the writes over time if paced is set; see pace.go.
func (e *Env) flushPaced(paced bool) error {
	e.lockFlush()
	defer e.flushMu.Unlock()
	if err := e.Failed(); err != nil {
		return err
	}
	snap := e.chain.acquireOldest()
	if snap == nil {
		return &ClosedError{Dir: e.opts.Dir}
	}
	defer func() {
		snap.readers.Add(-1)
		e.chain.reap() // release the flushed versions promptly, as they may hold decrypted data
	}()
	if snap.tx <= e.flushed.Load().tx {
		return nil
	}
	started, writtenBefore := e.opts.Now(), e.data.written
	op := e.io.Begin(iometrics.Flush, dataName, snap.tableBytes)
	e.data.imageSpaceLow = e.data.imageSpaceLow && !e.data.crypto.images.TryReserveSpace()
	spaceWasLow := e.data.imageSpaceLow
	var pace *pacer
	if paced {
		pace = e.newPacer(snap)
	}
	written, err := e.writePages(snap, pace)
	if err != nil && e.data.imageSpaceLow && !spaceWasLow {
		written, err = e.writePages(snap, nil) // retry with smaller batches
	}
	op.DoneBytes(e.data.written-writtenBefore, err)
	e.data.partialFlush = err != nil
	if err != nil {
		return e.failUnlessTransient(err)
	}
	e.publishFlushed(written)
	upTo := snap.commitState // copied, so that the snapshot does not stay reachable
	e.flushed.Store(&upTo)
	e.counts.recordFlush(written, e.opts.Now().Sub(started))
	return nil
}

// writePages writes the page versions of snap that are newer than the last flush to the data file,
// and returns them.
func (e *Env) writePages(snap *snapshot, pace *pacer) (written []*buffer, err error) {
	defer e.data.resetBatch()
	err = e.data.reserve(snap.nextPage)
	if err != nil {
		return nil, err
	}
	flushedTx := e.flushed.Load().tx
	if c := e.data.crypto; c != nil {
		if err := c.begin(flushedTx, e.synced.Load().tx, snap.tx); err != nil {
			return nil, err
		}
		defer c.end()
	}
	start, writtenAtLastPause := e.data.written, e.data.written
	for b := range snap.table.all() {
		if b.tx <= flushedTx {
			continue // already written by an earlier flush, which published after snap was created
		}
		if err := e.data.put(b); err != nil {
			return nil, err
		}
		written = append(written, b)
		if e.data.written != writtenAtLastPause {
			writtenAtLastPause = e.data.written
			pace.pause(writtenAtLastPause - start)
		}
	}
	if err := e.data.writeBatch(); err != nil {
		return nil, err
	}
	return written, e.data.refreshView() // a commit may have grown the file in the meantime
}

// publishFlushed publishes a snapshot that reads the written pages from the data file, except for
// pages that have been modified since.
func (e *Env) publishFlushed(written []*buffer) {
	e.writerMu.Lock()
	defer e.writerMu.Unlock()
	e.writer.waitPending()
	current := e.chain.current.Load()
	if current == nil {
		return // the environment is closed
	}
	e.lastOwnerID++
	next := &snapshot{
		commitState: current.commitState, number: current.number + 1,
		table: current.table, tableBytes: current.tableBytes, file: e.data.view, deferred: current.deferred,
	}
	var garbage []*buffer
	for _, b := range written {
		if next.table.get(b.no) == b {
			next.table.remove(e.lastOwnerID, b.no)
			next.tableBytes -= int64(len(b.data))
			garbage = append(garbage, b)
		}
	}
	e.chain.publish(next, garbage)
}

// sync implements Sync. It syncs the data file, writes the two headers in turn, and then retires
// (keeps for reuse, or deletes) the journals before the log position in the headers.
func (e *Env) sync() error {
	e.syncMu.Lock()
	defer e.syncMu.Unlock()
	if err := e.Failed(); err != nil {
		return err
	}
	upTo := e.flushed.Load()
	if last := e.synced.Load(); upTo.tx == last.tx && upTo.end == last.end {
		return e.failUnlessTransient(e.holds.retireReleased())
	}
	started := e.opts.Now()
	if err := e.data.sync(); err != nil {
		return e.fail(err)
	}
	for i := range headerNames { // write both, so that no journal has to be kept for an older header
		if mutation.Is(mutation.WriteOnlyOneHeader) && i > 0 {
			break
		}
		if err := e.headers.write(*upTo); err != nil {
			return e.failUnlessTransient(err)
		}
	}
	first := e.headers.firstJournal()
	if mutation.Is(mutation.RetireJournalEarly) {
		first++
	}
	err := e.holds.retire(first, upTo)
	// Store this only after retiring. Once synced advances, flushAndSyncIfBehind no longer makes
	// writers wait for this sync, and they need the retired journals for reuse.
	e.synced.Store(upTo)
	e.saveVersionsIfCheap()
	e.counts.recordSync(e.opts.Now().Sub(started))
	if err != nil {
		return e.failUnlessTransient(err) // after a transient error, the next sync tries again
	}
	return nil
}

// ThrottleCount returns the number of times that a write transaction had to flush before it could
// begin.
func (e *Env) ThrottleCount() uint64 { return e.counts.throttles.Load() }

// throttleWrite applies backpressure before a write transaction begins. If page versions exceed
// their memory limit, it flushes them, and returns an error if that does not help. It also calls
// flushAndSyncIfBehind, which flushes and syncs if the background goroutines have fallen far behind
// or the disk is too full for another journal.
func (e *Env) throttleWrite() error {
	if err := e.ensureWritable(); err != nil {
		return err
	}
	if err := e.flushAndSyncIfBehind(); err != nil {
		return err
	}
	if e.pool.inUseBytes.Load() <= e.opts.MaxUnflushedBytes || e.Failed() != nil {
		return nil
	}
	e.counts.throttles.Add(1)
	e.waitPending()
	e.chain.reap()
	if err := e.Flush(); err != nil {
		return err
	}
	inUseBytes := e.pool.inUseBytes.Load()
	if inUseBytes <= e.opts.MaxUnflushedBytes {
		return nil
	}
	age, found := e.chain.oldestReaderAge(e.opts.Now())
	if !found {
		return nil // no reader is to blame: later commits use the memory
	}
	return &ReaderTooOldError{HeldBytes: inUseBytes, LimitBytes: e.opts.MaxUnflushedBytes, Age: age}
}

// flushAndSyncIfBehind flushes and syncs in the caller's goroutine once the unsynced log exceeds
// four times SyncAboveBytes. Otherwise journals would pile up whenever commits are cheaper than
// syncs. It does the same if there is no space for the next journal, because a sync frees journals
// for reuse. A backlog caused by an old reader or a full disk is left as it is, and does not make
// the write fail.
func (e *Env) flushAndSyncIfBehind() error {
	snap := e.chain.current.Load()
	if e.opts.ManualFlush || snap == nil || e.Failed() != nil ||
		snap.journalOffset-e.synced.Load().journalOffset <= 4*e.syncAboveBytes() && !e.journalSpaceLow.Load() {
		return nil
	}
	e.counts.throttles.Add(1)
	for _, op := range []func() error{e.Flush, e.Sync, e.prepareJournal} {
		var diskFullErr *DiskFullError
		if err := op(); err != nil && !errors.As(err, &diskFullErr) {
			return err
		}
	}
	return nil
}

// handleJournalError converts a journal error for callers. Lack of space for a new file requests a
// flush; any other error except *journal.TooLargeError fails the environment.
func (e *Env) handleJournalError(err error) error {
	if _, ok := errors.AsType[*journal.TooLargeError](err); ok {
		return err
	}
	if _, ok := errors.AsType[*journal.WriteError](err); ok || !vfs.IsTransient(err) {
		return e.fail(err)
	}
	e.journalSpaceLow.Store(true)
	notify(e.background.flushCh)
	return &DiskFullError{Err: err}
}

// prepareJournal prepares the next journal file. After a *DiskFullError, the commit that needs the
// file retries and reports the error. Any other error fails the environment, as it does in a
// commit, because retrying a failed fsync may succeed even though data was lost.
func (e *Env) prepareJournal() error {
	if err := e.log.Prepare(); err != nil {
		return e.handleJournalError(err)
	}
	e.journalSpaceLow.Store(false)
	return nil
}

// oldestReaderAge returns the time since the oldest snapshot with readers was superseded by a newer
// commit. It returns false if no old snapshot has readers.
func (c *snapshotChain) oldestReaderAge(now time.Time) (time.Duration, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for s := c.oldest; s != nil && s.newer != nil; s = s.newer {
		if s.readers.Load() > 0 {
			return s.replacedAge(now), true
		}
	}
	return 0, false
}
