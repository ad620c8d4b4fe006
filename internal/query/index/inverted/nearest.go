package inverted

import (
	"encoding/binary"
	"maps"
	"math"
	"slices"

	"github.com/rookerydb/rookery/internal/query/index/vector"
)

// The matches of a Nearest depend on the conditions around it. A search therefore first replaces
// each Nearest with its results, and then runs the remaining query in the usual way.

// scoredRows is a query whose matches are already known. A row without a score has the score 0.
type scoredRows struct {
	rows   rowSet
	scores map[uint32]float64
}

// Reciprocal rank fusion (Cormack, Clarke and Büttcher, 2009) gives the row at rank n, counted from
// 1, the score 1/(fusionRankOffset + n), for the first fusionRanksMax rows.
const (
	fusionRankOffset = 60
	fusionRanksMax   = 1000
)

// containsQuery reports whether q or any of its operands has the type T.
func containsQuery[T Query](q Query) bool {
	switch q := q.(type) {
	case T:
		return true
	case And:
		return slices.ContainsFunc(q.Terms, containsQuery[T])
	case Or:
		return slices.ContainsFunc(q.Terms, containsQuery[T])
	case Intersect:
		return slices.ContainsFunc(q.Terms, containsQuery[T])
	case Not:
		return containsQuery[T](q.Term)
	case Boost:
		return containsQuery[T](q.Term)
	}
	return false
}

// searchWithVectors runs a request whose query contains a Nearest.
func (s *searcher) searchWithVectors(req Request) (*Result, error) {
	order, err := s.newOrdering(req.Order)
	if err != nil {
		return nil, err
	}
	if req.Query, err = s.resolve(req.Query, s.allRows()); err != nil {
		return nil, err
	}
	s.resolvedQuery = req.Query
	return s.searchAll(&req, order)
}

// resolve replaces each Nearest in q. filter holds the rows that match the enclosing conjunctions.
func (s *searcher) resolve(q Query, filter rowSet) (_ Query, err error) {
	if !containsQuery[Nearest](q) {
		return q, nil
	}
	switch q := q.(type) {
	case Nearest:
		return s.findNearest(&q, filter)
	case And:
		return s.resolveAnd(q.Terms, filter)
	case Or:
		if containsQuery[Search](q) || containsQuery[Proximity](q) || containsQuery[Fuzzy](q) {
			return s.fuseRanks(q.Terms, filter)
		}
		q.Terms, err = s.resolveAll(q.Terms, filter)
		return q, err
	case Not:
		q.Term, err = s.resolve(q.Term, filter)
		return q, err
	case Boost:
		q.Term, err = s.resolve(q.Term, filter)
		return q, err
	}
	return nil, &QueryError{Reason: "intersect() cannot contain vector.search(): join the conditions with and"}
}

func (s *searcher) resolveAll(operands []Query, filter rowSet) (_ []Query, err error) {
	operands = slices.Clone(operands)
	for i := 0; i < len(operands) && err == nil; i++ {
		operands[i], err = s.resolve(operands[i], filter)
	}
	return operands, err
}

// resolveAnd makes the other operands of a conjunction the filter of its vector searches. Operands
// that only filter do not contribute to the score, which thus remains a similarity.
func (s *searcher) resolveAnd(operands []Query, filter rowSet) (Query, error) {
	var conditions, scoring []Query
	for _, q := range appendConjuncts(nil, operands) {
		if !containsQuery[Nearest](q) {
			conditions = append(conditions, q)
		}
		if containsQuery[Nearest](q) || hasScores(q) {
			scoring = append(scoring, q)
		}
	}
	rows, err := s.evalAnd(conditions)
	if err != nil {
		return nil, err
	}
	scoring, err = s.resolveAll(scoring, rows.and(filter))
	return And{Terms: append(scoring, scoredRows{rows: rows})}, err
}

// appendConjuncts flattens nested conjunctions.
func appendConjuncts(dst, operands []Query) []Query {
	for _, q := range operands {
		if and, ok := q.(And); ok {
			dst = appendConjuncts(dst, and.Terms)
		} else {
			dst = append(dst, q)
		}
	}
	return dst
}

func (s *searcher) findNearest(q *Nearest, filter rowSet) (Query, error) {
	f, err := s.field(q.Field)
	if f == nil || err != nil {
		return None{}, err
	}
	reader, err := vector.NewReader(s.tx, f.number)
	if err != nil {
		return nil, err
	}
	req, err := s.newVectorRequest(q, f, filter)
	if err != nil {
		return nil, err
	}
	scores := map[uint32]float64{}
	for _, req.Query = range q.Vectors {
		hits, err := reader.Search(s.ctx, req)
		if err != nil {
			return nil, err
		}
		for _, hit := range hits {
			const roundingError = 1e-6 // so that a vector has the similarity 1 with itself
			score, similarity := req.Query.Type.Score(hit.Cosine)
			if best, ok := scores[hit.Row]; similarity+roundingError >= q.MinimumSimilarity && (!ok || score > best) {
				scores[hit.Row] = score
			}
		}
	}
	return scoredRows{newListSet(slices.Sorted(maps.Keys(scores))), scores}, nil
}

func (s *searcher) newVectorRequest(q *Nearest, f *Field, filter rowSet) (vector.Request, error) {
	req := vector.Request{K: q.K, Effort: q.Effort, Exact: q.Exact}
	if q.Exact || !filter.isUniversal {
		present, err := s.rowsWithMeta(markPresent, f.number)
		if err != nil {
			return req, err
		}
		rows := present.and(filter)
		bitmap := rows.asBitmap(s.rowLimit)
		req.Filter = &vector.Filter{Count: rows.count, Has: bitmap.has, Rows: rows.all()}
		hasOtherValues, err := s.hasTermsFrom(f, nil)
		if err != nil {
			return req, err
		}
		if !hasOtherValues {
			req.Filter.IndexedRowCount = present.count
		}
	}
	if s.RowCount() > s.DocumentCount() {
		req.Group = s.firstRowOfDocument
	}
	return req, nil
}

func (r *Reader) firstRowOfDocument(row uint32) (uint32, error) {
	record, err := r.record(row)
	if err != nil {
		return 0, err
	}
	rows, _, err := r.ids.Get(record.id)
	if len(rows) < rowNumberBytes {
		return row, err
	}
	return binary.BigEndian.Uint32(rows), err
}

// fuseRanks evaluates a disjunction of full-text and vector searches, whose scores are not
// comparable. It scores each operand by rank instead. Rows with equal scores share a rank.
func (s *searcher) fuseRanks(operands []Query, filter rowSet) (Query, error) {
	operands, err := s.resolveAll(operands, filter)
	if err != nil {
		return nil, err
	}
	matches, scores := newRowSetBuilder(s.rowLimit), map[uint32]float64{}
	for _, q := range operands {
		rows, err := s.evalQuery(q)
		if err != nil {
			return nil, err
		}
		rows = rows.and(filter)
		matches.addSet(rows)
		if err := s.addRankScores(scores, q, rows); err != nil {
			return nil, err
		}
	}
	return scoredRows{matches.build(), scores}, nil
}

func (s *searcher) addRankScores(scores map[uint32]float64, q Query, rows rowSet) error {
	weight := 1.0
	for boost, ok := q.(Boost); ok; boost, ok = q.(Boost) {
		weight *= boost.Factor
		q = boost.Term
	}
	ranking, err := s.newScorer(q, rows)
	if err != nil {
		return err
	}
	ranking.boosted = windowedSet{} // the boosts of rows apply once, to the fused score
	count, rank, previous := 0, 0, math.Inf(1)
	for row, err := range ranking.rowsByScore(fusionRanksMax) {
		if err != nil {
			return err
		}
		if count++; ranking.last.score != previous {
			rank, previous = count, ranking.last.score
		}
		scores[row] += weight / float64(fusionRankOffset+rank)
		if count == fusionRanksMax {
			break
		}
	}
	return nil
}
