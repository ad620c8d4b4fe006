package storage

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/rookerydb/rookery/internal/storage/journal"
)

// A PendingCommit is a commit that is not yet known to be durable. Until it is, only the next write
// transaction, which builds on it, sees its changes. A nil *PendingCommit represents a commit that
// is already durable.
//
// The first goroutine that calls Wait writes the journal record. That is usually the committer, but
// it can be any operation that depends on the commit: the next commit, a flush, or Close. No
// dedicated goroutine is needed, and a committer that is slow to call Wait blocks nothing.
type PendingCommit struct {
	env  *Env
	once sync.Once
	done atomic.Bool // set once err is final

	// Until done is set, the fields below belong to the goroutine that writes the record.
	changes *changeSet
	snap    *snapshot // complete except for the record's position
	garbage []*buffer // page versions that snap supersedes
	err     error
}

var errPanicked = errors.New("panic while writing a commit")

// Wait blocks until the commit is durable and visible to readers, or returns the reason why it
// failed; see WriteTx.Commit. It may be called any number of times, from any goroutine.
func (p *PendingCommit) Wait() error {
	if p == nil {
		return nil
	}
	p.once.Do(p.write)
	return p.err
}

// Done reports whether Wait would return immediately.
func (p *PendingCommit) Done() bool { return p == nil || p.done.Load() }

// write writes the record and publishes the snapshot. The previous commit is already durable,
// because CommitAsync waited for it before creating p.
func (p *PendingCommit) write() {
	e, finished := p.env, false
	defer func() {
		e.commitStatus.end()
		if !finished { // after a panic it is unknown what was published, so never reuse the buffers
			p.changes.dirty, p.err = nil, e.fail(errPanicked)
		}
		p.done.Store(true)
		if p.err != nil && e.writerMu.TryLock() { // otherwise another holder of the lock calls retirePending
			e.writer.retirePending()
			e.writerMu.Unlock()
		}
	}()
	written, err := p.appendRecord()
	if err != nil {
		p.err = err
	} else {
		p.publish(written)
	}
	p.snap, p.garbage = nil, nil // do not keep the snapshot reachable
	finished = true
}

// appendRecord encodes the changes and appends them to the log.
func (p *PendingCommit) appendRecord() (journal.AppendResult, error) {
	e := p.env
	p.changes.encode()
	if err := e.Failed(); err != nil { // the environment may have failed since the transaction began
		return journal.AppendResult{}, err
	}
	var state [recordStateBytes]byte
	p.snap.time = e.opts.Now().UnixNano()
	written, err := e.log.Append(journal.Header{
		Tx: uint64(p.snap.tx), NextPage: uint64(p.snap.nextPage), State: appendRecordState(state[:0], &p.snap.commitState),
	}, p.changes.payload)
	if err != nil {
		return written, e.handleJournalError(err)
	}
	e.counts.commits.Add(1)
	e.counts.journaledBytes.Add(int64(written.Bytes))
	return written, nil
}

// publish makes the committed state the current snapshot.
func (p *PendingCommit) publish(written journal.AppendResult) {
	e, snap := p.env, p.snap
	snap.end, snap.hash = written.End, written.Hash
	if n := int64(len(p.changes.payload)); n > e.bufferAccount.recordBytesMax.Load() {
		e.bufferAccount.recordBytesMax.Store(n)
	}
	snap.journalOffset = e.chain.current.Load().journalOffset + int64(max(written.Bytes, len(p.changes.payload)))
	freed := p.changes.freeze()
	e.chain.publish(snap, p.garbage)
	e.pool.release(freed)
	p.changes.reset()
	e.wakeAfterCommit(snap)
}

// makePending turns the transaction's changes into the pending commit, on which the next
// transaction builds. There is at most one, so the previous commit must be done.
func (w *writer) makePending() *PendingCommit {
	w.retirePending()
	w.env.commitStatus.copyFrom(&w.env.writeTxStatus)
	w.pendingSnap = w.newSnapshot()
	w.pending = &PendingCommit{env: w.env, changes: w.changeSet, snap: w.pendingSnap, garbage: w.garbage}
	if w.changeSet == &w.sets[0] {
		w.changeSet = &w.sets[1]
	} else {
		w.changeSet = &w.sets[0]
	}
	return w.pending
}

// retirePending clears the pending commit if it is done. If the commit failed, retirePending also
// releases its buffers and drops the cached state derived from it; no transaction may then be open
// on top of it.
func (w *writer) retirePending() {
	p := w.pending
	if p == nil || !p.Done() {
		return
	}
	if p.err != nil {
		w.env.pool.release(p.changes.dirty)
		p.changes.reset()
		w.dropCaches()
	}
	w.pending, w.pendingSnap = nil, nil
}

// waitPending waits for the pending commit, if any. It ignores the commit's error, which the
// committer receives.
func (w *writer) waitPending() {
	_ = w.pending.Wait()
	w.retirePending()
}

func (e *Env) waitPending() {
	e.writerMu.Lock()
	defer e.writerMu.Unlock()
	e.writer.waitPending()
}
