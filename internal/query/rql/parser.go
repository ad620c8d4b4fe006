package rql

import (
	"fmt"
	"unicode/utf8"
)

// Parse parses one query. The tree shares memory with text.
//
// The error is a *SyntaxError that describes the first mistake, with its position and a hint, or a
// *LimitError if the text is longer than TextBytesMax or nests deeper than DepthMax.
func Parse(text string) (*Query, error) {
	p, err := newParser(text, TextBytesMax)
	if err != nil {
		return nil, err
	}
	p.next()
	q := p.query()
	if p.err != nil {
		return nil, p.err
	}
	return q, nil
}

// ParsePath parses a text that consists of one field path. The errors are the same as for Parse,
// but the text is limited to SubscriptionBytesMax bytes.
func ParsePath(text string) (*Path, error) {
	p, err := newParser(text, SubscriptionBytesMax)
	if err != nil {
		return nil, err
	}
	p.next()
	if p.tok.kind != tokenIdent && p.tok.kind != tokenString {
		p.failExpected("a field")
	}
	pos := p.tok.pos
	// Unlike parser.path, this accepts reserved words as field names, because no clause can follow.
	path := p.pathRest(pos, p.segment())
	if p.tok.kind != tokenEnd {
		p.failExpectedWithHint("the end of the path", "write one path, such as ShipTo.City")
	}
	if p.err != nil {
		return nil, p.err
	}
	return path, nil
}

// ParseCondition parses a text that consists of one condition. The errors are the same as for ParsePath.
func ParseCondition(text string) (Condition, error) {
	p, err := newParser(text, SubscriptionBytesMax)
	if err != nil {
		return nil, err
	}
	p.place, p.parenthesizedOff = inCondition, -1
	p.next()
	c := p.condition()
	if p.tok.kind != tokenEnd {
		p.failExpected("the end of the condition")
	}
	return c, p.err
}

func newParser(text string, bytesMax int) (parser, error) {
	if len(text) > bytesMax {
		return parser{}, &LimitError{Pos{0, 1, 1}, "query text in bytes", bytesMax}
	}
	if !utf8.ValidString(text) {
		return parser{}, invalidUTF8(text)
	}
	return parser{lex: newLexer(text), place: inSimple}, nil
}

func invalidUTF8(text string) error {
	l := newLexer(text)
	for i, r := range text {
		if _, size := utf8.DecodeRuneInString(text[i:]); r == utf8.RuneError && size == 1 {
			l.moveTo(i)
			break
		}
	}
	return &SyntaxError{Pos: l.pos, Msg: "the query is not valid UTF-8 here", Query: text}
}

// parser is a recursive descent parser whose current token is tok. Once err is set, tok is tokenEnd
// and no longer changes.
type parser struct {
	lex  lexer
	tok  token
	last token // the token before tok
	// depth is the current nesting depth; see enter.
	depth    int
	inSeries bool // inside a time series query, where Values[n] is a valid path
	// place is the part of the query that is being parsed. It determines the functions that may be called.
	place places
	// parenthesizedOff is the offset of the first token after the last parenthesis that parenthesized opened.
	parenthesizedOff int
	// declarations holds the functions that the query has declared so far.
	declarations []Declaration
	err          error

	// subscription is true if the text is the query of a subscription.
	subscription bool
	allowScript  bool         // inside the where clause of a subscription, which may contain JavaScript
	lexErr       *SyntaxError // the lexer's error for the current tokenNonRQL
	scriptCount  int          // number of JavaScript conditions so far
	// errIsFinal is set if err applies whether the text is RQL or JavaScript. rqlOrScriptPrimary
	// then does not backtrack to parse the condition again as JavaScript.
	errIsFinal bool
}

// next advances to the next token. A lexical error normally stops the parser. Where JavaScript is
// allowed, the text may be valid JavaScript instead, so next saves the error in lexErr and produces
// a tokenNonRQL. In a subscription, next also rejects every query parameter.
func (p *parser) next() {
	if p.err != nil {
		return
	}
	p.last = p.tok
	p.tok = p.lex.next()
	switch {
	case p.lex.err != nil && p.allowScript && p.tok.pos.Off < len(p.lex.text):
		p.tok.kind, p.lexErr, p.lex.err = tokenNonRQL, p.lex.err, nil
	case p.lex.err != nil:
		p.stop(p.lex.err)
	case p.subscription && p.tok.kind == tokenParam:
		p.rejectParameter(p.tok.pos)
		p.errIsFinal = true
	}
}

// peek returns the token after tok. A lexical error in that token is not reported until next
// reaches it.
func (p *parser) peek() token {
	lookahead := p.lex
	return lookahead.next()
}

// stop records err, unless there is an error already, and makes the current token tokenEnd.
func (p *parser) stop(err error) {
	if p.err == nil {
		p.err = err
		p.tok = token{pos: p.tok.pos, end: p.tok.pos.Off}
	}
}

func (p *parser) fail(pos Pos, msg, hint string) {
	p.stop(&SyntaxError{Pos: pos, Msg: msg, Hint: hint, Query: p.lex.text})
}

// failExpected fails with the message "expected <what> after <last>, found <tok>". The part with
// "after" is omitted if there is no previous token.
func (p *parser) failExpected(what string) { p.failExpectedWithHint(what, "") }

func (p *parser) failExpectedWithHint(what, hint string) {
	if p.err != nil {
		return
	}
	if p.tok.kind == tokenNonRQL {
		p.stop(p.lexErr)
		return
	}
	if p.tok.kind == tokenOperator && hint == "" {
		hint = unexpectedCharHint(p.tok.text[0], 0)
	}
	after := ""
	if p.last.end > p.last.pos.Off {
		after = " after " + p.lex.quote(p.last)
	}
	p.fail(p.tok.pos, fmt.Sprintf("expected %s%s, found %s", what, after, p.lex.describe(p.tok)), hint)
}

// enter increments the nesting depth, and fails if it exceeds DepthMax. It reports whether parsing
// can continue; if so, the caller must call leave.
func (p *parser) enter() bool {
	p.depth++
	if p.depth > DepthMax {
		p.stop(&LimitError{p.tok.pos, "nesting", DepthMax})
	}
	return p.err == nil
}

func (p *parser) leave() { p.depth-- }

func (p *parser) isWord(lower string) bool { return p.tok.isWord(lower) }

// acceptWord consumes the current token if it is the given keyword, and reports whether it did.
func (p *parser) acceptWord(lower string) bool {
	if !p.isWord(lower) {
		return false
	}
	p.next()
	return true
}

func (p *parser) expectWord(lower string) {
	if !p.acceptWord(lower) {
		p.failExpected("'" + lower + "'")
	}
}

// accept consumes the current token if it is of kind k, and reports whether it did.
func (p *parser) accept(k tokenKind) bool {
	if p.tok.kind != k || p.err != nil {
		return false
	}
	p.next()
	return true
}

func (p *parser) expect(k tokenKind, what string) {
	if !p.accept(k) {
		p.failExpected(what)
	}
}

func (p *parser) openParen()  { p.expect(tokenOpenParen, "'('") }
func (p *parser) closeParen() { p.expect(tokenCloseParen, "')'") }
func (p *parser) comma()      { p.expect(tokenComma, "','") }

// ident consumes an unquoted identifier and returns it.
func (p *parser) ident(what string) string {
	if p.tok.kind != tokenIdent {
		p.failExpected(what)
		return ""
	}
	text := p.tok.text
	p.next()
	return text
}

// name consumes an identifier or a string, which is taken as a quoted name, and returns it. It
// rejects the empty name.
func (p *parser) name(what string) string {
	if p.tok.kind != tokenString {
		return p.ident(what)
	}
	if p.tok.text == "" {
		p.fail(p.tok.pos, what+" cannot be empty", "")
		return ""
	}
	text := p.tok.text
	p.next()
	return text
}
