package inverted

import (
	"bytes"
	"regexp"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/text"
)

// pattern is a Match or Fuzzy query, prepared for its field.
type pattern struct {
	field     *Field
	prefix    []byte // the prefix of all matching texts; nil if there is none
	matchText func(text []byte) bool
}

// matchCost is the budget cost of testing a pattern on one term, in scanned terms.
const matchCost = 8

func newPattern(f *Field, q *Match) (*pattern, error) {
	target := []byte(f.FoldCase(q.Text))
	p := &pattern{field: f}
	switch q.Pattern {
	case Prefix:
		p.prefix = target
		p.matchText = func(text []byte) bool { return bytes.HasPrefix(text, target) }
	case Suffix:
		p.matchText = func(text []byte) bool { return bytes.HasSuffix(text, target) }
	case Infix:
		p.matchText = func(text []byte) bool { return bytes.Contains(text, target) }
	case Regex:
		re, err := compileRegex(f, q.Text)
		if err != nil {
			return nil, err
		}
		p.matchText = re.Match
	}
	return p, nil
}

// newFuzzyPattern returns a pattern that matches texts spelled similarly to q.Text.
func newFuzzyPattern(f *Field, q *Fuzzy) *pattern {
	target := []byte(f.FoldCase(q.Text))
	return &pattern{field: f, matchText: func(s []byte) bool { return text.IsSimilar(s, target, q.Similarity) }}
}

func compileRegex(f *Field, pattern string) (*regexp.Regexp, error) {
	if len(pattern) > PatternBytesMax {
		return nil, &QueryError{Field: f.Name, Reason: "the pattern is too long"}
	}
	if !f.exact {
		pattern = "(?i)" + text.FoldPattern(pattern, f.foldRune)
	}
	re, err := unicode15.CompileRegexp(pattern)
	if err != nil {
		return nil, &QueryError{Field: f.Name, Reason: "invalid pattern: " + err.Error()}
	}
	return re, nil
}

// matches reports whether the text of a term matches the pattern.
func (p *pattern) matches(term []byte) bool {
	var buf [64]byte
	s, ok := termText(buf[:0], term)
	return ok && p.matchText(s)
}

// collect adds the rows that have a matching text to builder: first the strings, then the numbers.
// With a prefix, it scans only the keys that start with the prefix's term, less the term's two-byte
// terminator.
func (p *pattern) collect(s *searcher, builder *rowSetBuilder) error {
	from, to := fieldKey(p.field.number, []byte{markText}), fieldKey(p.field.number, []byte{markText + 1})
	if p.prefix != nil {
		prefixTerm := appendStringTerm(nil, p.prefix, true)
		from = fieldKey(p.field.number, prefixTerm[:min(len(prefixTerm)-2, termBytesMax)])
		to = prefixEnd(from)
	}
	if err := p.collectStrings(s, builder, from, to); err != nil {
		return err
	}
	return s.collectNumbers(builder, p.field, p.prefix, func(text []byte) (matches, more bool) {
		matches = p.matchText(text)
		return matches, matches || p.prefix == nil
	})
}

func (p *pattern) collectStrings(s *searcher, builder *rowSetBuilder, from, to []byte) error {
	if p.prefix != nil { // every term in the key range matches; only long terms have to be tested
		return s.collectKeyRange(builder, p.field, from, to, p.matches)
	}
	it := s.iterateTerms(from, to, false)
	for it.next() {
		err, term := s.chargeBudget(matchCost), it.term
		if err == nil && isLongTerm(term) {
			term, err = s.fullTerm(p.field, term, it.anyRow())
		}
		if err != nil {
			return err
		}
		if p.matches(term) {
			builder.addBlocks(it.blocks)
		}
	}
	return it.err
}
