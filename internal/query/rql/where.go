package rql

import "cmp"

// condition parses terms joined by "or", the operator of lowest precedence. It is the entry point
// for where, filter and every parenthesized condition.
func (p *parser) condition() Condition {
	if !p.enter() {
		return nil
	}
	defer p.leave()
	pos := p.tok.pos
	first := p.conjunction()
	if !p.isWord("or") {
		return first
	}
	or := &Or{Pos: pos, Terms: []Condition{first}}
	for p.acceptWord("or") {
		or.Terms = append(or.Terms, p.conjunction())
	}
	return or
}

// conjunction parses terms joined by "and".
func (p *parser) conjunction() Condition {
	pos := p.tok.pos
	first := p.negation()
	if !p.isWord("and") {
		return first
	}
	and := &And{Pos: pos, Terms: []Condition{first}}
	for p.acceptWord("and") {
		and.Terms = append(and.Terms, p.negation())
	}
	return and
}

// negation parses a parenthesized condition or a predicate, optionally preceded by "not", the
// operator of highest precedence.
func (p *parser) negation() Condition {
	if !p.isWord("not") || p.operatorFollows() {
		return p.primary()
	}
	pos := p.tok.pos
	p.next()
	return &Not{Pos: pos, Term: p.primary()}
}

// operatorFollows reports whether the next token is an operator or a dot. If so, the current word
// is a field name even if it is "not", "and" or "or".
func (p *parser) operatorFollows() bool {
	t := p.peek()
	return t.kind == tokenCompare || t.kind == tokenDot || t.isWord("in") || t.isWord("between") || t.isWord("all")
}

// primary parses one operand of "and", "or" or "not". In the where clause of a subscription, the
// operand may be JavaScript.
func (p *parser) primary() Condition {
	if p.allowScript {
		return p.rqlOrScriptPrimary()
	}
	return p.rqlPrimary()
}

// rqlPrimary parses a parenthesized condition or a predicate.
func (p *parser) rqlPrimary() Condition {
	if p.accept(tokenOpenParen) {
		c := p.condition()
		p.closeParen()
		return c
	}
	return p.predicate()
}

// predicate parses a boolean function, or an operand and its comparison.
func (p *parser) predicate() Condition {
	switch {
	case p.tok.kind == tokenEnd, p.isReserved(), (p.isWord("and") || p.isWord("or")) && !p.operatorFollows():
		p.failExpected("a condition")
		return nil
	case p.isWord("not") && !p.operatorFollows():
		p.failExpectedWithHint("a condition", "put the inner not in parentheses: not (not …)")
		return nil
	}
	pos := p.tok.pos
	if c, ok := p.boolFunction(); ok {
		return c
	}
	return p.relation(pos, p.operand(fieldOperand))
}

// relation parses the operator and the operands that follow the left operand.
func (p *parser) relation(pos Pos, left Value) Condition {
	switch {
	case p.err != nil:
		return nil
	case p.tok.kind == tokenCompare:
		op := p.tok.op
		p.next()
		return &Compare{Pos: pos, Left: left, Op: op, Right: p.operand(valueOperand)}
	case p.acceptWord("between"):
		b := &Between{Pos: pos, Operand: left, Low: p.operand(valueOperand)}
		p.expectWord("and")
		b.High = p.operand(valueOperand)
		return b
	case p.acceptWord("in"):
		return &In{Pos: pos, Operand: left, List: p.list()}
	case p.acceptWord("all"):
		p.expectWord("in")
		return &In{Pos: pos, Operand: left, All: true, List: p.list()}
	}
	return p.bareOperand(pos, left)
}

// bareOperand converts an operand without an operator to a condition. Only true, false and calls of
// declared functions are allowed.
func (p *parser) bareOperand(pos Pos, left Value) Condition {
	switch v := left.(type) {
	case *BoolLit:
		return &Constant{Pos: pos, Value: v.Value}
	case *Call:
		if p.findDeclaration(v.Name) != nil {
			return &CallCondition{Pos: pos, Call: v}
		}
	}
	hint := ""
	switch p.tok.kind {
	case tokenOpenParen:
		hint = "put the field inside the parentheses: startsWith(Name, 'a')"
		if foldEqual(p.last.text, "count") || foldEqual(p.last.text, "any") {
			hint = "write Lines.Count without parentheses; a condition on Lines[].Price matches if any item does"
		}
	case tokenIdent:
		hint = cmp.Or(afterFieldHints.lookup(p.tok.text), didYouMean(p.tok.text, "between", "in", "and", "or"))
	}
	p.failExpectedWithHint("a comparison like = < > in between", hint)
	return nil
}

// list parses the values after "in": a parenthesized list, which may be empty, or a single
// parameter without parentheses.
func (p *parser) list() []Value {
	if p.tok.kind == tokenParam {
		return []Value{p.operand(valueOperand)}
	}
	p.openParen()
	if p.accept(tokenCloseParen) {
		return nil
	}
	list := make([]Value, 0, 4)
	for {
		list = append(list, p.operand(valueOperand))
		if !p.accept(tokenComma) {
			break
		}
	}
	p.closeParen()
	return list
}
