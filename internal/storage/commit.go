package storage

import (
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage/journal"
)

// Commit makes the changes durable and then visible. If it returns nil, they survive a power cut;
// if it returns an error, none of them is visible. The transaction has ended either way.
//
// The possible errors are:
//   - the first error from modifying a structure in this transaction;
//   - *DiskFullError, after which the environment remains usable;
//   - *journal.TooLargeError;
//   - *FailedError if the journal could not be written, in which case the changes may or may not be
//     present after the next Open;
//   - the error of the pending commit that this transaction builds on.
func (tx *WriteTx) Commit() error {
	p, err := tx.CommitAsync()
	if err != nil {
		return err
	}
	return p.Wait()
}

// CommitAsync ends the transaction and releases the writer lock before the changes are durable, so
// that the next transaction can run on top of them while their journal record is written. The
// caller must not report the changes as committed until Wait on the result has returned nil. If
// CommitAsync returns an error, the changes are discarded and there is nothing to wait for.
//
// Only one commit is written at a time, so CommitAsync first waits for the commit that this
// transaction builds on. It returns the same errors as Commit.
func (tx *WriteTx) CommitAsync() (*PendingCommit, error) {
	invariant.Assert(tx.w != nil, "write transaction ended before Commit")
	defer tx.Rollback() // no-op once the commit is pending
	w := tx.w
	if err := w.storeHandles(); err != nil {
		return nil, err
	}
	if w.err != nil {
		return nil, w.err
	}
	prev := w.pending
	if w.isEmpty() && w.base.deferred == nil {
		tx.committed, tx.commit = true, prev
		w.end()
		tx.end()
		return prev, nil // the caller must still wait for the commit whose state it has read
	}
	if err := w.env.Failed(); err != nil { // the environment may have failed since the transaction began
		return nil, err
	}
	if err := w.encodeEarly(); err != nil {
		return nil, err
	}
	if err := prev.Wait(); err != nil && !mutation.Is(mutation.BuildOnFailed) {
		return nil, err
	}
	if err := w.reserveDiskSpace(); err != nil {
		return nil, err
	}
	if prev != nil {
		w.env.counts.pipelined.Add(1)
	}
	p := w.makePending()
	tx.committed, tx.commit = true, p
	w.end()
	tx.end()
	return p, nil
}

// encodeEarly builds the payload now, rather than when the record is written, in three cases. If the
// previous commit is still being written, the writer would otherwise be idle. If the payload might
// exceed the record size limit, the error must surface before another transaction builds on this
// one. The changes of deferred commits can only be read with the writer lock.
func (w *writer) encodeEarly() error {
	const riskyBytesMin = journal.PayloadBytesMax / 2 // a payload is less than twice the size of its pages
	if w.base.deferred != nil {
		if err := w.encodeWithDeferred(); err != nil {
			return err
		}
	} else if w.pending.Done() && w.bytes < riskyBytesMin {
		return nil
	}
	w.encode()
	if n := len(w.payload); n > journal.PayloadBytesMax {
		return &journal.TooLargeError{Bytes: n}
	}
	return nil
}
