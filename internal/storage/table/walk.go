package table

import (
	"encoding/binary"
	"iter"
	"math"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage"
)

// Walk is like Ascend, for long-running scans. Each time the bytes that it has read reach the
// threshold tx.RenewSnapshotBytes, it renews tx to the latest committed state, so that it retains
// neither old pages nor journals. "" names the primary index.
//
// A row is therefore valid only until the next one is requested, and the caller must not hold on to
// anything else from tx. A row that exists unchanged during the whole walk is yielded exactly once.
// A row that is inserted, modified or deleted meanwhile is seen as it is when the walk reaches it:
// it may be yielded twice if its key in this index increases, and not at all if the key decreases.
//
// Walk panics if the index is not unique: it resumes from a key after each renewal, and could not
// resume between two rows with the same key. The sequence stops at the first error, which is a
// *storage.ClosedError if the environment is closed.
func (t *Table) Walk(tx *storage.ReadTx, index string, startKey []byte) iter.Seq2[Row, error] {
	ix := t.mustFindIndex(index)
	invariant.Assert(!ix.allowsDuplicates(), "table %q: Walk by the non-unique index %q", t.schema.Name, index)
	return func(yield func(Row, error) bool) {
		for next := startKey; ; {
			segment := walkSegment{table: t, index: ix, yield: yield}
			if !segment.walk(tx, next) || !segment.advanceKey() {
				return
			}
			if err := tx.Renew(); err != nil {
				yield(Row{}, err)
				return
			}
			next = segment.resumeKey
		}
	}
}

// walkSegment is the part of a Walk between two renewals of the transaction.
type walkSegment struct {
	table     *Table
	index     *index
	yield     func(Row, error) bool
	bytes     int64  // total size of the rows read
	resumeKey []byte // key of the segment's last row; after advanceKey, the key at which the next segment starts
}

// walk yields rows until their total size reaches tx.RenewSnapshotBytes, or until the pages that tx
// holds in memory (tx.PinnedBytes) do. It returns false if the whole Walk is finished.
func (s *walkSegment) walk(tx *storage.ReadTx, startKey []byte) (more bool) {
	for row, err := range s.table.Ascend(tx, s.index.Name, startKey) {
		if err != nil {
			s.yield(row, err)
			return false
		}
		s.bytes += int64(len(row.Bytes()))
		exhausted := s.bytes >= tx.RenewSnapshotBytes() || tx.PinnedBytes() >= tx.RenewSnapshotBytes()
		if exhausted {
			s.resumeKey = s.index.appendKey(nil, &row)
		}
		if !s.yield(row, nil) {
			return false
		}
		if exhausted {
			return true
		}
	}
	return false
}

// advanceKey replaces s.resumeKey with the smallest possible key that is greater. It returns false
// if there is none.
func (s *walkSegment) advanceKey() bool {
	if !s.index.Uint64 {
		s.resumeKey = append(s.resumeKey, 0)
		return true
	}
	key := binary.BigEndian.Uint64(s.resumeKey)
	binary.BigEndian.PutUint64(s.resumeKey, key+1)
	return key < math.MaxUint64
}
