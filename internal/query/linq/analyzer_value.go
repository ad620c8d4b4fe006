package linq

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	terms "github.com/rookerydb/rookery/internal/query/text"
)

// analyzerValueKind is the type of an expression in an analyzer class, as far as it matters here.
type madeKind uint8

const (
	aThing    madeKind = iota // an irrelevant value, such as a Lucene version
	aReader                   // the text to analyze
	aStream                   // a token stream
	aSet                      // a set of words
	aNumber                   // a number, or a boolean as 0 or 1
	aText                     // a string
	aAnalyzer                 // an analyzer, with its recipe
)

// analyzerValue is the symbolic value of an expression in an analyzer class.
type made struct {
	what   madeKind
	recipe terms.Recipe
	words  []string // for wordSetExpr; nil means the default English stop words
	text   string
	number int
	truth  bool // number represents a boolean
}

// value parses and evaluates an expression.
func (p *analyzerParser) value() made {
	defer p.enter()()
	var v made
	switch {
	case p.tok.kind == tokenText:
		v = made{what: aText, text: p.tok.text}
		p.advance()
	case p.tok.kind == tokenNumber:
		n, _ := strconv.Atoi(p.tok.text)
		v = made{what: aNumber, number: n}
		p.advance()
	case p.takeWord("true"):
		v = made{what: aNumber, number: 1, truth: true}
	case p.takeWord("false"):
		v = made{what: aNumber, truth: true}
	case p.takeWord("new"):
		v = p.newObject()
	case p.take("("):
		v = p.value()
		p.expect(")", "")
	case p.tok.kind == tokenName:
		v = p.named()
	default:
		p.unexpected("a value", "")
	}
	for p.err == nil && p.take(".") {
		v = p.methodOf(v)
	}
	return v
}

// named evaluates a variable, or a static member of a class.
func (p *analyzerParser) named() made {
	off, first := p.tok.off, p.tok.text
	p.advance()
	if first == "this" && p.take(".") {
		off, first = p.tok.off, p.expectName("a field")
	}
	if v, ok := p.known[first]; ok {
		return v
	}
	names := []string{first}
	for n := 0; p.chained(n) && p.take("."); n++ {
		names = append(names, p.expectName("a member"))
	}
	path, last := strings.Join(names, "."), names[len(names)-1]
	owner := baseType(strings.TrimSuffix(path, "."+last))
	if p.tok.is("(") {
		return p.calledOf(off, owner, last, p.arguments())
	}
	switch {
	case last == "ENGLISH_STOP_WORDS_SET" || last == "STOP_WORDS_SET":
		return made{what: aSet}
	case owner == "Version" || owner == "LuceneVersion" || owner == "Side":
		return made{what: aText, text: last}
	}
	p.fail(off, "'"+path+"' is not known", "")
	return made{}
}

// staticCall evaluates a call of a static method, or of a method of the base class.
func (p *analyzerParser) calledOf(off int, class, method string, args []made) made {
	switch {
	case class == "base" && (method == "TokenStream" || method == "CreateComponents") && p.base != nil:
		return made{what: aStream, recipe: p.ofBase()}
	case class == "StopFilter" && method == "MakeStopSet", class == "CharArraySet" && (method == "UnmodifiableSet" || method == "Copy"):
		return setOf(args)
	case strings.HasPrefix(method, "GetEnablePositionIncrements"):
		return made{what: aNumber, number: 1, truth: true}
	}
	p.fail(off, "the method "+class+"."+method+" is not known", "")
	return made{}
}

// methodCall parses and evaluates a method call on v.
func (p *analyzerParser) methodOf(v made) made {
	off := p.tok.off
	name := p.expectName("a method")
	if p.tok.is("(") {
		p.arguments()
	}
	if v.what == aAnalyzer && name == "TokenStream" {
		return made{what: aStream, recipe: v.recipe}
	}
	p.fail(off, "the member "+name+" is not known", "")
	return made{}
}

// setOf returns the set of the words in all values.
func setOf(values []made) made {
	set := made{what: aSet, words: []string{}}
	for _, v := range values {
		switch {
		case v.what == aText:
			set.words = append(set.words, v.text)
		case v.what == aSet && v.words == nil:
			return v
		case v.what == aSet:
			set.words = append(set.words, v.words...)
		}
	}
	return set
}

// arguments parses an argument list. It ignores the names of named arguments.
func (p *analyzerParser) arguments() []made {
	p.expect("(", "")
	return p.valuesUntil(")")
}

func (p *analyzerParser) valuesUntil(end string) (list []made) {
	for p.err == nil && !p.take(end) {
		if p.tok.kind == tokenName && p.peek().is(":") {
			p.advance()
			p.advance()
		}
		list = append(list, p.value())
		if !p.tok.is(end) {
			p.expect(",", "")
		}
	}
	return list
}

// newObject parses the expression after new: a type with arguments, or with words in braces.
func (p *analyzerParser) newObject() made {
	off, typ := p.tok.off, "[]"
	if !p.tok.is("[") {
		typ, _ = p.typeName(0)
	} else {
		p.advance()
		p.expect("]", "")
	}
	var args []made
	if p.tok.is("(") {
		args = p.arguments()
	}
	if p.take("{") {
		args = append(args, p.valuesUntil("}")...)
	}
	if p.err != nil {
		return made{}
	}
	return p.constructed(off, typ, args)
}

// construct evaluates a constructor call.
func (p *analyzerParser) constructed(off int, typ string, args []made) made {
	if i := strings.IndexAny(typ, "<["); i >= 0 {
		return setOf(args)
	}
	typ = baseType(typ)
	if typ == "CharArraySet" {
		return setOf(args)
	}
	if first, ok := tokenizersOfLucene[typ]; ok {
		if !slices.ContainsFunc(args, func(v made) bool { return v.what == aReader }) {
			p.fail(off, typ+" is not given the text", "hand the TextReader to it")
		}
		return p.stepped(made{what: aStream, recipe: terms.Recipe{Tokenizer: first}}, off, typ, args)
	}
	if _, ok := filtersOfLucene[typ]; ok {
		i := slices.IndexFunc(args, func(v made) bool { return v.what == aStream })
		if i < 0 {
			p.fail(off, typ+" is not given a stream of terms", "hand a tokenizer or another filter to it")
			return made{}
		}
		return p.stepped(args[i], off, typ, args)
	}
	switch a, ok := terms.Find(typ); {
	case ok:
		return made{what: aAnalyzer, recipe: a.Recipe()}
	case typ == "TokenStreamComponents" && len(args) > 0:
		return args[len(args)-1]
	}
	p.fail(off, "there is no "+typ+" here", "there are "+strings.Join(classesOfLucene(), ", "))
	return made{}
}

// luceneTokenizers maps Lucene classes to the equivalent tokenizers. tokenizerSteps lists the
// filters that some of them imply.
var tokenizersOfLucene = map[string]string{
	"StandardTokenizer": "Standard", "ClassicTokenizer": "Standard", "LetterTokenizer": "Letter", "LowerCaseTokenizer": "Letter", "WhitespaceTokenizer": "Whitespace",
	"KeywordTokenizer": "Keyword", "LowerCaseKeywordTokenizer": "Keyword", "NGramTokenizer": "Keyword", "EdgeNGramTokenizer": "Keyword",
}

// luceneFilters maps Lucene classes to the equivalent filters. A nil step means that the tokenizer
// already does that work.
var filtersOfLucene = map[string]func(args []made) (s *terms.Step, wrong string){
	"StandardFilter":        func([]made) (*terms.Step, string) { return nil, "" },
	"ClassicFilter":         func([]made) (*terms.Step, string) { return nil, "" },
	"LowerCaseFilter":       plainStep("LowerCase"),
	"ASCIIFoldingFilter":    plainStep("AsciiFolding"),
	"ISOLatin1AccentFilter": plainStep("AsciiFolding"),
	"PorterStemFilter":      plainStep("PorterStem"),
	"ReverseStringFilter":   plainStep("Reverse"),
	"StopFilter":            stopFilter,
	"LengthFilter":          numbersStep("Length", nil),
	"NGramTokenFilter":      numbersStep("NGram", []int{1, 2}),
	"EdgeNGramTokenFilter":  numbersStep("EdgeNGram", []int{1, 1}),
}

// tokenizerSteps holds the filters that some Lucene tokenizers apply in addition to tokenizing.
var stepsOfTokenizers = map[string]func(args []made) (s *terms.Step, wrong string){
	"LowerCaseTokenizer":        plainStep("LowerCase"),
	"LowerCaseKeywordTokenizer": plainStep("LowerCase"),
	"NGramTokenizer":            numbersStep("NGram", []int{1, 2}),
	"EdgeNGramTokenizer":        numbersStep("EdgeNGram", []int{1, 1}),
}

func classesOfLucene() []string {
	return append(slices.Sorted(maps.Keys(tokenizersOfLucene)), slices.Sorted(maps.Keys(filtersOfLucene))...)
}

// addStep adds the filter that class typ applies, if any, to a stream.
func (p *analyzerParser) stepped(stream made, off int, typ string, args []made) made {
	make := filtersOfLucene[typ]
	if make == nil {
		make = stepsOfTokenizers[typ]
	}
	if make == nil {
		return stream
	}
	step, wrong := make(args)
	switch {
	case wrong != "":
		p.fail(off, typ+" "+wrong, "")
	case step != nil:
		stream.recipe.Filters = append(slices.Clone(stream.recipe.Filters), *step)
	}
	return stream
}

func plainStep(name string) func([]made) (*terms.Step, string) {
	return func([]made) (*terms.Step, string) { return &terms.Step{Name: name}, "" }
}

// numbersStep returns a constructor for a step that takes the last two numeric arguments.
func numbersStep(name string, usual []int) func([]made) (*terms.Step, string) {
	return func(args []made) (*terms.Step, string) {
		var n []int
		for _, v := range args {
			switch {
			case v.what == aNumber && !v.truth:
				n = append(n, v.number)
			case v.what == aText && strings.EqualFold(v.text, "BACK"):
				return nil, "takes pieces from the end, which is not possible here"
			}
		}
		switch {
		case len(n) >= 2:
			return &terms.Step{Name: name, Numbers: n[len(n)-2:]}, ""
		case len(n) == 0 && usual != nil:
			return &terms.Step{Name: name, Numbers: usual}, ""
		}
		return nil, "needs the lowest and the highest number of characters"
	}
}

func stopFilter(args []made) (*terms.Step, string) {
	for i, v := range args {
		if v.what != aSet {
			continue
		}
		if i+1 < len(args) && args[i+1].truth && args[i+1].number == 1 && !lowered(args) {
			return nil, "cannot ignore letters' case: put a LowerCaseFilter before it"
		}
		return &terms.Step{Name: "Stop", Words: v.words}, ""
	}
	return nil, "is not given the words to drop"
}

// isLowercased reports whether the stream among the arguments has passed a LowerCase filter.
func lowered(args []made) bool {
	return slices.ContainsFunc(args, func(v made) bool {
		return v.what == aStream && slices.ContainsFunc(v.recipe.Filters, func(s terms.Step) bool { return s.Name == "LowerCase" })
	})
}
