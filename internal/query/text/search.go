package text

import (
	"unicode"
	"unicode/utf8"
)

// Word is one clause of search(…): a term, a phrase of consecutive terms, or a wildcard pattern.
type Word struct {
	// Terms own their memory. Positions are relative to the first term, and have gaps where tokens
	// were dropped.
	Terms []Term
	// Prefix and Suffix mark a wildcard pattern. With Prefix, as in her*, it matches any term that
	// begins with the text. With Suffix, as in *on, it matches any term that ends with the text.
	// With both, it matches any term that contains the text. A pattern has exactly one term, which
	// is not tokenized and may be empty.
	Prefix, Suffix bool
}

// Search parses the text of a search into words, in order. Words are separated by white space, and
// text in double quotes is a single word. Words that the analyzer drops are omitted.
func (a *Analyzer) Search(query string) []Word {
	var words []Word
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
func (a *Analyzer) analyzeWord(part string, quoted bool) Word {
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
	var w Word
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
func (a *Analyzer) wildcardWord(part string) (Word, bool) {
	start, end := 0, len(part)
	for start < end && part[start] == '*' {
		start++
	}
	for start < end && part[end-1] == '*' {
		end--
	}
	if start == 0 && end == len(part) {
		return Word{}, false
	}
	t := Term{Text: []byte(part[start:end]), Start: start, End: end}
	if a.lowercase {
		t.Text = lowerInPlace(t.Text)
	}
	if a.wildcardAnalyzer != nil {
		for part := range a.wildcardAnalyzer.Terms(t.Text) {
			t.Text = part.Text
		}
	}
	return Word{Terms: []Term{t}, Prefix: end < len(part) || end == start, Suffix: start > 0}, true
}
