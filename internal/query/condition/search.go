package condition

import (
	"math"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/text"
)

// search returns the predicate for search(field, words). It holds if the field contains any of the
// words or, with the operator "and", all of them.
func (b *builder) search(c *rql.Search) predicate {
	f := b.field(c.Field)
	words := text.Default().Search(SearchText(b.value(c.Terms)))
	predicates := make([]predicate, len(words))
	for i, w := range words {
		predicates[i] = f.matching(func(v jsondoc.Value) bool { return hasWord(tokenize(v), w) })
	}
	if c.Operator == rql.SearchAnd && len(predicates) > 0 {
		return allOf(predicates)
	}
	return anyOf(predicates)
}

// token is a term and its position in the text.
type token struct {
	position int
	term     string
}

// tokenize analyzes the text of v and returns its tokens in order.
func tokenize(v jsondoc.Value) []token {
	s, _ := comparisonText(v, matchCase)
	if v.Kind() == jsondoc.String {
		s = v.Str() // use a date as written, not in canonical form
	}
	var tokens []token
	for t := range text.Default().Terms([]byte(s)) {
		tokens = append(tokens, token{t.Position, string(t.Text)})
	}
	return tokens
}

// hasWord reports whether tokens contains w, which may be a phrase or have wildcards.
func hasWord(tokens []token, w text.Word) bool {
	if len(w.Terms) > 1 {
		return hasPhrase(tokens, w.Terms)
	}
	want := string(w.Terms[0].Text)
	return slices.ContainsFunc(tokens, func(t token) bool {
		switch {
		case w.Prefix && w.Suffix:
			return strings.Contains(t.term, want)
		case w.Prefix:
			return strings.HasPrefix(t.term, want)
		case w.Suffix:
			return strings.HasSuffix(t.term, want)
		}
		return t.term == want
	})
}

// hasPhrase reports whether tokens contains the terms of the phrase at the same relative positions.
func hasPhrase(tokens []token, phrase []text.Term) bool {
	present := map[token]bool{}
	for _, t := range tokens {
		present[t] = true
	}
	return slices.ContainsFunc(tokens, func(t token) bool {
		return !slices.ContainsFunc(phrase, func(want text.Term) bool {
			return !present[token{t.position + want.Position, string(want.Text)}]
		})
	})
}

// proximity returns a predicate that holds if one value of the field contains all search terms, in
// any order, with at most c.Distance other words between the first and the last of them.
func (b *builder) proximity(c *rql.Proximity) predicate {
	f := b.field(c.Term.Field)
	distance := b.number(c.Distance, 0, math.MaxInt32, "the distance")
	words := SearchText(b.value(c.Term.Terms))
	if strings.Contains(words, "*") {
		return b.reject(c.Term.Terms.Position(), "proximity() takes whole words", "remove the *")
	}
	b.check(CheckLength(c.Term.Terms, words, "proximity", ProximityBytesMax))
	wanted := map[string]bool{}
	for _, w := range text.Default().Search(words) {
		for _, t := range w.Terms {
			wanted[string(t.Text)] = true
		}
	}
	return f.matching(func(v jsondoc.Value) bool {
		slop, ok := minSlop(tokenize(v), wanted)
		return ok && float64(slop) <= distance
	})
}

// minSlop finds the smallest window that contains all wanted terms, and returns the number of other
// words in it. ok is false if a term is missing.
func minSlop(tokens []token, wanted map[string]bool) (slop int, ok bool) {
	tokens = slices.DeleteFunc(tokens, func(t token) bool { return !wanted[t.term] })
	window := map[string]int{} // frequency of each term in the window from start to t
	start := 0
	for _, t := range tokens {
		window[t.term]++
		for len(window) == len(wanted) {
			n := t.position - tokens[start].position + 1 - len(wanted)
			if !ok || n < slop {
				slop, ok = n, true
			}
			if window[tokens[start].term]--; window[tokens[start].term] == 0 {
				delete(window, tokens[start].term)
			}
			start++
		}
	}
	return slop, ok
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
