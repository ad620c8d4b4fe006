package index

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/storage"
)

// openInMemory opens an in-memory index that is not listed in the set and has no indexing loop. It
// reads from documents, which may be an older snapshot.
func (s *Set) openAside(sp spec, documents Documents) (*Index, error) {
	aside := &Set{o: s.o, store: s.store}
	aside.o.Documents, aside.o.Changes = documents, nil
	aside.list.Store(s.list.Load()) // needed to reject maps that load the index's own output
	x := &Index{set: aside, stopped: make(chan struct{}), changed: make(chan struct{}), stop: func() {}, log: s.o.Logger, program: &program{}}
	close(x.stopped)
	s.changing.Lock()
	o := s.environment("aside")
	s.changing.Unlock()
	o.FS, o.ManualFlush = memfs.New(memfs.WithoutCrashes()), true
	return x, s.openParts(x, sp, o)
}

// OpenSnapshotAt is like OpenSnapshot for a point in time: the result has exactly the entries that
// the definition produces from the snapshot documents. Usually these are the current entries of the
// index. If the index's sources have changed since, or the index does not catch up in time, the
// documents are indexed again in memory. That is limited in time and size, and fails with a
// *PointInTimeError. Compare-exchange values are always the current ones.
func (x *Index) ReadAt(ctx context.Context, documents *storage.ReadTx) (*Reading, error) {
	last, err := x.set.store.LastEtag(documents)
	if err != nil {
		return nil, err
	}
	within, cancel := context.WithTimeout(ctx, pastTimeMax)
	defer cancel()
	err = x.waitFor(within, last, x.valuesNow())
	if err != nil && (ctx.Err() != nil || within.Err() == nil) {
		return nil, err
	}
	if err == nil {
		reading, err := x.readUnmoved(last)
		if reading != nil || err != nil {
			return reading, err
		}
	}
	return x.set.readPast(ctx, *x.spec.Load(), documents)
}

// snapshotIfUnchanged is like OpenSnapshot, but returns nil if any source of the index was written
// after the etag last.
func (x *Index) readUnmoved(last int64) (*Reading, error) {
	reading, err := x.Read()
	if err != nil {
		return nil, err
	}
	if moved, err := reading.hasMoved(last); moved || err != nil {
		reading.Close()
		return nil, err
	}
	return reading, nil
}

// sourcesChangedAfter reports whether anything that the index reads was written after the etag
// last.
func (r *Reading) hasMoved(last int64) (moved bool, err error) {
	x := r.index
	err = x.set.o.Documents.View(func(tx *storage.ReadTx) error {
		if x.program.kind != entry.Documents {
			if moved, err = x.hasPartsAfter(tx, last); moved || err != nil {
				return err
			}
		}
		for _, c := range r.progress.cursors {
			if moved, err = x.set.store.CollectionChanged(tx, c.collection, last); moved || err != nil {
				return err
			}
		}
		return nil
	})
	return moved, err
}

// buildPointInTime indexes documents in memory and returns a snapshot of the result. The index is
// freed when the snapshot is closed.
func (s *Set) readPast(ctx context.Context, sp spec, documents *storage.ReadTx) (*Reading, error) {
	select {
	case s.trials <- struct{}{}:
		defer func() { <-s.trials }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	x, err := s.openAside(sp, past{documents, s.store})
	if err != nil {
		return nil, err
	}
	defer x.close() // an open snapshot stays valid
	if err := x.takeAll(ctx); err != nil {
		return nil, err
	}
	return x.Read()
}

// indexAll indexes all documents, unless that exceeds the time or memory limit.
func (x *Index) takeAll(ctx context.Context) error {
	within, cancel := context.WithTimeout(ctx, pastTimeMax)
	defer cancel()
	for bytes := int64(0); ; {
		b := x.newBatch()
		err := b.takeIn(within)
		if within.Err() != nil && ctx.Err() == nil {
			return &PastError{Name: x.Name()}
		}
		if err != nil {
			return err
		}
		if x.settle(b); !b.full {
			return nil
		}
		if bytes += b.stats.Bytes; bytes > x.set.o.PastBytesMax {
			return &PastError{Name: x.Name()}
		}
	}
}

// fixedDocuments is a DocumentSource that always reads the same snapshot.
type past struct {
	tx    *storage.ReadTx
	store *bundle.Store
}

func (p past) View(fn func(tx *storage.ReadTx) error) error {
	tx := p.tx.Again() // a separate transaction releases the pages that each batch has read
	defer tx.Close()
	return fn(tx)
}

func (p past) Store() *bundle.Store { return p.store }
