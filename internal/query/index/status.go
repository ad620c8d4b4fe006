package index

import (
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
	"github.com/rookerydb/rookery/internal/storage"
)

// Pause has the index do nothing until Resume, or until the database is opened anew. It still answers. A batch on its way is waited for.
func (x *Index) Pause() {
	x.change(func(s *standing) { s.paused = true })
	x.waitForBatch()
	x.tell(changes.IndexPaused)
}

func (x *Index) waitForBatch() {
	x.working.Lock()
	x.working.Unlock() //nolint:staticcheck // nothing is guarded: it was waited for
}

// Resume ends Pause.
func (x *Index) Resume() {
	x.change(func(s *standing) { s.paused = false })
	x.ring()
	x.tell(changes.IndexAwake)
}

// Pause pauses all indexes, also those that are made later.
func (s *Set) Pause() {
	for _, x := range s.pauseAll(true) { // without the lock: others go on to define indexes
		x.waitForBatch()
		x.tell(changes.IndexPaused)
	}
}

// Resume ends Pause, of the set and of each index.
func (s *Set) Resume() {
	for _, x := range s.pauseAll(false) {
		x.ring()
		x.tell(changes.IndexAwake)
	}
}

// pauseAll says to all indexes whether they are paused, and returns them.
func (s *Set) pauseAll(paused bool) []*Index {
	s.changing.Lock()
	defer s.changing.Unlock()
	s.paused.Store(paused)
	all := s.list.Load().all
	for _, x := range all {
		x.change(func(now *standing) { now.paused = paused })
	}
	return all
}

// Paused says whether all indexes were paused together.
func (s *Set) Paused() bool { return s.paused.Load() }

// Mapped returns how many documents the indexes have mapped since the set was opened. Each index counts a document for itself.
func (s *Set) Mapped() int64 { return s.mapped.Load() }

// Stats are the figures of an index at one moment.
type Stats struct {
	Name       string // by which it is found; begins with ReplacementPrefix while it waits to replace another
	Definition *Definition
	Type       Type
	State      State
	Paused     bool
	Stale      bool
	Err        error // why it works no more; nil while it does

	Attempts, Failures int64 // documents that were mapped, and how many of them could not be
	Reduced, Unreduced int64 // groups whose results were made, each time counted, and how many could not be
	Listed             int   // failures that are kept
	Entries            int   // rows
	RowsPerDocument    int64 // the most that one document gave
	MappedPerSecond    float64
	Begun              time.Time
	IndexedAt          time.Time // zero: never
	QueriedAt          time.Time // zero: never
	Collections        []CollectionProgress
}

// CollectionProgress says how far an index is with a collection.
type CollectionProgress struct {
	Name                string
	Written, Gone       int64 // etags of the last document and of the last tombstone that were taken in
	WrittenLag, GoneLag int64 // how many wait; LagMax is that or more
	Referenced          bool  // it is looked at by maps of other documents
}

// LagMax bounds what Stats counts of what waits.
const LagMax = 100_000

// Stats reads the figures of the index but those of its collections, and looks whether the documents have anything newer.
func (x *Index) Stats() (Stats, error) { return x.stats(false) }

// DetailedStats is Stats with the collections, for which it counts what waits.
func (x *Index) DetailedStats() (Stats, error) { return x.stats(true) }

func (x *Index) stats(detailed bool) (Stats, error) {
	now, _ := x.standingNow()
	sp := x.spec.Load()
	st := Stats{
		Name: x.shownName(), Definition: sp.definition(), Paused: now.paused, Err: now.err, Stale: true, RowsPerDocument: x.wideRows.Load(),
		MappedPerSecond: now.speed.perSecond, Begun: x.begun, State: x.state(now),
	}
	st.Type = st.Definition.Type
	if at := x.queriedAt.Load(); at != 0 {
		st.QueriedAt = time.Unix(0, at).UTC()
	}
	if x.env == nil {
		return st, nil
	}
	r, err := x.look()
	if err != nil {
		return st, err
	}
	defer r.Close()
	p := r.progress
	st.Attempts, st.Failures, st.Reduced, st.Unreduced = p.maps.attempts, p.maps.failures, p.groups.attempts, p.groups.failures
	st.IndexedAt, st.Entries = p.indexedAt, r.Rows.Rows()
	if tree, ok := r.tx.Tree(failuresTree); ok {
		st.Listed = int(tree.Entries())
	}
	err = x.set.o.Documents.View(func(tx *storage.ReadTx) (err error) {
		if st.Stale, err = r.IsStale(tx); err != nil || !detailed {
			return err
		}
		st.Collections, err = r.collections(tx, st.Stale)
		return err
	})
	return st, err
}

// look is Read for those who do not ask a question of the rows.
func (x *Index) look() (*Reading, error) {
	tx, err := x.env.Read()
	if err != nil {
		return nil, err
	}
	r := &Reading{Name: x.Name(), index: x, tx: tx, groups: reduce.NewView(tx)}
	if r.progress, err = getProgress(tx); err == nil {
		r.Rows, err = inverted.NewReader(tx)
	}
	if err != nil {
		tx.Close()
		return nil, err
	}
	r.Rows.Cache(x.totals, tx)
	r.IndexedAt = r.progress.indexedAt
	r.Etag = x.etag(tx)
	return r, nil
}

// etag is the same for snapshots with the same rows, unless a change of them is on its way or the index was opened again. Other transactions only note how far the index has come.
func (x *Index) etag(tx *storage.ReadTx) int64 {
	return int64(min(uint64(tx.ID()), x.changedBy.Load())) ^ x.begun.UnixNano()
}

// collections tells of each collection how far the index is.
func (r *Reading) collections(documents storage.Tx, stale bool) ([]CollectionProgress, error) {
	store := r.index.set.store
	names, err := store.Collections(documents)
	if err != nil {
		return nil, err
	}
	shown := func(collection string) string {
		for _, c := range names {
			if strings.EqualFold(c.Name, collection) {
				return c.Name
			}
		}
		return collection
	}
	var list []CollectionProgress
	add := func(c cursor) error {
		p := CollectionProgress{Name: shown(c.collection), Written: c.written, Gone: c.gone, Referenced: c.referred}
		if c.collection == "" {
			p.Name = "@all_docs"
		}
		var err error
		if stale {
			p.WrittenLag, p.GoneLag, err = store.CountMore(documents, c.collection, c.written, c.gone, LagMax)
		}
		list = append(list, p)
		return err
	}
	for _, c := range r.progress.cursors {
		if err := add(c); err != nil {
			return nil, err
		}
	}
	for _, s := range r.index.program.sources {
		if !r.progress.follows(s.Collection, false) {
			if err := add(cursor{collection: s.Collection}); err != nil {
				return nil, err
			}
		}
	}
	return list, nil
}

// state is the state of the index in the word that clients know.
func (x *Index) state(now standing) State {
	sp := x.spec.Load()
	switch {
	case now.err != nil:
		return StateError
	case sp.disabled():
		return StateDisabled
	case sp.automatic != nil && x.isIdle():
		return StateIdle
	}
	return StateNormal
}

// isIdle says that nobody has asked the index for long, while others were asked. So a night in which nobody asks anything makes no index idle.
func (x *Index) isIdle() bool { return x.idleFor() >= idleAfter }

// idleFor returns how long before the last query of any index this one was last asked, or begun.
func (x *Index) idleFor() time.Duration {
	last := max(x.queriedAt.Load(), x.openedAt)
	return time.Duration(x.set.queriedAt.Load() - last)
}

// Status says whether the index works, in the word that clients know.
func (x *Index) Status() string {
	now, _ := x.standingNow()
	switch {
	case x.spec.Load().disabled():
		return "Disabled"
	case now.paused || now.err != nil:
		return "Paused"
	}
	return "Running"
}
