package database

import (
	"context"
	"errors"
	"runtime/debug"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/bundle"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage"
)

// Command is one atomic write.
//
// Run does the work in tx and stores its result in the command. It may be called again if the
// transaction is rolled back because of another command, so it must set its whole result each time.
// The result must not point into pages. Run neither commits nor rolls back.
type Command interface {
	Run(tx *storage.WriteTx, store *bundle.Store) error
	// SizeBytes returns the approximate size of the documents that the command carries. It is used
	// to limit the size of a batch.
	SizeBytes() int
	// Traits returns the properties of the command. They must not depend on its result.
	Traits() Traits
}

// Do runs cmd, and returns once the command is durable or has been rejected.
//
// Commands of concurrent callers share one transaction and one journal write. If ctx ends before
// the command is taken into a batch, the command is withdrawn and Do returns the error of ctx.
// After that point, Do waits for the outcome. The error is the command's own error, an error of
// kind fault.Unavailable, a *ClosedError, or an error of the storage commit.
//
// If ctx comes from WithWriteConcern or RunBulkLoad, the command is tracked for the write concern.
func (db *DB) Do(ctx context.Context, cmd Command) error {
	err := db.do(ctx, cmd)
	db.orderRetries(ctx, cmd, err)
	return err
}

func (db *DB) do(ctx context.Context, cmd Command) error {
	if db.IsStrict() {
		if err := db.prepareStrict(ctx, cmd); err != nil {
			return err
		}
	} else if err := db.throttle(ctx); err != nil {
		return err
	}
	if len(db.store.Config().Schemas) > 0 {
		if err := prevalidate(ctx, db.store, cmd); memory.IsBusy(err) {
			return err
		}
	}
	if p, ok := asPlanner(cmd); ok {
		return db.doPlanned(ctx, cmd, p)
	}
	if put, ok := cmd.(*Put); ok {
		put.precompress(db.Store())
		defer put.releaseCompressed()
	}
	return db.commit(ctx, cmd)
}

// prevalidate checks the documents of cmd against their schemas in the caller's goroutine, so that
// other writes do not wait for that. It stops at an error that the writer cannot get past. Reporting a
// verdict is left to the writer, where a retry may find its receipt or an earlier command may fail first.
func prevalidate(ctx context.Context, store *bundle.Store, cmd Command) (err error) {
	switch cmd := cmd.(type) {
	case *Put:
		if cmd.In.Source.ChecksSchema() {
			cmd.In.Verdict, err = store.Validate(ctx, cmd.In.ID, cmd.In.Data)
		}
	case *Restore:
		put := &cmd.In.Put
		put.Verdict, err = store.Validate(ctx, put.ID, put.Data)
		if put.Verdict != nil {
			return nil // The writer skips even an invalid document if it is already stored.
		}
	case *OrderedTransaction:
		return prevalidate(ctx, store, &Batch{Commands: cmd.Writes})
	case *Batch:
		for i := 0; i < len(cmd.Commands) && err == nil; i++ {
			err = prevalidate(ctx, store, cmd.Commands[i])
		}
	}
	return err
}

// submit makes one attempt to commit cmd, which DB.commit may repeat. It queues cmd and waits
// for its outcome. If cmd is first in the queue, the calling goroutine becomes the committer, and
// commits the batch.
func (db *DB) submit(ctx context.Context, cmd Command) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	traits := cmd.Traits()
	if err := db.checkWriteGuard(traits); err != nil {
		return err
	}
	tracker := db.trackerFromContext(ctx)
	p, ok := db.pendingPool.Get().(*pendingCommand)
	if !ok {
		p = &pendingCommand{wake: make(chan signal, 1)}
	}
	p.cmd, p.err, p.tx = cmd, nil, 0
	p.traits = traits
	p.memory.ctx = ctx //nolint:fatcontext // It is stored, not wrapped.
	p.tracked = tracker != nil
	db.startSpans(ctx, p)
	isCommitter, err := db.queue.add(p)
	if err == nil && !isCommitter {
		isCommitter, err = db.queue.wait(ctx, p)
	}
	if isCommitter {
		db.commitBatch()
		// commitBatch signals every command of its batch, including the committer's own. Consume
		// that signal, so that p can be reused.
		<-p.wake
	}
	if err == nil {
		err = p.err
	}
	if err == nil && tracker != nil {
		tracker.add(db.describeWrites(p))
	}
	db.endSpans(p, err)
	p.cmd = nil
	p.memory.release()
	db.pendingPool.Put(p)
	db.recordRefusal(err)
	return err
}

// commitBatch is one turn of the committer. It takes the waiting commands, runs them, and passes
// the role on. It then waits for the journal write, publishes the changes, and wakes the callers.
// The next committer runs its batch on top of this one while this one is being written.
//
// Two things must happen before handOver, while no other batch can run: queuing the change events,
// which keeps them in commit order, and reading from the store which collections the batch touched
// and whether it left attachment contents for the cleaner.
func (db *DB) commitBatch() {
	start, throttlesBefore := db.batchLog.now(), db.env.ThrottleCount()
	db.ExpireSnapshots()
	batch := db.takeBatch()
	commit, err := batch.run()
	var seq uint64
	if err == nil {
		seq = db.outbox.put(commit, batch.events)
		batch.startJournalSpans()
	}
	if mutation.Is(mutation.NotifyBeforeDurable) {
		db.changes.Publish(batch.events)
		seq = 0
	}
	mayHaveGarbage := db.store.TakeGarbageFlag()
	batch.touchedCollections = db.store.TakeTouchedCollections(batch.touchedCollections[:0])
	db.queue.handOver()
	if err == nil {
		err = commit.Wait()
	}
	if mayHaveGarbage {
		db.cleaner.wake()
	}
	if err == nil {
		db.indexes.Notify(batch.touchedCollections)
		db.collectionSignals.wake(batch.touchedCollections)
	}
	db.commitSignal.wake()
	batch.setOutcomes(err)
	batch.addToRecording()
	db.queue.finishWrite()
	db.recordStall(db.batchLog.add(start, batch.commands), db.env.ThrottleCount() != throttlesBefore)
	db.outbox.publish(&db.changes, seq)
	batch.wakeCallers()
	batch.endCompressionSessions()
	db.returnBatch(batch)
	db.env.ReleaseBuffersIfScarce()
}

// runPending runs the command of p. If p is traced, or tracked for the write concern, runPending
// also records the last etag before and after the command.
func (db *DB) runPending(tx *storage.WriteTx, p *pendingCommand) (err error) {
	if !p.tracked && p.spans == nil {
		return db.runWithMemory(tx, p)
	}
	for _, s := range p.spans {
		s.phase.End(nil) // the command has left the queue
	}
	if p.etagBefore, err = db.store.LastEtag(tx); err != nil {
		return err
	}
	if err := db.runWithMemory(tx, p); err != nil {
		return err
	}
	p.etagAfter, err = db.store.LastEtag(tx)
	return err
}

// runCommand runs one command. A panic becomes the command's error, because the committer also
// works for other callers, which must not wait forever because of one bug.
func (db *DB) runCommand(tx *storage.WriteTx, cmd Command) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = &PanicError{Value: v, Stack: debug.Stack()}
		}
	}()
	if cmd.Traits().Has(Committed) {
		tx.LiftLimits()
		defer tx.RestoreLimits()
	}
	db.store.BeginCommand()
	defer db.store.EndCommand()
	return cmd.Run(tx, db.store)
}

// isPanic reports whether err comes from a panic. The transaction is never trusted after a command
// has panicked in it.
func isPanic(err error) bool {
	var p *PanicError
	return errors.As(err, &p)
}
