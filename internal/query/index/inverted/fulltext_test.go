package inverted_test

import (
	"slices"
	"strings"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/text"
)

// drawTexts draws a value for the field "text" from a small vocabulary, which includes stop words,
// an email address, and words too long for a key.
func drawTexts(t *rapid.T) any {
	word := rapid.SampledFrom([]string{
		"red", "Red", "fox", "foxes", "hen", "the", "of", "ox", "ana@mail.example", "é", strings.Repeat("long", 80), strings.Repeat("long", 80) + "er",
	})
	line := rapid.Custom(func(t *rapid.T) any { return strings.Join(rapid.SliceOfN(word, 0, 9).Draw(t, "words"), " ") })
	switch rapid.IntRange(0, 5).Draw(t, "texts") {
	case 0:
		return rapid.SampledFrom([]any{nil, 7, true, map[string]any{"fox": "red"}, "2024-03-08T10:00:00"}).Draw(t, "value")
	case 1:
		return rapid.SliceOfN(line, 0, 3).Draw(t, "lines")
	}
	return line.Draw(t, "line")
}

func drawTextQuery(t *rapid.T) inverted.Query {
	if rapid.IntRange(0, 3).Draw(t, "fuzzy") == 0 {
		return inverted.Fuzzy{
			Field: rapid.SampledFrom(fieldNames).Draw(t, "field"), Text: rapid.SampledFrom([]string{"ab", "A10", "7", "12.4", "tru", ""}).Draw(t, "text"),
			Similarity: rapid.SampledFrom([]float64{0, 0.5, 0.75, 1}).Draw(t, "similarity"),
		}
	}
	words := []string{
		"fox", "RED", "fo*", "*x", "*o*", "the", `"red fox"`, `"fox red fox"`, `"red of hen"`, `"fox fox"`,
		"ana@mail.example", "mail", strings.Repeat("long", 80), "7", "*", "red-fo*", "*ox-hen", "*x-red-f*", "fox,*",
	}
	isProximity := rapid.IntRange(0, 3).Draw(t, "proximity") == 0
	if isProximity {
		words = []string{"fox", "red", "hen", "the", `"red fox"`, "ox"}
	}
	q := inverted.Search{
		Field: "text", AllWords: rapid.Bool().Draw(t, "all words"), Text: strings.Join(rapid.SliceOfN(rapid.SampledFrom(words), 0, 3).Draw(t, "search words"), " "),
	}
	if isProximity {
		return inverted.Proximity{Search: q, Distance: rapid.IntRange(0, 4).Draw(t, "distance")}
	}
	return q
}

// matchesText evaluates the full-text and fuzzy queries.
func (r modelRow) matchesText(q inverted.Query) bool {
	switch q := q.(type) {
	case inverted.Fuzzy:
		return slices.ContainsFunc(r.values(q.Field), func(v jsondoc.Value) bool {
			candidate, ok := comparableText(v, isExact(q.Field))
			target := q.Text
			if !isExact(q.Field) {
				target = strings.ToLower(target)
			}
			return ok && text.Similarity([]byte(candidate), []byte(target)) >= q.Similarity
		})
	case inverted.Search:
		words := text.Default().Search(q.Text)
		containsWord := func(w text.SearchClause) bool {
			return slices.ContainsFunc(r.analyzedLines(q.Field), func(line []text.Term) bool { return hasWord(line, w) })
		}
		if q.AllWords {
			return len(words) > 0 && !slices.ContainsFunc(words, func(w text.SearchClause) bool { return !containsWord(w) })
		}
		return slices.ContainsFunc(words, containsWord)
	case inverted.Proximity:
		phrase := text.Default().Phrase(q.Search.Text).Terms
		return len(phrase) > 0 && slices.ContainsFunc(r.analyzedLines(q.Search.Field), func(line []text.Term) bool {
			return hasSloppyPhrase(line, phrase, nil, q.Distance)
		})
	}
	panic("BUG: unexpected query type")
}

// analyzedLines returns the words of each value that the row has in field. These tests call one
// value a line.
func (r modelRow) analyzedLines(field string) (all [][]text.Term) {
	for _, v := range r.values(field) {
		s, ok := comparableText(v, true)
		if v.Kind() == jsondoc.String {
			s = v.Str()
		}
		if !ok {
			continue
		}
		var line []text.Term
		for term := range text.Default().Terms([]byte(s)) {
			term.Text = slices.Clone(term.Text)
			line = append(line, term)
		}
		all = append(all, line)
	}
	return all
}

// hasWord reports whether line contains a search word, which may have wildcards or be a phrase.
func hasWord(line []text.Term, w text.SearchClause) bool {
	for _, start := range line {
		found := true
		for i, want := range w.Terms {
			found = found && slices.ContainsFunc(line, func(term text.Term) bool {
				return term.Position == start.Position+want.Position &&
					matchesWildcards(string(term.Text), string(want.Text), w.Suffix && i == 0, w.Prefix && i == len(w.Terms)-1)
			})
		}
		if found {
			return true
		}
	}
	return w.Tokenized != nil && hasWord(line, *w.Tokenized)
}

func matchesWildcards(term, want string, starBefore, starAfter bool) bool {
	return term == want || starBefore && strings.HasSuffix(term, want) || starAfter && strings.HasPrefix(term, want) ||
		starBefore && starAfter && strings.Contains(term, want)
}

// hasSloppyPhrase tries every assignment of the words of line to the terms of phrase. shifts holds
// how far each term that is already assigned has moved.
func hasSloppyPhrase(line, phrase []text.Term, shifts []int, slop int) bool {
	if len(phrase) == 0 {
		return slices.Max(shifts)-slices.Min(shifts) <= slop
	}
	for i, term := range line {
		if string(term.Text) == string(phrase[0].Text) &&
			hasSloppyPhrase(slices.Concat(line[:i], line[i+1:]), phrase[1:], append(shifts, term.Position-phrase[0].Position), slop) {
			return true
		}
	}
	return false
}
