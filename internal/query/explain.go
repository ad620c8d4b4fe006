package query

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/query/index/inverted"
)

// scoreClause is a clause of the condition that contributes to the score.
type scoreClause struct {
	text  string
	score func(row uint64) (float64, error)
}

// scoreClauses splits q into the clauses whose scores are summed: the operands of the "and" and
// "or" operators.
func (r *Result) scoreClauses(matches *inverted.Result, q inverted.Query) (clauses []scoreClause, err error) {
	var terms []inverted.Query
	switch q := q.(type) {
	case inverted.And:
		terms = q.Terms
	case inverted.Or:
		for _, term := range q.Terms {
			// wrap a conjunction, so that it is not split: it scores as a whole or not at all
			if _, ok := term.(inverted.And); ok {
				term = inverted.Or{Terms: []inverted.Query{term}}
			}
			terms = append(terms, term)
		}
	}
	if len(terms) > 1 && !r.plan.lookup.hasVectorSearch {
		for _, term := range terms {
			parts, err := r.scoreClauses(matches, term)
			if err != nil {
				return nil, err
			}
			clauses = append(clauses, parts...)
		}
		return clauses, nil
	}
	rewritten, err := r.rewrite(q)
	if err != nil {
		return nil, err
	}
	score, err := matches.ClauseScorer(rewritten)
	if score == nil || err != nil {
		return nil, err
	}
	return []scoreClause{{formatCondition(q), score}}, nil
}

// explain returns the explanation of a row's score: the total first and then, if the condition has
// several scoring clauses, each contribution that is not zero.
func (r *Result) explain(row *Row) ([]string, error) {
	method := "BM25"
	if r.scoresSimilarity {
		method = "TF-IDF"
	}
	if r.plan.lookup.hasVectorSearch {
		method = "vector similarity, or rank fusion in a hybrid search"
	}
	lines := []string{
		fmt.Sprintf("%v = relevance score for %s (%s, multiplied by boosts)", row.Score, formatCondition(r.plan.lookup.query), method),
	}
	if len(r.clauses) < 2 {
		return lines, nil
	}
	for _, clause := range r.clauses {
		score, err := clause.score(row.indexRow)
		if err != nil {
			return nil, err
		}
		if score != 0 {
			lines = append(lines, fmt.Sprintf("%v from %s", score, clause.text))
		}
	}
	return lines, nil
}
