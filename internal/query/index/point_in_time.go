package index

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/pacing"
	"github.com/rookerydb/rookery/internal/storage"
)

// openInMemory opens an in-memory index that is not listed in the set and has no indexing loop. It
// reads the documents from documentSource, which may provide an older snapshot. The index has a
// file system of its own, so the name of its directory is arbitrary.
func (s *Set) openInMemory(ctx context.Context, sp spec, documentSource DocumentSource) (*Index, error) {
	private := &Set{opts: s.opts, store: s.store}
	private.opts.Documents, private.opts.Changes = documentSource, nil
	private.list.Store(s.list.Load()) // needed to reject maps that load the index's own output
	x := &Index{
		pacer: pacing.NewPacer(), meter: pacing.NewMeter(memory.FromContext(ctx)),
		set: private, stopped: make(chan struct{}), statusChanged: make(chan struct{}), stop: func() {}, log: s.opts.Logger, program: &program{},
	}
	close(x.stopped)
	o := s.storageOptions("aside")
	o.FS, o.ManualFlush = memfs.New(memfs.WithoutCrashTracking()), true
	return x, s.openEnvironment(x, sp, o)
}

// OpenSnapshotAt is like OpenSnapshot for a point in time: the result contains exactly the entries
// that the definition produces from the documents in documentsTx, a snapshot of the database.
// Usually these are the current entries of the index. If the index's sources have changed since
// that snapshot, or the index does not catch up in time, the documents are indexed again in memory.
// If that exceeds its time or size limit, the error is a *PointInTimeError. Compare-exchange values
// are always the current ones.
func (x *Index) OpenSnapshotAt(ctx context.Context, documentsTx *storage.ReadTx) (*Snapshot, error) {
	lastEtag, err := x.set.store.LastEtag(documentsTx)
	if err != nil {
		return nil, err
	}
	limitedCtx, cancel := context.WithTimeout(ctx, pointInTimeDurationMax)
	defer cancel()
	err = x.waitFor(limitedCtx, lastEtag, x.currentExchangeIndex())
	if err != nil && (ctx.Err() != nil || limitedCtx.Err() == nil) {
		return nil, err
	}
	if err == nil {
		snapshot, err := x.snapshotIfUnchanged(lastEtag)
		if snapshot != nil || err != nil {
			return snapshot, err
		}
	}
	return x.set.buildPointInTime(ctx, *x.spec.Load(), documentsTx)
}

// snapshotIfUnchanged is like OpenSnapshot, but returns nil if any source of the index was written
// after lastEtag.
func (x *Index) snapshotIfUnchanged(lastEtag int64) (*Snapshot, error) {
	snapshot, err := x.OpenSnapshot()
	if err != nil {
		return nil, err
	}
	if changed, err := snapshot.sourcesChangedAfter(lastEtag); changed || err != nil {
		snapshot.Close()
		return nil, err
	}
	return snapshot, nil
}

// sourcesChangedAfter reports whether anything that the index reads was written after lastEtag.
func (sn *Snapshot) sourcesChangedAfter(lastEtag int64) (changed bool, err error) {
	x := sn.index
	err = x.set.opts.Documents.View(func(tx *storage.ReadTx) error {
		if x.program.kind != entry.Documents {
			if changed, err = x.hasExtensionChangesAfter(tx, lastEtag); changed || err != nil {
				return err
			}
		}
		for _, c := range sn.progress.cursors {
			if changed, err = x.set.store.ChangeFeed().CollectionChanged(tx, c.collection, lastEtag); changed || err != nil {
				return err
			}
		}
		return nil
	})
	return changed, err
}

// buildPointInTime indexes the documents of documentsTx in memory and returns a snapshot of the
// result. The index is freed when the snapshot is closed.
func (s *Set) buildPointInTime(ctx context.Context, sp spec, documentsTx *storage.ReadTx) (snapshot *Snapshot, err error) {
	build := func(x *Index) error { return x.indexAll(ctx) }
	err = s.withIndexInMemory(ctx, sp, fixedDocuments{documentsTx, s.store}, build, func(x *Index) (err error) {
		snapshot, err = x.OpenSnapshot() // It stays valid after the index is closed.
		return err
	})
	return snapshot, err
}

// withIndexInMemory calls build and then use with an index from openInMemory. A batch cannot wait for
// memory, so if others hold it, the build is repeated once it can run alone.
func (s *Set) withIndexInMemory(ctx context.Context, sp spec, source DocumentSource, build, use func(*Index) error) error {
	select {
	case s.inMemorySlots <- struct{}{}:
		defer func() { <-s.inMemorySlots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	attempt := func(memoryBytes int64) (isBusy bool, _ error) {
		x, err := s.openInMemory(ctx, sp, source)
		if err != nil {
			return false, err
		}
		defer x.close()
		x.meter.Wait(ctx, memoryBytes)
		if err := build(x); err != nil {
			return memory.IsBusy(err), err
		}
		return false, use(x)
	}
	isBusy, err := attempt(0)
	if isBusy {
		_, err = attempt(memory.FromContext(ctx).EstimateMax())
	}
	return err
}

// indexAll indexes all documents, unless that exceeds the time or memory limit.
func (x *Index) indexAll(ctx context.Context) error {
	limitedCtx, cancel := context.WithTimeout(ctx, pointInTimeDurationMax)
	defer cancel()
	for bytes := int64(0); ; {
		b := x.newBatch()
		err := b.indexChanges(limitedCtx)
		if limitedCtx.Err() != nil && ctx.Err() == nil {
			return &PointInTimeError{Name: x.Name()}
		}
		if err != nil {
			return err
		}
		if x.publishBatch(b); !b.full {
			return nil
		}
		if bytes += b.stats.Bytes; bytes > x.set.opts.PointInTimeBytesMax {
			return &PointInTimeError{Name: x.Name()}
		}
		if err := x.meter.Cover(pacing.Output, bytes); err != nil {
			return err
		}
	}
}

// fixedDocuments is a DocumentSource that always reads the same snapshot.
type fixedDocuments struct {
	tx    *storage.ReadTx
	store *bundle.Store
}

func (d fixedDocuments) View(fn func(tx *storage.ReadTx) error) error {
	tx := d.tx.Clone() // use a clone, so that closing it releases the pages that one batch has read
	defer tx.Close()
	return fn(tx)
}

// ViewContext ignores the context, because the snapshot has the Reserver of its owner.
func (d fixedDocuments) ViewContext(_ context.Context, fn func(tx *storage.ReadTx) error) error {
	return d.View(fn)
}

func (d fixedDocuments) Store() *bundle.Store { return d.store }
