package linq

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	terms "github.com/rookerydb/rookery/internal/query/text"
)

// analyzerValueKind is the type of an expression in an analyzer class, as far as it matters here.
type analyzerValueKind uint8

const (
	// a value that does not affect the recipe, such as the parameter fieldName of TokenStream
	otherExpr    analyzerValueKind = iota
	readerExpr                     // the text to analyze
	streamExpr                     // a token stream
	wordSetExpr                    // a set of words
	numberExpr                     // a number, or a boolean as 0 or 1
	stringExpr                     // a string, or the name of an enum constant such as a Lucene version
	analyzerExpr                   // an analyzer, with its recipe
)

// analyzerValue is the symbolic value of an expression in an analyzer class.
type analyzerValue struct {
	kind   analyzerValueKind
	recipe terms.Recipe
	words  []string // for wordSetExpr; nil means the default English stop words
	text   string
	number int
	isBool bool // number represents a boolean
}

// evalExpr parses and evaluates an expression.
func (p *analyzerParser) evalExpr() analyzerValue {
	defer p.enter()()
	var v analyzerValue
	switch {
	case p.tok.kind == tokenString:
		v = analyzerValue{kind: stringExpr, text: p.tok.text}
		p.advance()
	case p.tok.kind == tokenNumber:
		n, _ := strconv.Atoi(p.tok.text)
		v = analyzerValue{kind: numberExpr, number: n}
		p.advance()
	case p.acceptWord("true"):
		v = analyzerValue{kind: numberExpr, number: 1, isBool: true}
	case p.acceptWord("false"):
		v = analyzerValue{kind: numberExpr, isBool: true}
	case p.acceptWord("new"):
		v = p.newObject()
	case p.accept("("):
		v = p.evalExpr()
		p.expect(")", "")
	case p.tok.kind == tokenName:
		v = p.evalName()
	default:
		p.unexpected("a value", "")
	}
	for p.err == nil && p.accept(".") {
		v = p.methodCall(v)
	}
	return v
}

// evalName evaluates a variable, or a static member of a class.
func (p *analyzerParser) evalName() analyzerValue {
	off, first := p.tok.off, p.tok.text
	p.advance()
	if first == "this" && p.accept(".") {
		off, first = p.tok.off, p.expectName("a field")
	}
	if v, ok := p.vars[first]; ok {
		return v
	}
	names := []string{first}
	for n := 0; p.checkChain(n) && p.accept("."); n++ {
		names = append(names, p.expectName("a member"))
	}
	path, last := strings.Join(names, "."), names[len(names)-1]
	owner := simpleTypeName(strings.TrimSuffix(path, "."+last))
	if p.tok.is("(") {
		return p.staticCall(off, owner, last, p.evalArguments())
	}
	switch {
	case last == "ENGLISH_STOP_WORDS_SET" || last == "STOP_WORDS_SET":
		return analyzerValue{kind: wordSetExpr}
	case owner == "Version" || owner == "LuceneVersion" || owner == "Side":
		return analyzerValue{kind: stringExpr, text: last}
	}
	p.fail(off, "'"+path+"' is not known", "")
	return analyzerValue{}
}

// staticCall evaluates a call of a static method, or of a method of the base class.
func (p *analyzerParser) staticCall(off int, class, method string, args []analyzerValue) analyzerValue {
	switch {
	case class == "base" && (method == "TokenStream" || method == "CreateComponents") && p.base != nil:
		return analyzerValue{kind: streamExpr, recipe: p.baseRecipe()}
	case class == "StopFilter" && method == "MakeStopSet", class == "CharArraySet" && (method == "UnmodifiableSet" || method == "Copy"):
		return newWordSet(args)
	case strings.HasPrefix(method, "GetEnablePositionIncrements"):
		return analyzerValue{kind: numberExpr, number: 1, isBool: true}
	}
	p.fail(off, "the method "+class+"."+method+" is not known", "")
	return analyzerValue{}
}

// methodCall parses and evaluates a method call on v. The only supported call is TokenStream on an
// analyzer.
func (p *analyzerParser) methodCall(v analyzerValue) analyzerValue {
	off := p.tok.off
	name := p.expectName("a method")
	if p.tok.is("(") {
		p.evalArguments()
	}
	if v.kind == analyzerExpr && name == "TokenStream" {
		return analyzerValue{kind: streamExpr, recipe: v.recipe}
	}
	p.fail(off, "the member "+name+" is not known", "")
	return analyzerValue{}
}

// newWordSet returns the set of the strings and word sets among values. If one of the values is the
// set of default English stop words, it returns that set alone.
func newWordSet(values []analyzerValue) analyzerValue {
	set := analyzerValue{kind: wordSetExpr, words: []string{}}
	for _, v := range values {
		switch {
		case v.kind == stringExpr:
			set.words = append(set.words, v.text)
		case v.kind == wordSetExpr && v.words == nil:
			return v
		case v.kind == wordSetExpr:
			set.words = append(set.words, v.words...)
		}
	}
	return set
}

// evalArguments evaluates an argument list. It ignores the names of named arguments.
func (p *analyzerParser) evalArguments() []analyzerValue {
	p.expect("(", "")
	return p.evalList(")")
}

// evalList evaluates comma-separated expressions up to the given closing bracket, which it
// consumes.
func (p *analyzerParser) evalList(end string) (list []analyzerValue) {
	for p.err == nil && !p.accept(end) {
		if p.tok.kind == tokenName && p.peek().is(":") {
			p.advance()
			p.advance()
		}
		list = append(list, p.evalExpr())
		if !p.tok.is(end) {
			p.expect(",", "")
		}
	}
	return list
}

// newObject parses and evaluates what follows the keyword "new": a type with constructor arguments,
// with a list of words in braces, or with both.
func (p *analyzerParser) newObject() analyzerValue {
	off, typ := p.tok.off, "[]"
	if !p.tok.is("[") {
		typ, _ = p.typeName(0)
	} else {
		p.advance()
		p.expect("]", "")
	}
	var args []analyzerValue
	if p.tok.is("(") {
		args = p.evalArguments()
	}
	if p.accept("{") {
		args = append(args, p.evalList("}")...)
	}
	if p.err != nil {
		return analyzerValue{}
	}
	return p.construct(off, typ, args)
}

// construct evaluates a constructor call. Any array or generic collection is taken as a set of
// words. A TokenStreamComponents, which CreateComponents returns, evaluates to its last argument,
// the stream with all its filters.
func (p *analyzerParser) construct(off int, typ string, args []analyzerValue) analyzerValue {
	if i := strings.IndexAny(typ, "<["); i >= 0 {
		return newWordSet(args)
	}
	typ = simpleTypeName(typ)
	if typ == "CharArraySet" {
		return newWordSet(args)
	}
	if tokenizer, ok := luceneTokenizers[typ]; ok {
		if !slices.ContainsFunc(args, func(v analyzerValue) bool { return v.kind == readerExpr }) {
			p.fail(off, typ+" has no input text", "pass the TextReader to it")
		}
		return p.addStep(analyzerValue{kind: streamExpr, recipe: terms.Recipe{Tokenizer: tokenizer}}, off, typ, args)
	}
	if _, ok := luceneFilters[typ]; ok {
		i := slices.IndexFunc(args, func(v analyzerValue) bool { return v.kind == streamExpr })
		if i < 0 {
			p.fail(off, typ+" has no input token stream", "pass a tokenizer or another filter to it")
			return analyzerValue{}
		}
		return p.addStep(args[i], off, typ, args)
	}
	switch a, ok := terms.Find(typ); {
	case ok:
		return analyzerValue{kind: analyzerExpr, recipe: a.Recipe()}
	case typ == "TokenStreamComponents" && len(args) > 0:
		return args[len(args)-1]
	}
	p.fail(off, "there is no "+typ+" here", "use one of "+strings.Join(luceneClasses(), ", "))
	return analyzerValue{}
}

// luceneTokenizers maps Lucene classes to the equivalent tokenizers. tokenizerSteps lists the
// filters that some of them imply.
var luceneTokenizers = map[string]string{
	"StandardTokenizer": "Standard", "ClassicTokenizer": "Standard", "LetterTokenizer": "Letter",
	"LowerCaseTokenizer": "Letter", "WhitespaceTokenizer": "Whitespace",
	"KeywordTokenizer": "Keyword", "LowerCaseKeywordTokenizer": "Keyword", "NGramTokenizer": "Keyword", "EdgeNGramTokenizer": "Keyword",
}

// luceneFilters maps Lucene classes to functions that build the equivalent filter, a terms.Step,
// from the constructor's arguments. A nil step means that no filter is needed, because the
// tokenizer already does that work. If the arguments are not supported, the function returns an
// error text to be printed after the class name.
var luceneFilters = map[string]func(args []analyzerValue) (s *terms.Step, problem string){
	"StandardFilter":        func([]analyzerValue) (*terms.Step, string) { return nil, "" },
	"ClassicFilter":         func([]analyzerValue) (*terms.Step, string) { return nil, "" },
	"LowerCaseFilter":       plainStep("LowerCase"),
	"ASCIIFoldingFilter":    plainStep("AsciiFolding"),
	"ISOLatin1AccentFilter": plainStep("AsciiFolding"),
	"PorterStemFilter":      plainStep("PorterStem"),
	"ReverseStringFilter":   plainStep("Reverse"),
	"StopFilter":            stopFilter,
	"LengthFilter":          minMaxStep("Length", nil),
	"NGramTokenFilter":      minMaxStep("NGram", []int{1, 2}),
	"EdgeNGramTokenFilter":  minMaxStep("EdgeNGram", []int{1, 1}),
}

// tokenizerSteps holds the filters that some Lucene tokenizers apply in addition to tokenizing.
var tokenizerSteps = map[string]func(args []analyzerValue) (s *terms.Step, problem string){
	"LowerCaseTokenizer":        plainStep("LowerCase"),
	"LowerCaseKeywordTokenizer": plainStep("LowerCase"),
	"NGramTokenizer":            minMaxStep("NGram", []int{1, 2}),
	"EdgeNGramTokenizer":        minMaxStep("EdgeNGram", []int{1, 1}),
}

func luceneClasses() []string {
	return append(slices.Sorted(maps.Keys(luceneTokenizers)), slices.Sorted(maps.Keys(luceneFilters))...)
}

// addStep adds the filter that class typ applies, if any, to a stream.
func (p *analyzerParser) addStep(stream analyzerValue, off int, typ string, args []analyzerValue) analyzerValue {
	newStep := luceneFilters[typ]
	if newStep == nil {
		newStep = tokenizerSteps[typ]
	}
	if newStep == nil {
		return stream
	}
	step, problem := newStep(args)
	switch {
	case problem != "":
		p.fail(off, typ+" "+problem, "")
	case step != nil:
		stream.recipe.Filters = append(slices.Clone(stream.recipe.Filters), *step)
	}
	return stream
}

// plainStep returns a constructor for a step that has no parameters.
func plainStep(name string) func([]analyzerValue) (*terms.Step, string) {
	return func([]analyzerValue) (*terms.Step, string) { return &terms.Step{Name: name}, "" }
}

// minMaxStep returns a constructor for a step that takes the last two numeric arguments as its
// minimum and maximum length. The numbers in defaults apply if there are no numeric arguments; nil
// means that the arguments are required. The constructor rejects Lucene's Side.BACK, which asks for
// n-grams from the end of a word.
func minMaxStep(name string, defaults []int) func([]analyzerValue) (*terms.Step, string) {
	return func(args []analyzerValue) (*terms.Step, string) {
		var n []int
		for _, v := range args {
			switch {
			case v.kind == numberExpr && !v.isBool:
				n = append(n, v.number)
			case v.kind == stringExpr && strings.EqualFold(v.text, "BACK"):
				return nil, "does not support n-grams from the end of a word"
			}
		}
		switch {
		case len(n) >= 2:
			return &terms.Step{Name: name, Numbers: n[len(n)-2:]}, ""
		case len(n) == 0 && defaults != nil:
			return &terms.Step{Name: name, Numbers: defaults}, ""
		}
		return nil, "needs a minimum and a maximum length"
	}
}

// stopFilter builds the step for StopFilter. The boolean argument after the word set is Lucene's
// ignoreCase, which may be true only if the stream is already lowercase.
func stopFilter(args []analyzerValue) (*terms.Step, string) {
	for i, v := range args {
		if v.kind != wordSetExpr {
			continue
		}
		if i+1 < len(args) && args[i+1].isBool && args[i+1].number == 1 && !isLowercased(args) {
			return nil, "cannot ignore case: put a LowerCaseFilter before it"
		}
		return &terms.Step{Name: "Stop", Words: v.words}, ""
	}
	return nil, "needs a list of stop words"
}

// isLowercased reports whether the stream among the arguments has passed a LowerCase filter.
func isLowercased(args []analyzerValue) bool {
	return slices.ContainsFunc(args, func(v analyzerValue) bool {
		return v.kind == streamExpr && slices.ContainsFunc(v.recipe.Filters, func(s terms.Step) bool { return s.Name == "LowerCase" })
	})
}
