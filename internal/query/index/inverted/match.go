package inverted

import (
	"bytes"
	"regexp"

	"github.com/rookerydb/rookery/internal/query/text"
)

// pattern is a Match or Fuzzy query, prepared for its field.
type pattern struct {
	field  *Field
	prefix []byte // the prefix of all matching texts; nil if there is none
	fits   func(text []byte) bool
}

// matchCost is the budget cost of testing a pattern on one term, in scanned terms.
const matchCost = 8

func newPattern(f *Field, q *Match) (*pattern, error) {
	sought := []byte(q.Text)
	if !f.exact && q.Pattern != Regex {
		sought = appendFolded(nil, sought)
	}
	p := &pattern{field: f}
	switch q.Pattern {
	case Prefix:
		p.prefix = sought
		p.fits = func(text []byte) bool { return bytes.HasPrefix(text, sought) }
	case Suffix:
		p.fits = func(text []byte) bool { return bytes.HasSuffix(text, sought) }
	case Infix:
		p.fits = func(text []byte) bool { return bytes.Contains(text, sought) }
	case Regex:
		re, err := compile(f, q.Text)
		if err != nil {
			return nil, err
		}
		p.fits = re.Match
	}
	return p, nil
}

// newFuzzyPattern returns a pattern that matches texts spelled similarly to q.Text.
func newLikeness(f *Field, q *Similar) *pattern {
	sought := []byte(q.Text)
	if !f.exact {
		sought = appendFolded(nil, sought)
	}
	return &pattern{field: f, fits: func(s []byte) bool { return text.SpeltAlike(s, sought, q.Similarity) }}
}

func compile(f *Field, pattern string) (*regexp.Regexp, error) {
	if len(pattern) > PatternBytesMax {
		return nil, &QueryError{Field: f.Name, Why: "the pattern is too long"}
	}
	if !f.exact {
		pattern = "(?i)" + pattern
	}
	re, err := regexp.Compile(pattern)
	if err != nil {
		return nil, &QueryError{Field: f.Name, Why: "invalid pattern: " + err.Error()}
	}
	return re, nil
}

// matches reports whether the text of a term matches the pattern.
func (p *pattern) has(term []byte) bool {
	var buf [64]byte
	s, ok := textOfTerm(buf[:0], term)
	return ok && p.fits(s)
}

// collect adds the rows that have a matching text to g.
func (p *pattern) gather(s *search, g *gather) error {
	from, to := keyOf(p.field.number, []byte{markText}), keyOf(p.field.number, []byte{markText + 1})
	if p.prefix != nil {
		begin := appendPlainTerm(nil, p.prefix, true)
		from = keyOf(p.field.number, begin[:min(len(begin)-2, termBytesMax)])
		to = behind(from)
	}
	if err := p.gatherTexts(s, g, from, to); err != nil {
		return err
	}
	return s.gatherNumbers(g, p.field, p.prefix, func(text []byte) (fits, more bool) {
		fits = p.fits(text)
		return fits, fits || p.prefix == nil
	})
}

func (p *pattern) gatherTexts(s *search, g *gather, from, to []byte) error {
	if p.prefix != nil { // the key range decides, except for long terms
		return s.gatherKeys(g, p.field, from, to, p.has)
	}
	w := s.walk(from, to, false)
	for w.next() {
		err, term := s.spend(matchCost), w.term
		if err == nil && isLong(term) {
			term, err = s.wholeTerm(p.field, term, w.firstRow())
		}
		if err != nil {
			return err
		}
		if p.has(term) {
			g.addBlocks(w.blocks)
		}
	}
	return w.err
}
