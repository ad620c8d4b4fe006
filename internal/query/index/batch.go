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

// batch takes in changes of documents from one snapshot, as many as its limits allow, and commits what they make together with how far it has come.
//
// What is gone is taken in first, and documents only when nothing gone is left. So a document that went from one collection to another is not removed after it was put.
type batch struct {
	x     *Index
	meter meter
	stats BatchStats

	next      progress // in place of x.progress once it is committed
	last      int64    // etag of the last write before the snapshot
	upto      int64    // etag up to which everything is taken in; 0 where that is not known
	changed   bool     // there is something to commit
	committed bool
	full      bool // there is more to do
	looked    int  // at so many things
	rows      []entry.Entry
	failures  []Failure
	links     []link            // of the items that were mapped, when maps look at other documents
	remap     map[string]string // see references.go
	own       *storage.ReadTx   // what the index had before the batch
	parts     parts             // see parts.go
	ahead     ahead             // see ahead.go

	mapped func(document string, rows []entry.Entry) // is shown what maps make; nil: nobody wants to see it

	exchanged  uint64 // number of the last change of compare-exchange values that is taken in, as it is to be kept; see exchange.go
	valuesUpto uint64 // up to which nothing else was for the index
}

func (x *Index) newBatch() *batch {
	now := x.set.o.Now()
	return &batch{x: x, meter: meter{now: x.set.o.Now, last: now}, stats: BatchStats{Began: now, Batches: 1}}
}

// run takes in changes, commits what they make, and stores documents that are made of results. more says that others of these are left.
func (b *batch) run(ctx context.Context) (more bool, err error) {
	if err := b.takeIn(ctx); err != nil {
		return false, err
	}
	b.x.settle(b)
	more, err = b.x.makeDocuments(ctx)
	b.meter.lap(StepStore)
	return more, err
}

// takeIn reads changes, and commits what they make.
func (b *batch) takeIn(ctx context.Context) error {
	defer b.ahead.end()
	if err := b.look(func(tx *storage.ReadTx) error { return b.read(ctx, tx) }); err != nil {
		return err
	}
	return b.commit(ctx)
}

// figures returns those of a batch that has ended.
func (b *batch) figures(err error) *BatchStats {
	b.stats.Ended, b.stats.Steps = b.meter.last, b.meter.steps
	if err != nil {
		b.stats.End, b.stats.Err = EndError, err
	}
	return &b.stats
}

// look runs fn while the world can be looked at, on one snapshot of the documents.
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

// read takes in changes.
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

// removeGone removes what is left of documents that are not in their collections any more.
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
		if c.written == 0 { // it has no rows of what was forgotten before it began; see checkLost
			forgotten, err := b.x.set.store.ForgottenIn(tx, c.collection)
			if err != nil {
				return err
			}
			c.gone = max(c.gone, forgotten)
		}
	}
	return nil
}

// remove takes away what a document gave. id is in any case.
func (b *batch) remove(id string) error {
	if b.x.program.kind != entry.Documents {
		return b.removeParts(id)
	}
	return b.removeItem(id)
}

// removeItem takes away what an item gave: a document, or a part of one.
func (b *batch) removeItem(id string) error {
	b.changed = true
	b.stats.Removed++
	b.link(link{id: id})
	return b.x.sink.remove(id)
}

// mapWritten maps the documents that were written.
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

// uptoOf returns how far the sources that are left have come at least. All that is gone was taken in before.
func (b *batch) uptoOf(left []*source) int64 {
	upto := b.last
	for _, source := range left {
		upto = min(upto, b.next.cursorOf(source.Collection, false).written)
	}
	return upto
}

// isFull says whether the batch has to end: it is large, it has taken long, or the index is being closed.
func (b *batch) isFull(ctx context.Context) bool {
	end := EndDone
	b.looked++
	switch {
	case ctx.Err() != nil:
		end = EndClose
	case b.ahead.bytes+b.x.sink.bytes() >= b.x.set.o.BatchBytesMax:
		end = EndBytes
	case b.looked%clockEvery == 1, b.looked < clockEvery && bits.OnesCount(uint(b.looked)) == 1: // the second look comes soon: maps may take a second for each document
		b.meter.reading = b.meter.now()
		if b.looked > 1 && b.meter.reading.Sub(b.stats.Began) > batchTimeMax { // a batch gets somewhere, however slow the machine is
			end = EndTime
		}
	}
	b.stats.End, b.full = end, end != EndDone
	return b.full
}

// mapDocument makes the rows of a document anew, or those of its parts that are not as the index has them.
func (b *batch) mapDocument(ctx context.Context, d docstore.Document) error {
	if b.x.program.kind != entry.Documents {
		return b.mapPartsOf(ctx, d)
	}
	b.x.showWatches(d.Data.Root())
	return b.mapItem(ctx, d, link{id: d.ID}, d.Data.Root(), b.x.program.mapsOf(d.Collection))
}

// mapItem makes the rows of an item anew, which is a document or a part of it. as says by what name the index knows it.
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

// fail notes that a document could not be indexed, or a group has no result.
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

// commit writes what was gathered.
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
		x.changedBy.Store(uint64(tx.ID())) // before anybody can see it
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
