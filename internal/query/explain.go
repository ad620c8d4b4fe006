package query

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// scoreClause is a clause of the condition that contributes to the score.
type scorePart struct {
	text string
	of   func(row uint64) (float64, error)
}

// scoreClauses splits q into the clauses whose scores are summed: the operands of and and or.
func (r *Result) partsOf(found *inverted.Result, q inverted.Query) (all []scorePart, err error) {
	var terms []inverted.Query
	switch q := q.(type) {
	case inverted.And:
		terms = q.Terms
	case inverted.Or:
		for _, term := range q.Terms {
			// a conjunction inside a disjunction scores as a whole or not at all
			if _, ok := term.(inverted.And); ok {
				term = inverted.Or{Terms: []inverted.Query{term}}
			}
			terms = append(terms, term)
		}
	}
	if len(terms) > 1 {
		for _, term := range terms {
			parts, err := r.partsOf(found, term)
			if err != nil {
				return nil, err
			}
			all = append(all, parts...)
		}
		return all, nil
	}
	settled, err := r.settled(q)
	if err != nil {
		return nil, err
	}
	of, err := found.Part(settled)
	if of == nil || err != nil {
		return nil, err
	}
	return []scorePart{{conditionText(q), of}}, nil
}

// explain returns the explanation of a row's score: the total first, then the contribution of each
// clause.
func (r *Result) explain(row *Row) ([]string, error) {
	why := []string{fmt.Sprintf("%v = relevance score for %s (BM25, multiplied by boosts)", row.Score, conditionText(r.plan.lookup.query))}
	if len(r.parts) < 2 {
		return why, nil
	}
	for _, part := range r.parts {
		score, err := part.of(row.hit)
		if err != nil {
			return nil, err
		}
		if score != 0 {
			why = append(why, fmt.Sprintf("%v from %s", score, part.text))
		}
	}
	return why, nil
}
