package text_test

import (
	"errors"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/text"
)

func compose(t testing.TB, recipe string) *text.Analyzer {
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

func TestCompose(t *testing.T) {
	f := func(recipe, in, want string) {
		t.Helper()
		if got := terms(compose(t, recipe), in); got != want {
			t.Errorf("%s of %q: got %s, want %s", recipe, in, got, want)
		}
	}
	f(`{"Tokenizer":"Whitespace"}`, "Über-Maß  x", "Über-Maß|x")
	f(`{"Tokenizer":"Standard","Filters":["LowerCase",{"Stop":["der","die"]}]}`, "Der Storch, DIE Eule", "storch|eule")
	f(`{"Tokenizer":"Standard","Filters":["LowerCase","Stop"]}`, "the owl", "owl")
	f(`{"Tokenizer":"Standard","Filters":["AsciiFolding"]}`, "Ärger Straße cafe\u0301 Łódź ǽ Ωμέγα ﬁn", "Arger|Strasse|cafe|Lodz|ae|Ωμέγα|fin")
	f(`{"Tokenizer":"Letter","Filters":[{"Length":[2,4]}]}`, "a öl rooks nest", "öl|nest")
	f(`{"Tokenizer":"Keyword","Filters":["LowerCase",{"EdgeNGram":[2,4]}]}`, "Öl ist", "öl|öl |öl i")
	f(`{"Tokenizer":"Letter","Filters":[{"NGram":[3,3]},"Reverse"]}`, "rook", "oor|koo")
	f(`{"Tokenizer":"Keyword","Filters":["Reverse"]}`, "añb", "bña")
}

func TestPorterStem(t *testing.T) {
	a := compose(t, `{"Tokenizer":"Whitespace","Filters":["PorterStem"]}`)
	f := func(in, want string) {
		t.Helper()
		if got := terms(a, in); got != strings.ReplaceAll(want, " ", "|") {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	// The examples from Porter's paper, step by step.
	f("caresses ponies ties caress cats", "caress poni ti caress cat")
	f("feed agreed plastered bled motoring sing", "feed agre plaster bled motor sing") //nolint:misspell // stems, and words of the paper
	f("conflated troubled sized hopping tanned falling hissing fizzed failing filing", "conflat troubl size hop tan fall hiss fizz fail file")
	f("happy sky", "happi sky")
	f("relational conditional rational valency hesitancy digitizer", "relat condit ration valenc hesit digit")
	f("conformably radically differently vilely analogously", "conform radic differ vile analog")
	f("vietnamization predication operator feudalism decisiveness hopefulness callousness formality sensitivity sensibility",
		"vietnam predic oper feudal decis hope callous formal sensit sensibl")
	f("triplicate formative formalize electricity electrical hopeful goodness", "triplic form formal electr electr hope good")
	f("revival allowance inference airliner gyroscopic adjustable defensible irritant replacement adjustment dependent adoption",
		"reviv allow infer airlin gyroscop adjust defens irrit replac adjust depend adopt")
	f("communism activate angularity homologous effective bowdlerize probate rate cease controlling roll",
		"commun activ angular homolog effect bowdler probat rate ceas control roll")
	f("Owls öls is", "Owls öls is")
}

// Every built-in analyzer has an equivalent recipe.
func TestRecipe_ComposesEquivalentAnalyzer(t *testing.T) {
	for _, name := range []string{"Standard", "Simple", "Stop", "Whitespace", "LowerCaseWhitespace", "Keyword", "LowerCaseKeyword", "NGram"} {
		a := find(t, name)
		composed := compose(t, a.Recipe().String())
		rapid.Check(t, func(t *rapid.T) {
			in := rapid.StringOfN(rapid.SampledFrom([]rune("aAäÄ the.'-@_1 ß東")), 0, 40, -1).Draw(t, "in")
			if got, want := terms(composed, in), terms(a, in); got != want {
				t.Fatalf("%s of %q: got %s, want %s", name, in, got, want)
			}
		})
		if composed.Recipe().String() != a.Recipe().String() {
			t.Errorf("%s: the composed analyzer has the recipe %s, want the recipe of the built-in analyzer", name, composed.Recipe())
		}
	}
}

func TestComposed_IsFoundByItsRecipe(t *testing.T) {
	a := compose(t, `{ "Tokenizer": "Letter", "Filters": [ "LowerCase", {"Length": [2, 9]} ] }`)
	composed, ok := text.Find(a.Name())
	if !ok || composed.Name() != a.Name() {
		t.Fatalf("got %v %v, want %s", composed, ok, a.Name())
	}
}

// Search words pass through the same filters as indexed text, except for n-grams. Wildcard words
// pass only through the filters that work on single characters.
func TestComposed_Searches(t *testing.T) {
	a := compose(t, `{"Tokenizer":"Letter","Filters":["LowerCase","AsciiFolding","PorterStem",{"EdgeNGram":[2,8]}]}`)
	f := func(in, want string) {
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
	f("Öls Owls", "ol owl")
	f("Ölings* *Öl", "olings* *ol")
}

func TestCompose_RejectsInvalidRecipes(t *testing.T) {
	f := func(recipe, want string) {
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
	f(`{}`, `no tokenizer ""; there are Keyword, Letter, Standard, Whitespace`)
	f(`{"Tokenizer":"Letter","Filters":["Soundex"]}`, `no filter "Soundex"; there are AsciiFolding, `)
	f(`{"Tokenizer":"Letter","Filter":[]}`, `unknown field "Filter"`)
	f(`{"Tokenizer":"Letter","Filters":[{"NGram":[3,2]}]}`, "two numbers from 1 to 32, the smaller one first")
	f(`{"Tokenizer":"Letter","Filters":["NGram"]}`, "two numbers")
	f(`{"Tokenizer":"Letter","Filters":[{"LowerCase":["x"]}]}`, "LowerCase works with nothing but the word itself")
	f(`{"Tokenizer":"Letter","Filters":[{"Stop":[1]}]}`, "Stop works with words")
	f(`{"Tokenizer":"Letter","Filters":[{"Stop":7}]}`, "and not with 7")
	f(`{"Tokenizer":"Letter","Filters":[7]}`, "a filter is a name")
	f(`{"Tokenizer":"Letter","Filters":[{"NGram":[1,2]},{"EdgeNGram":[1,2]}]}`, "only one filter can make pieces")
	f(`{"Tokenizer":"Letter"} 7`, "behind the recipe")
	f(`{"Tokenizer":"Letter","Filters":[`+strings.Repeat(`"Reverse",`, 16)+`"Reverse"]}`, "17 filters are more than 16")
	f(`{"Tokenizer":"Letter","Filters":[{"Stop":["`+strings.Repeat("x", text.RecipeBytesMax)+`"]}]}`, "more than 32768")
	var recipeErr *text.RecipeError
	if _, err := text.Compose(text.Recipe{}); !errors.As(err, &recipeErr) {
		t.Errorf("got %v, want a *RecipeError", err)
	}
}
