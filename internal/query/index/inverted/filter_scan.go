package inverted

import (
	"cmp"
	"errors"
	"iter"
	"slices"
)

// A filter scan reads all rows in sort order, and tests the query on the record of each until the
// page is full. Its cost depends on the share of the rows that match, and not on their number. It
// serves the queries whose total is a sum of the totals of terms, so that this share is known.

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
		for row, err := range s.sortMatches(matches, order, req.ExpectedHits) {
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
	candidates := s.sortByScan(s.allRows(), slices.Clone(order))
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
	p := planner{searcher: s}
	e, ok := p.newEquality(req.Query)
	if !ok || len(e.terms) > 1 && p.isMultiValued(e.field) || order[0].field != nil && p.isMultiValued(order[0].field) {
		return nil, p.err
	}
	total, recordsMax := p.estimateFilterScan(e, req.ExpectedHits)
	if recordsMax == 0 || p.err != nil {
		return nil, p.err
	}
	return s.newLazyResult(req, order, total, func(yield func(uint32) bool) error {
		return s.filterCandidates(candidates, e.newPredicate(), recordsMax, yield)
	})
}

// estimateFilterScan returns the total of e, and the number of records that cost as much as the set
// of its matches. That number is 0 if a scan for hits would exceed it.
func (p *planner) estimateFilterScan(e equality, hits int) (total, recordsMax int) {
	const postingsPerRecord, blocksPerRecord, bitmapDensity = 64, 8, 16
	const sampleTerms = 32
	rows := p.RowCount()
	for i, term := range e.terms {
		// Counting a long list of rare values would cost as much as finding its matches.
		if i == sampleTerms && !p.tuner.eager && hits > candidateRecordsMax/2/(rows/(total*(len(e.terms)/i+1)+1)+1) {
			return total, 0
		}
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

// newPredicate returns the predicate that a record satisfies e.
func (e *equality) newPredicate() predicate {
	terms := make(map[string]bool, len(e.terms))
	for _, term := range e.terms {
		terms[string(term)] = true
	}
	return anyTerm(e.field, func(term []byte) bool { return terms[string(term)] })
}

// anyTerm returns the predicate that some term of f satisfies match.
func anyTerm(f *Field, match func(term []byte) bool) predicate {
	var terms [][]byte
	return func(r *record) (ok bool, err error) {
		terms, err = r.appendTerms(terms[:0], f.number)
		return err == nil && slices.ContainsFunc(terms, match), err
	}
}
