package condition

import (
	"math"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/text"
)

// search returns a predicate that holds if the field contains any of the words or, with the
// operator "and", all of them.
func (b *builder) search(c *rql.Search) test {
	f := b.field(c.Field)
	words := text.Default().Search(Words(b.value(c.Terms)))
	tests := make([]test, len(words))
	for i, w := range words {
		tests[i] = f.where(func(v jsondoc.Value) bool { return hasWord(termsOf(v), w) })
	}
	if c.Operator == rql.SearchAnd && len(tests) > 0 {
		return every(tests)
	}
	return some(tests)
}

// token is a term and its position in the text.
type place struct {
	position int
	term     string
}

// termsOf analyzes the text of v and returns its tokens in order.
func termsOf(v jsondoc.Value) []place {
	s, _ := textOf(v, exactly)
	if v.Kind() == jsondoc.String {
		s = v.Str() // use a date as written, not in canonical form
	}
	var all []place
	for t := range text.Default().Terms([]byte(s)) {
		all = append(all, place{t.Position, string(t.Text)})
	}
	return all
}

// hasWord reports whether terms contains w, which may be a phrase or have wildcards.
func hasWord(terms []place, w text.Word) bool {
	if len(w.Terms) > 1 {
		return hasPhrase(terms, w.Terms)
	}
	sought := string(w.Terms[0].Text)
	return slices.ContainsFunc(terms, func(t place) bool {
		switch {
		case w.Begins && w.Ends:
			return strings.Contains(t.term, sought)
		case w.Begins:
			return strings.HasPrefix(t.term, sought)
		case w.Ends:
			return strings.HasSuffix(t.term, sought)
		}
		return t.term == sought
	})
}

// hasPhrase reports whether terms contains the terms of the phrase at the same relative positions.
func hasPhrase(terms []place, phrase []text.Term) bool {
	all := map[place]bool{}
	for _, t := range terms {
		all[t] = true
	}
	return slices.ContainsFunc(terms, func(t place) bool {
		return !slices.ContainsFunc(phrase, func(want text.Term) bool {
			return !all[place{t.position + want.Position, string(want.Text)}]
		})
	})
}

// proximity returns a predicate that holds if one value of the field contains all search terms
// within the given distance.
func (b *builder) proximity(c *rql.Proximity) test {
	f := b.field(c.Term.Field)
	distance := b.number(c.Distance, 0, math.MaxInt32, "the distance")
	words := Words(b.value(c.Term.Terms))
	if strings.Contains(words, "*") {
		return b.wrong(c.Term.Terms.Position(), "proximity() takes whole words", "leave out the *")
	}
	b.check(TooLong(c.Term.Terms, words, "proximity", NearBytesMax))
	wanted := map[string]bool{}
	for _, w := range text.Default().Search(words) {
		for _, t := range w.Terms {
			wanted[string(t.Text)] = true
		}
	}
	return f.where(func(v jsondoc.Value) bool {
		others, ok := between(termsOf(v), wanted)
		return ok && float64(others) <= distance
	})
}

// minSlop finds the smallest window that contains all wanted terms, and returns the number of other
// words in it. ok is false if a term is missing.
func between(terms []place, wanted map[string]bool) (others int, ok bool) {
	terms = slices.DeleteFunc(terms, func(t place) bool { return !wanted[t.term] })
	inside := map[string]int{} // frequency of each term in the window from start to t
	start := 0
	for _, t := range terms {
		inside[t.term]++
		for len(inside) == len(wanted) {
			n := t.position - terms[start].position + 1 - len(wanted)
			if !ok || n < others {
				others, ok = n, true
			}
			if inside[terms[start].term]--; inside[terms[start].term] == 0 {
				delete(inside, terms[start].term)
			}
			start++
		}
	}
	return others, ok
}

// fuzzy returns a predicate that holds if the text of some value of the field is spelled similarly
// to the argument.
func (b *builder) fuzzy(c *rql.Fuzzy) test {
	f := b.operand(c.Term.Left)
	sought := []byte(inCase(Words(b.value(c.Term.Right)), f.as))
	b.check(TooLong(c.Term.Right, string(sought), "fuzzy", SimilarBytesMax))
	least := b.number(c.Factor, 0, 1, "the similarity")
	return f.where(func(v jsondoc.Value) bool {
		s, ok := textOf(v, f.as)
		return ok && text.SpeltAlike([]byte(s), sought, least)
	})
}
