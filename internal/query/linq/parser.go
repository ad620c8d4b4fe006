package linq

import (
	"fmt"
	"unicode/utf8"
)

// parser is a recursive descent parser with one token of lookahead. Where C# needs more, it looks
// ahead with a copy of the lexer. The first error is sticky: afterwards all tokens are tokenEnd,
// and the results are discarded.
type parser struct {
	lexer
	tok   token
	depth int
}

// parse parses a whole definition.
func parse(text string) (node, error) {
	p := &parser{text: text}
	switch {
	case len(text) > TextBytesMax:
		p.fail(0, fmt.Sprintf("the text is longer than %d bytes", TextBytesMax), "")
	case !utf8.ValidString(text):
		p.fail(0, "the text is not UTF-8", "")
	}
	p.advance()
	n := p.expr()
	for p.tok.is(";") {
		p.advance()
	}
	if p.tok.kind != tokenEnd {
		p.unexpected("the end of the text", trailingTokenHint(p.tok))
	}
	if p.err != nil {
		return nil, p.err
	}
	return n, nil
}

// trailingTokenHint returns a hint for an unexpected token t after a complete expression, or "".
func trailingTokenHint(t token) string {
	switch {
	case t.is(")") || t.is("}") || t.is("]"):
		return "unmatched closing bracket"
	case t.is("="):
		return "values are compared with =="
	}
	return ""
}

func (p *parser) advance() { p.tok = p.next() }

// accept consumes the current token if it is the given punctuator, and reports whether it did.
func (p *parser) accept(punctuator string) bool {
	if !p.tok.is(punctuator) {
		return false
	}
	p.advance()
	return true
}

// acceptWord is like accept, for a keyword.
func (p *parser) acceptWord(w string) bool {
	if !p.tok.isWord(w) {
		return false
	}
	p.advance()
	return true
}

func (p *parser) expect(punctuator, hint string) {
	if !p.accept(punctuator) {
		p.unexpected("'"+punctuator+"'", hint)
	}
}

// unexpected fails the parse because the current token is not the expected one. want describes the
// expected token for the error message.
func (p *parser) unexpected(want, hint string) {
	p.fail(p.tok.off, "expected "+want+", found "+p.tok.describe(), hint)
	p.tok = token{off: len(p.text)}
}

// expectName consumes and returns an identifier. description names the expected identifier in the
// error message; it is empty where the caller has already checked the token.
func (p *parser) expectName(description string) string {
	if p.tok.kind != tokenName {
		p.unexpected(description, "")
		return ""
	}
	name := p.tok.text
	p.advance()
	return name
}

// peek returns the token after the current one.
func (p *parser) peek() token {
	lookahead := p.lexer
	return lookahead.next()
}

// enter increments the nesting depth, and checks it. The caller must call leave after parsing the
// nested part.
func (p *parser) enter() (leave func()) {
	p.depth++
	if p.depth > DepthMax {
		p.fail(p.tok.off, fmt.Sprintf("expressions are nested more than %d levels deep", DepthMax), "split it up with let")
		p.tok = token{off: len(p.text)}
	}
	return func() { p.depth-- }
}

// checkChain checks the n-th link of a chain against ChainMax, and reports whether parsing can
// continue.
func (p *parser) checkChain(n int) bool {
	if n < ChainMax {
		return p.err == nil
	}
	p.fail(p.tok.off, fmt.Sprintf("more than %d chained operations", ChainMax), "split it up with let")
	p.tok = token{off: len(p.text)}
	return false
}

// expr parses any expression: a query, a lambda or a value.
func (p *parser) expr() node {
	defer p.enter()()
	if p.tok.isWord("from") && p.peek().kind == tokenName {
		return p.query()
	}
	if n, ok := p.lambda(); ok {
		return n
	}
	return p.conditional()
}

// conditional parses test ? yes : no, or an expression of higher precedence.
func (p *parser) conditional() node {
	test := p.coalesce()
	if !p.tok.is("?") {
		return test
	}
	n := &conditionalNode{pos: pos(p.tok.off), test: test}
	p.advance()
	n.ifTrue = p.expr()
	p.expect(":", "a conditional is written test ? a : b")
	n.ifFalse = p.expr()
	return n
}

// coalesce parses a ?? b, which is right-associative.
func (p *parser) coalesce() node {
	left := p.binary(0)
	if !p.tok.is("??") {
		return left
	}
	defer p.enter()()
	off := p.tok.off
	p.advance()
	return &binaryNode{pos: pos(off), op: "??", left: left, right: p.coalesce()}
}

// precedenceLevels lists the left-associative operators, from lowest to highest precedence.
var precedenceLevels = [...][]string{{"||"}, {"&&"}, {"|"}, {"^"}, {"&"}, {"==", "!="}, {"<", ">", "<=", ">="}, {"<<", ">>"}, {"+", "-"}, {"*", "/", "%"}}

// Indexes into precedenceLevels.
const (
	relationalLevel = 6
	additiveLevel   = 8
)

// binary parses an expression whose operators are in precedenceLevels at the given index or later.
// The operators "as" and "is" have the precedence of the relational operators.
func (p *parser) binary(level int) node {
	if level == len(precedenceLevels) {
		return p.unary()
	}
	left := p.binary(level + 1)
	for n := 0; ; n++ {
		if level == relationalLevel && p.err == nil {
			left = p.typeTests(left)
		}
		op := p.operator(level)
		if op == "" || !p.checkChain(n) {
			return left
		}
		off := p.tok.off
		p.advance()
		left = &binaryNode{pos: pos(off), op: op, left: left, right: p.binary(level + 1)}
	}
}

// operator returns the current token if it is an operator of the given level, and otherwise "".
func (p *parser) operator(level int) string {
	if p.tok.kind != tokenPunctuator {
		return ""
	}
	if p.tok.is(">") && p.peekByte(0) == '>' { // The lexer cannot join these, because of List<List<T>>.
		p.off++
		p.tok.text = ">>"
	}
	for _, op := range precedenceLevels[level] {
		if p.tok.text == op {
			return op
		}
	}
	return ""
}

func (p *parser) unary() node {
	off := p.tok.off
	switch {
	case p.tok.is("!") || p.tok.is("-") || p.tok.is("+") || p.tok.is("~"):
		defer p.enter()()
		op := p.tok.text
		p.advance()
		return &unaryNode{pos: pos(off), op: op, value: p.unary()}
	case p.tok.is("("):
		if typ, ok := p.cast(); ok {
			defer p.enter()()
			return &castNode{pos: pos(off), typ: typ, value: p.castValue()}
		}
	}
	return p.postfix(p.primary())
}

// castValue parses the operand of a cast. That can be a parenthesized lambda.
func (p *parser) castValue() node {
	if n, ok := p.lambda(); ok {
		return n
	}
	return p.unary()
}
