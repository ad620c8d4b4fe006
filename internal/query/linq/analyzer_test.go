package linq_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/query/linq"
)

// analyzerClass returns the C# source of a class Names with the given base class and members. The
// members begin on line 9, which determines the positions in expected error messages.
func analyzerClass(base, members string) string {
	return `using System.IO;
using Lucene.Net.Analysis;

namespace Shop.Search
{
    // Cuts names.
    public class Names : ` + base + `
    {
        ` + members + `
    }
}`
}

// The C# class of a custom analyzer is not run. It is translated to a text.Recipe, which names a
// tokenizer and a list of filters. Each case gives the class and the expected recipe as JSON.
func TestCompileAnalyzer_ExtractsRecipe(t *testing.T) {
	wantRecipe := func(source, want string) {
		t.Helper()
		r, err := linq.CompileAnalyzer("Names", source)
		if err != nil {
			t.Errorf("%s\nCompileAnalyzer failed, want a recipe: %v", source, err)
			return
		}
		if got := r.String(); got != want {
			t.Errorf("%s\ngot  %s\nwant %s", source, got, want)
		}
	}
	// The usual form: filters wrapped around a tokenizer.
	wantRecipe(analyzerClass("Lucene.Net.Analysis.Analyzer", `public override TokenStream TokenStream(string fieldName, TextReader reader)
        {
            TokenStream result = new StandardTokenizer(Lucene.Net.Util.Version.LUCENE_30, reader);
            result = new StandardFilter(result);
            result = new LowerCaseFilter(result);
            result = new StopFilter(false, result, StopAnalyzer.ENGLISH_STOP_WORDS_SET);
            return new ASCIIFoldingFilter(result);
        }`), `{"Tokenizer":"Standard","Filters":["LowerCase","Stop","AsciiFolding"]}`)
	// A built-in analyzer as the base class, with a filter added.
	wantRecipe(analyzerClass("StandardAnalyzer", `public Names() : base(Version.LUCENE_30) { }
        public override TokenStream TokenStream(string fieldName, System.IO.TextReader reader) => new PorterStemFilter(base.TokenStream(fieldName, reader));`),
		`{"Tokenizer":"Standard","Filters":["LowerCase","Stop","PorterStem"]}`)
	wantRecipe(analyzerClass("StandardAnalyzer", `public Names() : base(Version.LUCENE_30, new HashSet<string> { "von", "zu" }) { }`),
		`{"Tokenizer":"Standard","Filters":["LowerCase",{"Stop":["von","zu"]}]}`)
	wantRecipe(analyzerClass("WhitespaceAnalyzer", ""), `{"Tokenizer":"Whitespace"}`)
	// Fields declared in any order, one of them set by the constructor.
	wantRecipe(analyzerClass("Analyzer", `public override TokenStream TokenStream(string field, TextReader text)
        {
            var stream = new LowerCaseTokenizer(text);
            return new LengthFilter(new StopFilter(true, stream, _drop, ignoreCase: true), Shortest, 40);
        }
        public override TokenStream ReusableTokenStream(string field, TextReader text) { if (a) { b(); } return TokenStream(field, text); }
        private const int Shortest = 2;
        private readonly ISet<string> _drop;
        public Names() { this._drop = StopFilter.MakeStopSet(new[] { "von" }, "zu"); }`),
		`{"Tokenizer":"Letter","Filters":["LowerCase",{"Stop":["von","zu"]},{"Length":[2,40]}]}`)
	wantRecipe(analyzerClass("Analyzer", `protected override TokenStreamComponents CreateComponents(string f, TextReader reader) {
			var source = new EdgeNGramTokenizer(reader, Side.FRONT, 2, 5);
			return new TokenStreamComponents(source, new LowerCaseFilter(LuceneVersion.LUCENE_48, source)); }`),
		`{"Tokenizer":"Keyword","Filters":[{"EdgeNGram":[2,5]},"LowerCase"]}`)
}

// Unsupported code is rejected with an error that has a position.
func TestCompileAnalyzer_RejectsUnsupportedCode(t *testing.T) {
	wantError := func(source, want string) {
		t.Helper()
		_, err := linq.CompileAnalyzer("Names", source)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\ngot %v, want %s", source, err, want)
			return
		}
		wantPosition(t, source, err)
	}
	classWithBody := func(body string) string {
		return analyzerClass("Analyzer", "public override TokenStream TokenStream(string name, TextReader reader) {\n"+body+"\n}")
	}
	wantError("class Other : Analyzer {}", "Could not find type 'Names' in given assembly.")
	wantError("", "Could not find type 'Names'")
	wantError(analyzerClass("Analyzer", ""), "has no method TokenStream")
	wantError(analyzerClass("CollationAnalyzer", ""), "no analyzer CollationAnalyzer to derive from")
	wantError(classWithBody(`return new SoundexFilter(new LetterTokenizer(reader));`), "line 10, column 12: there is no SoundexFilter here")
	wantError(classWithBody(`if (name == "x") return null;`), "no conditions or loops")
	wantError(classWithBody(`return new LowerCaseFilter(name);`), "LowerCaseFilter has no input token stream")
	wantError(classWithBody(`return new LetterTokenizer(name);`), "LetterTokenizer has no input text")
	wantError(classWithBody(`return name;`), "TokenStream does not return a token stream")
	wantError(classWithBody(`return new StopFilter(true, new LetterTokenizer(reader), StopAnalyzer.ENGLISH_STOP_WORDS_SET, true);`), "put a LowerCaseFilter before it")
	wantError(classWithBody(`return new EdgeNGramTokenFilter(new LetterTokenizer(reader), Side.BACK, 1, 2);`), "n-grams from the end")
	wantError(classWithBody(`return new LengthFilter(new LetterTokenizer(reader), 5, 2);`), "two numbers from 1 to 255")
	wantError(classWithBody(`return File.ReadAllText("/etc/passwd");`), "the method File.ReadAllText is not known")
	wantError(classWithBody(`return new LetterTokenizer(reader)`), "expected ';'")
	wantError(analyzerClass("Analyzer", `public int Gap() { return 7; }`), "the method Gap is not supported")
	wantError(classWithBody("return "+strings.Repeat("(", 200)), "are nested more than")
	wantError(strings.Repeat(" ", linq.TextBytesMax+1), "longer than")
	wantError("class Names : Analyzer { \xff }", "not UTF-8")
}

// FuzzCompileAnalyzer checks that any source either compiles to an analyzer or is rejected with a
// position.
func FuzzCompileAnalyzer(f *testing.F) {
	f.Add(analyzerClass("StandardAnalyzer", `public Names() : base(Version.LUCENE_30, new HashSet<string> { "von" }) { }`))
	f.Add(analyzerClass("Analyzer",
		`public override TokenStream TokenStream(string f, TextReader r) { var a = new NGramTokenizer(r, 1, 2); return new StopFilter(a, _s); } string _s = "";`))
	f.Fuzz(func(t *testing.T, source string) {
		if _, err := linq.CompileAnalyzer("Names", source); err != nil {
			wantPosition(t, source, err)
		}
	})
}
