package text

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Recipe describes a composed analyzer: a tokenizer that splits text into tokens, and filters that
// are applied to each token in order.
//
// Users write its JSON form, and indexes store it:
//
//	{"Tokenizer":"Standard","Filters":["LowerCase",{"Stop":["der","die","das"]}]}
type Recipe struct {
	Tokenizer string // a key of tokenizers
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
type RecipeError struct{ Why string }

func (e *RecipeError) Error() string { return e.Why }

// UnmarshalJSON parses either JSON form of a step. It returns a *RecipeError for anything else.
func (s *Step) UnmarshalJSON(text []byte) error {
	if json.Unmarshal(text, &s.Name) == nil {
		return nil
	}
	var step map[string]json.RawMessage
	if err := json.Unmarshal(text, &step); err != nil || len(step) != 1 {
		return &RecipeError{fmt.Sprintf(`a filter is a name or an object with one member, such as {"Length":[2,50]}, and not %s`, text)}
	}
	for name, with := range step {
		s.Name = name
		if json.Unmarshal(with, &s.Numbers) == nil {
			return nil
		}
		s.Numbers = nil
		if json.Unmarshal(with, &s.Words) != nil {
			return &RecipeError{fmt.Sprintf("the filter %s works with a list of words or of numbers, and not with %s", name, with)}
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
	in := json.NewDecoder(bytes.NewReader(text))
	in.DisallowUnknownFields()
	if err := in.Decode(&r); err != nil {
		return r, err
	}
	if in.More() {
		return r, &RecipeError{"something stands behind the recipe"}
	}
	return r, nil
}

// String returns the recipe as one line of JSON, which Find accepts as a name.
func (r Recipe) String() string {
	text, err := json.Marshal(r)
	if err != nil {
		panic("BUG: a recipe has no JSON: " + err.Error())
	}
	return string(text)
}

// Recipe returns a recipe that composes an analyzer equivalent to a.
func (a *Analyzer) Recipe() Recipe {
	if a.searcher != nil {
		r, err := ParseRecipe([]byte(a.name))
		if err != nil {
			panic("BUG: the name of a composed analyzer is not a valid recipe: " + err.Error())
		}
		return r
	}
	r := Recipe{Tokenizer: a.cuts}
	if a.lower {
		r.Filters = append(r.Filters, Step{Name: "LowerCase"})
	}
	if a.stop {
		r.Filters = append(r.Filters, Step{Name: "Stop"})
	}
	if a.gramMin > 0 {
		r.Filters = append(r.Filters, Step{Name: "NGram", Numbers: []int{a.gramMin, a.gramMax}})
	}
	return r
}

// tokenizers holds the tokenizers that a recipe can name.
var tokenizers = map[string]func(text []byte, from int) word{
	"Standard":   standardWord, // see standard.go
	"Letter":     letterWord,
	"Whitespace": blankWord,
	"Keyword":    wholeText, // the whole text is one token
}

// tokenFilter passes zero or more terms derived from t to next, and returns false if next does. It
// never modifies t.Text in place.
type step func(t Term, next func(Term) bool) bool

// filterKind describes a filter that a recipe can name.
type filterKind struct {
	make func(s Step) step
	// checkArgs returns "" if the arguments of s are valid, and otherwise describes the expected
	// ones. It is nil for filters without arguments.
	takes func(s Step) string
	// forWildcards is true if the filter treats part of a word as it does a whole word, so that it
	// also applies to search words with *.
	part bool
	// makesGrams is true if the filter splits a token into n-grams. Searches skip such a filter, or
	// a search word would match everything that shares an n-gram with it.
	pieces bool
}

var filters = map[string]filterKind{
	"LowerCase":    {part: true, make: func(Step) step { return changed(lowerCase) }},
	"AsciiFolding": {part: true, make: func(Step) step { return changed(fold) }},
	"PorterStem":   {make: func(Step) step { return changed(stem) }},
	"Reverse":      {make: func(Step) step { return changed(reversed) }},
	"Stop":         {make: stopStep, takes: onlyWords},
	"Length":       {make: lengthStep, takes: twoNumbers(1, TermBytesMax)},
	"NGram":        {make: gramStep(false), takes: twoNumbers(1, gramsMax), pieces: true},
	"EdgeNGram":    {make: gramStep(true), takes: twoNumbers(1, gramsMax), pieces: true},
}

func onlyWords(s Step) string {
	if s.Numbers != nil {
		return "words"
	}
	return ""
}

func twoNumbers(lowest, highest int) func(Step) string {
	return func(s Step) string {
		if n := s.Numbers; len(n) != 2 || n[0] < lowest || n[1] < n[0] || n[1] > highest {
			return fmt.Sprintf("two numbers from %d to %d, the smaller one first", lowest, highest)
		}
		return ""
	}
}

// Compose returns the analyzer that r describes. Its name is r.String(). The error is a
// *RecipeError.
func Compose(r Recipe) (*Analyzer, error) {
	cut := tokenizers[r.Tokenizer]
	if cut == nil {
		return nil, &RecipeError{fmt.Sprintf("there is no tokenizer %q; there are %s", r.Tokenizer, namesOf(tokenizers))}
	}
	if len(r.Filters) > stepsMax {
		return nil, &RecipeError{fmt.Sprintf("%d filters are more than %d", len(r.Filters), stepsMax)}
	}
	a := &Analyzer{name: r.String(), next: cut, whole: r.Tokenizer == "Keyword"}
	if len(a.name) > RecipeBytesMax {
		return nil, &RecipeError{fmt.Sprintf("the recipe has %d bytes, more than %d", len(a.name), RecipeBytesMax)}
	}
	search, wild := *a, *a
	pieces := 0
	for _, s := range r.Filters {
		kind, ok := filters[s.Name]
		if !ok {
			return nil, &RecipeError{fmt.Sprintf("there is no filter %q; there are %s", s.Name, namesOf(filters))}
		}
		if why := kind.wrong(s); why != "" {
			return nil, &RecipeError{fmt.Sprintf("the filter %s works with %s", s.Name, why)}
		}
		do := kind.make(s)
		a.steps = append(a.steps, do)
		if kind.pieces {
			pieces++
		} else {
			search.steps = append(search.steps, do)
		}
		if kind.part {
			wild.steps = append(wild.steps, do)
		}
	}
	if pieces > 1 {
		return nil, &RecipeError{"only one filter can make pieces of words"}
	}
	wild.next, wild.whole = wholeText, true
	a.searcher, a.wild = &search, &wild
	return a, nil
}

func (k *filterKind) wrong(s Step) string {
	if k.takes != nil {
		return k.takes(s)
	}
	if s.Words != nil || s.Numbers != nil {
		return "nothing but the word itself"
	}
	return ""
}

func namesOf[V any](table map[string]V) string {
	return strings.Join(slices.Sorted(maps.Keys(table)), ", ")
}

// filteredTerms yields the tokens of text after passing them through the filters.
func (a *Analyzer) stepped(text []byte, yield func(Term) bool) {
	emit := func(t Term) bool {
		if !a.whole {
			t.Text = cut(t.Text, TermBytesMax)
		}
		return len(t.Text) == 0 || yield(t)
	}
	for _, do := range slices.Backward(a.steps) {
		next := emit
		emit = func(t Term) bool { return do(t, next) }
	}
	var buf []byte
	position := 0
	for w := a.next(text, 0); w.end > 0; w = a.next(text, w.end) {
		t := Term{Position: position, Start: w.start, End: w.end}
		position++
		if t.Text, buf = a.term(buf, text[w.start:w.end], w.form); !emit(t) {
			return
		}
	}
}

// mapFilter returns a filter that replaces the text of each term with change(text).
func changed(change func([]byte) []byte) step {
	return func(t Term, next func(Term) bool) bool {
		t.Text = change(t.Text)
		return next(t)
	}
}

func lowerCase(w []byte) []byte {
	if isLower(w) {
		return w
	}
	return lowerInPlace(bytes.Clone(w))
}

func reversed(w []byte) []byte {
	runes := []rune(string(w))
	slices.Reverse(runes)
	return []byte(string(runes))
}

// stopFilter returns a filter that drops stop words.
func stopStep(s Step) step {
	words := stopWords
	if s.Words != nil {
		words = make(map[string]bool, len(s.Words))
		for _, w := range s.Words {
			words[w] = true
		}
	}
	return func(t Term, next func(Term) bool) bool { return words[string(t.Text)] || next(t) }
}

// lengthFilter returns a filter that drops terms whose length is outside the range in s.Numbers.
func lengthStep(s Step) step {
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
func gramStep(edges bool) func(Step) step {
	return func(s Step) step {
		pieces := &Analyzer{gramMin: s.Numbers[0], gramMax: s.Numbers[1], edges: edges}
		return func(t Term, next func(Term) bool) bool { return pieces.grams(t, next) }
	}
}
