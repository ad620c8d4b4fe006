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

// scorer computes the scores of a set of rows lazily, one window at a time.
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
	cache [256]float64 // normOf for small lengths, which covers most rows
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

// scoreOf returns the score of a row, or 0 if it is not among the scorer's rows.
func (c *scorer) scoreOf(row uint32) (float64, error) {
	if c.last.valid && c.last.row == row {
		return c.last.score, nil
	}
	if n := row / windowRows; !c.complete || c.window != n {
		c.moveToWindow(n)
		rows := c.rows.window(n)
		if err := c.scoreWindow(&rows); err != nil {
			return 0, err
		}
		c.complete = true
	}
	return c.scores[row%windowRows], nil
}

// add adds the clauses of q. They apply only to the rows in within, which match the enclosing
// conditions.
func (c *scorer) add(q Query, within rowSet, factor float64) error {
	switch q := q.(type) {
	case nil, All, None, Not:
		return nil
	case Boost:
		return c.add(q.Term, within, factor*q.Factor)
	case And:
		return c.addEach(q.Terms, within, factor)
	case Or:
		return c.addAny(q.Terms, within, factor)
	case Intersect:
		return c.addAny(q.Terms, within, factor)
	case Search:
		f, err := c.field(q.Field)
		if f == nil || err != nil {
			return err
		}
		return c.addWords(f, q.Text, within, factor)
	}
	rows, err := c.rowsOf(q)
	if err != nil {
		return err
	}
	f, err := c.fieldOf(q)
	if err != nil {
		return err
	}
	return c.addClause(clauseScorer{rows: windowedSet{rowSet: rows.and(within)}, weight: factor * c.idf(rows.count), field: f})
}

func (c *scorer) addEach(terms []Query, within rowSet, factor float64) error {
	for _, q := range terms {
		if err := c.add(q, within, factor); err != nil {
			return err
		}
	}
	return nil
}

// addAny adds the operands of a disjunction, each only for the rows that it matches. A conjunction
// must be restricted here; a single clause restricts itself.
func (c *scorer) addAny(terms []Query, within rowSet, factor float64) error {
	for _, q := range terms {
		inside := within
		if and, ok := q.(And); ok {
			rows, err := c.rowsOf(and)
			if err != nil {
				return err
			}
			inside = within.and(rows)
		}
		if err := c.add(q, inside, factor); err != nil {
			return err
		}
	}
	return nil
}

// fieldOf returns the field of a single clause, or nil if it has none.
func (c *scorer) fieldOf(q Query) (*Field, error) {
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
	return c.field(name)
}

// idf returns the inverse document frequency of a term that occurs in the given number of rows.
func (c *scorer) idf(rows int) float64 {
	return math.Log(1 + (float64(c.RowCount()-rows)+0.5)/(float64(rows)+0.5))
}

// addWords adds a clause for each word of a search.
func (c *scorer) addWords(f *Field, query string, within rowSet, factor float64) error {
	norms, err := c.normsOf(f)
	if err != nil {
		return err
	}
	for _, word := range f.analyzer.Search(query) {
		rows, err := c.searchWord(f, &word)
		if err != nil {
			return err
		}
		p := clauseScorer{rows: windowedSet{rowSet: rows.and(within)}, weight: factor * c.idf(rows.count), freqs: c.frequenciesOf(f, &word), norms: norms, field: f}
		if err := c.addClause(p); err != nil {
			return err
		}
	}
	return nil
}

// addClause adds a clause and computes the upper bound of its score.
func (c *scorer) addClause(p clauseScorer) error {
	if p.field != nil {
		boosts, err := c.rowsWithMeta(markBoosted, p.field.number)
		if err != nil {
			return err
		}
		p.boosts.rowSet = boosts.and(p.rows.rowSet)
	}
	p.maxScore = max(0, p.weight)
	if p.norms != nil {
		p.maxScore *= bm25K1 + 1
	}
	if p.boosts.count > 0 || c.boosted.count > 0 || math.IsNaN(p.maxScore) {
		p.maxScore = math.Inf(1)
	}
	c.clauses = append(c.clauses, p)
	return nil
}

// moveToWindow moves to window n without computing its scores.
func (c *scorer) moveToWindow(n uint32) {
	c.window, c.complete = n, false
	for i := range c.clauses {
		c.clauses[i].current = c.clauses[i].rows.window(n)
	}
}

// scoreWindow computes the scores of the given rows of the current window.
func (c *scorer) scoreWindow(rows *window) error {
	clear(c.scores[:])
	for i := range c.clauses {
		if err := c.scoreClause(&c.clauses[i], rows); err != nil {
			return err
		}
	}
	if c.boosted.count == 0 {
		return nil
	}
	boosted := c.boosted.window(c.window)
	boosted = boosted.and(rows)
	for low := range boosted.all() {
		r, err := c.record(c.window*windowRows + low)
		if err != nil {
			return err
		}
		if r.boost != 0 {
			c.scores[low] *= r.boost
		}
	}
	return nil
}

// scoreClause adds the contribution of one clause to the scores of the given rows.
func (c *scorer) scoreClause(p *clauseScorer, rows *window) error {
	common := p.current.and(rows)
	if common == (window{}) {
		return nil
	}
	if p.boosts.count > 0 {
		return c.scoreBoostedClause(p, &common, rows)
	}
	if p.norms == nil {
		for low := range common.all() {
			c.scores[low] += p.weight
		}
		return nil
	}
	if err := p.load(c.window, rows); err != nil {
		return err
	}
	for i, word := range common {
		for ; word != 0; word &= word - 1 {
			low := uint32(i*64 + bits.TrailingZeros64(word))
			c.scores[low] += p.weight * p.tfFactor(low)
		}
	}
	return nil
}

// scoreBoostedClause is like scoreClause for a field with boosts. common is the subset of rows that
// match the clause.
func (c *scorer) scoreBoostedClause(p *clauseScorer, common, rows *window) error {
	if err := p.load(c.window, rows); err != nil {
		return err
	}
	boosts := p.boosts.window(c.window)
	for low := range common.all() {
		score := p.weight
		if p.norms != nil {
			score *= p.tfFactor(low)
		}
		if boosts.has(low) {
			r, err := c.record(c.window*windowRows + low)
			if err != nil {
				return err
			}
			data, _, err := r.field(p.field.number)
			if err != nil {
				return err
			}
			score *= data.boost
		}
		c.scores[low] += score
	}
	return nil
}

// load reads the term frequencies and field lengths for the given rows of window n.
func (p *clauseScorer) load(n uint32, rows *window) error {
	if p.norms == nil {
		return nil
	}
	return errors.Join(p.freqs.load(n, rows), p.norms.load(n, rows))
}

// tfFactor returns the BM25 term frequency factor of a row, which is less than 1 + bm25K1.
func (p *clauseScorer) tfFactor(low uint32) float64 {
	n := float64(max(1, p.freqs.counts[low]))
	return n * (bm25K1 + 1) / (n + p.norms.norm(low))
}

// norm returns the BM25 length normalization of a row.
func (s *fieldNorms) norm(low uint32) float64 {
	words := max(1, int(s.counts[low]))
	if words < len(s.cache) {
		return s.cache[words]
	}
	return s.normOf(words)
}

func (s *fieldNorms) normOf(words int) float64 {
	return bm25K1 * (1 - bm25B + bm25B*float64(words)/s.mean)
}

// normsOf returns the length normalization for a field.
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

// frequenciesOf returns a reader for the frequencies of a word. Wildcards and phrases always have a
// frequency of 1.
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
