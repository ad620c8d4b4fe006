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
	rows    windowedSet
	boosted windowedSet    // rows with a row-level boost
	clauses []clauseScorer // in the order in which their scores are added

	window   uint32 // the window that scores belongs to
	complete bool   // scores is filled for all rows of the window
	scores   [windowRows]float64
	last     scoredRow // the row that ranked yielded last
}

// clauseScorer scores one word of a search, or one clause that is not a full-text search.
type clauseScorer struct {
	rows     windowedSet
	current  window // the subset of rows in the scorer's current window
	weight   float64
	freqs    *countReader // term frequencies
	norms    *fieldNorms  // length normalization; if nil, each row scores exactly weight
	field    *Field
	boosts   windowedSet // rows with a boost in the field
	maxScore float64     // upper bound on the score of any row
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
	case Search, Proximity, Fuzzy, Boost:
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
	c := &scorer{searcher: s, rows: windowedSet{rowSet: rows}}
	boosted, err := s.rowsWithMeta(markBoosted, metaField)
	if err != nil {
		return nil, err
	}
	c.boosted.rowSet = boosted.and(rows)
	return c, c.add(q, rows, 1)
}

// rowScore returns the score of a row, or 0 if it is not among the scorer's rows.
func (s *scorer) scoreOf(row uint32) (float64, error) {
	if s.last.valid && s.last.row == row {
		return s.last.score, nil
	}
	if n := row / windowRows; !s.complete || s.window != n {
		s.moveToWindow(n)
		rows := s.rows.window(n)
		if err := s.scoreWindow(&rows); err != nil {
			return 0, err
		}
		s.complete = true
	}
	return s.scores[row%windowRows], nil
}

// add adds the clauses of q. They apply only to the rows in within, which match the enclosing
// conditions.
func (s *scorer) add(q Query, within rowSet, factor float64) error {
	switch q := q.(type) {
	case nil, All, None, Not:
		return nil
	case Boost:
		return s.add(q.Term, within, factor*q.Factor)
	case And:
		return s.addEach(q.Terms, within, factor)
	case Or:
		return s.addAny(q.Terms, within, factor)
	case Intersect:
		return s.addAny(q.Terms, within, factor)
	case Search:
		f, err := s.field(q.Field)
		if f == nil || err != nil {
			return err
		}
		return s.addWords(f, q.Text, within, factor)
	}
	rows, err := s.rowsOf(q)
	if err != nil {
		return err
	}
	f, err := s.fieldOf(q)
	if err != nil {
		return err
	}
	return s.addClause(clauseScorer{rows: windowedSet{rowSet: rows.and(within)}, weight: factor * s.idf(rows.count), field: f})
}

func (s *scorer) addEach(terms []Query, within rowSet, factor float64) error {
	for _, q := range terms {
		if err := s.add(q, within, factor); err != nil {
			return err
		}
	}
	return nil
}

// addDisjunction adds the operands of a disjunction, each only for the rows that it matches. An
// operand that is a conjunction must be restricted to its matches here; a single clause restricts
// itself.
func (s *scorer) addAny(terms []Query, within rowSet, factor float64) error {
	for _, q := range terms {
		inside := within
		if and, ok := q.(And); ok {
			rows, err := s.rowsOf(and)
			if err != nil {
				return err
			}
			inside = within.and(rows)
		}
		if err := s.add(q, inside, factor); err != nil {
			return err
		}
	}
	return nil
}

// clauseField returns the field of a single clause, or nil if it has none.
func (s *scorer) fieldOf(q Query) (*Field, error) {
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
func (s *scorer) addWords(f *Field, query string, within rowSet, factor float64) error {
	norms, err := s.normsOf(f)
	if err != nil {
		return err
	}
	for _, word := range f.analyzer.Search(query) {
		rows, err := s.searchWord(f, &word)
		if err != nil {
			return err
		}
		p := clauseScorer{
			rows: windowedSet{rowSet: rows.and(within)}, weight: factor * s.idf(rows.count),
			freqs: s.frequenciesOf(f, &word), norms: norms, field: f,
		}
		if err := s.addClause(p); err != nil {
			return err
		}
	}
	return nil
}

// addClause adds a clause and computes the upper bound of its score.
func (s *scorer) addClause(p clauseScorer) error {
	if p.field != nil {
		boosts, err := s.rowsWithMeta(markBoosted, p.field.number)
		if err != nil {
			return err
		}
		p.boosts.rowSet = boosts.and(p.rows.rowSet)
	}
	p.maxScore = max(0, p.weight)
	if p.norms != nil {
		p.maxScore *= bm25K1 + 1
	}
	if p.boosts.count > 0 || s.boosted.count > 0 || math.IsNaN(p.maxScore) {
		p.maxScore = math.Inf(1)
	}
	s.clauses = append(s.clauses, p)
	return nil
}

// moveToWindow moves to window n without computing its scores.
func (s *scorer) moveToWindow(n uint32) {
	s.window, s.complete = n, false
	for i := range s.clauses {
		s.clauses[i].current = s.clauses[i].rows.window(n)
	}
}

// scoreWindow computes the scores of the given rows of the current window.
func (s *scorer) scoreWindow(rows *window) error {
	clear(s.scores[:])
	for i := range s.clauses {
		if err := s.scoreClause(&s.clauses[i], rows); err != nil {
			return err
		}
	}
	if s.boosted.count == 0 {
		return nil
	}
	boosted := s.boosted.window(s.window)
	boosted = boosted.and(rows)
	for low := range boosted.all() {
		r, err := s.record(s.window*windowRows + low)
		if err != nil {
			return err
		}
		if r.boost != 0 {
			s.scores[low] *= r.boost
		}
	}
	return nil
}

// scoreClause adds the contribution of one clause to the scores of the given rows.
func (s *scorer) scoreClause(p *clauseScorer, rows *window) error {
	common := p.current.and(rows)
	if common == (window{}) {
		return nil
	}
	if p.boosts.count > 0 {
		return s.scoreBoostedClause(p, &common, rows)
	}
	if p.norms == nil {
		for low := range common.all() {
			s.scores[low] += p.weight
		}
		return nil
	}
	if err := p.load(s.window, rows); err != nil {
		return err
	}
	for i, word := range common {
		for ; word != 0; word &= word - 1 {
			low := uint32(i*64 + bits.TrailingZeros64(word))
			s.scores[low] += p.weight * p.tfFactor(low)
		}
	}
	return nil
}

// scoreBoostedClause is like scoreClause for a field with boosts. common is the subset of rows that
// match the clause.
func (s *scorer) scoreBoostedClause(p *clauseScorer, common, rows *window) error {
	if err := p.load(s.window, rows); err != nil {
		return err
	}
	boosts := p.boosts.window(s.window)
	for low := range common.all() {
		score := p.weight
		if p.norms != nil {
			score *= p.tfFactor(low)
		}
		if boosts.has(low) {
			r, err := s.record(s.window*windowRows + low)
			if err != nil {
				return err
			}
			data, _, err := r.field(p.field.number)
			if err != nil {
				return err
			}
			score *= data.boost
		}
		s.scores[low] += score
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
func (s *clauseScorer) tfFactor(low uint32) float64 {
	n := float64(max(1, s.freqs.counts[low]))
	return n * (bm25K1 + 1) / (n + s.norms.norm(low))
}

// norm returns the BM25 length normalization of the row at offset in the current window.
func (n *fieldNorms) norm(low uint32) float64 {
	words := max(1, int(n.counts[low]))
	if words < len(n.cache) {
		return n.cache[words]
	}
	return n.normOf(words)
}

func (n *fieldNorms) normOf(words int) float64 {
	return bm25K1 * (1 - bm25B + bm25B*float64(words)/n.mean)
}

// loadNorms returns the length normalization for a field.
func (s *searcher) normsOf(f *Field) (*fieldNorms, error) {
	stored, _, err := s.terms.Get(appendBlockNumber(fieldKey(metaField, metaTerm(markTotalLength, f.number)), countsFlag))
	if err != nil {
		return nil, err
	}
	total, err := decodeLengthStats(stored)
	all := &fieldNorms{countReader: s.newCountReader(metaField, metaTerm(markLength, f.number)), mean: max(1, total.mean())}
	for words := range all.cache {
		all.cache[words] = all.normOf(words)
	}
	return all, err
}

// newFrequencyReader returns a reader for the frequencies of a word. Wildcards and phrases always
// have a frequency of 1.
func (s *searcher) frequenciesOf(f *Field, w *text.Word) *countReader {
	if len(w.Terms) == 1 && !w.Prefix && !w.Suffix {
		return s.newCountReader(f.number, appendPlainTerm(nil, w.Terms[0].Text, true))
	}
	return &countReader{}
}

// appendScore appends a sort key for a score, with the highest score first.
func appendScore(dst []byte, score float64) []byte {
	return sortkey.AppendFloat64(dst, -score)
}
