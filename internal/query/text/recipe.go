package text

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Recipe describes a composed analyzer: a tokenizer that splits text into tokens, and filters that
// are applied to each token in order.
//
// Users write its JSON form, and indexes store it:
//
//	{"Tokenizer":"Standard","Filters":["LowerCase",{"Stop":["der","die","das"]}]}
type Recipe struct {
	Tokenizer string // a key of tokenizers, such as "Standard"
	Filters   []Step `json:",omitempty"`
}

// Step is one filter of a Recipe: a key of filterKinds, with the filter's arguments. Its JSON form
// is the name alone, or {"Name": [numbers or words]}.
type Step struct {
	Name    string
	Words   []string // for Stop; nil means the English stop words
	Numbers []int    // for Length, NGram and EdgeNGram: the minimum and the maximum, in characters
}

// RecipeError reports an invalid recipe. Its message says what is allowed instead.
type RecipeError struct{ Reason string }

func (e *RecipeError) Error() string { return e.Reason }

// UnmarshalJSON parses either JSON form of a step. It returns a *RecipeError for anything else.
func (s *Step) UnmarshalJSON(text []byte) error {
	if json.Unmarshal(text, &s.Name) == nil {
		return nil
	}
	var step map[string]json.RawMessage
	if err := json.Unmarshal(text, &step); err != nil || len(step) != 1 {
		return &RecipeError{fmt.Sprintf(`a filter must be a name or an object with one property, such as {"Length":[2,50]}, not %s`, text)}
	}
	for name, args := range step {
		s.Name = name
		if json.Unmarshal(args, &s.Numbers) == nil {
			return nil
		}
		s.Numbers = nil
		if json.Unmarshal(args, &s.Words) != nil {
			return &RecipeError{fmt.Sprintf("the filter %s takes a list of words or numbers, not %s", name, args)}
		}
	}
	return nil
}

// MarshalJSON returns the name alone if the step has no arguments, and an object otherwise.
func (s Step) MarshalJSON() ([]byte, error) {
	switch {
	case s.Words != nil:
		return json.Marshal(map[string][]string{s.Name: s.Words})
	case s.Numbers != nil:
		return json.Marshal(map[string][]int{s.Name: s.Numbers})
	}
	return json.Marshal(s.Name)
}

// ParseRecipe parses the JSON of a recipe. It returns a *RecipeError or an error of encoding/json.
func ParseRecipe(text []byte) (Recipe, error) {
	var r Recipe
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&r); err != nil {
		return r, err
	}
	if dec.More() {
		return r, &RecipeError{"unexpected data after the recipe"}
	}
	return r, nil
}

// String returns the recipe as one line of JSON, which Find accepts as a name.
func (r Recipe) String() string {
	text, err := json.Marshal(r)
	if err != nil {
		panic("BUG: cannot encode a recipe as JSON: " + err.Error())
	}
	return string(text)
}

// Recipe returns a recipe that composes an analyzer equivalent to a.
func (a *Analyzer) Recipe() Recipe {
	if a.searchAnalyzer != nil {
		r, err := ParseRecipe([]byte(a.name))
		if err != nil {
			panic("BUG: the name of a composed analyzer is not a valid recipe: " + err.Error())
		}
		return r
	}
	r := Recipe{Tokenizer: a.tokenizerName}
	if a.lowercase {
		r.Filters = append(r.Filters, Step{Name: "LowerCase"})
	}
	if a.dropStopWords {
		r.Filters = append(r.Filters, Step{Name: "Stop"})
	}
	if a.gramMin > 0 {
		r.Filters = append(r.Filters, Step{Name: "NGram", Numbers: []int{a.gramMin, a.gramMax}})
	}
	return r
}

// tokenizers holds the tokenizers that a recipe can name.
var tokenizers = map[string]func(text []byte, from int) token{
	"Standard":   standardToken, // see standard.go
	"Letter":     letterToken,
	"Whitespace": whitespaceToken,
	"Keyword":    keywordToken, // the whole text is one token
}

// tokenFilter passes zero or more terms derived from t to next, and returns false if next does. It
// never modifies t.Text in place.
type tokenFilter func(t Term, next func(Term) bool) bool

// filterKind describes a filter that a recipe can name.
type filterKind struct {
	build func(s Step) tokenFilter
	// checkArgs returns "" if the arguments of s are valid, and otherwise describes the expected
	// arguments. It is nil for filters without arguments.
	checkArgs func(s Step) string
	// forWildcards is true if the filter treats part of a word as it does a whole word, so that it
	// also applies to search words with *.
	forWildcards bool
	// makesGrams is true if the filter splits a token into n-grams. Searches skip such a filter,
	// because a search word would otherwise match everything that shares an n-gram with it.
	makesGrams bool
}

var filterKinds = map[string]filterKind{
	"LowerCase":    {forWildcards: true, build: func(Step) tokenFilter { return mapFilter(lowerCase) }},
	"AsciiFolding": {forWildcards: true, build: func(Step) tokenFilter { return mapFilter(foldToASCII) }},
	"PorterStem":   {build: func(Step) tokenFilter { return mapFilter(stem) }},
	"Reverse":      {build: func(Step) tokenFilter { return mapFilter(reverseRunes) }},
	"Stop":         {build: stopFilter, checkArgs: checkWordArgs},
	"Length":       {build: lengthFilter, checkArgs: numberRangeChecker(1, TermBytesMax)},
	"NGram":        {build: gramFilter(false), checkArgs: numberRangeChecker(1, gramCharsMax), makesGrams: true},
	"EdgeNGram":    {build: gramFilter(true), checkArgs: numberRangeChecker(1, gramCharsMax), makesGrams: true},
}

func checkWordArgs(s Step) string {
	if s.Numbers != nil {
		return "words"
	}
	return ""
}

// numberRangeChecker returns a filterKind.checkArgs that requires a minimum and a maximum, both
// within the given bounds.
func numberRangeChecker(lowest, highest int) func(Step) string {
	return func(s Step) string {
		if n := s.Numbers; len(n) != 2 || n[0] < lowest || n[1] < n[0] || n[1] > highest {
			return fmt.Sprintf("two numbers from %d to %d, the smaller one first", lowest, highest)
		}
		return ""
	}
}

// Compose returns the analyzer that r describes. Its name is r.String(). The error is a
// *RecipeError.
//
// Compose also builds two variants for searches. The one for ordinary words has all but the n-gram
// filters. The one for wildcard words does not split its input, and has only the filters marked
// forWildcards.
func Compose(r Recipe) (*Analyzer, error) {
	tokenizer := tokenizers[r.Tokenizer]
	if tokenizer == nil {
		return nil, &RecipeError{fmt.Sprintf("unknown tokenizer %q; use one of %s", r.Tokenizer, joinSortedKeys(tokenizers))}
	}
	if len(r.Filters) > filtersMax {
		return nil, &RecipeError{fmt.Sprintf("%d filters exceed the limit of %d", len(r.Filters), filtersMax)}
	}
	a := &Analyzer{name: r.String(), nextToken: tokenizer, singleTerm: r.Tokenizer == "Keyword"}
	if len(a.name) > RecipeBytesMax {
		return nil, &RecipeError{fmt.Sprintf("the recipe has %d bytes, more than %d", len(a.name), RecipeBytesMax)}
	}
	search, wildcard := *a, *a
	gramFilters := 0
	for _, s := range r.Filters {
		kind, ok := filterKinds[s.Name]
		if !ok {
			return nil, &RecipeError{fmt.Sprintf("unknown filter %q; use one of %s", s.Name, joinSortedKeys(filterKinds))}
		}
		if expected := kind.validate(s); expected != "" {
			return nil, &RecipeError{fmt.Sprintf("the filter %s takes %s", s.Name, expected)}
		}
		filter := kind.build(s)
		a.filters = append(a.filters, filter)
		if kind.makesGrams {
			gramFilters++
		} else {
			search.filters = append(search.filters, filter)
		}
		if kind.forWildcards {
			wildcard.filters = append(wildcard.filters, filter)
		}
	}
	if gramFilters > 1 {
		return nil, &RecipeError{"only one n-gram filter is allowed"}
	}
	wildcard.nextToken, wildcard.singleTerm = keywordToken, true
	a.searchAnalyzer, a.wildcardAnalyzer = &search, &wildcard
	return a, nil
}

// validate returns "" if the arguments of s are valid for this filter, and otherwise describes the
// expected arguments.
func (k *filterKind) validate(s Step) string {
	if k.checkArgs != nil {
		return k.checkArgs(s)
	}
	if s.Words != nil || s.Numbers != nil {
		return "no arguments"
	}
	return ""
}

func joinSortedKeys[V any](table map[string]V) string {
	return strings.Join(slices.Sorted(maps.Keys(table)), ", ")
}

// filteredTerms yields the tokens of text after passing them through the filters. It chains the
// filters from last to first, so that each one calls the next, and the last one yields.
func (a *Analyzer) filteredTerms(text []byte, yield func(Term) bool) {
	emit := func(t Term) bool {
		if !a.singleTerm {
			t.Text = truncate(t.Text, TermBytesMax)
		}
		return len(t.Text) == 0 || yield(t)
	}
	for _, filter := range slices.Backward(a.filters) {
		next := emit
		emit = func(t Term) bool { return filter(t, next) }
	}
	var buf []byte
	position := 0
	for tok := a.nextToken(text, 0); tok.end > 0; tok = a.nextToken(text, tok.end) {
		t := Term{Position: position, Start: tok.start, End: tok.end}
		position++
		if t.Text, buf = a.normalize(buf, text[tok.start:tok.end], tok.form); !emit(t) {
			return
		}
	}
}

// mapFilter returns a filter that replaces the text of each term with change(text).
func mapFilter(change func([]byte) []byte) tokenFilter {
	return func(t Term, next func(Term) bool) bool {
		t.Text = change(t.Text)
		return next(t)
	}
}

func lowerCase(w []byte) []byte {
	if isLowerASCII(w) {
		return w
	}
	return lowerInPlace(bytes.Clone(w))
}

func reverseRunes(w []byte) []byte {
	runes := []rune(string(w))
	slices.Reverse(runes)
	return []byte(string(runes))
}

// stopFilter returns a filter that drops stop words.
func stopFilter(s Step) tokenFilter {
	words := stopWords
	if s.Words != nil {
		words = make(map[string]bool, len(s.Words))
		for _, w := range s.Words {
			words[w] = true
			if w == unicode15.ToLower(w) { // The filter LowerCase also changes some lower-case letters.
				words[strings.Map(foldWordRune, w)] = true
			}
		}
	}
	return func(t Term, next func(Term) bool) bool { return words[string(t.Text)] || next(t) }
}

// lengthFilter returns a filter that drops terms whose length is outside the range in s.Numbers.
func lengthFilter(s Step) tokenFilter {
	return func(t Term, next func(Term) bool) bool {
		n := 0
		for i := 0; i < len(t.Text) && n <= s.Numbers[1]; i += runeLen(t.Text[i:]) {
			n++
		}
		return n < s.Numbers[0] || n > s.Numbers[1] || next(t)
	}
}

// gramFilter returns the constructor of a filter that splits terms into n-grams. If edges is true,
// it produces only the n-grams at the start of a term.
func gramFilter(edges bool) func(Step) tokenFilter {
	return func(s Step) tokenFilter {
		splitter := &Analyzer{gramMin: s.Numbers[0], gramMax: s.Numbers[1], edgeGrams: edges}
		return func(t Term, next func(Term) bool) bool { return splitter.yieldGrams(t, next) }
	}
}
