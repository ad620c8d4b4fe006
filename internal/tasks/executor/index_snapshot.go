package executor

import (
	"context"
	"math"
	"time"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query"
	"github.com/rookerydb/rookery/internal/query/index"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
)

// IndexSnapshot is a snapshot of the index that serves a query.
type IndexSnapshot struct {
	snapshot *index.Snapshot
	fresh    bool  // includes everything that was written before the request
	err      error // the error, if the index could not be opened
	// omitsFields is set if the index omits fields of the query because none of its documents has
	// them. A newer snapshot of the index is then no substitute, since a later document may have
	// those fields.
	omitsFields bool
	// emptyIndexName is set instead of snapshot if the collection had no documents. It is the index
	// name that is reported to clients.
	emptyIndexName  string
	emptyCollection string // the collection that had no documents
	// scans is set instead of snapshot if the query must read the documents in place of its auto-index.
	scans    bool
	archived docstore.ArchivedBehavior // of the chosen index

	openTime  time.Duration // the time to choose, create, wait for and open the index
	staleWait time.Duration // the part of openTime that Freshness.Wait caused
}

// BorrowIndexSnapshot wraps a snapshot that the caller has opened and remains responsible for
// closing. The snapshot is treated as up to date.
func BorrowIndexSnapshot(snapshot *index.Snapshot) *IndexSnapshot {
	return &IndexSnapshot{snapshot: snapshot, fresh: true}
}

// openIndex opens the latest snapshot of the index that serves q. An error is stored in the result,
// whose view method returns it. now is the current time.
func (q *Query) openIndex(ctx context.Context, now time.Time) *IndexSnapshot {
	opened := &IndexSnapshot{}
	q.readIndex(ctx, opened, nil, func(idx *index.Index) (_ *index.Snapshot, err error) {
		if q.Freshness.Wait {
			waitStart := q.executor.now()
			opened.fresh, err = q.Freshness.waitForIndex(ctx, idx)
			opened.staleWait += q.executor.now().Sub(waitStart)
			if err != nil {
				return nil, err
			}
		}
		return idx.OpenSnapshot()
	})
	opened.openTime = q.executor.now().Sub(now)
	if opened.emptyIndexName != "" {
		opened.fresh = q.Freshness.Wait
	}
	return opened
}

// isOpen reports whether s has a snapshot.
func (s *IndexSnapshot) isOpen() bool { return s.err == nil && s.emptyIndexName == "" && !s.scans }

func (s *IndexSnapshot) close() {
	if s.isOpen() {
		s.snapshot.Close()
	}
}

// view calls fn with the index snapshot and with a newer snapshot of the documents, which it
// obtains from viewDocuments. If the collection had no documents, fn gets an empty index, which is
// stale if a document has been written since.
func (s *IndexSnapshot) view(
	viewDocuments func(func(*storage.ReadTx) error) error, db query.Database, fn func(*storage.ReadTx, query.Database) error,
) error {
	if s.err != nil {
		return s.err
	}
	return viewDocuments(func(tx *storage.ReadTx) error {
		if s.emptyIndexName != "" {
			written, err := db.Store.ChangeFeed().HasChangesSince(tx, s.emptyCollection, 0, math.MaxInt64)
			if err != nil {
				return err
			}
			db.Index = &query.Index{Name: s.emptyIndexName, Reader: new(inverted.Reader), Stale: written && !s.fresh}
			return fn(tx, db)
		}
		if db.Archived = s.archived; s.scans {
			return fn(tx, db)
		}
		stale, err := s.snapshot.IsStale(tx)
		if err != nil {
			return err
		}
		db.Index = &query.Index{
			Name: s.snapshot.Name, Reader: s.snapshot.Reader, IndexedAt: s.snapshot.IndexedAt, Etag: s.snapshot.Etag,
			// A caller that waited asked only for the writes before its request, so later writes do
			// not make the result stale.
			Stale:  stale && !s.fresh,
			Fields: s.snapshot.Fields(), IndexesExtensions: s.snapshot.IndexesExtensions(), Temporary: s.snapshot.IsTemporary(),
			DecimalFields: s.snapshot.DecimalFields(), VectorSearch: s.snapshot.VectorSearchOptions(),
		}
		idx := s.snapshot.Index()
		if db.Index.Stale && !idx.InitialBuildDone() {
			progress, err := idx.BuildProgress()
			if err != nil {
				return err
			}
			if !progress.IsUsable {
				db.Index.Building = progress.String()
			}
		}
		db.Index.Collections = idx.Collections
		if s.snapshot.IsMapReduce() {
			db.Index.FindReduceResult = s.snapshot.ResultFinder()
		}
		return fn(tx, db)
	})
}

// IndexSnapshotSet holds the index snapshots for several queries that read one snapshot of the
// documents. All indexes must be opened before the document snapshot is taken, because the
// documents must not be older than an index. Queries on the same index share one snapshot of it.
// The zero value is ready to use.
type IndexSnapshotSet struct {
	// shared lists the results of Open that point to a snapshot in IndexSnapshotSet.newest. When
	// Open opens a newer snapshot of the same index, it points these results to the newer one.
	shared   []*IndexSnapshot
	unshared []*IndexSnapshot           // snapshots that omit fields, and cannot be replaced by a newer one
	newest   map[string]*index.Snapshot // by index name
}

// Open opens the index that q needs, or returns nil if it needs none. The caller sets the result as
// Source.Index. It must not run any of the queries until the last call of Open has returned,
// because a later call replaces the snapshot of the same index in earlier results.
func (s *IndexSnapshotSet) Open(ctx context.Context, q *Query) *IndexSnapshot {
	defer q.Release()
	if !q.Plan.NeedsIndex() {
		return nil
	}
	opened := q.openIndex(ctx, q.executor.now())
	if !opened.isOpen() {
		return opened
	}
	if opened.omitsFields {
		s.unshared = append(s.unshared, opened)
		return opened
	}
	if s.newest == nil {
		s.newest = map[string]*index.Snapshot{}
	}
	name := opened.snapshot.Name
	if previous := s.newest[name]; previous != nil {
		for _, other := range s.shared {
			if other.snapshot == previous {
				other.snapshot = opened.snapshot
			}
		}
		previous.Close()
	}
	s.newest[name] = opened.snapshot
	s.shared = append(s.shared, opened)
	return opened
}

// Close closes all snapshots.
func (s *IndexSnapshotSet) Close() {
	for _, snapshot := range s.newest {
		snapshot.Close()
	}
	for _, opened := range s.unshared {
		opened.close()
	}
}
