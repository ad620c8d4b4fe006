package bundle

import (
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/planted"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Kind says what a change in the feed is about.
type Kind uint8

// The kinds. They are numbers of one process, not on disk.
const (
	Documents Kind = iota
	Tombstones
	Revisions
	Conflicts // versions of documents in conflict
	Attachments
	Counters // groups of a document's counters
	TimeSeries
	DeletedRanges    // of time series
	RemovedRevisions // by somebody, not by a policy
	Receipts         // of retryable writes

	kindCount = iota
)

// Kinds is a set of them.
type Kinds uint16

// AllKinds has every kind.
const AllKinds Kinds = 1<<kindCount - 1

// KindsOf returns the set of those in list.
func KindsOf(list ...Kind) (set Kinds) {
	for _, k := range list {
		set |= 1 << k
	}
	return set
}

// feeds has the rows of each kind in the order of etags.
var feeds = [kindCount]func(s *Store, tx storage.Tx, after int64) (table.Sequence, error){
	Documents:  (*Store).DocumentRows,
	Tombstones: (*Store).TombstoneRows,
	Revisions:  (*Store).RevisionRows,
	Conflicts:  (*Store).ConflictRows,
	Attachments: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) {
		return s.attachments.Rows(tx, after)
	},
	Counters: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) { return s.counters.Rows(tx, after) },
	TimeSeries: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) {
		return s.series.SegmentRows(tx, after)
	},
	DeletedRanges: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) {
		return s.series.DeletedRows(tx, after)
	},
	RemovedRevisions: (*Store).RemovedRows,
	Receipts:         func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) { return s.receipts.Rows(tx, after) },
}

// Change is a row as its last write left it.
type Change struct {
	Kind Kind
	Etag int64
	Row  table.Row // lies in a page of the transaction
}

// Feed yields what was written after an etag and is still there, of some kinds, in the order of etags. Each write has an etag of its own, whatever it wrote.
//
// Whoever reads on from the last etag of a batch, on a newer snapshot, misses nothing: a row that changes has a new etag, and one that is deleted leaves a tombstone, a deleted range, or a change of its
// document. The sequence ends at its first error.
//
// Kinds of which nothing comes cost one search each, however many rows they have.
func (s *Store) Feed(tx storage.Tx, after int64, kinds Kinds) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		if after == math.MaxInt64 {
			return
		}
		var f merge
		if err := f.open(s, tx, max(0, after), kinds); err != nil {
			yield(Change{}, err)
			return
		}
		for leader, last := f.next(); leader != nil; leader, last = f.next() {
			if !leader.rows.Take(last, func(etag uint64, row table.Row, err error) bool {
				return yield(Change{leader.kind, int64(etag), row}, err)
			}) {
				return
			}
		}
	}
}

// merge reads several tables side by side.
type merge struct {
	all   [kindCount]source
	count int
}

type source struct {
	kind Kind
	rows table.Sequence
}

// open finds where each table begins. Those that have nothing are left out.
func (m *merge) open(s *Store, tx storage.Tx, after int64, kinds Kinds) (err error) {
	for kind, rowsOf := range feeds {
		if kinds&(1<<kind) == 0 || planted.Is(planted.SkipTable) && Kind(kind) == Counters {
			continue
		}
		next := &m.all[m.count]
		next.kind = Kind(kind)
		if next.rows, err = rowsOf(s, tx, after); err != nil {
			return err
		}
		if _, ok := next.rows.Next(); ok {
			m.count++
		}
	}
	return nil
}

// next returns the source with the lowest etag, and the etag up to which it stays that; nil when nothing is left.
func (m *merge) next() (leader *source, last uint64) {
	first := uint64(math.MaxUint64)
	last = first
	for i := range m.all[:m.count] {
		s := &m.all[i]
		switch etag, ok := s.rows.Next(); {
		case !ok:
		case etag < first:
			leader, first, last = s, etag, first
		case etag < last:
			last = etag
		}
	}
	return leader, last
}
