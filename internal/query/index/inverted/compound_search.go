package inverted

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/query/index/rankedset"
)

// A compoundSearch runs a compoundPlan, or the union of several. It counts the matches in the
// compounds, and then finds them lazily, in exactly the order that sortRows gives.
type compoundSearch struct {
	*searcher
	*compoundPlan // one of plans
	plans         []*compoundPlan
	request       *Request
	order         ordering
}

// searchCompounds runs the plans. It returns nil if a compound is missing or cannot be used.
func (s *searcher) searchCompounds(plans []*compoundPlan, req *Request, order ordering) (result *Result, err error) {
	for _, plan := range plans {
		if ok, err := s.openCompound(plan); !ok || err != nil {
			return nil, err
		}
	}
	c := &compoundSearch{searcher: s, compoundPlan: plans[0], plans: plans, request: req, order: order}
	total := UnknownTotal
	if !req.SkipTotal || !c.isSorted {
		if total, err = c.countUnion(); err != nil {
			return nil, err
		}
	}
	scan := c.scanCandidates
	if c.isSorted {
		scan = c.scanKeys
	}
	result, err = s.newLazyResult(req, order, total, scan)
	result.findMatches = c.findMatches
	return result, err
}

// openCompound sets plan.keys, and reports whether the compound can be used.
func (s *searcher) openCompound(plan *compoundPlan) (bool, error) {
	compounds, _ := s.tx.Tree(compoundsName)
	resumeAt, exists, err := compounds.Get([]byte(plan.id))
	if !exists || len(resumeAt) > 0 || err != nil {
		return false, err
	}
	plan.keys = plan.id.open(s.tx)
	s.tuner.recordUse(plan.id) // even if it is unusable now, so that it is not built again and again
	key, err := plan.keys.Iterate(nil, []byte{markUnsupported + 1}, false).Next()
	return key == nil, err
}

// countMatches returns the number of rows that match plan. The total of one term is cached.
func (s *searcher) countMatches(plan *compoundPlan) (total int, err error) {
	if plan.hasRange || len(plan.equalities) != 1 || len(plan.prefixes) != 1 {
		return s.countKeys(plan, plan.from, plan.to)
	}
	key := fieldKey(plan.equalities[0].field.number, plan.prefixes[0])
	if total, ok := s.totalCache.get(key, s.snapshotNo); ok {
		return total, nil
	}
	if total, err = s.countKeys(plan, plan.from, plan.to); err == nil {
		s.totalCache.put(key, s.snapshotNo, total)
	}
	return total, err
}

// countKeys returns the number of keys that continue within [from, to) after any prefix of plan.
func (s *searcher) countKeys(plan *compoundPlan, from, to []byte) (total int, err error) {
	for _, prefix := range plan.prefixes {
		n, err := plan.keys.Count(slices.Concat(prefix, from), slices.Concat(prefix, to))
		if err != nil {
			return 0, err
		}
		total += n
	}
	return total, s.chargeBudget(len(plan.prefixes) * lookupCost)
}

// findMatches returns all matches.
func (c *compoundSearch) findMatches() (rowSet, error) {
	total, err := c.countMatches(c.compoundPlan) // The search may have skipped its total.
	if err != nil {
		return rowSet{}, err
	}
	// Posting lists are more compact than keys, but a range on them also reads the rows that the
	// equalities exclude.
	if len(c.plans) > 1 || !c.hasRange || len(c.equalities) == 0 || total > c.RowCount()/8 {
		return c.evalQuery(c.request.Query)
	}
	builder := newRowSetBuilder(c.rowLimit)
	err = c.mergeRanges(c.from, c.to, func(_ []byte, row uint32) (bool, error) {
		builder.add(row)
		return true, nil
	})
	return builder.build(), err
}

// tiedRowsMax returns the number of rows with the same sort key that scanGroups collects. Other
// plans serve larger groups better. The number is small in test builds, to exercise that switch.
func (c *compoundSearch) tiedRowsMax() int {
	switch {
	case invariant.Enabled:
		return 3
	case c.searchesGroups():
		return shortPageGroupRowsMax
	}
	return groupRowsMax
}

// searchesGroups reports whether a large group of tied rows gets a search of its own, which can use
// a compound for the next Order. That pays off only if the caller takes few groups.
func (c *compoundSearch) searchesGroups() bool {
	return len(c.plans) == 1 && len(c.order) > 1 && c.order[0].By != ByLong && c.request.ExpectedHits <= shortPageHitsMax
}

// scanKeys yields the matches in the order of the compound.
func (c *compoundSearch) scanKeys(yield func(uint32) bool) error {
	from, to := []byte{markNull}, []byte{markText + 1}
	for {
		term, err := c.scanGroups(from, to, yield)
		if term == nil || err != nil {
			return err
		}
		if !c.searchesGroups() || term[0] == markNull { // The null term also represents missing values.
			return errSortCheaper
		}
		for row, err := range c.searchEqualities(hasTerm{c.sortField, term}, c.request.Order[1:]) {
			if err != nil || !yield(row) {
				return err
			}
		}
		if c.order[0].Descending {
			to = term
		} else {
			from = prefixEnd(term)
		}
	}
}

// scanGroups yields the matches within [from, to). It sorts each group of rows that are equal under
// the first Order by the remaining Orders. It stops before a large group, and returns its term.
func (c *compoundSearch) scanGroups(from, to []byte, yield func(uint32) bool) (largeGroup []byte, err error) {
	scan := orderedScan{searcher: c.searcher, order: c.order, yield: func(row uint32, _ error) bool { return yield(row) }}
	var group []uint32
	var key, groupKey []byte
	emitGroup := func() error {
		slices.Sort(group)
		err := scan.emit(newListSet(group))
		group = group[:0]
		return err
	}
	err = c.mergeRanges(from, to, func(term []byte, row uint32) (more bool, err error) {
		if key, _, err = c.order[0].appendTermKey(key[:0], term); err != nil {
			return false, err
		}
		if !bytes.Equal(key, groupKey) {
			err = emitGroup()
			key, groupKey = groupKey, key
		}
		group = append(group, row)
		if len(group) > c.tiedRowsMax() {
			largeGroup = term
		}
		return !scan.stopped && largeGroup == nil, err
	})
	if err != nil || scan.stopped || largeGroup != nil {
		return largeGroup, err
	}
	return nil, emitGroup()
}

// searchEqualities yields the rows that match the plan's equalities and, unless it is nil, extra.
func (c *compoundSearch) searchEqualities(extra Query, order []Order) iter.Seq2[uint32, error] {
	var q And
	if extra != nil {
		q.Terms = append(q.Terms, extra)
	}
	for _, e := range c.equalities {
		q.Terms = append(q.Terms, e.query)
	}
	req := Request{Order: order, KeepDuplicates: true, SkipTotal: true, ExpectedHits: c.request.ExpectedHits}
	if len(q.Terms) > 0 {
		req.Query = q
	}
	result, err := c.run(&req)
	if err != nil {
		return func(yield func(uint32, error) bool) { yield(0, err) }
	}
	return result.sortedRows
}

// mergeRanges calls visit with the sort term and the row of each match within [from, to), in the
// order of the terms, until visit returns false or an error.
func (c *compoundSearch) mergeRanges(from, to []byte, visit func(term []byte, row uint32) (bool, error)) error {
	reverse := c.isSorted && c.order[0].Descending
	type keyRange struct {
		keys        *rankedset.Iterator
		prefixBytes int
		head        []byte // the current key, without the prefix
	}
	var ranges []*keyRange // sorted by head, with the next one last
	advance := func(r *keyRange) error {
		key, err := r.keys.Next()
		if key == nil {
			return err
		}
		if len(key) <= r.prefixBytes+rowNumberBytes {
			return errMalformedTerm
		}
		r.head = key[r.prefixBytes:]
		i, _ := slices.BinarySearchFunc(ranges, r, func(a, b *keyRange) int {
			if reverse {
				return bytes.Compare(a.head, b.head)
			}
			return bytes.Compare(b.head, a.head)
		})
		ranges = slices.Insert(ranges, i, r)
		return c.chargeBudget(1)
	}
	for _, plan := range c.plans {
		from, to := maxKey(from, plan.from), minKey(to, plan.to)
		for _, prefix := range plan.prefixes {
			keys := plan.keys.Iterate(slices.Concat(prefix, from), slices.Concat(prefix, to), reverse)
			if err := advance(&keyRange{keys: keys, prefixBytes: len(prefix)}); err != nil {
				return err
			}
		}
	}
	for len(ranges) > 0 {
		r := ranges[len(ranges)-1]
		ranges = ranges[:len(ranges)-1]
		end := len(r.head) - rowNumberBytes
		// A row that matches several plans is visited in the last of its ranges.
		if len(ranges) == 0 || !bytes.Equal(r.head, ranges[len(ranges)-1].head) {
			if more, err := visit(r.head[:end], binary.BigEndian.Uint32(r.head[end:])); !more || err != nil {
				return err
			}
		}
		if err := advance(r); err != nil {
			return err
		}
	}
	return nil
}

// scanCandidates yields the matches in an order that the compound does not have. It searches for
// the candidates, which are the rows that match the equalities, and tests the range on the record
// of each. That is cheap if the range accepts many of them.
func (c *compoundSearch) scanCandidates(yield func(uint32) bool) error {
	candidateCount, err := c.countKeys(c.compoundPlan, []byte{markNull}, []byte{markText + 1})
	if err != nil || c.total == 0 {
		return err
	}
	recordsMax := min(c.total/lookupCost, candidateRecordsMax)
	if invariant.Enabled { // tests have few rows
		recordsMax = c.total
	}
	if !c.order.canScan() || c.request.ExpectedHits > recordsMax/(candidateCount/c.total+1) {
		return errSortCheaper
	}
	isInRange := anyTerm(c.sortField, func(term []byte) bool {
		return bytes.Compare(term, c.from) >= 0 && bytes.Compare(term, c.to) < 0
	})
	return c.filterCandidates(c.searchEqualities(nil, c.request.Order), isInRange, recordsMax, yield)
}
