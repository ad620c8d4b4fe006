package index

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"slices"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/index/entry"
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
	meter meter
	stats BatchStats

	next      progress // replaces x.progress once the batch has committed
	last      int64    // etag of the last write in the snapshot
	upto      int64    // all changes up to this etag are indexed; 0 if unknown
	changed   bool     // there is something to commit
	committed bool
	full      bool // the batch hit a limit, so more work remains
	looked    int  // number of items processed so far
	rows      []entry.Entry
	failures  []Failure
	links     []link            // references of the mapped items, if maps load other documents
	remap     map[string]string // see references.go
	own       *storage.ReadTx   // the state of the index before this batch
	parts     parts             // see extension_items.go
	ahead     ahead             // see pipeline.go

	mapped func(document string, rows []entry.Entry) // if set, receives the output of the maps

	exchanged  uint64 // compare-exchange change number to persist; see compare_exchange.go
	valuesUpto uint64 // all compare-exchange changes up to this number are indexed or irrelevant
}

func (x *Index) newBatch() *batch {
	now := x.set.o.Now()
	return &batch{x: x, meter: meter{now: x.set.o.Now, last: now}, stats: BatchStats{Began: now, Batches: 1}}
}

// run indexes and commits changes, and then writes pending output documents. more reports that
// further output documents remain.
func (b *batch) run(ctx context.Context) (more bool, err error) {
	if err := b.takeIn(ctx); err != nil {
		return false, err
	}
	b.x.settle(b)
	more, err = b.x.makeDocuments(ctx)
	b.meter.lap(StepStore)
	return more, err
}

// indexChanges maps the changes and commits the resulting entries.
func (b *batch) takeIn(ctx context.Context) error {
	defer b.ahead.end()
	if err := b.look(func(tx *storage.ReadTx) error { return b.read(ctx, tx) }); err != nil {
		return err
	}
	return b.commit(ctx)
}

// finalStats returns the statistics of the finished batch.
func (b *batch) figures(err error) *BatchStats {
	b.stats.Ended, b.stats.Steps = b.meter.last, b.meter.steps
	if err != nil {
		b.stats.End, b.stats.Err = EndError, err
	}
	return &b.stats
}

// withSnapshots runs fn with one snapshot each of the index, the compare-exchange values and the
// documents. The mapContext is valid while fn runs.
func (b *batch) look(fn func(tx *storage.ReadTx) error) error {
	x := b.x
	b.next = *x.progress
	b.next.cursors = slices.Clone(x.progress.cursors)
	return x.env.View(func(own *storage.ReadTx) error {
		b.own = own
		return b.withValues(func() error {
			return x.set.o.Documents.View(func(tx *storage.ReadTx) (err error) {
				x.world.tx = tx
				clear(x.world.made)
				defer func() { x.world.tx = nil }()
				if b.last, err = x.set.store.LastEtag(tx); err != nil {
					return err
				}
				return fn(tx)
			})
		})
	})
}

// processChanges runs the steps of a batch in order, until they are done or the batch is full.
func (b *batch) read(ctx context.Context, tx *storage.ReadTx) error {
	x := b.x
	for i := range x.program.sources {
		b.next.cursorOf(x.program.sources[i].Collection, false)
	}
	if err := b.loadRemap(); err != nil {
		return err
	}
	for _, step := range [...]struct {
		is  Step
		run func(context.Context, *storage.ReadTx) error
	}{
		{StepRemove, b.removeGone}, {StepRefer, b.findReferrers}, {StepRefer, b.noteValues}, {StepMap, b.mapRest}, {StepMap, b.mapParts}, {StepMap, b.mapWritten},
	} {
		err := step.run(ctx, tx)
		if b.meter.lap(step.is); err != nil || b.full {
			return err
		}
	}
	b.upto = b.last
	return nil
}

// processTombstones removes the entries of documents that have left their collections.
func (b *batch) removeGone(ctx context.Context, tx *storage.ReadTx) error {
	for i := range b.next.cursors {
		c := &b.next.cursors[i]
		if c.referred {
			continue
		}
		for g, err := range b.x.set.store.Gone(tx, c.collection, c.gone) {
			if err == nil {
				err = b.remove(g.ID)
			}
			if err != nil {
				return err
			}
			c.gone = g.Etag
			if b.isFull(ctx) {
				return nil
			}
		}
		// a new index needs none of the tombstones that were already purged; see checkConsistency
		if c.written == 0 {
			forgotten, err := b.x.set.store.ForgottenIn(tx, c.collection)
			if err != nil {
				return err
			}
			c.gone = max(c.gone, forgotten)
		}
	}
	return nil
}

// remove removes the entries of a document. id is case-insensitive.
func (b *batch) remove(id string) error {
	if b.x.program.kind != entry.Documents {
		return b.removeParts(id)
	}
	return b.removeItem(id)
}

// removeItem removes the entries of one item: a document or an extension item.
func (b *batch) removeItem(id string) error {
	b.changed = true
	b.stats.Removed++
	b.link(link{id: id})
	return b.x.sink.remove(id)
}

// mapChangedDocuments maps the documents that were written since the last batch.
func (b *batch) mapWritten(ctx context.Context, tx *storage.ReadTx) error {
	store, sources := b.x.set.store, b.x.program.sources
	b.meter.reading = b.meter.last
	for i, source := range sources {
		written := b.next.cursorOf(source.Collection, false).written
		documents := store.Since(tx, written, 0)
		if source.Collection != "" {
			documents = store.InCollection(tx, source.Collection, written)
		}
		for d, err := range documents {
			b.meter.read()
			if err == nil {
				err = b.mapDocument(ctx, d)
			}
			if err == nil {
				err = b.writeAhead()
			}
			if err != nil {
				return err
			}
			b.next.cursorOf(source.Collection, false).written = d.Etag
			if b.isFull(ctx) {
				if !b.leavesRest() {
					b.upto = b.uptoOf(sources[i:])
				}
				return nil
			}
		}
	}
	return nil
}

// minIndexedEtag returns the etag that all of the remaining sources have reached. All tombstones
// have been processed at this point.
func (b *batch) uptoOf(left []*source) int64 {
	upto := b.last
	for _, source := range left {
		upto = min(upto, b.next.cursorOf(source.Collection, false).written)
	}
	return upto
}

// isFull counts one item and reports whether the batch must end because it is too large, has run
// too long, or the index is closing.
func (b *batch) isFull(ctx context.Context) bool {
	end := EndDone
	b.looked++
	switch {
	case ctx.Err() != nil:
		end = EndClose
	case b.ahead.bytes+b.x.sink.bytes() >= b.x.set.o.BatchBytesMax:
		end = EndBytes
	case b.looked%clockEvery == 1, b.looked < clockEvery && bits.OnesCount(uint(b.looked)) == 1:
		// check the clock more often at first: a map may take a second per document
		b.meter.reading = b.meter.now()
		// always make progress, however slow the machine is
		if b.looked > 1 && b.meter.reading.Sub(b.stats.Began) > batchTimeMax {
			end = EndTime
		}
	}
	b.stats.End, b.full = end, end != EndDone
	return b.full
}

// mapDocument rebuilds the entries of a document or, for an index on counters or time series, of
// its extension items that are out of date.
func (b *batch) mapDocument(ctx context.Context, d docstore.Document) error {
	if b.x.program.kind != entry.Documents {
		return b.mapPartsOf(ctx, d)
	}
	b.x.showWatches(d.Data.Root())
	return b.mapItem(ctx, d, link{id: d.ID}, d.Data.Root(), b.x.program.mapsOf(d.Collection))
}

// mapItem rebuilds the entries of one item: a document or an extension item. l gives the ID under
// which the index knows the item.
func (b *batch) mapItem(ctx context.Context, d docstore.Document, as link, value jsondoc.Value, maps []entry.Map) error {
	x, w := b.x, &b.x.world
	w.begin(d)
	item := entry.Item{ID: d.ID, Value: value}
	rows := b.rows[:0]
	var failed error
	for _, m := range maps {
		var made []entry.Entry
		if made, failed = m.Map(ctx, item, w); failed != nil {
			break
		}
		rows = append(rows, made...)
	}
	if x.program.someField {
		rows = slices.DeleteFunc(rows, isEmpty)
	}
	b.rows = rows
	if b.mapped != nil && failed == nil {
		b.mapped(d.ID, rows)
	}
	if w.err != nil {
		return w.err
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	b.changed = true
	b.next.maps.attempts++
	b.stats.Mapped++
	item.ID = as.id
	made := 0
	if failed == nil {
		made, failed = x.sink.put(ctx, item, rows)
	}
	if failed == nil {
		b.stats.Rows += int64(made)
		x.wideRows.Store(max(x.wideRows.Load(), int64(made)))
	} else {
		b.fail(d.ID, actionMap, failed)
		if err := x.sink.remove(as.id); err != nil {
			return err
		}
	}
	as.loaded = w.loaded
	b.link(as)
	return nil
}

// recordFailure records an indexing error for a document or a group.
func (b *batch) fail(id, action string, err error) {
	if action == actionReduce {
		b.next.groups.failures++
		b.stats.FailedGroups++
	} else {
		b.next.maps.failures++
		b.stats.Failed++
	}
	if len(b.failures) == failuresKept {
		b.failures = slices.Delete(b.failures, 0, 1)
	}
	text := err.Error()
	b.failures = append(b.failures, Failure{Timestamp: b.x.set.o.Now().UTC(), Document: id, Action: action, Error: text[:min(len(text), failureBytesMax)]})
}

// commit writes the buffered entries and the progress in one transaction.
func (b *batch) commit(ctx context.Context) error {
	defer b.ahead.end()
	x := b.x
	if !b.changed && b.ahead.tx == nil && b.exchanged == x.exchanged && b.next.parts == x.progress.parts && slices.Equal(b.next.cursors, x.progress.cursors) {
		return nil
	}
	b.next.indexedAt = b.meter.last.UTC()
	b.stats.Bytes = int64(b.ahead.bytes + x.sink.bytes())
	tx, err := b.ahead.transaction(x.env)
	if err != nil {
		return err
	}
	if b.changed || b.stats.Bytes > 0 {
		x.changedBy.Store(uint64(tx.ID())) // must be set before any reader can see the commit
	}
	if err := x.sink.flush(ctx, tx, b); err != nil {
		return fmt.Errorf("write rows: %w", err)
	}
	if err := errors.Join(putProgress(tx, &b.next), putFailures(tx, b.failures), putLinks(tx, b.links), putRemap(tx, b.remap), putParts(tx, b.parts.changes), putExchanged(tx, b.exchanged)); err != nil {
		return err
	}
	b.meter.lap(StepWrite)
	if err := tx.Commit(); err != nil {
		return err
	}
	b.meter.lap(StepCommit)
	b.committed = true
	return nil
}
