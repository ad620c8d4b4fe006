package database

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/storage/compression"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage"
)

// batch holds the commands of concurrent callers that one committer commits together (group
// commit). It is unrelated to Batch, which is one such command.
type batch struct {
	db            *DB
	commands      []*pendingCommand
	sizeBytes     int // the total size of the commands' documents
	queuedAtStart int // the length of the write queue when the batch started
	// previousCommit is the previous batch's commit, if that was still being written when this
	// batch started, and nil otherwise. The commands see its changes, so their outcomes are valid
	// only if it becomes durable.
	previousCommit *storage.PendingCommit
	// isInLog is set once the log of a strict database has accepted the batch. The outcomes of its
	// ordered commands are then final, even if this replica fails to store them.
	isInLog bool

	touchedCollections []string         // the collections that the batch wrote to
	events             []changes.Change // the change events of the commands, collected only while there are subscribers
	recorder           *recorder        // nil if no recording of commands (recorder.go) was active when the batch started
	recordingSeq       uint64           // the batch's sequence number in the recording

	sessions []*compression.Session // the compression sessions of the committed transactions
}

// run runs the commands in one transaction, and returns the commit for the caller to wait on. If a
// command fails after changing something, the transaction is rolled back; that command keeps its
// error, and the other commands run again without it. If the disk is full, the deletes run again
// without the other commands (see failNonDeletes).
//
// After rollbackCountMax attempts, run commits each remaining command in its own transaction, and
// returns a nil commit.
func (b *batch) run() (*storage.PendingCommit, error) {
	if b.db.IsStrict() {
		return b.runStrict(*b.db.sequencer.Load())
	}
	for range rollbackCountMax {
		commit, rolledBack, err := b.runOnce()
		if err != nil && b.failNonDeletes(err) {
			continue
		}
		if err != nil || !rolledBack {
			return commit, err
		}
	}
	return nil, b.runOneByOne()
}

// runOnce runs the commands that have not failed yet, and the commands that arrive while the
// previous commit is being written. If a command fails after changing something, runOnce commits
// nothing and reports rolledBack.
func (b *batch) runOnce() (commit *storage.PendingCommit, rolledBack bool, err error) {
	b.events = b.events[:0]
	tx, err := b.begin()
	if err != nil {
		return nil, false, err
	}
	for i := 0; i < len(b.commands) || b.grow(tx); i++ {
		if mustRollBack := b.runCommand(tx, b.commands[i]); mustRollBack {
			tx.Rollback()
			return nil, true, nil
		}
	}
	if b.freesSpace() {
		tx.UseDeleteReserve()
	}
	commit, err = tx.CommitAsync()
	b.takeCompressionSession(tx)
	return commit, false, b.wrapError(err)
}

// begin starts a write transaction. If the commit that the batch started on has failed, the batch
// fails too: commands never run again on a different state.
func (b *batch) begin() (*storage.WriteTx, error) {
	tx, err := b.db.env.Write()
	if err != nil {
		return nil, fmt.Errorf("begin write: %w", err)
	}
	if b.previousCommit == nil {
		b.previousCommit = tx.Base()
	}
	// The transaction no longer starts on the original base, so that commit has finished. Check
	// that it succeeded.
	if b.previousCommit != tx.Base() {
		if err := b.previousCommit.Wait(); err != nil {
			tx.Rollback()
			return nil, b.wrapError(err)
		}
	}
	if err := b.db.checkProposedWrites(tx); err != nil {
		tx.Rollback()
		return nil, err
	}
	return tx, nil
}

// runCommand runs p in tx, unless p has already failed. It reports whether p failed in a way that
// requires a rollback.
func (b *batch) runCommand(tx *storage.WriteTx, p *pendingCommand) (mustRollBack bool) {
	if p.err != nil {
		return false
	}
	changesBefore := tx.ChangeCount()
	p.tx = tx.ID()
	eventCount := b.configureEventCollection()
	if p.err = b.db.runPending(tx, p); p.err == nil {
		return false
	}
	b.events = b.events[:eventCount]
	// A read beyond the limit of pinned pages would fail the commit, even if nothing has changed.
	_, isPinLimit := errors.AsType[*storage.PinLimitError](p.err)
	isTxUnusable := tx.ChangeCount() != changesBefore || isPanic(p.err) || isPinLimit
	return isTxUnusable && !mutation.Is(mutation.CommitRejected)
}

// grow adds more commands to the batch, and returns false when the batch is complete. It takes the
// commands that were queued when the batch started. While the previous commit is being written, it
// also takes new arrivals, because this batch would have to wait for that commit anyway.
func (b *batch) grow(tx *storage.WriteTx) bool {
	q, base := b.db.queue, tx.Base()
	for b.hasCapacity() {
		baseDone := base.Done()
		if baseDone && (len(b.commands) >= b.queuedAtStart || b.isLargeEnough()) {
			return false
		}
		if q.takeMore(b, !baseDone) {
			return true
		}
		if baseDone {
			return false
		}
		tx.PreEncode()
		if !base.Done() {
			<-q.wakeup
		}
	}
	return false
}

// isLargeEnough reports whether the batch should be written without waiting for more commands. That
// is the case if it is large in bytes, or if it contains many commands and at least as many as
// remain queued. The remaining commands form the next batch while this one is written.
func (b *batch) isLargeEnough() bool {
	n := len(b.commands)
	return b.sizeBytes >= largeBatchBytes || n >= largeBatchCount && n >= b.db.queue.count()
}

func (b *batch) hasCapacity() bool {
	return len(b.commands) < batchCountMax && b.sizeBytes < min(b.db.queue.bytesMax, mergeBytesMax)
}

// runOneByOne runs each command that has not failed yet in its own transaction.
func (b *batch) runOneByOne() error {
	b.events = b.events[:0]
	for _, p := range b.commands {
		tx, err := b.begin()
		if err != nil {
			return err
		}
		eventCount := len(b.events)
		if mustRollBack := b.runCommand(tx, p); mustRollBack {
			tx.Rollback()
			continue
		}
		if p.traits.Has(FreesSpace) {
			tx.UseDeleteReserve()
		}
		if err := tx.Commit(); err != nil && p.err == nil {
			p.err = fmt.Errorf("commit a command: %w", err)
			b.events = b.events[:eventCount]
		}
		b.takeCompressionSession(tx)
	}
	return nil
}

// setOutcomes sets the final error of every command, given that the transaction ended with err. If
// the transaction or its base failed, that error replaces the commands' own, because they were
// rejected on the basis of a state that never became durable. Only a panic is kept.
func (b *batch) setOutcomes(err error) {
	if baseErr := b.previousCommit.Wait(); baseErr != nil {
		err = b.wrapError(baseErr)
	}
	b.db.lastCommitFailed.Store(err != nil)
	for _, p := range b.commands {
		isDecidedByLog := isUnknownOutcome(p.err) || b.isInLog && isOrdered(p)
		if err != nil && !isPanic(p.err) && !isDecidedByLog {
			p.err = err
		}
	}
}

// addToRecording adds the commands to the recording. It must run before the callers are woken,
// because they may then reuse the commands' memory.
func (b *batch) addToRecording() {
	if b.recorder == nil {
		return
	}
	var entries []byte
	at := b.db.options.Now()
	for _, p := range b.commands {
		if p.isRecorded() {
			entries = appendRecorded(entries, p, at)
		}
	}
	b.recorder.leave(b.recordingSeq, entries)
}

// isRecorded reports whether a recording includes p, which has run. It omits housekeeping, commands
// that will be resubmitted (see Begin), and retries that have only returned the stored receipt.
func (p *pendingCommand) isRecorded() bool {
	if b, ok := p.cmd.(*Batch); ok {
		isReplayed := b.Idempotency != nil && b.Idempotency.Replayed
		if b.outOfOrder || isReplayed {
			return false
		}
	}
	return !p.traits.Has(Housekeeping) && !errors.Is(p.err, errResubmit)
}

// takeCompressionSession adds the compression session of tx, if it has one, to b.sessions, where it
// stays until the commit is durable or has failed. A session compresses the documents of one
// transaction, and collects samples of them for training dictionaries.
func (b *batch) takeCompressionSession(tx *storage.WriteTx) {
	if s := b.db.store.TakeCompressionSession(tx); s != nil {
		b.sessions = append(b.sessions, s)
	}
}

// endCompressionSessions passes the samples of the committed documents to dictionary training. It
// may be called after a failure too, because a session detects by itself whether its commit has
// failed.
func (b *batch) endCompressionSessions() {
	for _, s := range b.sessions {
		s.Committed()
		s.Recycle()
	}
}

// wakeCallers wakes the goroutines that wait for the batch's commands.
func (b *batch) wakeCallers() {
	for _, p := range b.commands {
		p.wake <- signalDone
	}
}

func (b *batch) wrapError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("commit %d commands: %w", len(b.commands), err)
}

// takeBatch starts a batch with the first few queued commands; grow adds more. If commands are
// being recorded, it also gives the batch its place in the recording. The caller passes the batch
// to returnBatch when it is done.
func (db *DB) takeBatch() *batch {
	b, ok := db.batchPool.Get().(*batch)
	if !ok {
		b = &batch{db: db}
	}
	b.queuedAtStart = db.queue.count()
	db.queue.takeMore(b, false)
	if r := db.recorder.Load(); r != nil {
		if seq, ok := r.enter(); ok {
			b.recorder, b.recordingSeq = r, seq
		}
	}
	return b
}

// returnBatch resets b and puts it into the pool for reuse.
func (db *DB) returnBatch(b *batch) {
	clear(b.commands)
	clear(b.events)
	clear(b.sessions)
	*b = batch{db: db, commands: b.commands[:0], events: b.events[:0], touchedCollections: b.touchedCollections[:0], sessions: b.sessions[:0]}
	if cap(b.events) > reusedEventsMax {
		b.events = nil
	}
	db.batchPool.Put(b)
}

// configureEventCollection turns the collection of change events on or off for the next command,
// depending on whether there are subscribers. It returns the number of events so far. It runs
// before each command, because a subscriber whose watch was confirmed before a command arrived must
// see that command, even if the batch had already started.
func (b *batch) configureEventCollection() int {
	if b.db.changes.HasSubscribers() {
		b.db.store.RecordChangesTo(&b.events)
	} else {
		b.db.store.RecordChangesTo(nil)
	}
	return len(b.events)
}
