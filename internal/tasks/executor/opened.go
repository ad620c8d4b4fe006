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
type Opened struct {
	reading *index.Reading
	fresh   bool  // includes everything that was written before the request
	err     error // the error, if the index could not be opened
	// the index omits fields that none of its documents has, so a newer snapshot may not be a valid
	// substitute
	narrow bool
	// emptyIndexName is set instead of reading if the collection had no documents. It is the index
	// name that is reported to clients.
	emptyName  string
	collection string // the collection that had no documents
}

// BorrowIndexSnapshot wraps a reading that the caller has opened and remains responsible for
// closing. The snapshot is treated as up to date.
func Given(reading *index.Reading) *Opened { return &Opened{reading: reading, fresh: true} }

// openIndex opens the latest snapshot of the index that serves q.
func (q *Query) open(ctx context.Context) *Opened {
	o := &Opened{}
	q.readIndex(ctx, o, nil, func(x *index.Index) (_ *index.Reading, err error) {
		if o.fresh, err = q.Fresh.await(ctx, x); err != nil {
			return nil, err
		}
		return x.Read()
	})
	if o.emptyName != "" {
		o.fresh = q.Fresh.Wanted
	}
	return o
}

func (o *Opened) close() {
	if o.err == nil && o.emptyName == "" {
		o.reading.Close()
	}
}

// view calls fn with the index snapshot and with a newer snapshot of the documents, which the view
// argument provides.
func (o *Opened) view(view func(func(*storage.ReadTx) error) error, db query.Database, fn func(*storage.ReadTx, query.Database) error) error {
	if o.err != nil {
		return o.err
	}
	return view(func(tx *storage.ReadTx) error {
		if o.emptyName != "" {
			written, err := db.Store.HasMore(tx, o.collection, 0, math.MaxInt64)
			if err != nil {
				return err
			}
			db.Index = &query.Index{Name: o.emptyName, Rows: new(inverted.Reader), Stale: written && !o.fresh}
			return fn(tx, db)
		}
		stale, err := o.reading.IsStale(tx)
		if err != nil {
			return err
		}
		db.Index = &query.Index{
			Name: o.reading.Name, Rows: o.reading.Rows, IndexedAt: o.reading.IndexedAt, Etag: o.reading.Etag,
			Stale:  stale && !o.fresh, // A caller that waited asked only for the writes before its request.
			Fields: o.reading.Fields(), Parts: o.reading.HasParts(), Temporary: o.reading.IsTemporary(),
		}
		if o.reading.HasGroups() {
			db.Index.Group = o.reading.Results()
		}
		return fn(tx, db)
	})
}

// IndexSnapshotSet holds the index snapshots for several queries that read one snapshot of the
// documents. All indexes must be opened before that snapshot is taken. Queries on the same index
// share one snapshot of it. The zero value is ready to use.
type Bundle struct {
	opened []*Opened
	narrow []*Opened                 // snapshots that omit fields, and cannot be replaced by a newer one
	newest map[string]*index.Reading // by index name
}

// Open opens the index that q needs, or returns nil if it needs none. The caller sets the result as
// Source.Index, and must not run any of the queries until the last call of Open has returned.
func (b *Bundle) Open(ctx context.Context, q *Query) *Opened {
	if !q.Plan.NeedsIndex() {
		return nil
	}
	o := q.open(ctx)
	if o.err != nil || o.emptyName != "" {
		return o
	}
	if o.narrow {
		b.narrow = append(b.narrow, o)
		return o
	}
	if b.newest == nil {
		b.newest = map[string]*index.Reading{}
	}
	name := o.reading.Name
	if before := b.newest[name]; before != nil {
		for _, other := range b.opened {
			if other.reading == before {
				other.reading = o.reading
			}
		}
		before.Close()
	}
	b.newest[name] = o.reading
	b.opened = append(b.opened, o)
	return o
}

// Close closes all snapshots.
func (b *Bundle) Close() {
	for _, reading := range b.newest {
		reading.Close()
	}
	for _, o := range b.narrow {
		o.close()
	}
}
