package rql

import (
	"strings"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

// ScriptTest is a JavaScript expression that stands as a condition; only subscriptions have it. A single = outside of braces compares, as it does in the conditions
// around it, so Text has == in its place.
type ScriptTest struct{ Script }

func (*ScriptTest) condition() {}

// mixedPrimary reads what stands between and, or and not in the where clause of a subscription: as RQL if all of it is that, else as JavaScript.
func (p *parser) mixedPrimary() Condition {
	if p.err != nil {
		return nil
	}
	before := *p
	c := p.rqlPrimary()
	if p.err == nil && p.endsCondition() && (before.tok.kind == tokenOpenParen || !before.meansScript(c, p.last.end)) {
		if before.tok.kind != tokenOpenParen {
			p.checkCondition(c)
			p.countCall(c)
			p.settled = p.err != nil
		}
		return c
	}
	if _, tooMuch := p.err.(*LimitError); tooMuch || p.settled { //nolint:errorlint // the parser's own error, never wrapped
		return nil
	}
	x := readExpression(p.lex.text[before.tok.pos.Off:], endsScriptTest)
	if p.err == nil && x.vague && before.tok.pos.Off+x.fault == p.tok.pos.Off { // a misspelled clause, which the caller has a better hint for
		return c
	}
	asRQL, scripts := p.err, p.scripts
	*p = before
	p.scripts = scripts // discarded ones count too, which bounds how often a text is read again
	return p.scriptTest(&x, asRQL)
}

// endsCondition reports whether tok can follow a whole condition.
func (p *parser) endsCondition() bool {
	switch p.tok.kind {
	case tokenEnd, tokenSemicolon, tokenCloseParen, tokenComma:
		return true
	}
	return p.isWord("and") || p.isWord("or") || clauseOf(&p.tok) != noClause
}

// meansScript reports whether c, which reaches from tok to the offset end, is RQL only by chance: this and length would be fields there, and no value comes first.
func (p *parser) meansScript(c Condition, end int) bool {
	if compare, ok := c.(*Compare); ok {
		switch compare.Left.(type) {
		case *NumberLit, *BoolLit, *NullLit:
			return true
		}
	}
	if _, ok := c.(*Exact); ok { // the conditions in it have been looked at
		return false
	}
	ahead, last := p.lex, token{}
	for t := p.tok; t.pos.Off < end && t.kind != tokenEnd; last, t = t, ahead.next() {
		member := last.kind == tokenDot
		if t.kind == tokenIdent && (member && t.text == "length" || !member && t.text == "this") {
			return true
		}
	}
	return false
}

// countCall counts c if it calls a declared function.
func (p *parser) countCall(c Condition) {
	switch c := c.(type) {
	case *Test:
		p.countScript(c.Pos)
	case *Compare:
		if call, ok := c.Left.(*Call); ok && p.isDeclared(call.Name) != nil {
			p.countScript(c.Pos)
		}
	}
}

func (p *parser) countScript(at Pos) {
	if p.scripts++; p.scripts > ScriptTestsMax {
		p.stop(&LimitError{at, "the number of JavaScript conditions", ScriptTestsMax})
	}
}

// scriptTest steps over x, which begins at tok. asRQL is why that was no RQL, if it was not: it is the better complaint about what is no JavaScript either.
func (p *parser) scriptTest(x *expression, asRQL error) Condition {
	at := p.tok.pos
	p.countScript(at)
	p.lex.pos = at
	if x.msg != "" {
		p.lex.moveTo(at.Off + x.fault)
		if e, ok := asRQL.(*SyntaxError); ok && x.vague && e.Off >= p.lex.pos.Off { //nolint:errorlint // the parser's own error, never wrapped
			p.stop(e)
		}
		p.fail(p.lex.pos, x.msg, x.hint)
		p.settled = !x.vague
		return nil
	}
	p.skipTo(at.Off + x.end)
	return &ScriptTest{Script{at, x.comparing()}}
}

// skipTo goes on behind JavaScript that ends at the offset.
func (p *parser) skipTo(end int) {
	p.lex.moveTo(end)
	p.next()
	p.last = token{} // no word of RQL for errors to quote
}

// endsScriptTest reports whether t, behind a value and outside of brackets, is RQL again.
func endsScriptTest(t javascript.Token) bool {
	word := token{kind: tokenIdent, text: t.Text}
	return t.Kind == javascript.Name && (word.isWord("and") || word.isWord("or") || clauseOf(&word) != noClause)
}

// expression is JavaScript that no brackets enclose.
type expression struct {
	text   string
	end    int
	equals []int // where a single = stands outside of braces

	fault     int
	msg, hint string // what is wrong at fault; empty if nothing
	vague     bool   // it may as well be a mistake in RQL
}

// readExpression reads the expression that text begins with: up to a comma, a semicolon, a parenthesis that it has not opened, or a word that ends says so of.
func readExpression(text string, ends func(javascript.Token) bool) expression {
	x, s := expression{text: text}, javascript.NewScanner(text)
	var last javascript.Token
	for braces := 0; x.msg == ""; {
		in, inside := s.Open()
		t := s.Next()
		complete := last.EndsValue || last.Is("}")
		switch {
		case !inside && (t.Kind == javascript.End && !t.Broken || t.Is(")") || t.Is(",") || t.Is(";") || (complete || x.end == 0 && !goesOn(text, t)) && ends(t)):
			if !complete {
				x.wrong(t.Off, "expected a value", "")
				x.vague = true
			}
			return x
		case t.Broken && !inside && t.Kind == javascript.Sign:
			x.wrong(t.Off, "'"+t.Text+"' closes no bracket", "")
		case t.Broken:
			x.wrong(t.Off, whyBroken(t, in), "")
		case t.Kind == javascript.End:
			x.wrong(in.Off, "this bracket is not closed; expected '"+string(rune(in.Close))+"'", "")
		case t.Is("{"):
			braces++
		case t.Is("}"):
			braces--
		case braces == 0:
			x.look(last, t)
		}
		last, x.end = t, t.Off+len(t.Text)
	}
	return x
}

// goesOn reports whether t is called or has a member taken: load(…) begins an expression, not a clause.
func goesOn(text string, t javascript.Token) bool {
	rest := text[t.Off+len(t.Text):]
	return strings.HasPrefix(rest, "(") || strings.HasPrefix(rest, ".")
}

// look looks for what people bring along from RQL at t, which stands outside of braces.
func (x *expression) look(last, t javascript.Token) {
	isName := t.Kind == javascript.Name
	switch {
	case t.Is("="):
		x.equals = append(x.equals, t.Off)
	case isName && t.Text[0] == '$' && !last.Is(".") && !last.Is("?."):
		x.wrong(t.Off, "a subscription cannot use parameters", "write the value in the query")
	case t.Is("(") && last.Kind == javascript.Name && last.Text == "in" && !last.EndsValue:
		x.wrong(last.Off, "in (…) needs a field on its left, and cannot be part of a JavaScript expression", "in JavaScript write ['a', 'b'].includes(value)")
		x.vague = true
	case last.EndsValue && (t.Kind == javascript.Number || t.Kind == javascript.String || isName && t.Text != "in" && t.Text != "instanceof"):
		x.wrong(t.Off, "expected an operator", "inside a JavaScript expression write &&, || and ! for and, or and not")
		x.vague = true
	}
}

func (x *expression) wrong(at int, msg, hint string) { x.fault, x.msg, x.hint = at, msg, hint }

// comparing returns the expression with == for each single =.
func (x *expression) comparing() string {
	var b strings.Builder
	from := 0
	for _, at := range x.equals {
		b.WriteString(x.text[from:at] + "=")
		from = at
	}
	return b.String() + x.text[from:x.end]
}
