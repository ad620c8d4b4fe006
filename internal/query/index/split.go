package index

import (
	"context"
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
)

// A batch of one item that does not fit into a transaction is split into steps; see ADR 0170. Each
// step leaves a valid index, in which the item is partly updated. The progress passes the item only
// after the last step. After a crash or an error, the item is therefore mapped again, and its entries
// replace whatever the steps have left.

// A transition is a change that can be committed in steps.
type transition interface {
	// Done reports whether all steps are committed.
	Done() bool
	// write writes the next step, of about size terms, rows or references, through the batch's
	// empty sink. Until Advance is called, it can be repeated in another transaction.
	write(ctx context.Context, tx *storage.WriteTx, b *batch, size int) error
	// Advance records that the step is committed.
	Advance()
}

// commitSteps commits the buffered entries and references, which leaves little for batch.commit.
func (b *batch) commitSteps(ctx context.Context) error {
	x := b.x
	entries := x.sink.split()
	if err := b.beginSteps(ctx); err != nil {
		return err
	}
	// The old references must outlast the old entries, because they may be why the item is mapped.
	for _, t := range []transition{entries, &linkTransition{items: b.references}} {
		if err := b.runTransition(ctx, t); err != nil {
			return err
		}
	}
	b.references = nil
	return x.releaseStep()
}

// beginSteps stores what the index needs to find the partly indexed item again, whatever happens to
// that item later.
func (b *batch) beginSteps(ctx context.Context) error {
	x := b.x
	p := *x.progress
	p.maps.attempts = max(p.maps.attempts, 1) // The index is no longer empty; see startBulkBuildIfDue.
	p.cursors = slices.Clone(p.cursors)
	for _, c := range b.nextProgress.cursors[len(p.cursors):] {
		if !c.referenced {
			c.documentEtag = 0
		}
		p.cursors = append(p.cursors, c)
	}
	outdated := make([]itemChange, len(b.extensions.changes))
	for i, c := range b.extensions.changes {
		outdated[i] = itemChange{key: c.key, value: []byte{}} // This equals the value of no counter.
	}
	err := x.env.Update(func(tx *storage.WriteTx) error {
		return errors.Join(x.sink.flush(ctx, tx, b), putProgress(tx, &p), putItemChanges(tx, outdated),
			markCompoundsCurrent(tx, &p))
	})
	if err == nil {
		x.updateStatus(func(*indexStatus) { x.progress = &p })
	}
	return err
}

// runTransition commits the steps of t. The pages that a step changes cannot be predicted, so the
// steps grow until one fails.
func (b *batch) runTransition(ctx context.Context, t transition) error {
	size := max(b.stepSizeMin(), int(b.x.env.TxBytesMax()/stepBytesPerTerm))
	for stepsUntilGrowth := 0; !t.Done(); stepsUntilGrowth-- {
		if err := errors.Join(ctx.Err(), b.x.releaseStep()); err != nil {
			return err
		}
		switch err := b.commitStep(ctx, t, size); {
		case err == nil && stepsUntilGrowth <= 0:
			size = min(2*size, stepSizeMax)
		case err == nil:
		case isTooLarge(err) && size > b.stepSizeMin():
			size /= 2
			stepsUntilGrowth = stepsAfterFailure
		default:
			return err
		}
	}
	return nil
}

// stepSizeMin bounds the number of steps, because each of them copies all entries of the item.
func (b *batch) stepSizeMin() int {
	return int(max(1, b.x.meter.Bytes(pacing.Entries)/stepCopyBytesPerTerm))
}

func (b *batch) commitStep(ctx context.Context, t transition, size int) error {
	x := b.x
	groups, stats, failures := b.nextProgress.groups, b.stats, slices.Clone(b.failures)
	err := x.env.Update(func(tx *storage.WriteTx) error {
		if size <= b.stepSizeMin() { // Only the meter limits what cannot be split, such as the result of one group.
			tx.LiftLimits()
		}
		x.lastChange.Store(uint64(tx.SnapshotNo())) // see batch.commit
		return t.write(ctx, tx, b, size)
	})
	if err != nil {
		b.nextProgress.groups, b.stats, b.failures = groups, stats, failures
		return err
	}
	x.tuner.PublishColumns()
	t.Advance()
	x.countStep()
	return nil
}

// releaseStep frees the memory of the previous step.
func (x *Index) releaseStep() error {
	x.meter.Reset(pacing.Changes, pacing.Copies, pacing.Pages)
	return x.releaseBuffers()
}

func isTooLarge(err error) bool { return err != nil && fault.Of(err) == fault.TooLarge }

// A batchPlan holds what a batch has learned from the failed attempts before it.
type batchPlan struct {
	itemsMax int  // 0 means that only Index.batchLimit applies
	isSplit  bool // the batch commits in steps
	// lacksHeadroom means that the index has waited for memory in vain, although no other work held any.
	lacksHeadroom bool
	// The document with rejectedID gets the indexing error rejection, instead of being mapped.
	rejectedID    string
	rejection     error
	rejectedLoads []reference // the first documents that its maps have loaded
}

// planRetry prepares another attempt at b if err means that it was too large, or lacked memory, and
// reports whether it did. The attempts narrow down to one item, split it, and finally reject it.
func (x *Index) planRetry(b *batch, err error) bool {
	plan := &x.plan
	if plan.lacksHeadroom && memory.IsBusy(x.meter.Err()) && memory.IsBusy(err) && x.workMemory.IsAlone() {
		// Another wait would hold up all later documents, perhaps forever.
		err = fault.Errorf(fault.TooLarge, "it needs at least %d MiB of memory, which the node does not have beside its open databases and connections: "+
			"index less of it, or give the node more memory (Memory.LimitInMb)", (x.meter.NeededBytes()-1)>>20+1)
	}
	switch {
	case memory.IsBusy(err) && x.meter.Err() == nil: // Scripts have accounts of their own.
		return false
	case memory.IsBusy(err) && b.itemCount > 1:
		plan.itemsMax = b.itemCount / 2
		x.wantedBytes = x.meter.NeededBytes()
	case memory.IsBusy(err):
		x.wantedBytes = 2 * x.meter.NeededBytes()
	case !isTooLarge(err):
		return false
	case !b.isMapped && b.itemCount > 0: // The item after these has failed.
		plan.itemsMax = b.itemCount
	case x.batchLimit.Shrink(b.itemCount, err):
	case b.isMapped && !plan.isSplit:
		plan.itemsMax, plan.isSplit = 1, true
	case b.isMapped && x.dropCompoundsAfter(err):
	case b.documentID != "" && b.documentID != plan.rejectedID:
		*plan = batchPlan{itemsMax: 1, rejectedID: b.documentID, rejection: err}
		plan.rejectedLoads = slices.Clone(b.loaded[:min(len(b.loaded), rejectedLoadsMax)])
	default:
		return false
	}
	return true
}
