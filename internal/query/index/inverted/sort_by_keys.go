package inverted

import (
	"encoding/binary"
	"iter"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/base/spool"
)

// topRowsMax returns the largest number of leading rows that a search finds without sorting all
// matches. It is small in tests, to exercise the full sort.
func topRowsMax() int {
	if invariant.Enabled {
		return 8
	}
	return 1 << 15
}

// sortByKeys yields rows in the order o, by computing the sort key of each row. If the caller expects
// few hits, a first pass keeps only the leading rows. If it takes more, one more pass sorts them all.
func (s *searcher) sortByKeys(rows rowSet, o ordering) iter.Seq2[uint32, error] {
	return func(yield func(uint32, error) bool) {
		var pass sortPass
		if s.expectedHits <= topRowsMax() {
			pass.limit = max(2*s.expectedHits, defaultTopK())
		}
		for ; pass.yielded < rows.count && !pass.isStopped; pass.limit = 0 {
			err := s.runSortPass(&pass, rows, o, func(r spool.Record) bool { return yield(binary.BigEndian.Uint32(r.Value), nil) })
			if err != nil {
				yield(0, err)
				return
			}
		}
	}
}

// sortPass is the state of a sort between its passes over the matches.
type sortPass struct {
	limit     int // see spool.Sorter.Limit
	yielded   int // the leading rows that the caller already has
	isStopped bool
}

// runSortPass yields the rows after the first pass.yielded. The value of each record is a row number.
func (s *searcher) runSortPass(pass *sortPass, rows rowSet, o ordering, yield func(spool.Record) bool) error {
	sorter := spool.Sorter{Limit: pass.limit}
	defer sorter.Close()
	sorter.Expect(rows.count)
	if pass.limit == 0 {
		s.allowSorting(rows.count)
	}
	err := s.visitKeys(rows, o, func(row uint32, key []byte) error {
		var value [rowNumberBytes]byte
		binary.BigEndian.PutUint32(value[:], row)
		return sorter.Add(s.ctx, key, value[:])
	})
	if err != nil {
		return err
	}
	position := 0
	for record, err := range sorter.Sorted(s.ctx) {
		if err != nil {
			return err
		}
		if position++; position > pass.yielded && !yield(record) {
			pass.isStopped = true
			break
		}
	}
	pass.yielded = position
	return nil
}

// allowSorting extends the budget by the cost of sorting rows that the caller takes. That work is in
// proportion to the result, and a stream must not break off because it is long.
func (s *searcher) allowSorting(rows int) { s.extraBudget += int64(rows) * (lookupCost + 1) }
