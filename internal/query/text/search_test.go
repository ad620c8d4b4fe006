package text_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/text"
)

// formatSearchWords formats the words of a search. In a phrase, +n separates terms that are n
// positions apart, and * marks a wildcard.
func formatSearchWords(a *text.Analyzer, query string) string {
	var all []string
	for _, w := range a.Search(query) {
		var s string
		for i, t := range w.Terms {
			if i > 0 {
				s += fmt.Sprintf("+%d ", t.Position-w.Terms[i-1].Position)
			}
			s += string(t.Text)
		}
		if w.Suffix {
			s = "*" + s
		}
		if w.Prefix {
			s += "*"
		}
		all = append(all, s)
	}
	return strings.Join(all, "|")
}

// The expected words are in the notation of formatSearchWords. A * inside a word is not a wildcard:
// in "a*b" it separates the stop word "a" from "b".
func TestSearch_ParsesWordsPhrasesAndWildcards(t *testing.T) {
	wantWords := func(name, query, want string) {
		t.Helper()
		if got := formatSearchWords(mustFind(t, name), query); got != want {
			t.Errorf("%s, %s: got %s, want %s", name, query, got, want)
		}
	}
	wantWords("Standard", "  The Grey heron ", "grey|heron")
	wantWords("Standard", "half-baked mother-in-law", "half+1 baked|mother+2 law")
	wantWords("Standard", `"The grey of herons" x "" y"z`, "grey+2 herons|x|y|z")
	wantWords("Standard", "Her* *ON *Ro* ** ***the*", "her*|*on|*ro*|**|*the*")
	wantWords("Standard", "a*b The", "b")
	wantWords("Standard", "the of . ,", "")
	wantWords("Standard", "ÄR* ȺȾ*", "är*|ⱥⱦ*")
	wantWords("Whitespace", "The Her* H,", "The|Her*|H,")
	wantWords("LowerCaseKeyword", `Grey "Grey Heron"`, "grey|grey heron")
	wantWords("NGram", "The Herons", "herons")
}

// FuzzTerms runs checkTermInvariants on any text. It also parses the text as a search, in which
// every word must have a first term at position 0.
func FuzzTerms(f *testing.F) {
	for _, s := range []string{"The Herons, Ana@mail.example 40719.", "U.S.A. O’Neil's AT&T", "a-1-b.2_c@d-e.f", "東京 ȺȾ \xff\xe2\x80", `"a b" c* "`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		for _, name := range []string{"Standard", "Simple", "Stop", "Whitespace", "LowerCaseWhitespace", "Keyword", "LowerCaseKeyword", "NGram"} {
			a := mustFind(t, name)
			checkTermInvariants(t, a, s)
			for _, w := range a.Search(s) {
				if len(w.Terms) == 0 || w.Terms[0].Position != 0 {
					t.Fatalf("%s, %q: a word has the terms %v, want at least one, starting at position 0", name, s, w.Terms)
				}
			}
		}
	})
}

// checkTermInvariants checks that the terms of s are in order and inside s, are neither empty nor
// too long, and do not depend on the surrounding text. The n-grams of one word share its position
// and offsets.
func checkTermInvariants(t *testing.T, a *text.Analyzer, s string) {
	t.Helper()
	last := text.Term{Position: -1}
	for term := range a.Terms([]byte(s)) {
		sameWord := term.Position == last.Position && term.Start == last.Start && term.End == last.End
		if !sameWord && (term.Position <= last.Position || term.Start < last.End) || term.End <= term.Start || term.End > len(s) {
			t.Fatalf("%s, %q: term %+v follows %+v, want ascending positions and offsets inside the text", a.Name(), s, term, last)
		}
		if len(term.Text) == 0 || len(term.Text) > text.TermBytesMax && !strings.Contains(a.Name(), "Keyword") {
			t.Fatalf("%s, %q: got a term of %d bytes, want 1 to TermBytesMax", a.Name(), s, len(term.Text))
		}
		// Analyzing a term's source text alone must give the same term, so that a search for it
		// matches.
		if alone := joinedTerms(a, s[term.Start:term.End]); !strings.Contains("|"+alone+"|", "|"+string(term.Text)+"|") {
			t.Fatalf("%s, %q: analyzing %q alone gives %s, want the same term as in context", a.Name(), s, s[term.Start:term.End], alone)
		}
		last = term
	}
}
