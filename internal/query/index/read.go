package index

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
)

// Reading is what an index has at one moment. It must be closed.
type Reading struct {
	Name      string // of the index
	IndexedAt time.Time
	Rows      *inverted.Reader
	Etag      int64 // another one whenever rows may have changed, or another index has taken the place of this one

	index    *Index
	tx       *storage.ReadTx
	progress *progress
	upto     int64 // etag up to which it has everything at least; 0 where that is not known
	groups   reduce.View
}

// Read opens a snapshot of the rows. Open it before that of the documents: then it never knows more than they do, and IsStale misses nothing.
//
// *FailingError, *FaultyError, *RemovedError.
func (x *Index) Read() (*Reading, error) {
	now, _ := x.standingNow()
	switch {
	case now.err != nil:
		return nil, now.err
	case now.closed:
		return nil, &RemovedError{Name: x.Name()}
	}
	x.noteQuery()
	r, err := x.look()
	if err == nil {
		r.upto = now.upto // of a moment before the snapshot
	}
	return r, err
}

// HasGroups says that the rows are results of groups: the ids of hits name groups, not documents.
func (r *Reading) HasGroups() bool { return r.index.program.groups != nil }

// HasParts says that the rows are about parts of documents: a document has a hit for each row of each of its counters, or of the segments of its series.
func (r *Reading) HasParts() bool { return r.index.program.kind != entry.Documents && !r.HasGroups() }

// Fields returns the names of all fields that rows can have. It is nil when there can be others, and for automatic indexes, which are asked by what they have.
func (r *Reading) Fields() []string {
	if p := r.index.program; !p.dynamic && r.index.spec.Load().static != nil {
		return p.fields
	}
	return nil
}

// Results returns a function that gives the result that an id of a hit names: an object with all fields of the row. It lies in a page, and is valid until Close.
// The function serves one goroutine. Its error is a *reduce.CorruptError.
func (r *Reading) Results() func(id string) (result jsondoc.Doc, found bool, err error) {
	find := r.groups.Finder()
	return func(id string) (jsondoc.Doc, bool, error) {
		group, ok := reduce.ParseGroup(id)
		if !ok {
			return nil, false, nil
		}
		return find(group)
	}
}

// Groups is how many groups there are, and Grouped how many documents have rows in them.
func (r *Reading) Groups() (groups, documents int) { return r.groups.Groups(), r.groups.Documents() }

// Guide finds how results come from documents. It is valid until Close.
func (r *Reading) Guide() *reduce.Guide {
	return &reduce.Guide{View: r.groups, Totals: r.index.program.totals}
}

// Close ends the snapshot, and all that was read from it.
func (r *Reading) Close() { r.tx.Close() }

// IsStale says whether documents, a snapshot that was opened after the reading, has changes that the index has not taken in.
func (r *Reading) IsStale(documents storage.Tx) (bool, error) {
	if tree, ok := r.tx.Tree(remapTree); ok && tree.Entries() > 0 {
		return true, nil
	}
	if r.index.program.values {
		if seen, err := getExchanged(r.tx); err != nil || seen < r.index.set.o.Values.Changed() {
			return true, err
		}
	}
	store := r.index.set.store
	if last, err := store.LastEtag(documents); err != nil || last <= r.upto {
		return false, err
	}
	for _, s := range r.index.program.sources {
		if !r.progress.follows(s.Collection, false) {
			if more, err := store.HasMore(documents, s.Collection, 0, 0); more || err != nil {
				return more, err
			}
		}
	}
	if r.index.program.kind != entry.Documents {
		if more, err := r.index.hasPartsAfter(documents, r.progress.parts); more || err != nil {
			return more, err
		}
	}
	for _, c := range r.progress.cursors {
		if more, err := store.HasMore(documents, c.collection, c.written, c.gone); more || err != nil {
			return more, err
		}
	}
	return false, nil
}

// Wait returns when the index has taken in all that is written now, whatever is written meanwhile. Errors are those of ctx, and as of Read.
func (x *Index) Wait(ctx context.Context) error {
	var last int64
	err := x.set.o.Documents.View(func(tx *storage.ReadTx) (err error) {
		last, err = x.set.store.LastEtag(tx)
		return err
	})
	if err != nil {
		return err
	}
	return x.waitFor(ctx, last, x.valuesNow())
}

// valuesNow is the number of the last change of compare-exchange values, if maps look at these.
func (x *Index) valuesNow() uint64 {
	if !x.program.values {
		return 0
	}
	return x.set.o.Values.Changed()
}

func (x *Index) waitFor(ctx context.Context, etag int64, values uint64) error {
	x.ring() // writes elsewhere do not wake it, and it has to look once more
	for {
		now, changed := x.standingNow()
		switch {
		case now.err != nil:
			return now.err
		case now.closed:
			return &RemovedError{Name: x.Name()}
		case now.upto >= etag && now.valuesUpto >= values:
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// noteQuery remembers when the index was last asked.
func (x *Index) noteQuery() {
	now := x.set.o.Now().UnixNano()
	x.queriedAt.Store(now)
	x.set.queriedAt.Store(now)
}
