package condition

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/text"
)

// search returns the predicate for search(field, words). It holds if the field contains any of the
// words or, with the operator "and", all of them.
func (b *builder) search(c *rql.Search) predicate {
	f, analyzer := b.operand(c.Field), b.analyzer()
	words := analyzer.Search(SearchText(b.value(c.Terms)))
	predicates := make([]predicate, len(words))
	for i, w := range words {
		predicates[i] = f.matching(func(v jsondoc.Value) bool { return hasWord(tokenize(analyzer, v), &w) })
	}
	if c.Operator == rql.SearchAnd && len(predicates) > 0 {
		return allOf(predicates)
	}
	return anyOf(predicates)
}

func (b *builder) analyzer() *text.Analyzer { return cmp.Or(b.scope.Analyzer, text.Default()) }

// token is a term and its position in the text.
type token struct {
	position int
	term     []byte
}

// tokenize analyzes the text of v and returns its tokens in order.
func tokenize(analyzer *text.Analyzer, v jsondoc.Value) []token {
	s, _ := comparisonText(v, matchCase)
	if v.Kind() == jsondoc.String {
		s = v.Str() // use a date as written, not in canonical form
	}
	var tokens []token
	for t := range analyzer.Terms([]byte(s)) {
		tokens = append(tokens, token{t.Position, slices.Clone(t.Text)})
	}
	return tokens
}

// hasWord reports whether tokens contains w, which may be a phrase or have wildcards.
func hasWord(tokens []token, w *text.SearchClause) bool {
	if len(w.Terms) > 1 {
		return hasPhrase(tokens, w, 0)
	}
	return slices.ContainsFunc(tokens, func(t token) bool { return w.MatchesTerm(0, t.term) }) ||
		w.Tokenized != nil && hasWord(tokens, w.Tokenized)
}

// hasPhrase reports whether tokens contains the phrase with at most the given slop.
func hasPhrase(tokens []token, phrase *text.SearchClause, slop int) bool {
	if len(tokens) < len(phrase.Terms) {
		return false
	}
	m := text.NewPhraseMatcher(phrase, slop)
	for _, t := range tokens {
		m.Add(t.term, t.position)
	}
	return m.Matches()
}

// proximity returns a predicate that holds if the field contains the search terms as a phrase with a slop
// of c.Distance; see text.PhraseMatcher. As in an index, the values of an array follow each other, and the
// stop words of the default analyzer have no position.
func (b *builder) proximity(c *rql.Proximity) predicate {
	f, analyzer := b.operand(c.Term.Field), b.analyzer()
	distance := b.number(c.Distance, 0, math.MaxInt32, "the distance")
	words := SearchText(b.value(c.Term.Terms))
	if strings.Contains(words, "*") {
		return b.reject(c.Term.Terms.Position(), "proximity() takes whole words", "remove the *")
	}
	b.check(CheckLength(c.Term.Terms, words, "proximity", ProximityBytesMax))
	phrase, ignoresGaps := analyzer.Phrase(words), analyzer == text.Default()
	for i := 0; ignoresGaps && i < len(phrase.Terms); i++ {
		phrase.Terms[i].Position = i
	}
	return func(r *binding.Row) bool {
		m, next := text.NewPhraseMatcher(&phrase, int(distance)), 0
		f.Any(r, func(v jsondoc.Value) bool {
			start := next
			for _, t := range tokenize(analyzer, v) {
				if !ignoresGaps {
					next = start + t.position
				}
				m.Add(t.term, next)
				next++
			}
			return false
		})
		return m.Matches()
	}
}

// fuzzy returns a predicate that holds if the text of some value of the field is spelled similarly
// to the argument.
func (b *builder) fuzzy(c *rql.Fuzzy) predicate {
	f := b.operand(c.Term.Left)
	want := []byte(foldCase(SearchText(b.value(c.Term.Right)), f.mode))
	b.check(CheckLength(c.Term.Right, string(want), "fuzzy", FuzzyBytesMax))
	similarityMin := b.number(c.Factor, 0, 1, "the similarity")
	return f.matching(func(v jsondoc.Value) bool {
		s, ok := comparisonText(v, f.mode)
		return ok && text.IsSimilar([]byte(s), want, similarityMin)
	})
}
