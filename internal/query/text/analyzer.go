package text

import (
	"iter"
	"strings"
	"unicode/utf8"
)

// Term is a searchable unit of a text.
type Term struct {
	Text       []byte // valid until the next term is produced
	Position   int    // index of its token in the text, from 0; dropped tokens are counted too
	Start, End int    // byte offsets of the token in the text
}

// Analyzer splits text into terms. It is immutable and safe for concurrent use.
type Analyzer struct {
	name          string
	tokenizerName string // the name of the equivalent tokenizer in a Recipe
	// nextToken returns the first token that begins at or after the given offset. A token with end
	// 0 means that there is none.
	nextToken     func(text []byte, from int) token
	lowercase     bool // convert terms to lower case
	singleTerm    bool // the whole text is one term, with no length limit
	dropStopWords bool // whether to drop the words in stopWords
	// gramMin and gramMax are the lengths, in characters, of the n-grams that each token is split
	// into. If they are 0, tokens are not split.
	gramMin, gramMax int
	edgeGrams        bool       // produce only the n-grams at the start of a token
	collation        *Collation // the order of the terms; nil means by their bytes

	// The remaining fields are set only for analyzers that are composed from a Recipe. Such an
	// analyzer uses filters instead of lowercase, dropStopWords and the n-gram settings, and is
	// recognized by a searchAnalyzer that is not nil. searchAnalyzer analyzes the words of a
	// search, and wildcardAnalyzer the words that have a wildcard. Those two have a subset of the
	// filters, and no search analyzers of their own; see Compose.
	filters                          []tokenFilter
	searchAnalyzer, wildcardAnalyzer *Analyzer
}

// token is a word of the text, before it is normalized to a term.
type token struct {
	start, end int
	// form specifies which characters are removed when the token is normalized.
	form tokenForm
}

// analyzers holds the built-in analyzers. The first is the default, and differs from Standard only
// in its name.
var analyzers = [...]Analyzer{
	{name: "RavenStandard", tokenizerName: "Standard", nextToken: standardToken, lowercase: true, dropStopWords: true},
	{name: "Standard", tokenizerName: "Standard", nextToken: standardToken, lowercase: true, dropStopWords: true},
	{name: "Simple", tokenizerName: "Letter", nextToken: letterToken, lowercase: true},
	{name: "Stop", tokenizerName: "Letter", nextToken: letterToken, lowercase: true, dropStopWords: true},
	{name: "Whitespace", tokenizerName: "Whitespace", nextToken: whitespaceToken},
	{name: "LowerCaseWhitespace", tokenizerName: "Whitespace", nextToken: whitespaceToken, lowercase: true},
	{name: "Keyword", tokenizerName: "Keyword", nextToken: keywordToken, singleTerm: true},
	{name: "LowerCaseKeyword", tokenizerName: "Keyword", nextToken: keywordToken, singleTerm: true, lowercase: true},
	{name: "NGram", tokenizerName: "Standard", nextToken: standardToken, lowercase: true, dropStopWords: true, gramMin: 2, gramMax: 6},
}

// Default returns the analyzer for full-text fields that specify none.
func Default() *Analyzer { return &analyzers[0] }

// Find returns the analyzer with the given name, in any form that index definitions use:
// "StandardAnalyzer", "Lucene.Net.Analysis.Standard.StandardAnalyzer" or "Standard". Names are
// case-insensitive. The name of a composed analyzer is the JSON of its recipe. ok is false if there
// is no such analyzer.
func Find(name string) (a *Analyzer, ok bool) {
	if strings.HasPrefix(name, "{") {
		r, err := ParseRecipe([]byte(name))
		if err == nil {
			a, err = Compose(r)
		}
		return a, err == nil
	}
	name, _, _ = strings.Cut(name, ",") // In .NET, the assembly name follows the comma.
	name = cutPrefixFold(name, "Lucene.Net.Analysis.")
	if rest := cutPrefixFold(name, "Standard."); strings.EqualFold(rest, "StandardAnalyzer") {
		name = rest
	}
	for i := range analyzers {
		a := &analyzers[i]
		if strings.EqualFold(name, a.name) || strings.EqualFold(name, a.name+"Analyzer") {
			return a, true
		}
	}
	return nil, false
}

func cutPrefixFold(s, prefix string) string {
	if len(s) >= len(prefix) && strings.EqualFold(s[:len(prefix)], prefix) {
		return s[len(prefix):]
	}
	return s
}

// NGram returns an analyzer like the one named NGram, with n-grams of minChars to maxChars
// characters. minChars is clamped to the range from 1 to 32, and maxChars to the range from
// minChars to 32.
func NGram(minChars, maxChars int) *Analyzer {
	a, _ := Find("NGram")
	custom := *a
	custom.gramMin = min(max(minChars, 1), gramCharsMax)
	custom.gramMax = min(max(maxChars, custom.gramMin), gramCharsMax)
	return &custom
}

// Name returns the name of a built-in analyzer, without the suffix "Analyzer". The name of a
// composed analyzer is the JSON of its recipe.
func (a *Analyzer) Name() string { return a.name }

// IsKeyword reports whether a treats a whole text as one token.
func (a *Analyzer) IsKeyword() bool { return a.singleTerm }

// Terms yields the terms of text in order. A built-in analyzer allocates at most one buffer. A
// composed analyzer also allocates for each token that its filters change.
func (a *Analyzer) Terms(text []byte) iter.Seq[Term] {
	return func(yield func(Term) bool) {
		if a.searchAnalyzer != nil || a.filters != nil {
			a.filteredTerms(text, yield)
			return
		}
		var buf []byte
		position := 0
		for tok := a.nextToken(text, 0); tok.end > 0; tok = a.nextToken(text, tok.end) {
			t := Term{Position: position, Start: tok.start, End: tok.end}
			position++
			t.Text, buf = a.normalize(buf, text[tok.start:tok.end], tok.form)
			if len(t.Text) == 0 || a.dropStopWords && isStopWord(t.Text) {
				continue
			}
			if a.gramMin == 0 && !yield(t) || a.gramMin > 0 && !a.yieldGrams(t, yield) {
				return
			}
		}
	}
}

// normalize converts the token w to a term. The term aliases w if nothing changes, and is built in
// buf otherwise. newBuf is the buffer for the next call.
func (a *Analyzer) normalize(buf, w []byte, f tokenForm) (term, newBuf []byte) {
	if !a.singleTerm {
		w = truncate(w, TermBytesMax)
	}
	if f == plainForm && (!a.lowercase || isLowerASCII(w)) {
		return w, buf
	}
	buf = appendForm(buf[:0], w, f)
	if a.lowercase {
		buf = a.foldInPlace(buf)
	}
	if !a.singleTerm {
		// Some lower-case letters take more bytes than their upper-case forms.
		return truncate(buf, TermBytesMax), buf
	}
	return buf, buf
}

// truncate returns the longest prefix of s that has at most n bytes and does not split a character.
func truncate(s []byte, n int) []byte {
	if len(s) <= n {
		return s
	}
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}

// yieldGrams yields the n-grams of t, all with the position of t. It returns false if yield does.
func (a *Analyzer) yieldGrams(t Term, yield func(Term) bool) bool {
	term := t.Text
	for start := 0; start < len(term) && (start == 0 || !a.edgeGrams); start += runeLen(term[start:]) {
		end, chars := start, 0
		for end < len(term) && chars < a.gramMax {
			end += runeLen(term[end:])
			chars++
			t.Text = term[start:end]
			if chars >= a.gramMin && !yield(t) {
				return false
			}
		}
	}
	return true
}

func runeLen(s []byte) int {
	_, size := utf8.DecodeRune(s)
	return size
}
