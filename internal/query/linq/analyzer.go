package linq

import (
	"fmt"
	"slices"
	"unicode/utf8"

	terms "github.com/rookerydb/rookery/internal/query/text"
)

// CompileAnalyzer converts the C# source of a Lucene.Net analyzer to a terms.Recipe, which names a
// tokenizer and a list of filters. The source must define a class with the given name, whose
// TokenStream method combines a tokenizer and filters for which Rookery has built-in equivalents.
// The class is only parsed, and never run. The error is a *CompileError.
func CompileAnalyzer(name, source string) (terms.Recipe, error) {
	p := &analyzerParser{text: source, vars: map[string]analyzerValue{}}
	switch {
	case len(source) > TextBytesMax:
		p.fail(0, fmt.Sprintf("the text is longer than %d bytes", TextBytesMax), "")
	case !utf8.ValidString(source):
		p.fail(0, "the text is not UTF-8", "")
	}
	p.advance()
	p.findClass(name)
	recipe := p.parseClass(name)
	if p.err != nil {
		return terms.Recipe{}, p.err
	}
	if _, err := terms.Compose(recipe); err != nil {
		p.fail(p.tokenStream.tok.off, err.Error(), "")
		return terms.Recipe{}, p.err
	}
	return recipe, nil
}

// analyzerParser parses an analyzer class, and evaluates it symbolically to find the tokenizer and
// filters.
type analyzerParser struct {
	parser

	vars map[string]analyzerValue // values of fields, parameters and variables
	base *terms.Analyzer          // the analyzer that the class derives from; nil for the abstract Analyzer
	// positioned at the body of TokenStream; its text is empty until that method is found
	tokenStream parser
	constructor parser        // positioned at the body of the constructor, if there is one
	stopWords   analyzerValue // the stop words passed to the base constructor, if any
}

// findClass advances to just after the name of the class.
func (p *analyzerParser) findClass(name string) {
	for p.tok.kind != tokenEnd {
		if p.acceptWord("class") && p.acceptWord(name) {
			return
		}
		p.advance()
	}
	if p.err == nil {
		p.fail(0, fmt.Sprintf("Could not find type '%s' in given assembly.", name),
			"the source must declare a class with the name of the analyzer")
	}
}

// parseClass parses the rest of the class, and returns its recipe.
func (p *analyzerParser) parseClass(name string) terms.Recipe {
	if p.accept(":") {
		off := p.tok.off
		typ, _ := p.typeName(0)
		if typ = simpleTypeName(typ); typ != "Analyzer" {
			a, ok := terms.Find(typ)
			if !ok {
				p.fail(off, "there is no analyzer "+typ+" to derive from",
					"derive from Analyzer, or from a built-in analyzer such as StandardAnalyzer")
			}
			p.base = a
		}
	}
	p.expect("{", "only one base class is allowed")
	for p.err == nil && !p.accept("}") {
		p.parseMember(name)
	}
	if p.err != nil {
		return terms.Recipe{}
	}
	if p.constructor.text != "" {
		p.evalBody(p.constructor)
	}
	if p.tokenStream.text != "" {
		off := p.tokenStream.tok.off
		result := p.evalBody(p.tokenStream)
		if result.kind != streamExpr && p.err == nil {
			p.fail(off, "TokenStream does not return a token stream", "end it with return new …Filter(…);")
		}
		return result.recipe
	}
	if p.base == nil {
		p.fail(p.tok.off, "class "+name+" has no method TokenStream", "override TokenStream(string fieldName, TextReader reader)")
		return terms.Recipe{}
	}
	return p.baseRecipe()
}

// baseRecipe returns the recipe of the base class, with any stop words that were passed to it.
func (p *analyzerParser) baseRecipe() terms.Recipe {
	r := p.base.Recipe()
	if p.stopWords.kind == wordSetExpr {
		for i := range r.Filters {
			if r.Filters[i].Name == "Stop" {
				r.Filters[i].Words = p.stopWords.words
			}
		}
	}
	return r
}

var modifiers = map[string]bool{
	"public": true, "private": true, "protected": true, "internal": true, "static": true, "readonly": true,
	"const": true, "override": true, "sealed": true, "virtual": true,
}

// parseMember parses a field, the constructor or a method. The bodies are skipped, and evaluated
// later by parseClass. The method CreateComponents, which replaces TokenStream in newer versions of
// Lucene, is treated like TokenStream.
func (p *analyzerParser) parseMember(class string) {
	for p.tok.kind == tokenName && modifiers[p.tok.text] {
		p.advance()
	}
	if p.tok.isWord(class) && p.peek().is("(") {
		p.advance()
		p.parseParameters()
		if p.accept(":") {
			p.parseBaseCall()
		}
		p.constructor = p.skipBody()
		return
	}
	if _, ok := p.typeName(0); !ok {
		p.unexpected("a field or a method", "an analyzer has fields, a constructor and the method TokenStream")
		return
	}
	off := p.tok.off
	name := p.expectName("a name")
	if !p.tok.is("(") {
		p.vars[name] = analyzerValue{}
		if p.accept("=") {
			p.vars[name] = p.evalExpr()
		}
		p.expect(";", "")
		return
	}
	p.parseParameters()
	body := p.skipBody()
	switch name {
	case "TokenStream", "CreateComponents":
		p.tokenStream = body
	case "ReusableTokenStream": // ignored: Lucene requires it to produce the same terms as TokenStream
	default:
		p.fail(off, "the method "+name+" is not supported",
			"compose the analyzer from built-in filters, in TokenStream only")
	}
}

// parseBaseCall parses the base(…) call of a constructor, and records a set of words among its
// arguments in p.stopWords.
func (p *analyzerParser) parseBaseCall() {
	p.expectName("base")
	for _, v := range p.evalArguments() {
		if v.kind == wordSetExpr {
			p.stopWords = v
		}
	}
}

// parseParameters parses the parameters of a method, and declares them in p.vars. The parameter of
// type TextReader is the text to analyze.
func (p *analyzerParser) parseParameters() {
	p.expect("(", "")
	for p.err == nil && !p.accept(")") {
		typ, _ := p.typeName(0)
		v := analyzerValue{}
		if simpleTypeName(typ) == "TextReader" {
			v.kind = readerExpr
		}
		p.vars[p.expectName("the name of a parameter")] = v
		p.accept(",")
	}
}

// skipBody skips the body of a method, and returns a parser positioned at its start.
func (p *analyzerParser) skipBody() parser {
	start := p.parser
	if p.accept("=>") {
		for p.tok.kind != tokenEnd && !p.accept(";") {
			p.advance()
		}
		return start
	}
	p.expect("{", "")
	for depth := 1; depth > 0 && p.tok.kind != tokenEnd; p.advance() {
		switch {
		case p.tok.is("{"):
			depth++
		case p.tok.is("}"):
			depth--
		}
	}
	return start
}

// evalBody evaluates the statements of a method, and returns its result. It restores the parser's
// position afterwards, unless there was an error.
func (p *analyzerParser) evalBody(start parser) (result analyzerValue) {
	saved := p.parser
	p.parser = start
	if p.accept("=>") {
		result = p.evalExpr()
	} else {
		p.expect("{", "")
		for p.err == nil && !p.accept("}") {
			if p.acceptWord("return") {
				result = p.evalExpr()
				p.expect(";", "")
				break // the rest is unreachable, since there are no conditionals
			}
			p.parseStatement()
		}
	}
	if p.err == nil {
		p.parser = saved
	}
	return result
}

// parseStatement parses a declaration or an assignment, and stores the variable's value in p.vars.
func (p *analyzerParser) parseStatement() {
	const hint = "TokenStream supports declarations, assignments and return, but no conditions or loops"
	if p.acceptWord("this") {
		p.expect(".", hint)
	}
	if p.tok.kind != tokenName ||
		slices.Contains([]string{"if", "for", "foreach", "while", "switch", "throw", "try", "using", "lock"}, p.tok.text) {
		p.unexpected("a variable or return", hint)
		return
	}
	if !p.peek().is("=") {
		if _, ok := p.typeName(0); !ok || p.tok.kind != tokenName {
			p.unexpected("the name of a variable", hint)
			return
		}
	}
	name := p.expectName("a variable")
	p.expect("=", hint)
	p.vars[name] = p.evalExpr()
	p.expect(";", hint)
}
