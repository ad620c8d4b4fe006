package index

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/storage"
)

// openAside opens an index in memory that nobody finds, and that has no loop. It reads documents, which may be those of a moment in the past.
func (s *Set) openAside(sp spec, documents Documents) (*Index, error) {
	aside := &Set{o: s.o, store: s.store}
	aside.o.Documents, aside.o.Changes = documents, nil
	aside.list.Store(s.list.Load()) // a map must not look at what others make of its rows
	x := &Index{set: aside, stopped: make(chan struct{}), changed: make(chan struct{}), stop: func() {}, log: s.o.Logger, program: &program{}}
	close(x.stopped)
	s.changing.Lock()
	o := s.environment("aside")
	s.changing.Unlock()
	o.FS, o.ManualFlush = memfs.New(memfs.WithoutCrashes()), true
	return x, s.openParts(x, sp, o)
}

// ReadAt is Read for those who want the rows of a moment in the past: what the reading has is what documents, a snapshot of then, make of it, neither less nor more. Mostly that is
// what the index has now. Where something that it looks at was written since, or it does not come that far soon, the documents are indexed once more, in memory. That has an end, and then the
// error is a *PastError. Compare-exchange values are always those of now.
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

// readUnmoved is Read, unless anything that the index looks at was written after an etag: then it returns nil.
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

// hasMoved says whether anything that the index looks at was written after an etag.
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

// readPast makes an index of documents, and reads it. It is gone when the reading is closed.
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
	defer x.close() // a reading that is open stays valid
	if err := x.takeAll(ctx); err != nil {
		return nil, err
	}
	return x.Read()
}

// takeAll takes in all documents, unless that takes too much time or memory.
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

// past is the documents of one moment.
type past struct {
	tx    *storage.ReadTx
	store *bundle.Store
}

// View implements Documents.
func (p past) View(fn func(tx *storage.ReadTx) error) error {
	tx := p.tx.Again() // what one batch has read need not stay until the last
	defer tx.Close()
	return fn(tx)
}

// Store implements Documents.
func (p past) Store() *bundle.Store { return p.store }
