package executor

import (
	"context"
	"math"

	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// Opened is a snapshot of the index that answers a query.
type Opened struct {
	reading *index.Reading
	fresh   bool  // it has what was written when it was asked for
	err     error // why there is none
	narrow  bool  // it lacks fields that no document in it has: a newer snapshot of it may not do
	// emptyName is set in place of reading if the collection had no documents: what clients are told as the name of the index.
	emptyName  string
	collection string // that had none
}

// Given returns an index that somebody else has opened and will close, and that has all there is to be had.
func Given(reading *index.Reading) *Opened { return &Opened{reading: reading, fresh: true} }

// open opens the index that answers, at its newest.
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

// view runs fn on the index and on the documents that view gives, a newer snapshot.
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
			Stale:  stale && !o.fresh, // who waited asked for what was written before
			Fields: o.reading.Fields(), Parts: o.reading.HasParts(), Temporary: o.reading.IsTemporary(),
		}
		if o.reading.HasGroups() {
			db.Index.Group = o.reading.Results()
		}
		return fn(tx, db)
	})
}

// Bundle is the indexes of queries that read one snapshot of the documents. All are opened before that is made, each index once. The zero value is ready.
type Bundle struct {
	opened []*Opened
	narrow []*Opened                 // each keeps its own snapshot
	newest map[string]*index.Reading // by the name of the index
}

// Open opens what a query needs beside the documents; nil for nothing. It goes into Source.Index, behind the last call of Open.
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

// Close closes them.
func (b *Bundle) Close() {
	for _, reading := range b.newest {
		reading.Close()
	}
	for _, o := range b.narrow {
		o.close()
	}
}
