package inverted

import (
	"errors"
	"math"
	"math/bits"
	"slices"

	"github.com/rookerydb/rookery/internal/base/sortkey"
	"github.com/rookerydb/rookery/internal/query/text"
)

// Scores follow BM25 (Robertson and Zaragoza, "The Probabilistic Relevance Framework", 2009,
// section 3.5). A term scores higher the fewer rows contain it, the more often it occurs in the
// field, and the shorter the field is. The score of a row is the sum over all clauses that it
// matches. A clause that is not a full-text search scores like a term that occurs once in each of
// its rows.
const (
	bm25K1 = 1.2  // controls how quickly repeated occurrences of a term saturate
	bm25B  = 0.75 // controls how much the length of the field matters
)

// scorer computes the scores of a set of rows lazily, one window of windowRows consecutive row
// numbers at a time.
type scorer struct {
	*searcher
	rows        windowedSet
	boosted     windowedSet    // rows with a row-level boost
	clauses     []clauseScorer // in the order in which their scores are added
	sharedTerms int            // number of clauses that are a SharedTerm

	windowNumber uint32 // number of the current window, to which scores belongs
	windowScored bool   // scores is filled for all rows of the current window
	scores       [windowRows]float64
	last         scoredRow // the last row that scorer.rowsByScore has yielded, with its score
}

// clauseScorer scores one word of a search, or one clause that is not a full-text search. Its
// weight is the clause's inverse document frequency times the factors of the Boost queries around
// it.
type clauseScorer struct {
	rows     windowedSet
	current  window // the clause's rows that are in the scorer's current window
	weight   float64
	freqs    *countReader // term frequencies
	norms    *fieldNorms  // length normalization; if nil, each row scores exactly weight
	field    *Field
	boosts   windowedSet        // rows with a boost in the field
	maxScore float64            // upper bound on the score of any row
	shared   bool               // the clause is a SharedTerm
	given    map[uint32]float64 // for scoredRows: the factor on weight for each row
}

// fieldNorms computes the length normalization of a field from the length of each row.
type fieldNorms struct {
	*countReader
	mean  float64
	cache [256]float64 // results of computeNorm for small lengths, which cover most rows
}

// hasScores reports whether q can give different scores to different rows.
func hasScores(q Query) bool {
	switch q := q.(type) {
	case Search, Proximity, Fuzzy, Boost, SharedTerm, scoredRows:
		return true
	case And:
		return slices.ContainsFunc(q.Terms, hasScores)
	case Or:
		return slices.ContainsFunc(q.Terms, hasScores)
	case Intersect:
		return slices.ContainsFunc(q.Terms, hasScores)
	}
	return false
}

// newScorer returns a scorer for q over rows, all of which must match q.
func (s *searcher) newScorer(q Query, rows rowSet) (*scorer, error) {
	sc := &scorer{searcher: s, rows: windowedSet{rowSet: rows}}
	boosted, err := s.rowsWithMeta(markBoosted, metaField)
	if err != nil {
		return nil, err
	}
	sc.boosted.rowSet = boosted.and(rows)
	return sc, sc.add(q, rows, 1)
}

// rowScore returns the score of a row, or 0 if it is not among the scorer's rows.
func (s *scorer) rowScore(row uint32) (float64, error) {
	if s.last.valid && s.last.row == row {
		return s.last.score, nil
	}
	if n := row / windowRows; !s.windowScored || s.windowNumber != n {
		s.moveToWindow(n)
		rows := s.rows.window(n)
		if err := s.scoreWindow(&rows); err != nil {
			return 0, err
		}
		s.windowScored = true
	}
	return s.scores[row%windowRows], nil
}

// add adds the clauses of q, with their scores multiplied by factor. The clauses apply only to the
// eligible rows, which match the enclosing conditions.
func (s *scorer) add(q Query, eligible rowSet, factor float64) error {
	switch q := q.(type) {
	case nil, All, None, Not:
		return nil
	case Boost:
		return s.add(q.Term, eligible, factor*q.Factor)
	case And:
		return s.addConjunction(q.Terms, eligible, factor)
	case Or:
		return s.addDisjunction(q.Terms, eligible, factor)
	case Intersect:
		return s.addDisjunction(q.Terms, eligible, factor)
	case scoredRows:
		if q.scores == nil {
			return nil
		}
		return s.addClause(clauseScorer{rows: windowedSet{rowSet: q.rows.and(eligible)}, weight: factor, given: q.scores})
	case SharedTerm:
		return s.addSharedTerm(q, eligible, factor)
	case Search:
		f, err := s.field(q.Field)
		if f == nil || err != nil {
			return err
		}
		if !f.isFullText() {
			return s.add(wholeValueSearch(&q), eligible, factor)
		}
		return s.addWords(f, q.Text, eligible, factor)
	}
	rows, err := s.evalQuery(q)
	if err != nil {
		return err
	}
	f, err := s.clauseField(q)
	if err != nil {
		return err
	}
	return s.addClause(clauseScorer{rows: windowedSet{rowSet: rows.and(eligible)}, weight: factor * s.idf(rows.count), field: f})
}

func (s *scorer) addConjunction(operands []Query, eligible rowSet, factor float64) error {
	for _, q := range operands {
		if err := s.add(q, eligible, factor); err != nil {
			return err
		}
	}
	return nil
}

// addDisjunction adds the operands of a disjunction, each only for the rows that it matches. An
// operand that is a conjunction must be restricted to its matches here; a single clause restricts
// itself.
func (s *scorer) addDisjunction(operands []Query, eligible rowSet, factor float64) error {
	for _, q := range operands {
		operandRows := eligible
		if and, ok := withoutBoosts(q).(And); ok {
			rows, err := s.evalQuery(and)
			if err != nil {
				return err
			}
			operandRows = eligible.and(rows)
		}
		if err := s.add(q, operandRows, factor); err != nil {
			return err
		}
	}
	return nil
}

// withoutBoosts returns the query inside any Boost queries around q.
func withoutBoosts(q Query) Query {
	if boost, ok := q.(Boost); ok {
		return withoutBoosts(boost.Term)
	}
	return q
}

// clauseField returns the field of a single clause, or nil if it has none.
func (s *scorer) clauseField(q Query) (*Field, error) {
	name := ""
	switch q := q.(type) {
	case Equal:
		name = q.Field
	case Range:
		name = q.Field
	case Match:
		name = q.Field
	case Fuzzy:
		name = q.Field
	case Proximity:
		name = q.Search.Field
	}
	return s.field(name)
}

// idf returns the inverse document frequency of a term that occurs in the given number of rows.
func (s *scorer) idf(rows int) float64 {
	return math.Log(1 + (float64(s.RowCount()-rows)+0.5)/(float64(rows)+0.5))
}

// addWords adds a clause for each word of a search.
func (s *scorer) addWords(f *Field, query string, eligible rowSet, factor float64) error {
	norms, err := s.loadNorms(f)
	if err != nil {
		return err
	}
	for _, word := range f.analyzer.Search(query) {
		rows, err := s.searchWord(f, &word)
		if err != nil {
			return err
		}
		if rows.count == 0 {
			continue
		}
		clause := clauseScorer{
			rows: windowedSet{rowSet: rows.and(eligible)}, weight: factor * s.idf(rows.count),
			freqs: s.newFrequencyReader(f, &word), norms: norms, field: f,
		}
		if err := s.addClause(clause); err != nil {
			return err
		}
	}
	return nil
}

// addClause adds a clause and computes the upper bound of its score. Boosts are read only when a
// row is scored, so with any boost the bound is infinite.
func (s *scorer) addClause(clause clauseScorer) error {
	if clause.field != nil {
		boosts, err := s.rowsWithMeta(markBoosted, clause.field.number)
		if err != nil {
			return err
		}
		clause.boosts.rowSet = boosts.and(clause.rows.rowSet)
	}
	clause.maxScore = max(0, clause.weight)
	if clause.norms != nil {
		clause.maxScore *= bm25K1 + 1
	}
	if clause.boosts.count > 0 || s.boosted.count > 0 || clause.given != nil || math.IsNaN(clause.maxScore) {
		clause.maxScore = math.Inf(1)
	}
	const clauseBytes, countReaderBytes = 512, 2*windowRows + 1024
	size := clauseBytes + clause.rows.sizeBytes() + clause.boosts.sizeBytes()
	if clause.freqs != nil {
		size += countReaderBytes
	}
	s.clauses = append(s.clauses, clause)
	return s.reserve(size)
}

// moveToWindow moves to window n without computing its scores.
func (s *scorer) moveToWindow(n uint32) {
	s.windowNumber, s.windowScored = n, false
	for i := range s.clauses {
		s.clauses[i].current = s.clauses[i].rows.window(n)
	}
}

// scoreWindow computes the scores of the given rows of the current window.
func (s *scorer) scoreWindow(rows *window) error {
	clear(s.scores[:])
	if err := s.scoreSharedTerms(rows); err != nil {
		return err
	}
	for i := range s.clauses {
		if s.clauses[i].shared {
			continue
		}
		if err := s.scoreClause(&s.clauses[i], rows); err != nil {
			return err
		}
	}
	if s.boosted.count == 0 {
		return nil
	}
	boosted := s.boosted.window(s.windowNumber)
	boosted = boosted.and(rows)
	for offset := range boosted.all() {
		r, err := s.record(s.windowNumber*windowRows + offset)
		if err != nil {
			return err
		}
		if r.boost != 0 {
			s.scores[offset] *= r.boost
		}
	}
	return nil
}

// scoreClause adds the contribution of one clause to the scores of the given rows.
func (s *scorer) scoreClause(clause *clauseScorer, rows *window) error {
	common := clause.current.and(rows)
	if common == (window{}) {
		return nil
	}
	if clause.boosts.count > 0 || clause.shared {
		return s.scoreClauseSlow(clause, &common, rows)
	}
	if clause.given != nil {
		for offset := range common.all() {
			s.scores[offset] += clause.weight * clause.given[s.windowNumber*windowRows+offset]
		}
		return nil
	}
	if clause.norms == nil {
		for offset := range common.all() {
			s.scores[offset] += clause.weight
		}
		return nil
	}
	if err := clause.load(s.windowNumber, rows); err != nil {
		return err
	}
	for i, word := range common {
		for ; word != 0; word &= word - 1 {
			offset := uint32(i*64 + bits.TrailingZeros64(word))
			s.scores[offset] += clause.weight * clause.tfFactor(offset)
		}
	}
	return nil
}

// scoreClauseSlow is like scoreClause for a field with boosts or a SharedTerm. common is the subset
// of rows that match the clause.
func (s *scorer) scoreClauseSlow(clause *clauseScorer, common, rows *window) error {
	if err := clause.load(s.windowNumber, rows); err != nil {
		return err
	}
	boosts := clause.boosts.window(s.windowNumber)
	for offset := range common.all() {
		score := clause.weight
		if clause.shared {
			score *= clause.sharedTermFactor(offset)
		} else if clause.norms != nil {
			score *= clause.tfFactor(offset)
		}
		if boosts.has(offset) {
			r, err := s.record(s.windowNumber*windowRows + offset)
			if err != nil {
				return err
			}
			data, _, err := r.field(clause.field.number)
			if err != nil {
				return err
			}
			score *= data.boost
		}
		s.scores[offset] += score
	}
	return nil
}

// load reads the term frequencies and field lengths for the given rows of window n.
func (s *clauseScorer) load(n uint32, rows *window) error {
	if s.norms == nil {
		return nil
	}
	return errors.Join(s.freqs.load(n, rows), s.norms.load(n, rows))
}

// tfFactor returns the BM25 term frequency factor of the row at offset in the current window. The
// factor is less than 1 + bm25K1.
func (s *clauseScorer) tfFactor(offset uint32) float64 {
	n := float64(max(1, s.freqs.counts[offset]))
	return n * (bm25K1 + 1) / (n + s.norms.norm(offset))
}

// norm returns the BM25 length normalization of the row at offset in the current window.
func (n *fieldNorms) norm(offset uint32) float64 {
	words := max(1, int(n.counts[offset]))
	if words < len(n.cache) {
		return n.cache[words]
	}
	return n.computeNorm(words)
}

func (n *fieldNorms) computeNorm(words int) float64 {
	return bm25K1 * (1 - bm25B + bm25B*float64(words)/n.mean)
}

// loadNorms returns the length normalization for a field.
func (s *searcher) loadNorms(f *Field) (*fieldNorms, error) {
	stored, _, err := s.terms.Get(appendBlockNumber(fieldKey(metaField, metaTerm(markTotalLength, f.number)), countsFlag))
	if err != nil {
		return nil, err
	}
	total, err := decodeLengthStats(stored)
	norms := &fieldNorms{countReader: s.newCountReader(metaField, metaTerm(markLength, f.number)), mean: max(1, total.mean())}
	for words := range norms.cache {
		norms.cache[words] = norms.computeNorm(words)
	}
	return norms, err
}

// newFrequencyReader returns a reader for the frequencies of a word. Wildcards and phrases always
// have a frequency of 1.
func (s *searcher) newFrequencyReader(f *Field, w *text.SearchClause) *countReader {
	if len(w.Terms) == 1 && !w.Prefix && !w.Suffix {
		return s.newCountReader(f.number, appendStringTerm(nil, w.Terms[0].Text, true))
	}
	return &countReader{}
}

// appendScore appends a sort key for a score, with the highest score first.
func appendScore(dst []byte, score float64) []byte {
	return sortkey.AppendFloat64(dst, -score)
}

func decodeScore(key []byte) float64 {
	negated, _, _ := sortkey.DecodeFloat64(key) // The key is from appendScore.
	return -negated
}
