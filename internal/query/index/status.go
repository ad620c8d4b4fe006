package index

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
)

// Pause stops indexing until Resume is called or the database is reloaded. The index continues to
// serve queries. Pause also pauses the replacement of the index, and waits for running batches.
func (x *Index) Pause() {
	for _, version := range x.setPaused(true) {
		version.waitForBatch()
	}
	x.publishEvent(changes.IndexPaused)
}

// setPaused pauses or resumes x and its replacement, and returns them.
func (x *Index) setPaused(paused bool) []*Index {
	x.set.mu.Lock()
	defer x.set.mu.Unlock()
	versions := x.set.withReplacementLocked(x)
	for _, version := range versions {
		version.updateStatus(func(s *indexStatus) { s.paused = paused })
	}
	return versions
}

func (x *Index) waitForBatch() {
	x.batchMu.Lock()
	x.batchMu.Unlock() //nolint:staticcheck // locking only waits for the current holder
}

// Resume restarts indexing after Pause.
func (x *Index) Resume() {
	for _, version := range x.setPaused(false) {
		version.wake()
	}
	x.publishEvent(changes.IndexResumed)
}

// Pause pauses all indexes, including indexes that are created later.
func (s *Set) Pause() {
	for _, x := range s.setAllPaused(true) { // wait without the lock, so that indexes can still be defined
		x.waitForBatch()
		x.publishEvent(changes.IndexPaused)
	}
}

// Resume resumes all indexes, including indexes that were paused individually.
func (s *Set) Resume() {
	for _, x := range s.setAllPaused(false) {
		x.wake()
		x.publishEvent(changes.IndexResumed)
	}
}

// setAllPaused pauses or resumes all indexes, and returns them.
func (s *Set) setAllPaused(paused bool) []*Index {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.paused.Store(paused)
	indexes := s.list.Load().all
	for _, x := range indexes {
		x.updateStatus(func(status *indexStatus) { status.paused = paused })
	}
	return indexes
}

// Paused reports whether all indexes were paused with Set.Pause.
func (s *Set) Paused() bool { return s.paused.Load() }

// MappedCount returns the number of documents mapped since the set was opened. A document counts
// once for each index that maps it.
func (s *Set) MappedCount() int64 { return s.mappedCount.Load() }

// Stats holds the statistics of an index.
type Stats struct {
	Name       string // the listed name; starts with ReplacementPrefix for a replacement
	Definition *Definition
	Type       Type
	State      State
	Paused     bool
	Stale      bool
	Err        error // why the index has stopped; nil while it works

	Attempts, Failures             int64 // documents mapped, and how many of them failed
	ReduceAttempts, ReduceFailures int64 // reductions of groups, counting repeats, and how many of them failed
	StoredFailures                 int   // number of stored indexing errors
	Entries                        int   // number of index entries
	MaxEntriesPerDocument          int64 // the most entries that one item has produced since the index was opened
	MappedPerSecond                float64
	CreatedAt                      time.Time
	IndexedAt                      time.Time // zero if never
	QueriedAt                      time.Time // zero if never
	Collections                    []CollectionProgress
	Compounds                      []inverted.CompoundInfo
}

// CollectionProgress is the progress of an index in one collection.
type CollectionProgress struct {
	Name                        string
	DocumentEtag, TombstoneEtag int64 // etags of the last processed document and tombstone
	DocumentLag, TombstoneLag   int64 // unprocessed documents and tombstones, capped at LagMax
	Referenced                  bool  // maps load the documents of the collection, rather than run on them
}

// LagMax limits how far DetailedStats counts unprocessed changes.
const LagMax = 100_000

// Stats returns the statistics of the index without Collections, and checks whether the index is
// stale.
func (x *Index) Stats() (Stats, error) { return x.stats(false) }

// DetailedStats is like Stats, but also fills Collections, which requires counting the unprocessed
// changes.
func (x *Index) DetailedStats() (Stats, error) { return x.stats(true) }

func (x *Index) stats(detailed bool) (Stats, error) {
	status, _ := x.currentStatus()
	sp := x.spec.Load()
	st := Stats{
		Name: x.listedName(), Definition: sp.definition(), Paused: status.paused, Err: status.err, Stale: true,
		MaxEntriesPerDocument: x.maxEntriesPerItem.Load(),
		MappedPerSecond:       status.speed.perSecond, CreatedAt: x.createdAt, State: x.state(status),
	}
	st.Type = st.Definition.Type
	if at := x.queriedAt.Load(); at != 0 {
		st.QueriedAt = time.Unix(0, at).UTC()
	}
	if x.env == nil {
		return st, nil
	}
	sn, err := x.openSnapshot()
	if err != nil {
		return st, err
	}
	defer sn.Close()
	if st.Compounds, err = sn.Reader.Compounds(); err != nil {
		return st, err
	}
	p := sn.progress
	st.Attempts, st.Failures, st.ReduceAttempts, st.ReduceFailures = p.maps.attempts, p.maps.failures, p.groups.attempts, p.groups.failures
	st.IndexedAt, st.Entries = p.indexedAt, sn.rowCount
	if tree, ok := sn.tx.Tree(failuresTree); ok {
		st.StoredFailures = int(tree.Entries())
	}
	err = x.set.opts.Documents.View(func(tx *storage.ReadTx) (err error) {
		if st.Stale, err = sn.IsStale(tx); err != nil || !detailed {
			return err
		}
		st.Collections, err = sn.collectionProgress(tx, st.Stale)
		return err
	})
	return st, err
}

// openSnapshot is like OpenSnapshot, but does not check the status or count as a query.
func (x *Index) openSnapshot() (*Snapshot, error) {
	tx, err := x.env.Read()
	if err != nil {
		return nil, err
	}
	sn := &Snapshot{Name: x.Name(), index: x, tx: tx, groups: reduce.NewView(tx)}
	if sn.progress, err = getProgress(tx); err == nil {
		sn.Reader, err = inverted.NewReader(tx)
	}
	if err != nil {
		tx.Close()
		return nil, err
	}
	sn.Reader.UseCache(x.totalCache, tx)
	sn.Reader.UseTuner(x.tuner)
	sn.rowCount = sn.Reader.RowCount()
	if sn.progress.isBulkBuild {
		sn.Reader = inverted.EmptyReader(tx)
	}
	sn.IndexedAt = sn.progress.indexedAt
	sn.Etag = x.etag(tx)
	return sn, nil
}

// etag returns the value for Snapshot.Etag. It is equal for snapshots with the same entries, unless
// a change to the entries is in progress or the index was reopened. Transactions that only record
// progress do not change it.
func (x *Index) etag(tx *storage.ReadTx) int64 {
	return int64((x.etagSeed + min(uint64(tx.SnapshotNo()), x.lastChange.Load())) & math.MaxInt64)
}

// initEtag prepares etag for an index that has just been opened. Snapshot numbers start again at
// each open, so the seed must differ between opens, and between an index and its replacement.
func (x *Index) initEtag(tx *storage.ReadTx) error {
	x.etagSeed = xxh3.Hash(fmt.Append(nil, x.createdAt.UnixNano(), x.openedAt, tx.ID()))
	x.lastChange.Store(uint64(tx.SnapshotNo()))
	return nil
}

// collectionProgress returns the progress of the index in each of its collections. It counts the
// unprocessed changes only if the caller has found the index to be stale; otherwise there are none.
func (sn *Snapshot) collectionProgress(documents storage.Tx, stale bool) ([]CollectionProgress, error) {
	store := sn.index.set.store
	names, err := store.Collections(documents)
	if err != nil {
		return nil, err
	}
	displayName := func(collection string) string {
		for _, c := range names {
			if strings.EqualFold(c.Name, collection) {
				return c.Name
			}
		}
		return collection
	}
	var list []CollectionProgress
	add := func(c cursor) error {
		p := CollectionProgress{
			Name: displayName(c.collection), DocumentEtag: c.documentEtag, TombstoneEtag: c.tombstoneEtag, Referenced: c.referenced,
		}
		if c.collection == "" {
			p.Name = "@all_docs"
		}
		var err error
		if stale {
			p.DocumentLag, p.TombstoneLag, err = store.ChangeFeed().CountChangesSince(documents, c.collection, c.documentEtag, c.tombstoneEtag, LagMax)
		}
		list = append(list, p)
		return err
	}
	for _, c := range sn.progress.cursors {
		if err := add(c); err != nil {
			return nil, err
		}
	}
	for _, s := range sn.index.program.sources {
		if !sn.progress.follows(s.Collection, false) {
			if err := add(cursor{collection: s.Collection}); err != nil {
				return nil, err
			}
		}
	}
	return list, nil
}

// state returns the state of the index as reported to clients.
func (x *Index) state(status indexStatus) State {
	sp := x.spec.Load()
	switch {
	case status.err != nil:
		return StateError
	case sp.disabled():
		return StateDisabled
	case sp.automatic != nil && x.isIdle():
		return StateIdle
	}
	return StateNormal
}

// isIdle reports whether the index has not been queried for a long time while other indexes have. A
// night without any queries therefore makes no index idle.
func (x *Index) isIdle() bool { return x.idleDuration() >= idleAfter }

// idleDuration returns the time from when this index was last queried or opened until the last
// query on any index.
func (x *Index) idleDuration() time.Duration {
	last := max(x.queriedAt.Load(), x.openedAt)
	return time.Duration(x.set.queriedAt.Load() - last)
}

// UnusedFor returns the time since the index was last queried or, if that is later, opened.
func (x *Index) UnusedFor() time.Duration {
	return time.Duration(x.set.opts.Now().UnixNano() - max(x.queriedAt.Load(), x.openedAt))
}

// Status reports to clients whether the index is indexing: "Running", "Paused", "Pending" or
// "Disabled". An index that has stopped with an error counts as paused. Clients receive this in
// addition to the State.
func (x *Index) Status() string {
	status, _ := x.currentStatus()
	switch {
	case x.spec.Load().disabled():
		return "Disabled"
	case status.paused || status.err != nil:
		return "Paused"
	case x.pending.Load():
		return "Pending"
	}
	return "Running"
}

// IsDamaged reports whether the files of the index are corrupt. Set.Reset replaces them.
func (x *Index) IsDamaged() bool {
	if x.env != nil {
		return fault.Of(x.env.Failed()) == fault.Corrupt
	}
	return fault.Of(x.openError) == fault.Corrupt
}
