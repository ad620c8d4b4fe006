package bundle

import (
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

// Kind identifies the table that a change in the feed comes from.
type Kind uint8

// The kinds of changes. Their values are not stored on disk, but AppendItem sends them to other
// replicas.
const (
	Documents Kind = iota
	Tombstones
	Revisions
	Conflicts // versions of documents in conflict
	Attachments
	Counters // groups of a document's counters
	// TimeSeries is the kind of segments. A segment is a row with consecutive entries of one time
	// series.
	TimeSeries
	DeletedRanges    // deleted ranges of time series
	RemovedRevisions // the removal records of revisions
	Receipts         // receipts of retryable writes

	kindCount = iota
)

// Kinds is a set of Kind values.
type Kinds uint16

// AllKinds is the set of all kinds.
const AllKinds Kinds = 1<<kindCount - 1

// NewKinds returns the set of the given kinds.
func NewKinds(list ...Kind) (set Kinds) {
	for _, k := range list {
		set |= 1 << k
	}
	return set
}

// rowsByKind holds, for each kind, a function that returns its rows in etag order.
var rowsByKind = [kindCount]func(s *Store, tx storage.Tx, after int64) (table.Sequence, error){
	Documents: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) {
		return s.ChangeFeed().DocumentRows(tx, after)
	},
	Tombstones: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) {
		return s.ChangeFeed().TombstoneRows(tx, after)
	},
	Revisions: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) {
		return s.ChangeFeed().RevisionRows(tx, after)
	},
	Conflicts: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) {
		return s.ChangeFeed().ConflictRows(tx, after)
	},
	Attachments: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) {
		return s.attachments.Rows(tx, after)
	},
	Counters: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) { return s.counters.Rows(tx, after) },
	TimeSeries: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) {
		return s.series.SegmentRows(tx, after)
	},
	DeletedRanges: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) {
		return s.series.DeletedRangeRows(tx, after)
	},
	RemovedRevisions: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) {
		return s.Revisions().RemovalRows(tx, after)
	},
	Receipts: func(s *Store, tx storage.Tx, after int64) (table.Sequence, error) { return s.receipts.Rows(tx, after) },
}

// Change is the current state of a row in the change feed.
type Change struct {
	Kind Kind
	Etag int64
	Row  table.Row // points into a page of the transaction
}

// Feed yields the rows of the given kinds that were written after an etag and still exist, in etag
// order. Every write has its own etag, whatever its kind. The sequence ends at the first error.
//
// A reader that resumes on a newer snapshot from the last etag that it saw misses nothing: a
// changed row has a new etag, and a deleted row leaves a tombstone, a deleted range or a change of
// its document.
//
// A kind without new rows costs one search, regardless of the size of its table.
func (s *Store) Feed(tx storage.Tx, after int64, kinds Kinds) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		if after == math.MaxInt64 {
			return
		}
		var merger feedMerger
		if err := merger.open(s, tx, max(0, after), kinds); err != nil {
			yield(Change{}, err)
			return
		}
		for lowest, limit := merger.next(); lowest != nil; lowest, limit = merger.next() {
			if !lowest.rows.Take(limit, func(etag uint64, row table.Row, err error) bool {
				return yield(Change{lowest.kind, int64(etag), row}, err)
			}) {
				return
			}
		}
	}
}

// ScanFeed is like Feed, but releases pages as it goes, so it can read any amount from a file that is
// not mapped. Whatever the caller reads from tx during the scan is valid only until the next row.
func (s *Store) ScanFeed(tx storage.Tx, after int64, kinds Kinds) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		pins := storage.NewScanPins(tx)
		defer pins.ReleaseIfFull()
		for last, isFull := after, false; ; isFull = false {
			hasEnded := true
			for c, err := range s.Feed(tx, last, kinds) {
				if err == nil && isFull && c.Etag > last {
					hasEnded = false
					break
				}
				if !yield(c, err) || err != nil {
					return
				}
				last, isFull = c.Etag, pins.Full()
			}
			if hasEnded {
				return
			}
			pins.Release()
		}
	}
}

// feedMerger merges the rows of several tables by etag. Only the first count elements of sources
// are in use.
type feedMerger struct {
	sources [kindCount]feedSource
	count   int
}

type feedSource struct {
	kind Kind
	rows table.Sequence
}

// open positions a source at the first new row of each table. It omits tables without new rows.
func (m *feedMerger) open(s *Store, tx storage.Tx, after int64, kinds Kinds) (err error) {
	for kind, readRows := range rowsByKind {
		if kinds&(1<<kind) == 0 || mutation.Is(mutation.OmitTableFromFeed) && Kind(kind) == Counters {
			continue
		}
		source := &m.sources[m.count]
		source.kind = Kind(kind)
		if source.rows, err = readRows(s, tx, after); err != nil {
			return err
		}
		if _, ok := source.rows.Peek(); ok {
			m.count++
		}
	}
	return nil
}

// next returns the source whose next row has the lowest etag. limit is the lowest etag among the
// other sources, so the returned source's rows up to limit come next in the feed. next returns nil
// when all sources are exhausted.
func (m *feedMerger) next() (lowest *feedSource, limit uint64) {
	lowestEtag := uint64(math.MaxUint64)
	limit = lowestEtag
	for i := range m.sources[:m.count] {
		s := &m.sources[i]
		switch etag, ok := s.rows.Peek(); {
		case !ok:
		case etag < lowestEtag:
			lowest, lowestEtag, limit = s, etag, lowestEtag
		case etag < limit:
			limit = etag
		}
	}
	return lowest, limit
}
