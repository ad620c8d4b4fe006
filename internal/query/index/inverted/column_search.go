package inverted

import (
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/column"
)

// The costs of using a column, as the number of rows that cost as much as one scanned term.
const (
	selectedRowsPerTerm = 64 // for Column.Select
	probedRowsPerTerm   = 4  // for Column.Get
)

// evalMatcher returns those of the candidates that match q, which is a Range, a Match or a Fuzzy. It
// uses a column if there is one, and otherwise reports the cost of the search to the Tuner.
func (s *searcher) evalMatcher(candidates rowSet, q Query) (rowSet, error) {
	if s.tuner == nil {
		return s.scanMatcher(candidates, q)
	}
	p := planner{searcher: s}
	r := p.newCondition(q)
	if p.err != nil {
		return rowSet{}, p.err
	}
	if r == nil || r.kind != termInterval {
		return s.scanMatcher(candidates, q)
	}
	switch c := s.column(r.field); {
	case c == nil:
		budgetBefore := s.remainingBudget
		rows, err := s.scanMatcher(candidates, q)
		columnCost := min(candidates.count/probedRowsPerTerm, s.RowCount()/selectedRowsPerTerm)
		s.tuner.recordColumnDemand(r.field, budgetBefore-s.remainingBudget-2*columnCost, s.RowCount())
		return rows, err
	case !candidates.isUniversal && s.prefersProbes(candidates.count, c, r):
		return s.probeColumn(candidates, c, r)
	default:
		rows, err := s.selectFromColumn(c, r)
		return rows.and(candidates), err
	}
}

// prefersProbes reports whether probeColumn costs less than selectFromColumn, which reads only the
// terms of a narrow range.
func (s *searcher) prefersProbes(candidates int, c *column.Column, r *condition) bool {
	if s.tuner.eager { // Tests have few rows.
		return candidates%2 == 0
	}
	first, end := c.CoveredBuckets(r.from, r.to)
	terms := s.RowCount() / column.BucketsMax * (max(end-first, 0) + 1)
	return candidates/probedRowsPerTerm < min(terms, s.RowCount()/selectedRowsPerTerm)
}

// selectFromColumn returns the rows in r. It takes the buckets that r covers from the column, and
// the rest of r from the posting lists.
func (s *searcher) selectFromColumn(c *column.Column, r *condition) (rowSet, error) {
	builder := newRowSetBuilder(s.rowLimit)
	rest := [][2][]byte{{r.from, r.to}}
	if first, end := c.CoveredBuckets(r.from, r.to); end-first >= column.BucketsMax/selectedRowsPerTerm {
		if err := s.chargeBudget(s.RowCount() / selectedRowsPerTerm); err != nil {
			return rowSet{}, err
		}
		builder.toBitmap()
		c.Select(builder.bits, first, end)
		rest = [][2][]byte{{r.from, c.Bound(first)}, {c.Bound(end), r.to}}
	}
	for _, part := range rest {
		from, to := fieldKey(r.field.number, part[0]), fieldKey(r.field.number, part[1])
		if err := s.collectKeyRange(builder, r.field, from, to, r.matches); err != nil {
			return rowSet{}, err
		}
	}
	return builder.build(), nil
}

// probeColumn returns the candidates that are in r. It reads terms or records only for the
// candidates that share a bucket with a bound of r.
func (s *searcher) probeColumn(candidates rowSet, c *column.Column, r *condition) (rowSet, error) {
	if err := s.chargeBudget(candidates.count / probedRowsPerTerm); err != nil {
		return rowSet{}, err
	}
	first, end := c.CoveredBuckets(r.from, r.to)
	var possible, undecided []uint32
	for row := range candidates.all() {
		if bucket := c.Get(row); max(first-1, 1) <= bucket && bucket <= end {
			possible = append(possible, row)
			if bucket < first || bucket == end {
				undecided = append(undecided, row)
			}
		}
	}
	if len(undecided) == 0 {
		return newListSet(possible), nil
	}
	accepted, err := s.scanMatcher(newListSet(undecided), r.query)
	return newListSet(possible).without(newListSet(undecided).without(accepted)), err
}

// sortMatches is like sortRows, for a caller that expects to take the given number of rows.
//
// sortRows reads either the record of each row, or the terms of all rows until the page is full. For
// a few hundred or thousand rows, both are slow. A column then finds the few rows that can be on the
// page.
func (s *searcher) sortMatches(rows rowSet, o ordering, hits int) iter.Seq2[uint32, error] {
	if s.tuner == nil || len(o) == 0 || hits == 0 || rows.count/2 < hits {
		return s.sortRows(rows, o)
	}
	termScanCost := int64(hits) * int64(s.RowCount()) / int64(rows.count)
	saving := int(min(termScanCost, int64(rows.count)*lookupCost)) - rows.count/probedRowsPerTerm - hits*lookupCost
	p := planner{searcher: s}
	if saving <= 0 && !s.tuner.eager || !p.followsTerms(&o[0]) || !o[0].sortsNullsLowest() || p.err != nil {
		return s.sortRows(rows, o) // This also reports a failed read.
	}
	c := s.column(o[0].field)
	if c == nil {
		s.tuner.recordColumnDemand(o[0].field, saving, s.RowCount())
		return s.sortRows(rows, o)
	}
	return func(yield func(uint32, error) bool) {
		if err := s.chargeBudget(rows.count / probedRowsPerTerm); err != nil {
			yield(0, err)
			return
		}
		for group := range bucketGroups(rows, c, &o[0], hits) {
			sort := s.sortByKeys
			if group.count/groupGrowthFactor > hits {
				sort = s.sortRows
			}
			for row, err := range sort(group, o) {
				if !yield(row, err) || err != nil {
					return
				}
			}
		}
	}
}

const groupGrowthFactor = 4

// bucketGroups divides rows into groups of adjacent buckets, and yields them in the order o. The
// first group has at least firstRows rows. The groups grow quickly, because each costs a pass.
func bucketGroups(rows rowSet, c *column.Column, o *preparedOrder, firstRows int) iter.Seq[rowSet] {
	return func(yield func(rowSet) bool) {
		list := rows.list
		if rows.bits != nil {
			list = slices.AppendSeq(make([]uint32, 0, rows.count), rows.all())
		}
		// The rank of a bucket is its position in the order o.
		var flip byte
		if o.Descending {
			flip = column.BucketsMax - 1
		}
		ranks := make([]byte, len(list))
		var counts [column.BucketsMax]int
		for i, row := range list {
			ranks[i] = byte(c.Get(row)) ^ flip
			counts[ranks[i]]++
		}
		first, size, wanted := 0, 0, firstRows
		for rank, count := range counts {
			size += count
			upperBucket := max(rank^int(flip), (rank+1)^int(flip)) // of this rank and the next
			if size == 0 || rank < len(counts)-1 && (size < wanted || !o.separatesAt(c.Bound(upperBucket))) {
				continue
			}
			group := make([]uint32, 0, size)
			for i, r := range ranks {
				if first <= int(r) && int(r) <= rank {
					group = append(group, list[i])
				}
			}
			if !yield(newListSet(group)) {
				return
			}
			first, size, wanted = rank+1, 0, size*groupGrowthFactor
		}
	}
}

// separatesAt reports whether no term below bound is equal under o to a term from bound on. The
// order ByLong truncates toward zero, so it separates numbers only at positive integers.
func (o *preparedOrder) separatesAt(bound []byte) bool {
	if o.By != ByLong || len(bound) <= 1 {
		return true
	}
	n, ok := termNumber(bound)
	return ok && n.approx > 0 && n.truncated() == n
}
