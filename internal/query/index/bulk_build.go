package index

import (
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/query/index/runs"
	"github.com/rookerydb/rookery/internal/storage"
)

// An empty map index on many documents is built in bulk (see ADR 0151). Its batches write their
// terms to sorted runs, until they have covered the documents that existed at the start. The
// following batches index nothing, and instead merge the runs into the tree of terms.
//
// progress.isBulkBuild is set for exactly as long as the runs exist. Meanwhile, snapshots are empty
// and stale, and every batch counts as full and as having indexed nothing. Waiters and replacements
// therefore wait for the first ordinary batch.

// bulkBuild holds the state of a bulk build that need not survive a restart.
type bulkBuild struct {
	targetEtag int64 // the merge starts once the changes up to this etag are in runs; 0 if not chosen
	isCaughtUp bool  // the batches have reached targetEtag
	stepLimit  pacing.ItemLimit
}

// indexOrMerge indexes changes, or performs a step of the merge of a bulk build.
func (b *batch) indexOrMerge(ctx context.Context) error {
	x := b.x
	if err := x.startBulkBuildIfDue(); err != nil {
		return fmt.Errorf("start a bulk build: %w", err)
	}
	if !x.progress.isBulkBuild {
		return b.indexChanges(ctx)
	}
	defer func() {
		b.full, b.indexedEtag = true, 0
		if b.stats.EndReason == EndDone { // The index has not caught up.
			b.stats.EndReason = EndMemoryLimit
		}
	}()
	var isMerging bool
	err := x.env.View(func(tx *storage.ReadTx) (err error) {
		isMerging, err = runs.IsMerging(tx)
		return err
	})
	if err != nil {
		return err
	}
	if isMerging || x.bulk.isCaughtUp {
		return b.mergeRuns()
	}
	if err := b.indexChanges(ctx); err != nil {
		return err
	}
	if x.bulk.targetEtag == 0 {
		x.bulk.targetEtag = b.snapshotEtag
	}
	x.bulk.isCaughtUp = b.indexedEtag >= x.bulk.targetEtag
	return nil
}

// startBulkBuildIfDue starts a bulk build if the index has never mapped a document, and its
// collections are large enough.
func (x *Index) startBulkBuildIfDue() error {
	if x.progress.maps.attempts > 0 || x.progress.isBulkBuild {
		return nil
	}
	if x.program.kind != entry.Documents || x.program.newGroupWriter != nil {
		return nil
	}
	count, err := x.countSourceDocuments()
	if err != nil || count < x.set.opts.BulkBuildDocumentsMin {
		return err
	}
	next := *x.progress
	next.isBulkBuild = true
	err = x.env.Update(func(tx *storage.WriteTx) error {
		if err := runs.Create(tx); err != nil {
			return err
		}
		return putProgress(tx, &next)
	})
	if err == nil {
		x.bulk = bulkBuild{}
		x.updateStatus(func(*indexStatus) { x.progress = &next })
	}
	return err
}

// countSourceDocuments returns the number of documents that the maps run on.
func (x *Index) countSourceDocuments() (total int64, err error) {
	err = x.set.opts.Documents.View(func(tx *storage.ReadTx) error {
		for _, source := range x.program.sources {
			if source.Collection == "" {
				collections, err := x.set.store.Collections(tx)
				for _, c := range collections {
					total += c.Documents
				}
				return err
			}
			count, _, err := x.set.store.CollectionState(tx, source.Collection)
			if err != nil {
				return err
			}
			total += count
		}
		return nil
	})
	return total, err
}

// mergeRuns commits one step of the merge. It does nothing if it has to wait for a slot of the
// memory budget, or to retry with a smaller step.
func (b *batch) mergeRuns() error {
	x := b.x
	b.nextProgress, b.storedExchangeIndex = *x.progress, x.storedExchangeIndex
	b.stats.EndReason = EndMemoryLimit
	if x.spec.Load().priority() != PriorityHigh && !x.account.RequireSlot() {
		return nil
	}
	limits := runs.Limits{
		FanIn: min(mergeFanInMax, mergeMemoryFactor*x.set.opts.BatchBytesMax/runs.SegmentBytes),
		Bytes: min(x.bulk.stepLimit.Max(), x.set.opts.BatchBytesMax),
	}
	next := *x.progress
	err := x.env.Update(func(tx *storage.WriteTx) error {
		if err := x.meter.Cover(pacing.Pages, mergeMemoryFactor*int64(limits.Bytes)); err != nil {
			return err
		}
		done, err := inverted.MergeRuns(tx, limits)
		if err != nil {
			return err
		}
		if done {
			x.lastChange.Store(uint64(tx.SnapshotNo())) // see batch.commit
		}
		b.timer.lap(StepWrite)
		next.isBulkBuild, next.indexedAt = !done, b.timer.last.UTC()
		return putProgress(tx, &next)
	})
	b.timer.lap(StepCommit)
	if x.bulk.stepLimit.Shrink(limits.Bytes, err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("merge sorted runs: %w", err)
	}
	b.nextProgress, b.committed, b.changed = next, true, !next.isBulkBuild
	return nil
}

// checkBulkBuild verifies that the runs exist exactly if the progress says so.
func checkBulkBuild(tx storage.Tx) error {
	p, err := getProgress(tx)
	if err == nil && p.isBulkBuild != runs.Exists(tx) {
		return &CorruptError{What: "progress", Reason: "it disagrees with the sorted runs"}
	}
	return err
}
