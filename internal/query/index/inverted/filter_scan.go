package inverted

import (
	"cmp"
	"errors"
	"iter"
	"slices"
)

// A filter scan reads all rows in sort order, and tests the query on the record of each until the
// page is full. Its cost depends on the share of the rows that match, and not on their number. It
// serves the queries whose total is either not needed, or is a sum of the totals of terms.

// errSortCheaper aborts a lazy scan that has become more expensive than sorting all matches.
var errSortCheaper = errors.New("scanning costs more than sorting the matches")

// errStopped aborts a scan whose consumer needs no more rows.
var errStopped = errors.New("the scan was stopped")

// A lazyScan calls yield with the matches in order, until yield returns false.
type lazyScan func(yield func(row uint32) bool) error

// newLazyResult returns a Result whose rows come from scan. If scan returns errSortCheaper, the
// Result sorts all matches, and skips the rows that scan has yielded.
func (s *searcher) newLazyResult(req *Request, order ordering, total int, scan lazyScan) (r *Result, err error) {
	r = &Result{Total: total, search: s, expectedHits: req.ExpectedHits}
	r.findMatches = func() (rowSet, error) { return s.evalQuery(req.Query) }
	r.sortedRows = func(yield func(uint32, error) bool) {
		yielded := 0
		err := scan(func(row uint32) bool {
			yielded++
			return yield(row, nil) && yielded != total
		})
		var matches rowSet
		if errors.Is(err, errSortCheaper) {
			matches, err = r.matchSet()
		}
		if err != nil {
			yield(0, err)
			return
		}
		for row, err := range s.sortRows(matches, order) {
			yielded--
			if (yielded < 0 || err != nil) && !yield(row, err) {
				return
			}
		}
	}
	if !req.KeepDuplicates {
		r.multiRow, err = s.rowsOfMultiRowDocuments()
	}
	return r, err
}

// searchByFilterScan runs req as a filter scan. It returns nil if that is impossible, or is likely
// to cost more than building the set of all matches.
func (s *searcher) searchByFilterScan(req *Request, order ordering) (*Result, error) {
	if len(order) == 0 || !order.canScan() {
		return nil, nil
	}
	candidates := s.sortByScan(rowSet{isUniversal: true, count: s.RowCount()}, order)
	if _, isAll := req.Query.(All); isAll || req.Query == nil {
		return s.newLazyResult(req, order, s.RowCount(), func(yield func(uint32) bool) error {
			for row, err := range candidates {
				if err != nil || !yield(row) {
					return err
				}
			}
			return nil
		})
	}
	if _, isAnd := req.Query.(And); isAnd && !req.SkipTotal {
		return nil, nil
	}
	p := planner{searcher: s}
	total, recordsMax := p.estimateFilterScan(req.Query, req.ExpectedHits)
	if recordsMax == 0 || total == UnknownTotal && !req.SkipTotal || p.err != nil {
		return nil, p.err
	}
	accept := p.newPredicate(req.Query)
	if accept == nil {
		return nil, nil
	}
	return s.newLazyResult(req, order, total, func(yield func(uint32) bool) error {
		return s.filterCandidates(candidates, accept, recordsMax, yield)
	})
}

// estimateFilterScan returns the total of q if it is cheap to count, and the number of records that
// cost as much as the set of its matches. That number is 0 if a scan for hits would exceed it.
func (p *planner) estimateFilterScan(q Query, hits int) (total, recordsMax int) {
	const postingsPerRecord, blocksPerRecord, bitmapDensity = 64, 8, 16
	rows := p.RowCount()
	if hits > shortPageHitsMax {
		return UnknownTotal, 0
	}
	e, ok := p.newEquality(q)
	if !ok || len(e.terms) > 1 && p.isMultiValued(e.field) {
		and, _ := q.(And)
		for _, operand := range and.Terms {
			if _, recordsMax := p.estimateFilterScan(operand, hits); recordsMax == 0 {
				return UnknownTotal, 0
			}
		}
		return UnknownTotal, min(2*hits+rows/bitmapDensity/postingsPerRecord, candidateRecordsMax)
	}
	for _, term := range e.terms {
		n, err := p.countPostings(postingKeyPrefix(e.field.number, term))
		p.err = cmp.Or(p.err, err)
		total += n
		recordsMax += min(n, rows/bitmapDensity)/postingsPerRecord + min(n, rows/blockRows)/blocksPerRecord
	}
	recordsMax = min(recordsMax, candidateRecordsMax)
	switch {
	case p.tuner.eager: // Tests have few rows.
		return total, total
	case total == 0 || hits > recordsMax/2/(rows/total+1):
		return total, 0
	}
	return total, recordsMax
}

// filterCandidates yields the candidates that satisfy accept. It returns errSortCheaper once it has
// read recordsMax records.
func (s *searcher) filterCandidates(candidates iter.Seq2[uint32, error], accept predicate, recordsMax int, yield func(uint32) bool) error {
	var scanErr error
	rows := func(yield func(uint32) bool) {
		for row, err := range candidates {
			recordsMax--
			if err != nil || recordsMax < 0 {
				scanErr = cmp.Or(err, errSortCheaper)
			}
			if scanErr != nil || !yield(row) {
				return
			}
		}
	}
	err := s.visitRecords(rows, func(row uint32, r *record) error {
		ok, err := accept(r)
		if ok && err == nil && !yield(row) {
			return errStopped
		}
		return cmp.Or(err, s.chargeBudget(lookupCost))
	})
	if errors.Is(err, errStopped) {
		return nil
	}
	return cmp.Or(err, scanErr)
}

// A predicate reports whether a record matches a query.
type predicate func(*record) (bool, error)

// newPredicate compiles q. It returns nil if q has scores, or cannot be tested on a record.
func (p *planner) newPredicate(q Query) predicate {
	if e, ok := p.newEquality(q); ok {
		set := make(map[string]bool, len(e.terms))
		for _, term := range e.terms {
			set[string(term)] = true
		}
		return anyTerm(e.field, func(term []byte) bool { return set[string(term)] })
	}
	switch q := q.(type) {
	case And:
		return p.combinePredicates(q.Terms, false)
	case Or:
		return p.combinePredicates(q.Terms, true)
	case Not:
		if operand := p.newPredicate(q.Term); operand != nil {
			return func(r *record) (bool, error) {
				ok, err := operand(r)
				return !ok, err
			}
		}
	case Exists:
		if f := p.plainField(q.Field); f != nil {
			return anyTerm(f, func([]byte) bool { return true })
		}
	case Range, Match:
		// The general search reports an invalid pattern.
		if matcher, f, err := p.newTermMatcher(q); err == nil && f != nil && p.plainField(f.Name) != nil {
			return anyTerm(f, matcher.matches)
		}
	}
	return nil
}

// combinePredicates compiles a disjunction if the decisive result of an operand is true, and a
// conjunction if it is false.
func (p *planner) combinePredicates(queries []Query, decisive bool) predicate {
	if len(queries) > compoundListMax {
		return nil
	}
	operands := make([]predicate, len(queries))
	for i, q := range queries {
		if operands[i] = p.newPredicate(q); operands[i] == nil {
			return nil
		}
	}
	return func(r *record) (bool, error) {
		for _, operand := range operands {
			if ok, err := operand(r); ok == decisive || err != nil {
				return ok, err
			}
		}
		return !decisive, nil
	}
}

// anyTerm returns the predicate that some term of f satisfies match.
func anyTerm(f *Field, match func(term []byte) bool) predicate {
	var terms [][]byte
	return func(r *record) (ok bool, err error) {
		terms, err = r.appendTerms(terms[:0], f.number)
		return err == nil && slices.ContainsFunc(terms, match), err
	}
}
