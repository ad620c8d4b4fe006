package text_test

import (
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/text"
)

func mustCompose(t testing.TB, recipe string) *text.Analyzer {
	t.Helper()
	r, err := text.ParseRecipe([]byte(recipe))
	if err != nil {
		t.Fatal(err)
	}
	a, err := text.Compose(r)
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func TestCompose_AppliesFiltersInOrder(t *testing.T) {
	wantRecipeTerms := func(recipe, in, want string) {
		t.Helper()
		if got := joinedTerms(mustCompose(t, recipe), in); got != want {
			t.Errorf("%s of %q: got %s, want %s", recipe, in, got, want)
		}
	}
	wantRecipeTerms(`{"Tokenizer":"Whitespace"}`, "Über-Maß  x", "Über-Maß|x")
	wantRecipeTerms(`{"Tokenizer":"Standard","Filters":["LowerCase",{"Stop":["der","die"]}]}`, "Der Storch, DIE Eule", "storch|eule")
	wantRecipeTerms(`{"Tokenizer":"Standard","Filters":["LowerCase","Stop"]}`, "the owl", "owl")
	wantRecipeTerms(`{"Tokenizer":"Standard","Filters":["AsciiFolding"]}`, "Ärger Straße cafe\u0301 Łódź ǽ Ωμέγα ﬁn", "Arger|Strasse|cafe|Lodz|ae|Ωμέγα|fin")
	wantRecipeTerms(`{"Tokenizer":"Letter","Filters":[{"Length":[2,4]}]}`, "a öl rooks nest", "öl|nest")
	wantRecipeTerms(`{"Tokenizer":"Keyword","Filters":["LowerCase",{"EdgeNGram":[2,4]}]}`, "Öl ist", "öl|öl |öl i")
	wantRecipeTerms(`{"Tokenizer":"Letter","Filters":[{"NGram":[3,3]},"Reverse"]}`, "rook", "oor|koo")
	wantRecipeTerms(`{"Tokenizer":"Keyword","Filters":["Reverse"]}`, "añb", "bña")
}

func TestPorterStem_MatchesPaperExamples(t *testing.T) {
	a := mustCompose(t, `{"Tokenizer":"Whitespace","Filters":["PorterStem"]}`)
	wantStems := func(in, want string) {
		t.Helper()
		if got := joinedTerms(a, in); got != strings.ReplaceAll(want, " ", "|") {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	// The examples from Porter's paper, step by step. The last case has words that are not stemmed,
	// because they have an upper-case letter, a non-ASCII letter, or only two letters.
	wantStems("caresses ponies ties caress cats", "caress poni ti caress cat")
	wantStems("feed agreed plastered bled motoring sing", "feed agre plaster bled motor sing") //nolint:misspell // stems, and words of the paper
	wantStems("conflated troubled sized hopping tanned falling hissing fizzed failing filing", "conflat troubl size hop tan fall hiss fizz fail file")
	wantStems("happy sky", "happi sky")
	wantStems("relational conditional rational valency hesitancy digitizer", "relat condit ration valenc hesit digit")
	wantStems("conformably radically differently vilely analogously", "conform radic differ vile analog")
	wantStems("vietnamization predication operator feudalism decisiveness hopefulness callousness formality sensitivity sensibility",
		"vietnam predic oper feudal decis hope callous formal sensit sensibl")
	wantStems("triplicate formative formalize electricity electrical hopeful goodness", "triplic form formal electr electr hope good")
	wantStems("revival allowance inference airliner gyroscopic adjustable defensible irritant replacement adjustment dependent adoption",
		"reviv allow infer airlin gyroscop adjust defens irrit replac adjust depend adopt")
	wantStems("communism activate angularity homologous effective bowdlerize probate rate cease controlling roll",
		"commun activ angular homolog effect bowdler probat rate ceas control roll")
	wantStems("Owls öls is", "Owls öls is")
}

// Every built-in analyzer has an equivalent recipe.
func TestRecipe_ComposesEquivalentAnalyzer(t *testing.T) {
	for _, name := range []string{"Standard", "Simple", "Stop", "Whitespace", "LowerCaseWhitespace", "Keyword", "LowerCaseKeyword", "NGram"} {
		a := mustFind(t, name)
		composed := mustCompose(t, a.Recipe().String())
		rapid.Check(t, func(t *rapid.T) {
			in := rapid.StringOfN(rapid.SampledFrom([]rune("aAäÄ the.'-@_1 ß東")), 0, 40, -1).Draw(t, "in")
			if got, want := joinedTerms(composed, in), joinedTerms(a, in); got != want {
				t.Fatalf("%s of %q: got %s, want %s", name, in, got, want)
			}
		})
		if composed.Recipe().String() != a.Recipe().String() {
			t.Errorf("%s: the composed analyzer has the recipe %s, want the recipe of the built-in analyzer", name, composed.Recipe())
		}
	}
}

func TestFind_AcceptsRecipeAsName(t *testing.T) {
	a := mustCompose(t, `{ "Tokenizer": "Letter", "Filters": [ "LowerCase", {"Length": [2, 9]} ] }`)
	composed, ok := text.Find(a.Name())
	if !ok || composed.Name() != a.Name() {
		t.Fatalf("Find(recipe) = %v, %v; want the analyzer named %s", composed, ok, a.Name())
	}
}

// Search words pass through the same filters as indexed text, except for n-grams. Wildcard words
// pass only through the filters that work on single characters.
func TestComposed_FiltersSearchWords(t *testing.T) {
	a := mustCompose(t, `{"Tokenizer":"Letter","Filters":["LowerCase","AsciiFolding","PorterStem",{"EdgeNGram":[2,8]}]}`)
	wantWords := func(in, want string) {
		t.Helper()
		var got []string
		for _, w := range a.Search(in) {
			s := string(w.Terms[0].Text)
			if w.Suffix {
				s = "*" + s
			}
			if w.Prefix {
				s += "*"
			}
			got = append(got, s)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	wantWords("Öls Owls", "ol owl")
	wantWords("Ölings* *Öl", "olings* *ol")
}

func TestCompose_RejectsInvalidRecipes(t *testing.T) {
	wantError := func(recipe, want string) {
		t.Helper()
		r, err := text.ParseRecipe([]byte(recipe))
		if err == nil {
			_, err = text.Compose(r)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", recipe, err, want)
		}
		if _, ok := text.Find(recipe); ok {
			t.Errorf("Find(%s) succeeded, want failure", recipe)
		}
	}
	wantError(`{}`, `unknown tokenizer ""; use one of Keyword, Letter, Standard, Whitespace`)
	wantError(`{"Tokenizer":"Letter","Filters":["Soundex"]}`, `unknown filter "Soundex"; use one of AsciiFolding, `)
	wantError(`{"Tokenizer":"Letter","Filter":[]}`, `unknown field "Filter"`)
	wantError(`{"Tokenizer":"Letter","Filters":[{"NGram":[3,2]}]}`, "two numbers from 1 to 32, the smaller one first")
	wantError(`{"Tokenizer":"Letter","Filters":["NGram"]}`, "two numbers")
	wantError(`{"Tokenizer":"Letter","Filters":[{"LowerCase":["x"]}]}`, "LowerCase takes no arguments")
	wantError(`{"Tokenizer":"Letter","Filters":[{"Stop":[1]}]}`, "Stop takes words")
	wantError(`{"Tokenizer":"Letter","Filters":[{"Stop":7}]}`, "numbers, not 7")
	wantError(`{"Tokenizer":"Letter","Filters":[7]}`, "a filter must be a name")
	wantError(`{"Tokenizer":"Letter","Filters":[{"NGram":[1,2]},{"EdgeNGram":[1,2]}]}`, "only one n-gram filter")
	wantError(`{"Tokenizer":"Letter"} 7`, "after the recipe")
	wantError(`{"Tokenizer":"Letter","Filters":[`+strings.Repeat(`"Reverse",`, 16)+`"Reverse"]}`, "17 filters exceed the limit of 16")
	wantError(`{"Tokenizer":"Letter","Filters":[{"Stop":["`+strings.Repeat("x", text.RecipeBytesMax)+`"]}]}`, "more than 32768")
	var recipeErr *text.RecipeError
	if _, err := text.Compose(text.Recipe{}); !errors.As(err, &recipeErr) {
		t.Errorf("got %v, want a *RecipeError", err)
	}
}
