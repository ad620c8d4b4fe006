package inverted

import (
	"context"
	"iter"
	"slices"
)

// UnknownTotal is the Total of a Result whose matches were not counted; see Request.SkipTotal.
const UnknownTotal = -1

// Result is the result of a Request. It reads lazily as hits are taken, so the transaction of its
// Reader must stay open. It is not safe for concurrent use.
type Result struct {
	// Total is the number of matching rows. It can exceed the number of hits if documents have
	// several rows.
	Total int

	search       *searcher
	matches      rowSet                 // the matching rows; read them through matchSet
	findMatches  func() (rowSet, error) // builds matches; nil once they are built
	expectedHits int
	scores       *scorer        // nil if all rows have the same score
	distance     *preparedOrder // the first ByDistance order
	sortedRows   iter.Seq2[uint32, error]
	dateOrder    ordering // corrects sortedRows, unless it is nil; see date_order.go
	multiRow     rowSet   // rows of documents with several rows; empty with KeepDuplicates
	duplicates   int
}

// Search finds the matching rows. They are sorted lazily as hits are taken, so ctx must stay valid
// until then.
//
// The error is a *QueryError if the index cannot evaluate the request, or a *BudgetError if it is
// too expensive.
func (r *Reader) Search(ctx context.Context, req Request) (_ *Result, err error) {
	s := newSearcher(ctx, r, req.TermsMax)
	s.expectedHits, s.memory = req.ExpectedHits, req.Memory
	if req.Query, err = s.resolveDates(req.Query); err != nil {
		return nil, err
	}
	if containsQuery[Nearest](req.Query) {
		return s.searchWithVectors(req)
	}
	return s.run(&req)
}

// run searches with the cheapest plan that supports req.
func (s *searcher) run(req *Request) (*Result, error) {
	if result, err := s.searchSingleTerm(req); result != nil || err != nil {
		return result, err
	}
	order, err := s.newOrdering(req.Order)
	if err != nil {
		return nil, err
	}
	if len(order) > 0 && order[0].field != nil {
		order[0].bounds = impliedBounds(req.Query, order[0].field)
	}
	var result *Result
	if s.tuner == nil { // The index is small.
		result, err = s.searchAll(req, order)
	} else {
		result, err = s.searchPage(req, order)
	}
	if err == nil {
		result.dateOrder = s.withMergedMidnights(order)
	}
	return result, err
}

// searchAll builds the set of all matches. It supports every request.
func (s *searcher) searchAll(req *Request, order ordering) (*Result, error) {
	rows, err := s.evalQuery(req.Query)
	if err != nil {
		return nil, err
	}
	if err := s.reserveForSort(rows); err != nil {
		return nil, err
	}
	result := &Result{Total: rows.count, search: s, matches: rows, expectedHits: req.ExpectedHits}
	if order, err = s.attachScorer(result, req.Query, rows, order); err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(order, func(o preparedOrder) bool { return o.By == ByDistance }); i >= 0 {
		result.distance = &order[i]
	}
	if len(order) == 1 && order[0].By == ByScore && !order[0].Descending {
		result.sortedRows = result.scores.rowsByScore(req.ExpectedHits)
	} else {
		result.sortedRows = s.sortMatches(rows, order, req.ExpectedHits)
	}
	if !req.KeepDuplicates {
		multiRow, err := s.rowsOfMultiRowDocuments()
		if err != nil {
			return nil, err
		}
		result.multiRow = multiRow.and(rows)
	}
	return result, nil
}

func (s *searcher) reserveForSort(matches rowSet) error {
	const setsPerSort = 3 // Sorting derives further sets from the matches.
	return s.reserve(setsPerSort * matches.sizeBytes())
}

// attachScorer creates the scorer of r if scores differ between rows or are requested. It returns
// the ordering to use, which is by score if o is empty and there are scores.
func (s *searcher) attachScorer(r *Result, q Query, rows rowSet, o ordering) (ordering, error) {
	needsScores := hasScores(q) || slices.ContainsFunc(o, func(o preparedOrder) bool { return o.By == ByScore })
	if !needsScores && len(o) == 0 {
		boosted, err := s.rowsWithMeta(markBoosted, metaField)
		if err != nil {
			return nil, err
		}
		needsScores = boosted.count > 0
	}
	if !needsScores {
		return o, nil
	}
	var err error
	if r.scores, err = s.newScorer(q, rows); err != nil {
		return nil, err
	}
	if len(o) == 0 {
		o = ordering{{By: ByScore}}
	}
	for i := range o {
		o[i].scores = r.scores
	}
	return o, nil
}

// matchSet returns the matching rows as a set, building it now if the search did not need it.
func (r *Result) matchSet() (rowSet, error) {
	if r.findMatches != nil {
		matches, err := r.findMatches()
		if err != nil {
			return rowSet{}, err
		}
		r.matches, r.findMatches = matches, nil
	}
	return r.matches, nil
}

// DropOrder makes r yield its hits in the cheapest order, for a caller that takes all of them.
func (r *Result) DropOrder() error {
	matches, err := r.matchSet()
	r.sortedRows, r.dateOrder, r.expectedHits = r.search.sortRows(matches, nil), nil, 0
	return err
}

// Duplicates returns the number of rows skipped so far because an earlier hit had the same
// document.
func (r *Result) Duplicates() int { return r.duplicates }

// ClauseScorer returns a function that computes the contribution of the clause q to the score of a
// matching row. It returns nil if the result has no scores. A query that contains a Nearest counts
// as a single clause.
func (r *Result) ClauseScorer(q Query) (func(row uint64) (float64, error), error) {
	if r.scores == nil {
		return nil, nil
	}
	q, err := r.search.resolveDates(q)
	if err != nil {
		return nil, err
	}
	if r.search.resolvedQuery != nil {
		q = r.search.resolvedQuery
	}
	clause, err := r.search.newScorer(q, r.matches)
	if err != nil {
		return nil, err
	}
	return func(row uint64) (float64, error) { return clause.rowScore(uint32(row)) }, nil
}
