package text

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"
)

// SearchClause is one clause of search(…): a term, a phrase of consecutive terms, or a wildcard
// pattern.
type SearchClause struct {
	// Terms own their memory. Positions are relative to the first term, and have gaps where tokens
	// were dropped.
	Terms []Term
	// Prefix and Suffix mark a wildcard pattern. With Prefix, as in her*, it matches any term that
	// begins with the text. With Suffix, as in *on, it matches any term that ends with the text.
	// With both, it matches any term that contains the text. A pattern that Search returns has
	// exactly one term, which is not tokenized and may be empty.
	Prefix, Suffix bool
	// Tokenized is set for a pattern whose text the analyzer splits or changes, such as 東京* or
	// half-bak*. The pattern also matches wherever Tokenized does, so that a wildcard never finds
	// less than the word alone. If Tokenized is a phrase, its Suffix applies to the first term and
	// its Prefix to the last.
	Tokenized *SearchClause
}

// Part returns term i of w as a word of its own, with the wildcards that apply to it.
func (w *SearchClause) Part(i int) SearchClause {
	return SearchClause{Terms: w.Terms[i : i+1], Prefix: w.Prefix && i == len(w.Terms)-1, Suffix: w.Suffix && i == 0}
}

// MatchesTerm reports whether term matches term i of w. It disregards w.Tokenized.
func (w *SearchClause) MatchesTerm(i int, term []byte) bool {
	want := w.Terms[i].Text
	switch part := w.Part(i); {
	case part.Prefix && part.Suffix:
		return bytes.Contains(term, want)
	case part.Prefix:
		return bytes.HasPrefix(term, want)
	case part.Suffix:
		return bytes.HasSuffix(term, want)
	}
	return bytes.Equal(term, want)
}

// Phrase analyzes all of query as one phrase, which has no terms if the analyzer drops every word.
func (a *Analyzer) Phrase(query string) SearchClause {
	return a.analyzeWord(strings.ReplaceAll(query, `"`, " "), true)
}

// Search parses the text of a search into words, in order. Words are separated by white space, and
// text in double quotes is a single word. Words that the analyzer drops are omitted.
func (a *Analyzer) Search(query string) []SearchClause {
	var words []SearchClause
	for query != "" {
		var part string
		var quoted bool
		part, query, quoted = cutWord(query)
		if w := a.analyzeWord(part, quoted); len(w.Terms) > 0 {
			words = append(words, w)
		}
	}
	return words
}

// cutWord splits the first word, which may be empty, from query. An unmatched quote is treated as
// white space.
func cutWord(query string) (part, rest string, quoted bool) {
	for i, r := range query {
		if unicode.IsSpace(r) {
			return query[:i], query[i+utf8.RuneLen(r):], false
		}
		if r != '"' {
			continue
		}
		if i > 0 {
			return query[:i], query[i:], false
		}
		for k := 1; k < len(query); k++ {
			if query[k] == '"' {
				return query[1:k], query[k+1:], true
			}
		}
		return "", query[1:], false
	}
	return query, "", false
}

// analyzeWord converts one word of a search to a wildcard pattern or to terms. In quotes, * is not
// a wildcard.
func (a *Analyzer) analyzeWord(part string, quoted bool) SearchClause {
	if !quoted {
		if w, ok := a.wildcardWord(part); ok {
			return w
		}
	}
	searcher := a
	switch {
	case a.searchAnalyzer != nil:
		searcher = a.searchAnalyzer
	case a.gramMin > 0:
		searcher = Default() // N-grams of the search word would match everything that shares one of them.
	}
	var w SearchClause
	for t := range searcher.Terms([]byte(part)) {
		t.Text = append([]byte(nil), t.Text...)
		w.Terms = append(w.Terms, t)
	}
	for i := len(w.Terms) - 1; i >= 0; i-- {
		w.Terms[i].Position -= w.Terms[0].Position
	}
	return w
}

// wildcardWord parses a word that begins or ends with *. It returns false for any other word, so a *
// inside a word is not a wildcard. A word that consists only of stars has an empty term with both
// Prefix and Suffix, and so matches every term.
func (a *Analyzer) wildcardWord(part string) (SearchClause, bool) {
	start, end := 0, len(part)
	for start < end && part[start] == '*' {
		start++
	}
	for start < end && part[end-1] == '*' {
		end--
	}
	if start == 0 && end == len(part) {
		return SearchClause{}, false
	}
	t := Term{Text: a.wildcardText(part[start:end]), Start: start, End: end}
	w := SearchClause{Terms: []Term{t}, Prefix: end < len(part) || end == start, Suffix: start > 0}
	w.Tokenized = a.tokenizePattern(part[start:end], &w)
	return w, true
}

// wildcardText applies to s only the steps of the analysis that are valid for a part of a word.
func (a *Analyzer) wildcardText(s string) []byte {
	text := []byte(s)
	if a.lowercase {
		text = a.foldInPlace(text)
	}
	if a.wildcardAnalyzer != nil {
		for t := range a.wildcardAnalyzer.Terms(text) {
			text = t.Text
		}
	}
	return text
}

// tokenizePattern returns Word.Tokenized for a pattern, whose text without the stars is s. A
// wildcard is kept only next to a term that the analyzer has not shortened: c++* must not match all
// words that begin with c, nor running* all that begin with the stem run.
func (a *Analyzer) tokenizePattern(s string, pattern *SearchClause) *SearchClause {
	w := a.analyzeWord(s, true)
	if len(w.Terms) == 0 || len(w.Terms) == 1 && bytes.Equal(w.Terms[0].Text, pattern.Terms[0].Text) {
		return nil
	}
	isWhole := func(t Term, source string) bool {
		return bytes.Equal(t.Text, a.wildcardText(strings.ReplaceAll(source, "’", "'")))
	}
	first, last := w.Terms[0], w.Terms[len(w.Terms)-1]
	w.Suffix = pattern.Suffix && isWhole(first, s[:first.End])
	w.Prefix = pattern.Prefix && isWhole(last, s[last.Start:])
	return &w
}
