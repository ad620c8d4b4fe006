package storage

import (
	"github.com/rookerydb/rookery/internal/base/invariant"
)

// A deferred commit becomes visible without a journal record. A series of deferred commits and the
// ordinary commit that ends it are one transaction on disk: they share a TxID, and one record holds
// their combined changes, relative to the last durable snapshot. A page that all of them changed is
// thus journaled once, and recovery finds either all of the series or none of it.
//
// Invariant: a page version of a deferred snapshot never reaches the data file before that record
// is durable. A flush that would write a deferred snapshot writes its durable base instead, which
// stays in the chain for as long as any snapshot depends on it.

// A deferral describes the changes of a snapshot that are not in the journal. It is immutable.
type deferral struct {
	durable *snapshot  // the snapshot on which the series of deferred commits began
	freed   []freedRun // the page ranges that the series has freed
	bytes   int64      // total size of the page versions that it has created
}

// CommitDeferred makes the changes visible without writing them to disk. They become durable with
// the next Commit, or with Env.Persist, Env.Flush or Env.Close. A crash before that loses them, so
// it suits data that can be derived again. If the deferred changes would take more than half of
// Options.FlushAboveBytes, or the disk is full, CommitDeferred is like Commit.
//
// Exports and log holds see only durable commits. The errors are the same as for Commit.
func (tx *WriteTx) CommitDeferred() error {
	invariant.Assert(tx.w != nil, "write transaction ended before CommitDeferred")
	defer tx.Rollback() // no-op after a commit
	w, e := tx.w, tx.w.env
	if err := w.storeHandles(); err != nil {
		return err
	}
	if err := w.pending.Wait(); err != nil {
		return err
	}
	if w.err != nil || w.isEmpty() {
		return w.err
	}
	deferred := w.extendDeferral()
	// On a full disk, only small records fit into the recycled journals.
	if deferred.bytes > e.deferredBytesMax() || e.journalSpaceLow.Load() || e.Failed() != nil {
		return tx.Commit()
	}
	if err := w.reserveDiskSpace(); err != nil {
		return err
	}

	snap := w.newSnapshot()
	snap.deferred = deferred
	snap.end, snap.hash, snap.time, snap.journalOffset = w.base.end, w.base.hash, w.base.time, w.base.journalOffset
	freed := w.freeze()
	e.chain.publish(snap, w.garbage)
	e.pool.release(freed)
	e.wakeAfterCommit(snap)
	w.end()
	tx.end()
	return nil
}

// extendDeferral returns the deferral of the base snapshot, plus the transaction's changes.
func (w *writer) extendDeferral() *deferral {
	d := deferral{durable: w.base}
	if w.base.deferred != nil {
		d = *w.base.deferred
	}
	d.freed = append(d.freed, w.freed...)
	d.bytes += w.bytes
	for _, b := range w.garbage {
		if b.tx == w.id {
			d.bytes -= int64(len(b.data))
		}
	}
	return &d
}

// Persist makes all deferred commits durable. It returns the errors of Commit, or a *ClosedError.
func (e *Env) Persist() error {
	if snap := e.chain.current.Load(); snap != nil && snap.deferred == nil {
		return nil
	}
	e.writerMu.Lock()
	if e.closed {
		e.writerMu.Unlock()
		return &ClosedError{Dir: e.opts.Dir}
	}
	return e.persistAndUnlock()
}

// persistAndUnlock commits an empty transaction. The caller must hold writerMu, which it releases.
func (e *Env) persistAndUnlock() error {
	e.writer.begin(e)
	return (&WriteTx{w: &e.writer}).Commit()
}

// encodeWithDeferred builds the payload of a record that has the changes of both the transaction
// and the deferred commits before it.
func (w *writer) encodeWithDeferred() error {
	deferred := w.extendDeferral()
	all := changeSet{freed: deferred.freed, payload: w.payload, preEncoded: w.preEncoded[:0]}
	all.frames.source = w.frames.source
	for b := range w.table.all() {
		if b.tx != w.id {
			continue
		}
		change := &buffer{no: b.no, data: b.data} // a copy, because readers share b
		if b.createdTx != w.id {
			var err error
			if change.prevData, err = deferred.durable.page(b.no, &w.frames); err != nil {
				return w.env.failIfCorrupt(err)
			}
		}
		all.dirty = append(all.dirty, change)
	}
	all.encode()
	w.payload, w.preEncoded, w.encoded = all.payload, all.preEncoded, true
	return nil
}

// lastDurable returns the state after the newest commit that is in the journal, or nil if the chain
// is closed.
func (c *snapshotChain) lastDurable() *commitState {
	s := c.current.Load()
	if s == nil {
		return nil
	}
	if s.deferred != nil {
		s = s.deferred.durable
	}
	return &s.commitState
}

// page returns the version of page no that belongs to s.
func (s *snapshot) page(no PageNo, frames *frameCache) ([]byte, error) {
	if b := s.table.get(no); b != nil {
		return b.data, nil
	}
	return s.file.page(no, s.tx, frames)
}
