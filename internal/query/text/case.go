package text

import (
	"bytes"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// foldWordRune is the case folding of analyzers. Unlike scalar.FoldRune, it turns ı into i, so that a
// search for the Turkish word kırmızı finds KIRMIZI.
func foldWordRune(r rune) rune { return unicode15.ToLowerRune(unicode15.ToUpperRune(r)) }

func toTurkishLower(r rune) rune { return unicode15.MapRune(unicode.TurkishCase.ToLower, r) }

// FoldRune returns the form that r has in the terms of a, provided that a ignores case.
func (a *Analyzer) FoldRune(r rune) rune {
	if a.collation != nil {
		return a.collation.foldRune(r)
	}
	return foldWordRune(r)
}

// foldInPlace applies a.FoldRune to each character of s, which it may overwrite.
func (a *Analyzer) foldInPlace(s []byte) []byte {
	if a.collation != nil {
		return bytes.Map(a.collation.foldRune, s)
	}
	return lowerInPlace(s)
}

// FoldPattern applies fold to the literal text of a regular expression if it contains İ or ı, which
// the flag (?i) does not relate to any other letter. An invalid pattern is returned unchanged.
func FoldPattern(pattern string, fold func(rune) rune) string {
	if !strings.ContainsAny(pattern, "İı") {
		return pattern
	}
	re, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return pattern
	}
	foldLiterals(re, fold)
	return re.String()
}

func foldLiterals(re *syntax.Regexp, fold func(rune) rune) {
	for i, r := range re.Rune {
		if re.Op == syntax.OpLiteral && r >= utf8.RuneSelf {
			re.Rune[i] = fold(r)
		}
	}
	for _, sub := range re.Sub {
		foldLiterals(sub, fold)
	}
}

// RestoreFinalSigma returns case-folded text as it is spelled in lower case: with ς instead of σ at
// the end of a word.
func RestoreFinalSigma(s string) string {
	if !strings.Contains(s, "σ") {
		return s
	}
	runes := []rune(s)
	isLetter := func(i int) bool { return i >= 0 && i < len(runes) && classifyRune(runes[i]) == letter }
	for i, r := range runes {
		if r == 'σ' && isLetter(i-1) && !isLetter(i+1) {
			runes[i] = 'ς'
		}
	}
	return string(runes)
}

// RestoreDotlessI returns a term of a in Turkish lower case if texts spell it with a dotless ı, and
// never exactly as the term. Otherwise it returns the term unchanged.
func (a *Analyzer) RestoreDotlessI(term string, texts [][]byte) string {
	if !slices.ContainsFunc(texts, func(s []byte) bool { return bytes.ContainsRune(s, 'ı') }) {
		return term
	}
	spelling := term
	for _, s := range texts {
		for t := range a.Terms(s) {
			word := s[t.Start:t.End]
			if string(word) == term {
				return term
			}
			if bytes.ContainsRune(word, 'ı') && string(bytes.Map(foldWordRune, word)) == term {
				spelling = string(bytes.Map(toTurkishLower, word))
			}
		}
	}
	return spelling
}
