package rql

import (
	"strings"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

// ScriptCondition is a JavaScript expression used as a condition. It occurs only in subscriptions.
// A single = outside braces is a comparison, as in the surrounding RQL, so Text has == in its
// place.
type ScriptCondition struct{ Script }

func (*ScriptCondition) condition() {}

// rqlOrScriptPrimary parses an operand of "and", "or" or "not" in the where clause of a
// subscription. It first tries RQL. Unless the whole operand parses as RQL, it backtracks and takes
// the operand as JavaScript.
//
// An operand that parses as a parenthesized condition needs no further checks, because each
// condition inside the parentheses has passed through this method already.
func (p *parser) rqlOrScriptPrimary() Condition {
	if p.err != nil {
		return nil
	}
	saved := *p
	c := p.rqlPrimary()
	if p.err == nil && p.endsCondition() && (saved.tok.kind == tokenOpenParen || !saved.looksLikeScript(c, p.last.end)) {
		if saved.tok.kind != tokenOpenParen {
			p.checkSubscriptionCondition(c)
			p.countIfDeclaredCall(c)
			p.errIsFinal = p.err != nil
		}
		return c
	}
	if _, overLimit := p.err.(*LimitError); overLimit || p.errIsFinal { //nolint:errorlint // the parser's own error, never wrapped
		return nil
	}
	expr := readExpression(p.lex.text[saved.tok.pos.Off:], endsScriptCondition)
	// The operand is valid RQL, and reading it as JavaScript fails at the very next token, which is
	// probably a misspelled clause keyword. Keep the RQL operand, so that the caller reports that
	// token with a better hint.
	if p.err == nil && expr.ambiguous && saved.tok.pos.Off+expr.errOff == p.tok.pos.Off {
		return c
	}
	rqlErr, scripts := p.err, p.scriptCount
	*p = saved
	// Keep the count, so that JavaScript conditions inside the discarded RQL attempt count too.
	// That bounds the amount of backtracking.
	p.scriptCount = scripts
	return p.scriptCondition(&expr, rqlErr)
}

// endsCondition reports whether the current token can follow a complete condition.
func (p *parser) endsCondition() bool {
	switch p.tok.kind {
	case tokenEnd, tokenSemicolon, tokenCloseParen, tokenComma:
		return true
	}
	return p.isWord("and") || p.isWord("or") || clauseStartedBy(&p.tok) != noClause
}

// looksLikeScript reports whether c, which extends from the current token to offset end, parsed as
// RQL only by accident. That is the case if it uses "this" or ".length", which RQL would take as
// field names, or if it is a comparison that begins with a number, a boolean or null.
func (p *parser) looksLikeScript(c Condition, end int) bool {
	if compare, ok := c.(*Compare); ok {
		switch compare.Left.(type) {
		case *NumberLit, *BoolLit, *NullLit:
			return true
		}
	}
	if _, ok := c.(*Exact); ok { // The nested conditions have been checked already.
		return false
	}
	lookahead, last := p.lex, token{}
	for t := p.tok; t.pos.Off < end && t.kind != tokenEnd; last, t = t, lookahead.next() {
		isMember := last.kind == tokenDot
		if t.kind == tokenIdent && (isMember && t.text == "length" || !isMember && t.text == "this") {
			return true
		}
	}
	return false
}

// countIfDeclaredCall counts c as a JavaScript condition if it calls a declared function.
func (p *parser) countIfDeclaredCall(c Condition) {
	switch c := c.(type) {
	case *CallCondition:
		p.countScriptCondition(c.Pos)
	case *Compare:
		if call, ok := c.Left.(*Call); ok && p.findDeclaration(call.Name) != nil {
			p.countScriptCondition(c.Pos)
		}
	}
}

// countScriptCondition counts one JavaScript condition, which begins at pos, and fails if there are
// now more than ScriptConditionsMax.
func (p *parser) countScriptCondition(pos Pos) {
	if p.scriptCount++; p.scriptCount > ScriptConditionsMax {
		p.stop(&LimitError{pos, "the number of JavaScript conditions", ScriptConditionsMax})
	}
}

// scriptCondition consumes expr, which begins at the current token, and returns it as a condition.
// rqlErr is the error from parsing the same text as RQL, if any. If expr has an error that could
// equally be a mistake in RQL, and the RQL parser got at least as far, scriptCondition reports
// rqlErr, which is more helpful.
func (p *parser) scriptCondition(expr *expression, rqlErr error) Condition {
	pos := p.tok.pos
	p.countScriptCondition(pos)
	p.lex.pos = pos
	if expr.msg != "" {
		p.lex.moveTo(pos.Off + expr.errOff)
		if e, ok := rqlErr.(*SyntaxError); ok && expr.ambiguous && e.Off >= p.lex.pos.Off { //nolint:errorlint // the parser's own error, never wrapped
			p.stop(e)
		}
		p.fail(p.lex.pos, expr.msg, expr.hint)
		p.errIsFinal = !expr.ambiguous
		return nil
	}
	p.skipTo(pos.Off + expr.end)
	return &ScriptCondition{Script{pos, expr.textWithEquality()}}
}

// skipTo resumes parsing after JavaScript that ends at offset end.
func (p *parser) skipTo(end int) {
	p.lex.moveTo(end)
	p.next()
	p.last = token{} // There is no preceding RQL token for errors to quote.
}

// endsScriptCondition reports whether t, which follows a value outside all brackets, is an RQL
// keyword that ends the JavaScript.
func endsScriptCondition(t javascript.Token) bool {
	word := token{kind: tokenIdent, text: t.Text}
	return t.Kind == javascript.Name && (word.isWord("and") || word.isWord("or") || clauseStartedBy(&word) != noClause)
}

// expression is the result of scanning a JavaScript expression that is embedded in RQL. Unlike a
// Script, it has no enclosing braces, so readExpression has to find its end.
type expression struct {
	// the text from the start of the expression to the end of the query
	text string
	// offset in text just after the expression
	end              int
	equalSignOffsets []int // offsets of each single = outside braces

	errOff    int
	msg, hint string // the error at errOff; empty if there is none
	ambiguous bool   // the error could equally be a mistake in RQL
}

// readExpression scans the expression at the start of text. Outside brackets, the expression ends
// at the end of the text, a comma, a semicolon, an unmatched closing parenthesis, or a word for
// which isTerminator returns true. Such a word ends the expression only if it follows a value, or
// if it is the first token and does not begin a call or a member access. It is an error if the
// expression ends where a value is expected.
func readExpression(text string, isTerminator func(javascript.Token) bool) expression {
	expr, s := expression{text: text}, javascript.NewScanner(text)
	var last javascript.Token
	for braces := 0; expr.msg == ""; {
		bracket, inBrackets := s.InnermostBracket()
		t := s.Next()
		afterValue := last.EndsValue || last.Is("}")
		switch {
		case !inBrackets && (t.Kind == javascript.End && !t.Invalid || t.Is(")") || t.Is(",") || t.Is(";") ||
			(afterValue || expr.end == 0 && !isCallOrMember(text, t)) && isTerminator(t)):
			if !afterValue {
				expr.fail(t.Off, "expected a value", "")
				expr.ambiguous = true
			}
			return expr
		case t.Invalid && !inBrackets && t.Kind == javascript.Punctuator:
			expr.fail(t.Off, "'"+t.Text+"' has no matching opening bracket", "")
		case t.Invalid:
			expr.fail(t.Off, invalidTokenMessage(t, bracket), "")
		case t.Kind == javascript.End:
			expr.fail(bracket.Off, "this bracket is not closed; expected '"+string(rune(bracket.Close))+"'", "")
		case t.Is("{"):
			braces++
		case t.Is("}"):
			braces--
		case braces == 0:
			expr.checkToken(last, t)
		}
		last, expr.end = t, t.Off+len(t.Text)
	}
	return expr
}

// isCallOrMember reports whether t is followed by "(" or ".". For example, load(…) begins an
// expression, not a load clause.
func isCallOrMember(text string, t javascript.Token) bool {
	rest := text[t.Off+len(t.Text):]
	return strings.HasPrefix(rest, "(") || strings.HasPrefix(rest, ".")
}

// checkToken looks for RQL syntax at t, a token outside braces. It records a single =, and fails on
// RQL constructs that JavaScript does not have.
func (expr *expression) checkToken(last, t javascript.Token) {
	isName := t.Kind == javascript.Name
	switch {
	case t.Is("="):
		expr.equalSignOffsets = append(expr.equalSignOffsets, t.Off)
	case isName && t.Text[0] == '$' && !last.Is(".") && !last.Is("?."):
		expr.fail(t.Off, "a subscription cannot use parameters", "write the value in the query")
	case t.Is("(") && last.Kind == javascript.Name && last.Text == "in" && !last.EndsValue:
		expr.fail(last.Off, "in (…) needs a field on its left, and cannot be part of a JavaScript expression",
			"in JavaScript write ['a', 'b'].includes(value)")
		expr.ambiguous = true
	case last.EndsValue && (t.Kind == javascript.Number || t.Kind == javascript.String ||
		isName && t.Text != "in" && t.Text != "instanceof"):
		expr.fail(t.Off, "expected an operator", "inside a JavaScript expression write &&, || and ! for and, or and not")
		expr.ambiguous = true
	}
}

func (expr *expression) fail(off int, msg, hint string) {
	expr.errOff, expr.msg, expr.hint = off, msg, hint
}

// textWithEquality returns the text of the expression with each single = replaced by ==.
func (expr *expression) textWithEquality() string {
	var b strings.Builder
	from := 0
	for _, pos := range expr.equalSignOffsets {
		b.WriteString(expr.text[from:pos] + "=")
		from = pos
	}
	return b.String() + expr.text[from:expr.end]
}
