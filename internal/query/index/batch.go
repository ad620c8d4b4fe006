package index

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
)

// batch indexes changes from one snapshot of the documents, as many as its limits allow, and
// commits the resulting entries together with its progress.
//
// A batch processes all tombstones before it maps any document. Otherwise a document that moved
// from one collection to another could be indexed first and then removed by the tombstone in its
// old collection.
type batch struct {
	x     *Index
	timer stepTimer
	stats BatchStats
	spans trace.Batch

	nextProgress progress // replaces x.progress once the batch has committed
	snapshotEtag int64    // etag of the last write in the snapshot
	indexedEtag  int64    // all changes up to this etag are indexed; 0 if unknown
	changed      bool     // there is something to commit
	committed    bool
	isDeferred   bool        // the commit did not wait for the disk; see durability.go
	full         bool        // the batch hit a limit, so more work remains
	itemCount    int         // number of items processed so far
	isMapped     bool        // only the commit remains
	documentID   string      // of the item that was mapped last
	loaded       []reference // what its maps have loaded
	linkBytes    int         // the memory of references
	body         docstore.BodyBuffer
	entries      []entry.Entry
	failures     []Failure
	references   []itemReferences // references of the mapped items, if maps load other documents
	// progress in remapping the items that depend on each changed document, compare-exchange value
	// or series; see setRemap
	remap      map[string]string
	indexTx    *storage.ReadTx // the state of the index before this batch
	extensions extensionState  // see extension_items.go
	pipeline   pipelinedWriter // see pipeline.go

	onMapped func(document string, entries []entry.Entry) // if set, receives the output of the maps

	// the Raft index of the last indexed compare-exchange change, which the batch commits to
	// metaTree; see compare_exchange.go
	storedExchangeIndex uint64
	// indexedExchangeIndex is a Raft index up to which all compare-exchange changes are indexed or
	// irrelevant. Unlike storedExchangeIndex, it is not stored, and it also advances if no value
	// has changed.
	indexedExchangeIndex uint64
}

func (x *Index) newBatch() *batch {
	now := x.set.opts.Now()
	return &batch{x: x, timer: stepTimer{now: x.set.opts.Now, last: now}, stats: BatchStats{Started: now, Batches: 1}}
}

// run indexes and commits changes, and then writes pending output documents. It reports whether
// more output documents remain.
func (b *batch) run(ctx context.Context) (more bool, err error) {
	b.spans = b.x.set.opts.TracedCommits.NewBatch("index", trace.Internal)
	err = b.indexOrMerge(ctx)
	b.x.pacer.EndBatch() // Queries need not wait for output documents.
	b.spans.SetString("rookery.index", b.x.Name())
	b.spans.End(err)
	if err != nil {
		return false, err
	}
	b.x.publishBatch(b)
	more, err = b.x.writePendingOutput(ctx)
	b.timer.lap(StepWriteOutput)
	return more, err
}

// indexChanges maps the changes and commits the resulting entries.
func (b *batch) indexChanges(ctx context.Context) error {
	defer b.pipeline.rollback()
	err := b.withSnapshots(func(tx *storage.ReadTx) error { return b.processChanges(ctx, tx) })
	b.releaseMaps()
	if err != nil {
		b.pipeline.rollback()
		b.isMapped = b.pipeline.err != nil // No particular item is to blame for a chunk.
		return err
	}
	b.isMapped = true
	if b.x.plan.isSplit {
		if err := b.commitSteps(ctx); err != nil {
			return err
		}
	}
	return b.commit(ctx)
}

// finalStats returns the statistics of the finished batch.
func (b *batch) finalStats(err error) *BatchStats {
	b.stats.Ended, b.stats.StepDurations = b.timer.last, b.timer.steps
	if err != nil {
		b.stats.EndReason, b.stats.Err = EndError, err
	}
	return &b.stats
}

// withSnapshots starts b.nextProgress as a copy of the index's progress, and runs fn with one
// snapshot each of the index, the compare-exchange values and the documents. fn receives the
// snapshot of the documents. The index's mapContext is valid while fn runs.
func (b *batch) withSnapshots(fn func(tx *storage.ReadTx) error) error {
	x := b.x
	b.nextProgress = *x.progress
	b.nextProgress.cursors = slices.Clone(x.progress.cursors)
	return x.env.View(func(indexTx *storage.ReadTx) error {
		b.indexTx = indexTx
		return b.withCompareExchange(func() error {
			return x.set.opts.Documents.View(func(tx *storage.ReadTx) (err error) {
				x.mapCtx.tx, x.mapCtx.archived = tx, x.program.archived
				tx.SetReserver(x.meter)
				clear(x.mapCtx.producesCache)
				defer func() { x.mapCtx.tx = nil }()
				if b.snapshotEtag, err = x.set.store.LastEtag(tx); err != nil {
					return err
				}
				return fn(tx)
			})
		})
	})
}

// processChanges runs the steps of a batch in order, until they are done or the batch is full.
func (b *batch) processChanges(ctx context.Context, tx *storage.ReadTx) error {
	x := b.x
	for i := range x.program.sources {
		b.nextProgress.ensureCursor(x.program.sources[i].Collection, false)
	}
	if err := b.loadRemap(); err != nil {
		return err
	}
	for _, step := range [...]struct {
		kind Step
		run  func(context.Context, *storage.ReadTx) error
	}{
		{StepRemove, b.processTombstones},
		{StepReferences, b.findChangedReferences},
		{StepReferences, b.findChangedCompareExchange},
		{StepMap, b.processRemaps},
		{StepMap, b.mapChangedExtensions},
		{StepMap, b.mapChangedDocuments},
	} {
		err := step.run(ctx, tx)
		if b.timer.lap(step.kind); err != nil || b.full {
			return err
		}
	}
	b.indexedEtag = b.snapshotEtag
	return nil
}

// processTombstones removes the entries of documents that have left their collections.
func (b *batch) processTombstones(ctx context.Context, tx *storage.ReadTx) error {
	for i := range b.nextProgress.cursors {
		c := &b.nextProgress.cursors[i]
		if c.referenced {
			continue
		}
		for removed, err := range b.x.set.store.RemovedDocuments(tx, c.collection, c.tombstoneEtag) {
			if err == nil {
				b.spans.Add(removed.Etag)
				err = b.remove(removed.ID)
			}
			if err != nil {
				return err
			}
			c.tombstoneEtag = removed.Etag
			if b.countItemAndCheckFull(ctx) {
				return nil
			}
		}
		// If no document of the collection has been indexed yet, the purged tombstones do not
		// matter. Move the cursor past them, so that checkConsistency does not conclude that the
		// index has missed them.
		if c.documentEtag == 0 {
			purged, err := b.x.set.store.CollectionPurgedEtag(tx, c.collection)
			if err != nil {
				return err
			}
			c.tombstoneEtag = max(c.tombstoneEtag, purged)
		}
	}
	return nil
}

// remove removes the entries of a document. id is case-insensitive.
func (b *batch) remove(id string) error {
	if b.x.program.kind != entry.Documents {
		return b.removeExtensionItems(id)
	}
	return b.removeItem(id)
}

// removeItem removes the entries of one item: a document or an extension item.
func (b *batch) removeItem(id string) error {
	b.changed = true
	b.stats.Removed++
	b.recordReferences(itemReferences{id: id})
	return b.x.sink.remove(id)
}

// mapChangedDocuments maps the documents that were written since the last batch.
func (b *batch) mapChangedDocuments(ctx context.Context, tx *storage.ReadTx) error {
	sources := b.x.program.sources
	b.timer.readStart = b.timer.last
	for i, source := range sources {
		lastEtag := b.nextProgress.ensureCursor(source.Collection, false).documentEtag
		for d, err := range b.changedDocuments(ctx, tx, source.Collection, lastEtag) {
			b.timer.documentRead()
			// A large document starts a batch, so that further attempts at it repeat no other work.
			if b.itemCount > 0 && d.ReadBytes() > max(largeDocumentBytes, b.x.set.opts.BatchBytesMax/2) {
				b.stats.EndReason, b.full = EndMemoryLimit, true
				if !b.hasPendingRemaps() {
					b.indexedEtag = b.minIndexedEtag(sources[i:])
				}
				return nil
			}
			if err == nil {
				b.spans.Add(d.Etag)
				err = b.indexDocument(ctx, d)
			}
			if err == nil {
				err = b.flushChunkIfFull(ctx)
			}
			if err != nil {
				return err
			}
			b.nextProgress.ensureCursor(source.Collection, false).documentEtag = d.Etag
			if b.countItemAndCheckFull(ctx) {
				if !b.hasPendingRemaps() {
					b.indexedEtag = b.minIndexedEtag(sources[i:])
				}
				return nil
			}
		}
	}
	return nil
}

// minIndexedEtag returns the etag up to which all changes are indexed, for a batch that ends early.
// remaining holds the sources whose documents the batch has not finished; the result is the lowest
// etag that their cursors have reached. All tombstones have been processed at this point.
func (b *batch) minIndexedEtag(remaining []*source) int64 {
	etag := b.snapshotEtag
	for _, source := range remaining {
		etag = min(etag, b.nextProgress.ensureCursor(source.Collection, false).documentEtag)
	}
	return etag
}

// countItemAndCheckFull counts one item and reports whether the batch must end because it is too
// large, has run too long, or the index is closing.
func (b *batch) countItemAndCheckFull(ctx context.Context) bool {
	end := EndDone
	b.itemCount++
	switch {
	case ctx.Err() != nil:
		end = EndClose
	case max(b.pipeline.bytes+b.x.sink.bytes(), b.linkBytes) >= b.x.set.opts.BatchBytesMax,
		b.itemCount >= b.x.batchLimit.Max(), b.itemCount == b.x.plan.itemsMax,
		b.isLarge() && b.x.spec.Load().priority() != PriorityHigh && !b.x.account.TryAcquireSlot():
		end = EndMemoryLimit
	case b.itemCount%clockCheckInterval == 1, b.itemCount < clockCheckInterval && bits.OnesCount(uint(b.itemCount)) == 1:
		b.x.yieldToScans(ctx)
		// Check the clock every clockCheckInterval items, and at powers of two before that, because
		// a map may take a second per document. This also starts timing the next read; see
		// stepTimer.
		b.timer.readStart = b.timer.now()
		// never stop after the first item, so that a batch makes progress however slow the machine
		// is
		if b.itemCount > 1 && b.timer.readStart.Sub(b.stats.Started) > batchTimeMax {
			end = EndTimeLimit
		}
	}
	b.stats.EndReason, b.full = end, end != EndDone
	return b.full
}

// isLarge reports whether the batch needs a slot of the pacing.Budget to continue.
func (b *batch) isLarge() bool {
	return b.itemCount >= pacing.LargeBatchItems || b.pipeline.bytes+b.x.sink.bytes() >= pacing.LargeBatchBytes
}

// indexDocument is like mapDocument, but uses the result of a worker if there is one.
func (b *batch) indexDocument(ctx context.Context, d *changedDocument) error {
	if !d.isMapped {
		return b.mapDocument(ctx, &d.StoredDocument)
	}
	b.documentID, b.loaded = d.ID, d.loaded
	return b.putItem(ctx, &d.Document, itemReferences{id: d.ID, loaded: d.loaded}, jsondoc.Value{}, d.entries, nil)
}

// mapDocument rebuilds the entries of a document or, for an index on counters or time series, of
// its extension items that are out of date.
func (b *batch) mapDocument(ctx context.Context, d *docstore.StoredDocument) error {
	if !b.x.program.archived.Includes(d.Flags) {
		return b.remove(d.ID)
	}
	if b.x.program.kind != entry.Documents {
		return b.mapDocumentExtensions(ctx, d.Document)
	}
	if ok, err := b.admit(&d.Document, itemReferences{id: d.ID}); !ok {
		return err
	}
	if err := b.x.meter.Cover(pacing.Item, int64(d.ReadBytes())); err != nil {
		return err
	}
	if err := b.x.set.store.ReadBodyInto(&b.body, b.x.mapCtx.tx, d); err != nil {
		return err
	}
	b.x.notifyWatches(d.Data.Root())
	return b.mapItem(ctx, d.Document, itemReferences{id: d.ID}, d.Data.Root(), b.x.program.collectionMaps(d.Collection))
}

// admit records that an item of d is about to be mapped, and reports whether it may be. If not, the
// item has been rejected, or the batch must end with the error.
func (b *batch) admit(d *docstore.Document, refs itemReferences) (bool, error) {
	x := b.x
	b.documentID, b.loaded = d.ID, nil
	if d.ID == x.plan.rejectedID {
		refs.loaded = x.plan.rejectedLoads
		return false, b.rejectItem(d.ID, refs, x.plan.rejection)
	}
	if x.guard == nil {
		return true, nil
	}
	item := quarantine.Item{ID: d.ID, Version: d.Etag}
	if x.guard.MustIsolate(item) {
		if b.itemCount > 0 {
			return false, errNeedsOwnBatch
		}
		x.plan.itemsMax = 1
	}
	err := x.guard.Begin(item)
	if errors.Is(err, quarantine.ErrQuarantined) {
		return false, b.rejectItem(d.ID, refs, err)
	}
	return err == nil, err
}

// errNeedsOwnBatch makes planRetry end the batch before the current item.
var errNeedsOwnBatch = fault.Errorf(fault.TooLarge, "the item needs a batch of its own")

// rejectItem records an indexing error instead of mapping an item, and removes its entries. The item
// keeps its references, so that a change to a loaded document causes another attempt.
func (b *batch) rejectItem(documentID string, refs itemReferences, reason error) error {
	b.changed = true
	b.nextProgress.maps.attempts++
	b.stats.Mapped++
	b.recordLimitFailure(documentID, fmt.Errorf("document %q cannot be indexed: %w", documentID, reason))
	if len(refs.loaded) > 0 {
		b.recordReferences(refs)
	}
	return b.x.sink.remove(refs.id)
}

// mapItem rebuilds the entries of one item, by running maps on value. d is the item itself, or the
// document that an extension item belongs to. refs gives the ID under which the index knows the
// item.
//
// If a map fails for this item, mapItem records an indexing error, removes the item's entries, and
// returns nil. An error that it returns ends the batch.
func (b *batch) mapItem(ctx context.Context, d docstore.Document, refs itemReferences, value jsondoc.Value, maps []entry.Map) error {
	x, mapCtx := b.x, &b.x.mapCtx
	if x.program.kind != entry.Documents {
		if ok, err := b.admit(&d, refs); !ok {
			return err
		}
	}
	mapCtx.reset(d)
	entries, mapErr := x.program.runMaps(ctx, maps, value, mapCtx, b.entries[:0])
	b.entries, b.loaded, refs.loaded = entries, mapCtx.loaded, mapCtx.loaded
	if b.onMapped != nil && mapErr == nil {
		b.onMapped(d.ID, entries)
	}
	if mapCtx.err != nil {
		return mapCtx.err
	}
	return b.putItem(ctx, &d, refs, value, entries, mapErr)
}

// putItem passes the outcome of an item's maps to the sink. Only an auto-index needs value.
func (b *batch) putItem(ctx context.Context, d *docstore.Document, refs itemReferences, value jsondoc.Value, entries []entry.Entry, mapErr error) error {
	x := b.x
	if ctx.Err() != nil {
		return ctx.Err()
	}
	b.changed = true
	b.nextProgress.maps.attempts++
	b.stats.Mapped++
	produced := 0
	if mapErr == nil {
		produced, mapErr = x.sink.put(ctx, entry.Item{ID: refs.id, Value: value}, entries)
	}
	if mapErr == nil {
		b.stats.Entries += int64(produced)
		x.maxEntriesPerItem.Store(max(x.maxEntriesPerItem.Load(), int64(produced)))
		if hook := &x.set.opts.Fanout; produced > hook.AboveEntries && hook.Notify != nil {
			hook.Notify(x.Name(), d.ID, produced)
		}
	} else if err := b.failItem(d, refs.id, mapErr); err != nil {
		return err
	}
	b.recordReferences(refs)
	return x.meter.Cover(pacing.Links, int64(b.linkBytes))
}

// failItem records an error of the maps or the sink as an indexing error, and removes the item's
// entries. It returns a refusal of memory instead, for which the item may not be to blame.
func (b *batch) failItem(d *docstore.Document, itemID string, err error) error {
	switch refusal := b.x.meter.Err(); {
	case refusal != nil:
		return refusal
	case memory.IsBusy(err):
		return err
	case len(d.Data) >= largeDocumentBytes:
		b.recordLimitFailure(d.ID, err)
	default:
		b.recordFailure(d.ID, actionMap, err)
	}
	return b.x.sink.remove(itemID)
}

// recordLimitFailure records an indexing error that says nothing about the definition, and so does
// not count towards the Error state.
func (b *batch) recordLimitFailure(id string, err error) {
	b.recordFailure(id, actionMap, err)
	b.nextProgress.limitFailures++
}

// recordFailure records an indexing error for a document or a group.
func (b *batch) recordFailure(id, action string, err error) {
	if action == actionReduce {
		b.nextProgress.groups.failures++
		b.stats.FailedGroups++
	} else {
		b.nextProgress.maps.failures++
		b.stats.Failed++
	}
	if len(b.failures) == storedFailuresMax {
		b.failures = slices.Delete(b.failures, 0, 1)
	}
	text := err.Error()
	b.failures = append(b.failures, Failure{
		Timestamp: b.x.set.opts.Now().UTC(), Document: id, Action: action, Error: text[:min(len(text), failureBytesMax)],
	})
}

// commit writes the buffered entries and the progress in one transaction. It does nothing if
// neither the entries nor the progress have changed.
func (b *batch) commit(ctx context.Context) error {
	defer b.pipeline.rollback()
	x := b.x
	if !b.changed && b.pipeline.tx == nil && b.storedExchangeIndex == x.storedExchangeIndex &&
		b.nextProgress.extensionEtag == x.progress.extensionEtag && slices.Equal(b.nextProgress.cursors, x.progress.cursors) {
		return nil
	}
	b.nextProgress.indexedAt = b.timer.last.UTC()
	b.stats.Bytes = int64(b.pipeline.bytes + x.sink.bytes())
	tx, err := b.pipeline.transaction(x.env)
	if err != nil {
		return err
	}
	b.addReducedChunks()
	if b.changed || b.stats.Bytes > 0 {
		// Index.etag derives from this, so it must be set before any reader can see the commit.
		x.lastChange.Store(uint64(tx.SnapshotNo()))
	}
	if err := x.sink.flush(ctx, tx, b); err != nil {
		return fmt.Errorf("write rows: %w", err)
	}
	if err := errors.Join(putProgress(tx, &b.nextProgress), putFailures(tx, b.failures), putLinks(tx, b.references, x.meter),
		putRemap(tx, b.remap), putItemChanges(tx, b.extensions.changes), putExchangeIndex(tx, b.storedExchangeIndex),
		markCompoundsCurrent(tx, &b.nextProgress)); err != nil {
		return err
	}
	if err := x.meter.Cover(pacing.Pages, tx.PageBytes()); err != nil {
		return err
	}
	b.timer.lap(StepWrite)
	x.batchLimit.RecordCommit(b.itemCount, tx.MemoryShare())
	if err := b.commitTransaction(tx); err != nil {
		return err
	}
	x.tuner.PublishColumns()
	b.timer.lap(StepCommit)
	b.committed = true
	return nil
}

// FanoutHook reports documents for which a map produces many entries. The zero value reports
// nothing.
type FanoutHook struct {
	AboveEntries int
	Notify       func(index, documentID string, entries int) // must not block
}
