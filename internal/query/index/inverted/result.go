package inverted

import (
	"context"
	"iter"
	"slices"
)

// Result is the answer to a Request. It reads on while hits are taken, so its Reader's transaction must be open; it serves one goroutine.
type Result struct {
	// Total is the number of rows that match: more than there are hits where documents have several rows.
	Total int

	search   *search
	found    set    // see all
	term     []byte // where found was not needed so far: the beginning of the keys of the one term that the rows have
	likely   int
	scores   *scoring  // nil: all fit equally well
	distance *orderKey // the first order by distance
	rows     iter.Seq2[uint32, error]
	several  set // rows of documents with several; empty when repetitions count
	repeated int
}

// Search finds the rows that match, and puts them in order as hits are taken. ctx must live as long.
//
// *QueryError when the index cannot answer that, *BudgetError when it would take too much.
func (r *Reader) Search(ctx context.Context, q Request) (*Result, error) {
	s := newSearch(ctx, r, q.TermsMax)
	if result, err := s.oneTerm(&q); result != nil || err != nil {
		return result, err
	}
	order, err := s.ordering(q.Order)
	if err != nil {
		return nil, err
	}
	rows, err := s.rowsOf(q.Query)
	if err != nil {
		return nil, err
	}
	result := &Result{Total: rows.count, search: s, found: rows, likely: q.Likely}
	if order, err = s.scored(result, q.Query, rows, order); err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(order, func(o orderKey) bool { return o.By == ByDistance }); i >= 0 {
		result.distance = &order[i]
	}
	if len(order) > 0 && order[0].field != nil {
		order[0].bounds = boundsOf(q.Query, order[0].field)
	}
	if len(order) == 1 && order[0].By == ByScore && !order[0].Descending {
		result.rows = result.scores.ranked(q.Likely)
	} else {
		result.rows = s.inOrder(rows, order)
	}
	if !q.Repeated {
		several, err := s.severals()
		if err != nil {
			return nil, err
		}
		result.several = several.and(rows)
	}
	return result, nil
}

// scored finds the scores of the result, if they tell rows apart or are asked for, and returns the order, in which they come when there is no other.
func (s *search) scored(r *Result, q Query, rows set, o ordering) (ordering, error) {
	wanted := hasScores(q) || slices.ContainsFunc(o, func(o orderKey) bool { return o.By == ByScore })
	if !wanted && len(o) == 0 {
		boosted, err := s.marked(markBoosted, rowField)
		if err != nil {
			return nil, err
		}
		wanted = boosted.count > 0
	}
	if !wanted {
		return o, nil
	}
	var err error
	if r.scores, err = s.score(q, rows); err != nil {
		return nil, err
	}
	if len(o) == 0 {
		o = ordering{{Order: Order{By: ByScore}}}
	}
	for i := range o {
		o[i].scores = r.scores
	}
	return o, nil
}

// Repeated is how many rows were passed over so far because a hit before had the same document.
func (r *Result) Repeated() int { return r.repeated }

// Part returns what a part of the condition gives to the score of a row that matches. It is nil when there are no scores.
func (r *Result) Part(q Query) (func(row uint64) (float64, error), error) {
	if r.scores == nil {
		return nil, nil
	}
	part, err := r.search.score(q, r.found)
	if err != nil {
		return nil, err
	}
	return func(row uint64) (float64, error) { return part.of(uint32(row)) }, nil
}
