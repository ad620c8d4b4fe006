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
	saturation = 1.2  // controls how quickly repeated occurrences of a term saturate
	shortness  = 0.75 // controls how much the length of the field matters
)

// scorer computes the scores of a set of rows lazily, one window at a time.
type scoring struct {
	*search
	rows    windowed
	boosted windowed // rows with a row-level boost
	parts   []part   // in the order in which their scores are added

	window uint32 // the window that scores belongs to
	whole  bool   // scores is filled for all rows of the window
	scores [windowRows]float64
	last   fit // the row that ranked yielded last
}

// clauseScorer scores one word of a search, or one clause that is not a full-text search.
type part struct {
	rows   windowed
	here   window // the subset of rows in the scorer's current window
	weight float64
	often  *numbers // term frequencies
	sizes  *sizes   // length normalization; if nil, each row scores exactly weight
	field  *Field
	boosts windowed // rows with a boost in the field
	most   float64  // upper bound on the score of any row
}

// fieldNorms computes the length normalization of a field from the length of each row.
type sizes struct {
	*numbers
	mean  float64
	norms [256]float64 // normOf for small lengths, which covers most rows
}

// hasScores reports whether q can give different scores to different rows.
func hasScores(q Query) bool {
	switch q := q.(type) {
	case Search, Near, Similar, Boost:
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
func (s *search) score(q Query, rows set) (*scoring, error) {
	c := &scoring{search: s, rows: windowed{set: rows}}
	boosted, err := s.marked(markBoosted, rowField)
	if err != nil {
		return nil, err
	}
	c.boosted.set = boosted.and(rows)
	return c, c.add(q, rows, 1)
}

// scoreOf returns the score of a row, or 0 if it is not among the scorer's rows.
func (c *scoring) of(row uint32) (float64, error) {
	if c.last.known && c.last.row == row {
		return c.last.score, nil
	}
	if n := row / windowRows; !c.whole || c.window != n {
		c.enter(n)
		rows := c.rows.of(n)
		if err := c.fill(&rows); err != nil {
			return 0, err
		}
		c.whole = true
	}
	return c.scores[row%windowRows], nil
}

// add adds the clauses of q. They apply only to the rows in within, which match the enclosing
// conditions.
func (c *scoring) add(q Query, within set, factor float64) error {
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
	return c.addPart(part{rows: windowed{set: rows.and(within)}, weight: factor * c.rarity(rows.count), field: f})
}

func (c *scoring) addEach(terms []Query, within set, factor float64) error {
	for _, q := range terms {
		if err := c.add(q, within, factor); err != nil {
			return err
		}
	}
	return nil
}

// addAny adds the operands of a disjunction, each only for the rows that it matches. A conjunction
// must be restricted here; a single clause restricts itself.
func (c *scoring) addAny(terms []Query, within set, factor float64) error {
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
func (c *scoring) fieldOf(q Query) (*Field, error) {
	name := ""
	switch q := q.(type) {
	case Equal:
		name = q.Field
	case Range:
		name = q.Field
	case Match:
		name = q.Field
	case Similar:
		name = q.Field
	case Near:
		name = q.Search.Field
	}
	return c.field(name)
}

// idf returns the inverse document frequency of a term that occurs in the given number of rows.
func (c *scoring) rarity(rows int) float64 {
	return math.Log(1 + (float64(c.Rows()-rows)+0.5)/(float64(rows)+0.5))
}

// addWords adds a clause for each word of a search.
func (c *scoring) addWords(f *Field, sought string, within set, factor float64) error {
	sizes, err := c.sizesOf(f)
	if err != nil {
		return err
	}
	for _, word := range f.analyzer.Search(sought) {
		rows, err := c.withWord(f, &word)
		if err != nil {
			return err
		}
		p := part{rows: windowed{set: rows.and(within)}, weight: factor * c.rarity(rows.count), often: c.oftenOf(f, &word), sizes: sizes, field: f}
		if err := c.addPart(p); err != nil {
			return err
		}
	}
	return nil
}

// addClause adds a clause and computes the upper bound of its score.
func (c *scoring) addPart(p part) error {
	if p.field != nil {
		boosts, err := c.marked(markBoosted, p.field.number)
		if err != nil {
			return err
		}
		p.boosts.set = boosts.and(p.rows.set)
	}
	p.most = max(0, p.weight)
	if p.sizes != nil {
		p.most *= saturation + 1
	}
	if p.boosts.count > 0 || c.boosted.count > 0 || math.IsNaN(p.most) {
		p.most = math.Inf(1)
	}
	c.parts = append(c.parts, p)
	return nil
}

// moveToWindow moves to window n without computing its scores.
func (c *scoring) enter(n uint32) {
	c.window, c.whole = n, false
	for i := range c.parts {
		c.parts[i].here = c.parts[i].rows.of(n)
	}
}

// scoreWindow computes the scores of the given rows of the current window.
func (c *scoring) fill(rows *window) error {
	clear(c.scores[:])
	for i := range c.parts {
		if err := c.fillPart(&c.parts[i], rows); err != nil {
			return err
		}
	}
	if c.boosted.count == 0 {
		return nil
	}
	boosted := c.boosted.of(c.window)
	boosted = boosted.both(rows)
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
func (c *scoring) fillPart(p *part, rows *window) error {
	common := p.here.both(rows)
	if common == (window{}) {
		return nil
	}
	if p.boosts.count > 0 {
		return c.fillBoosted(p, &common, rows)
	}
	if p.sizes == nil {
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
			c.scores[low] += p.weight * p.saturated(low)
		}
	}
	return nil
}

// scoreBoostedClause is like scoreClause for a field with boosts. common is the subset of rows that
// match the clause.
func (c *scoring) fillBoosted(p *part, common, rows *window) error {
	if err := p.load(c.window, rows); err != nil {
		return err
	}
	boosts := p.boosts.of(c.window)
	for low := range common.all() {
		score := p.weight
		if p.sizes != nil {
			score *= p.saturated(low)
		}
		if boosts.has(low) {
			r, err := c.record(c.window*windowRows + low)
			if err != nil {
				return err
			}
			cell, _, err := r.cell(p.field.number)
			if err != nil {
				return err
			}
			score *= cell.boost
		}
		c.scores[low] += score
	}
	return nil
}

// load reads the term frequencies and field lengths for the given rows of window n.
func (p *part) load(n uint32, rows *window) error {
	if p.sizes == nil {
		return nil
	}
	return errors.Join(p.often.load(n, rows), p.sizes.load(n, rows))
}

// tfFactor returns the BM25 term frequency factor of a row, which is less than 1 + bm25K1.
func (p *part) saturated(low uint32) float64 {
	n := float64(max(1, p.often.of[low]))
	return n * (saturation + 1) / (n + p.sizes.norm(low))
}

// norm returns the BM25 length normalization of a row.
func (s *sizes) norm(low uint32) float64 {
	words := max(1, int(s.of[low]))
	if words < len(s.norms) {
		return s.norms[words]
	}
	return s.normOf(words)
}

func (s *sizes) normOf(words int) float64 {
	return saturation * (1 - shortness + shortness*float64(words)/s.mean)
}

// normsOf returns the length normalization for a field.
func (s *search) sizesOf(f *Field) (*sizes, error) {
	stored, _, err := s.terms.Get(appendBlockNumber(keyOf(rowField, markOf(markTotal, f.number)), countsFlag))
	if err != nil {
		return nil, err
	}
	total, err := decodeLengths(stored)
	all := &sizes{numbers: s.numbersAt(rowField, markOf(markLength, f.number)), mean: max(1, total.mean())}
	for words := range all.norms {
		all.norms[words] = all.normOf(words)
	}
	return all, err
}

// frequenciesOf returns a reader for the frequencies of a word. Wildcards and phrases always have a
// frequency of 1.
func (s *search) oftenOf(f *Field, w *text.Word) *numbers {
	if len(w.Terms) == 1 && !w.Begins && !w.Ends {
		return s.numbersAt(f.number, appendPlainTerm(nil, w.Terms[0].Text, true))
	}
	return &numbers{}
}

// appendScore appends a sort key for a score, with the highest score first.
func appendScore(dst []byte, score float64) []byte {
	return sortkey.AppendFloat64(dst, -score)
}
