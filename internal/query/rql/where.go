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
	return p.disjunction(pos, p.conjunction(pos, p.negation()))
}

// disjunction parses the terms that "or" joins to first, which begins at pos.
func (p *parser) disjunction(pos Pos, first Condition) Condition {
	if !p.isWord("or") {
		return first
	}
	or := &Or{Pos: pos, Terms: []Condition{first}}
	for p.acceptWord("or") {
		termPos := p.tok.pos
		or.Terms = append(or.Terms, p.conjunction(termPos, p.negation()))
	}
	return or
}

// conjunction is like disjunction for "and".
func (p *parser) conjunction(pos Pos, first Condition) Condition {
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

// rqlPrimary parses a parenthesized condition or a predicate. An expression that is all that its
// parentheses contain needs no comparison, and is returned as a *bareValue.
func (p *parser) rqlPrimary() Condition {
	pos := p.tok.pos
	mayBeValue := pos.Off == p.parenthesizedOff && p.allowsExpressions()
	var left Value
	if p.tok.kind == tokenOpenParen {
		c := p.parenthesized()
		if _, isValue := c.(*bareValue); !isValue && !p.continuesOperand() {
			return c
		}
		left = p.operators(asValue(pos, c), additive)
	} else {
		p.checkStartOfCondition()
		if c, ok := p.boolFunction(); ok {
			return c
		}
		left = p.operand(fieldOperand)
	}
	if mayBeValue && p.tok.kind == tokenCloseParen {
		return &bareValue{quotedAsString(left)}
	}
	return p.relation(pos, left)
}

// checkStartOfCondition fails if the current token cannot begin a predicate.
func (p *parser) checkStartOfCondition() {
	switch {
	case p.tok.kind == tokenEnd, p.isReserved(), (p.isWord("and") || p.isWord("or")) && !p.operatorFollows():
		p.failExpected("a condition")
	case p.isWord("not") && !p.operatorFollows():
		p.failExpectedWithHint("a condition", "put the inner not in parentheses: not (not …)")
	}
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
	case !p.allowsExpressions():
	case p.acceptWord("like"):
		return &Match{Pos: pos, Func: Like, Field: left, Text: p.operand(valueOperand)}
	case p.acceptWord("is"):
		var c Condition = &IsNull{pos, left}
		if p.acceptWord("not") {
			c = &Not{pos, c}
		}
		p.expectWord("null")
		return c
	case p.acceptWord("not"):
		if !p.isWord("in") && !p.isWord("like") && !p.isWord("between") {
			p.failExpected("'in', 'like' or 'between'")
		}
		return &Not{pos, p.relation(pos, left)}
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
			hint = "write Lines.Count without parentheses; to test an item, write any(Lines as l where l.Price > 5)"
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
