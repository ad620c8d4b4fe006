package inverted

import "math"

// SharedTerm clauses are scored in the vector space model, like Lucene's classic TFIDFSimilarity:
// each contributes idf² × √(frequency / field length), and their sum is multiplied by the fraction
// of them that the row has. BM25 measures a length against the mean of its field, so an equally
// good match would count more in one field than in another.

// addSharedTerm adds the clause for q.
func (s *scorer) addSharedTerm(q SharedTerm, eligible rowSet, factor float64) error {
	f, err := s.field(q.Field)
	if f == nil || err != nil {
		return err
	}
	rows, err := s.evalEqual(f, q.Value)
	if err != nil {
		return err
	}
	idf := 1 + math.Log(float64(s.RowCount())/float64(rows.count+1))
	clause := clauseScorer{rows: windowedSet{rowSet: rows.and(eligible)}, weight: factor * idf * idf, field: f, shared: true}
	if f.isFullText() {
		clause.freqs = s.newCountReader(f.number, f.appendQueryTerm(nil, q.Value))
		if clause.norms, err = s.loadNorms(f); err != nil {
			return err
		}
	}
	s.sharedTerms++
	return s.addClause(clause)
}

// scoreSharedTerms scores the SharedTerm clauses for the given rows, whose scores must be zero.
func (s *scorer) scoreSharedTerms(rows *window) error {
	if s.sharedTerms == 0 {
		return nil
	}
	var matched [windowRows]int32
	for i := range s.clauses {
		clause := &s.clauses[i]
		if !clause.shared {
			continue
		}
		if err := s.scoreClause(clause, rows); err != nil {
			return err
		}
		for offset := range clause.current.all() {
			matched[offset]++
		}
	}
	for offset := range rows.all() {
		s.scores[offset] *= float64(matched[offset]) / float64(s.sharedTerms)
	}
	return nil
}

// sharedTermFactor returns the frequency factor, at most 1, of the row at offset in the current
// window.
func (s *clauseScorer) sharedTermFactor(offset uint32) float64 {
	if s.norms == nil {
		return 1
	}
	frequency := float64(max(1, s.freqs.counts[offset]))
	return math.Sqrt(frequency) * lengthNorm(max(frequency, float64(s.norms.counts[offset])))
}

// lengthNorm returns 1/√length, truncated to the three significant bits that Lucene stores. Fields of
// similar length thus tie.
func lengthNorm(length float64) float64 {
	const droppedBits = 1<<21 - 1
	return float64(math.Float32frombits(math.Float32bits(float32(1/math.Sqrt(length))) &^ droppedBits))
}
