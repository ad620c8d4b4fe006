package inverted

import "errors"

// termMatcher is a condition on the individual terms of a field. It can test one term, or collect
// all rows with a matching term.
type termMatcher interface {
	matches(term []byte) bool
	collect(s *searcher, builder *rowSetBuilder) error
}

// newTermMatcher returns q as a termMatcher. It returns nil if q is another kind of query, or if no
// row has the field.
func (s *searcher) newTermMatcher(q Query) (matcher termMatcher, f *Field, err error) {
	switch q := q.(type) {
	case Range:
		if f, err = s.field(q.Field); f != nil {
			return newRangeMatcher(f, &q), f, nil
		}
	case Match:
		if f, err = s.field(q.Field); f != nil {
			matcher, err := newPattern(f, &q)
			return matcher, f, err
		}
	case Fuzzy:
		if f, err = s.field(q.Field); f != nil {
			return newFuzzyPattern(f, &q), f, nil
		}
	}
	return nil, nil, err
}

// evalAnd evaluates a conjunction. It starts with the cheapest operands, uses each later operand to
// filter the rows found so far, and stops evaluating once no rows remain.
func (s *searcher) evalAnd(operands []Query) (rowSet, error) {
	var rows rowSet
	started := false
	for _, cost := range []int{costLow, costHigh, costDeferred} {
		for _, q := range operands {
			if costClass(q) != cost {
				continue
			}
			var err error
			if !started {
				rows, err = s.evalQuery(q)
			} else if rows.count > 0 {
				rows, err = s.filterRows(rows, q)
			}
			if err != nil {
				return rowSet{}, err
			}
			started = true
		}
	}
	if !started {
		return s.evalQuery(All{})
	}
	return rows, nil
}

// Cost classes for evaluating a query over the whole index.
const (
	costLow = iota
	costHigh
	costDeferred // evaluated last, when the other operands have left few rows
)

func costClass(q Query) int {
	switch q.(type) {
	case Equal, hasTerm, IDs, None:
		return costLow
	case Not, All:
		return costDeferred
	}
	return costHigh
}

// filterRows returns the subset of rows that match q.
func (s *searcher) filterRows(rows rowSet, q Query) (rowSet, error) {
	if not, ok := q.(Not); ok {
		matches, err := s.filterRows(rows, not.Term)
		return rows.without(matches), err
	}
	if equal, ok := q.(Equal); ok && equal.Field != FieldID && rows.bits == nil && rows.count <= s.probedRowsMax() {
		return s.evalOnField(equal.Field, func(f *Field) (rowSet, error) {
			return s.filterByPostings(rows.list, f, f.appendEqualTerms(nil, equal.Value))
		})
	}
	if or, ok := q.(Or); ok && rows.bits == nil && rows.count*len(or.Terms) <= s.probedRowsMax() {
		p := planner{searcher: s}
		if c := p.newEquality(q); c != nil && p.err == nil {
			return s.filterByPostings(rows.list, c.field, c.terms)
		}
	}
	if matches := newIDPredicate(q); matches != nil && rows.count <= s.probedRowsMax() {
		return s.filterByRecords(rows, func(r *record) (bool, error) { return matches(trimItemSuffix(r.id)), nil })
	}
	if matches, ok, err := s.searchID(q); ok {
		return rows.and(matches), err
	}
	switch q.(type) {
	case Range, Match, Fuzzy:
		return s.evalMatcher(rows, q)
	}
	matches, err := s.evalQuery(q)
	return rows.and(matches), err
}

// scanMatcher returns the subset of rows that match q, which must have a termMatcher. It starts to
// scan the field's terms. Once that has cost as much as reading the record of each row would, it
// aborts the scan and reads those records instead.
func (s *searcher) scanMatcher(rows rowSet, q Query) (rowSet, error) {
	matcher, f, err := s.newTermMatcher(q)
	if matcher == nil || err != nil {
		return rowSet{}, err
	}
	if !rows.isUniversal {
		const rowCost = 8 // estimated number of terms that can be scanned in the time of reading one record
		s.scanAllowance = rows.count * rowCost
	}
	builder := newRowSetBuilder(s.rowLimit)
	err = matcher.collect(s, builder)
	s.scanAllowance = 0
	if errors.Is(err, errRecordsCheaper) {
		return s.filterByRecords(rows, func(r *record) (bool, error) { return r.hasTerm(f, matcher.matches) })
	}
	return builder.build().and(rows), err
}

// probedRowsMax returns the number of rows up to which searching for each in the blocks of a term is
// cheaper than decoding those blocks.
func (s *searcher) probedRowsMax() int {
	const rowsPerBlock = 16
	return rowsPerBlock * (int(s.rowLimit/blockRows) + 1)
}

// filterByPostings returns the subset of the sorted rows that have any of the terms.
func (s *searcher) filterByPostings(rows []uint32, f *Field, terms [][]byte) (rowSet, error) {
	builder := newRowSetBuilder(s.rowLimit)
	for _, term := range terms {
		rest := rows
		for b, err := range s.postingBlocks(postingKeyPrefix(f.number, term)) {
			if err != nil {
				return rowSet{}, err
			}
			for ; len(rest) > 0 && rest[0]>>blockBits <= b.number; rest = rest[1:] {
				if rest[0]>>blockBits == b.number && blockHas(b.rows, uint16(rest[0]%blockRows)) {
					builder.add(rest[0])
				}
			}
		}
	}
	return builder.build(), s.chargeBudget(len(terms) * lookupCost)
}

// errRecordsCheaper aborts a term scan that has become more expensive than reading the records of
// the remaining rows.
var errRecordsCheaper = errors.New("scanning terms costs more than reading the rows")

// filterByRecords returns the subset of rows whose records satisfy accept.
func (s *searcher) filterByRecords(rows rowSet, accept func(*record) (bool, error)) (rowSet, error) {
	var matching []uint32
	err := s.loadRecords(rows, func(row uint32, r *record) error {
		ok, err := accept(r)
		if ok {
			matching = append(matching, row)
		}
		return err
	})
	return newListSet(matching), err
}
