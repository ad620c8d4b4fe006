package database

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/database/writeset"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// runStrict is batch.run for a strict database. The transaction first applies the log's entries
// that the replica lacks, then runs the local commands (see Local), and then the others, which
// are called ordered. It commits only after the log has accepted their effects, so readers never
// see a write that could be undone. If the log rejects them, everything runs again.
//
// The committer keeps its role while it waits for the log. The next batch therefore grows, and the
// journal write of this batch overlaps with the next one's wait.
func (b *batch) runStrict(s Sequencer) (*storage.PendingCommit, error) {
	ctx, cancel := s.NewContext()
	defer cancel()
	var rejectedAfter time.Duration
	for {
		a := strictAttempt{batch: b, sequencer: s}
		b.takeQueued()
		if slices.ContainsFunc(b.commands, isOrdered) {
			a.refusal = s.AwaitTurn(ctx, rejectedAfter)
			b.takeQueued()
		}
		a.unique = newUniqueChecker(b.db)
		start := b.db.options.Now()
		commit, err := a.run(ctx)
		if !errors.Is(err, ErrRejected) {
			return commit, err
		}
		rejectedAfter = max(b.db.options.Now().Sub(start), time.Nanosecond)
		for _, p := range b.commands {
			p.err = nil // The error was found on an outdated state.
		}
		if !s.IsStrict() {
			return b.run()
		}
	}
}

func isOrdered(p *pendingCommand) bool { return !p.traits.Has(Local) }

// takeQueued adds the commands that are queued now, as far as they fit.
func (b *batch) takeQueued() {
	for b.hasCapacity() && b.db.queue.takeMore(b, false) {
	}
}

// A strictAttempt runs a batch on one state of the log.
type strictAttempt struct {
	*batch
	sequencer Sequencer
	entries   []Command // apply the part of the log that the replica lacks
	isLoaded  bool      // entries has been read
	// refusal, if not nil, is the error of all ordered commands. The local ones run without them.
	refusal   error
	rollbacks int
	unique    uniqueChecker

	transactions transactionSet // of the current run
}

// errRollBack makes strictAttempt.run start over without the commands that have failed.
var errRollBack = errors.New("the transaction must be rolled back")

func (a *strictAttempt) run(ctx context.Context) (*storage.PendingCommit, error) {
	for {
		a.events = a.events[:0]
		tx, err := a.begin()
		if err != nil {
			return nil, err
		}
		if err := a.runIn(ctx, tx); err != nil {
			tx.Rollback()
			if errors.Is(err, errRollBack) {
				continue
			}
			return nil, err
		}
		if !slices.ContainsFunc(a.commands, func(p *pendingCommand) bool { return !p.traits.Has(FreesSpace) }) {
			tx.UseDeleteReserve()
		}
		commit, err := tx.CommitAsync()
		a.takeCompressionSession(tx)
		return commit, a.wrapError(err)
	}
}

func (a *strictAttempt) runIn(ctx context.Context, tx *storage.WriteTx) error {
	hasOrdered := slices.ContainsFunc(a.commands, isOrdered)
	if hasOrdered {
		if err := a.catchUp(tx); err != nil {
			a.entries = nil
			return a.refuse(err)
		}
	}
	for _, p := range a.commands {
		if isOrdered(p) {
			if a.refusal != nil && !errors.Is(p.err, errResubmit) && !isUnknownOutcome(p.err) {
				p.err = a.refusal
			}
		} else if a.runCommand(tx, p) {
			return errRollBack
		}
	}
	if !hasOrdered || a.refusal != nil {
		return nil
	}
	set, err := a.runOrdered(tx)
	if err != nil {
		return err
	}
	return a.append(ctx, tx, set)
}

// refuse fails the ordered commands with err.
func (a *strictAttempt) refuse(err error) error {
	a.refusal = err
	return errRollBack
}

// catchUp applies the entries of the log that the replica lacks. Each rerun applies the same ones,
// so that the errors of earlier runs stay valid.
func (a *strictAttempt) catchUp(tx *storage.WriteTx) error {
	if !a.isLoaded && a.refusal == nil {
		a.isLoaded = true
		position, err := a.db.store.LastClusterTx(tx, a.sequencer.LogID())
		if err != nil {
			return err
		}
		var more bool
		if a.entries, more, err = a.sequencer.Entries(position); err != nil {
			return err
		}
		// After a failed commit, as on a full disk, the replica must show that it can store the log
		// before it adds to it.
		if more || a.db.lastCommitFailed.Load() && len(a.entries) > 0 {
			a.refusal = errResubmit
		}
	}
	a.configureEventCollection()
	apply := &ApplyEntries{Entries: a.entries}
	if err := a.db.runCommand(tx, apply); err != nil {
		return err
	}
	if !apply.IsComplete() && a.refusal == nil {
		a.refusal = errResubmit
	}
	return nil
}

// runOrdered runs the ordered commands, and returns their effects.
func (a *strictAttempt) runOrdered(tx *storage.WriteTx) (_ *WriteSet, err error) {
	store, set := a.db.store, new(WriteSet)
	if set.After, err = store.LastClusterTx(tx, a.sequencer.LogID()); err != nil {
		return nil, err
	}
	if set.Known, err = store.KnownVector(tx); err != nil {
		return nil, err
	}
	etag, err := store.LastEtag(tx)
	if err != nil {
		return nil, err
	}
	set.UniqueEtag = a.unique.Etag
	if err := a.unique.begin(tx); err != nil {
		return nil, a.refuse(err)
	}
	a.transactions = transactionSet{}
	changes := writeset.Builder{Store: store}
	changes.Grow(min(a.sizeBytes+len(a.commands)*commandOverheadBytes, mergeBytesMax))
	store.RecordRemovedAttachmentsTo(&changes.Removed)
	defer store.RecordRemovedAttachmentsTo(nil)
	store.RecordCreatedBlobsTo(&changes.Created)
	defer store.RecordCreatedBlobsTo(nil)
	if s, ok := a.sequencer.(ReferencingSequencer); ok && s.AllowsReferences() {
		changes.HoldKey = a.db.held.use
	}
	for i, p := range a.commands {
		if p.err != nil || !isOrdered(p) {
			continue
		}
		if a.runOrderedCommand(tx, p) || a.unique.check(tx, p, etag) {
			return nil, a.rollBackAt(i)
		}
		isFirst := changes.IsEmpty()
		changes.BytesMax = writeSetBytesMax
		if _, isTransaction := p.cmd.(*OrderedTransaction); isTransaction && isFirst {
			changes.BytesMax = transactionBytesMax
		}
		if err := changes.Add(tx, etag); err != nil {
			p.err = err
			if ExceedsStrictLimit(err) && !isFirst {
				p.err = errResubmit // It may fit into a batch of its own.
			}
			return nil, a.rollBackAt(i)
		}
		if etag, err = store.LastEtag(tx); err != nil {
			return nil, err
		}
	}
	set.Transactions = a.transactions.list
	if set.Changes, err = changes.Finish(tx); set.Changes != nil {
		tag, id := store.LastWriter()
		set.Written = changevector.Vector{{Tag: tag, Etag: etag, DatabaseID: id}}
	}
	return set, err
}

// runOrderedCommand is runCommand for an ordered command. It marks only this run as ordered, because
// the command may run again after a switch to the default mode.
func (a *strictAttempt) runOrderedCommand(tx *storage.WriteTx, p *pendingCommand) (mustRollBack bool) {
	if t, ok := p.cmd.(*OrderedTransaction); ok {
		return a.runTransaction(tx, p, t)
	}
	if b, ok := p.cmd.(*Batch); ok && b.Idempotency != nil {
		b.Idempotency.isOrdered = true
		defer func() { b.Idempotency.isOrdered = false }()
	}
	return a.runCommand(tx, p)
}

// runTransaction is runOrderedCommand for t, the command of p.
func (a *strictAttempt) runTransaction(tx *storage.WriteTx, p *pendingCommand, t *OrderedTransaction) (mustRollBack bool) {
	if a.transactions.overlaps(t) {
		p.err = errResubmit
		return false
	}
	t.isOrdered = true
	mustRollBack = a.runCommand(tx, p)
	t.isOrdered = false
	if p.err == nil {
		a.transactions.add(t)
	}
	return mustRollBack
}

// rollBackAt handles the failure of the command at position i after it has changed something. To
// bound the reruns, the commands behind it move to a later batch after rollbackCountMax failures.
func (a *strictAttempt) rollBackAt(i int) error {
	if a.rollbacks++; a.rollbacks >= rollbackCountMax {
		for _, p := range a.commands[i+1:] {
			if p.err == nil && isOrdered(p) {
				p.err = errResubmit
			}
		}
	}
	return errRollBack
}

// append waits until the log has accepted set, and records the new position in tx.
func (a *strictAttempt) append(ctx context.Context, tx *storage.WriteTx, set *WriteSet) error {
	previous := a.db.proposedEtag.Load()
	if set.Written != nil {
		a.db.proposedEtag.Store(set.Written[0].Etag)
	}
	position, err := a.sequencer.Append(ctx, set)
	if isUnknownOutcome(err) {
		// No later error may replace this one, because it would claim that nothing was written.
		for _, p := range a.commands {
			if p.err == nil && isOrdered(p) {
				p.err = err
			}
		}
	} else if err != nil {
		a.db.proposedEtag.Store(previous)
	}
	switch {
	case errors.Is(err, ErrRejected) && mutation.Is(mutation.AcknowledgeRejectedWriteSet):
		return nil
	case errors.Is(err, ErrRejected):
		return err
	case err != nil:
		return a.refuse(err)
	}
	a.isInLog = true
	tx.LiftLimits() // The batch can no longer be refused.
	for _, t := range set.Transactions {
		t.Out.Position = position
	}
	if set.Changes == nil {
		return nil
	}
	return a.db.store.SetLastClusterTx(tx, docstore.ClusterTx{ID: a.sequencer.LogID(), Index: position})
}
