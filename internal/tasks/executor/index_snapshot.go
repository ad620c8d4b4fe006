package executor

import (
	"context"
	"math"

	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// IndexSnapshot is a snapshot of the index that serves a query.
type IndexSnapshot struct {
	reading *index.Snapshot
	fresh   bool  // includes everything that was written before the request
	err     error // the error, if the index could not be opened
	// the index omits fields that none of its documents has, so a newer snapshot may not be a valid
	// substitute
	omitsFields bool
	// emptyIndexName is set instead of reading if the collection had no documents. It is the index
	// name that is reported to clients.
	emptyIndexName  string
	emptyCollection string // the collection that had no documents
}

// BorrowIndexSnapshot wraps a reading that the caller has opened and remains responsible for
// closing. The snapshot is treated as up to date.
func BorrowIndexSnapshot(reading *index.Snapshot) *IndexSnapshot {
	return &IndexSnapshot{reading: reading, fresh: true}
}

// openIndex opens the latest snapshot of the index that serves q.
func (q *Query) openIndex(ctx context.Context) *IndexSnapshot {
	o := &IndexSnapshot{}
	q.readIndex(ctx, o, nil, func(x *index.Index) (_ *index.Snapshot, err error) {
		if o.fresh, err = q.Freshness.waitForIndex(ctx, x); err != nil {
			return nil, err
		}
		return x.OpenSnapshot()
	})
	if o.emptyIndexName != "" {
		o.fresh = q.Freshness.Wait
	}
	return o
}

func (o *IndexSnapshot) close() {
	if o.err == nil && o.emptyIndexName == "" {
		o.reading.Close()
	}
}

// view calls fn with the index snapshot and with a newer snapshot of the documents, which the view
// argument provides.
func (o *IndexSnapshot) view(view func(func(*storage.ReadTx) error) error, db query.Database, fn func(*storage.ReadTx, query.Database) error) error {
	if o.err != nil {
		return o.err
	}
	return view(func(tx *storage.ReadTx) error {
		if o.emptyIndexName != "" {
			written, err := db.Store.HasChangesSince(tx, o.emptyCollection, 0, math.MaxInt64)
			if err != nil {
				return err
			}
			db.Index = &query.Index{Name: o.emptyIndexName, Reader: new(inverted.Reader), Stale: written && !o.fresh}
			return fn(tx, db)
		}
		stale, err := o.reading.IsStale(tx)
		if err != nil {
			return err
		}
		db.Index = &query.Index{
			Name: o.reading.Name, Reader: o.reading.Reader, IndexedAt: o.reading.IndexedAt, Etag: o.reading.Etag,
			Stale:  stale && !o.fresh, // A caller that waited asked only for the writes before its request.
			Fields: o.reading.Fields(), OnExtensions: o.reading.OnExtensions(), Temporary: o.reading.IsTemporary(),
		}
		if o.reading.IsMapReduce() {
			db.Index.Group = o.reading.ResultFinder()
		}
		return fn(tx, db)
	})
}

// IndexSnapshotSet holds the index snapshots for several queries that read one snapshot of the
// documents. All indexes must be opened before that snapshot is taken. Queries on the same index
// share one snapshot of it. The zero value is ready to use.
type IndexSnapshotSet struct {
	shared   []*IndexSnapshot
	unshared []*IndexSnapshot           // snapshots that omit fields, and cannot be replaced by a newer one
	newest   map[string]*index.Snapshot // by index name
}

// Open opens the index that q needs, or returns nil if it needs none. The caller sets the result as
// Source.Index, and must not run any of the queries until the last call of Open has returned.
func (b *IndexSnapshotSet) Open(ctx context.Context, q *Query) *IndexSnapshot {
	if !q.Plan.NeedsIndex() {
		return nil
	}
	o := q.openIndex(ctx)
	if o.err != nil || o.emptyIndexName != "" {
		return o
	}
	if o.omitsFields {
		b.unshared = append(b.unshared, o)
		return o
	}
	if b.newest == nil {
		b.newest = map[string]*index.Snapshot{}
	}
	name := o.reading.Name
	if previous := b.newest[name]; previous != nil {
		for _, other := range b.shared {
			if other.reading == previous {
				other.reading = o.reading
			}
		}
		previous.Close()
	}
	b.newest[name] = o.reading
	b.shared = append(b.shared, o)
	return o
}

// Close closes all snapshots.
func (b *IndexSnapshotSet) Close() {
	for _, reading := range b.newest {
		reading.Close()
	}
	for _, o := range b.unshared {
		o.close()
	}
}
