package linq

// query parses a query expression: from … select ….
func (p *parser) query() node {
	q := &queryNode{pos: pos(p.tok.off)}
	for p.err == nil {
		c := p.clause()
		q.clauses = append(q.clauses, c...)
		if len(c) == 0 || !c[len(c)-1].isFinal() {
			continue
		}
		return q
	}
	return q
}

// isFinal reports whether c ends its query. A select or group clause does, unless "into" gives its
// result a name.
func (c clause) isFinal() bool {
	return (c.kind == selectClause || c.kind == groupClause) && c.name == ""
}

// clause parses one clause. An orderby with several keys yields several clauses.
func (p *parser) clause() []clause {
	off := pos(p.tok.off)
	word := p.tok.text
	if p.tok.kind != tokenName {
		word = ""
	}
	switch word {
	case "from":
		return p.fromClause(off)
	case "let":
		p.advance()
		c := clause{pos: off, kind: letClause, name: p.expectName("a name")}
		p.expect("=", "")
		c.value = p.expr()
		return []clause{c}
	case "where":
		p.advance()
		return []clause{{pos: off, kind: whereClause, value: p.expr()}}
	case "orderby":
		p.advance()
		return p.orderings(off)
	case "select":
		p.advance()
		c := clause{pos: off, kind: selectClause, value: p.expr()}
		c.name = p.intoClause()
		return []clause{c}
	case "group":
		p.advance()
		c := clause{pos: off, kind: groupClause, value: p.expr()}
		if !p.acceptWord("by") {
			p.unexpected("'by'", "groups are written group x by key into g")
		}
		c.key = p.expr()
		c.name = p.intoClause()
		return []clause{c}
	}
	p.unexpected("from, let, where, orderby, group or select", trailingTokenHint(p.tok))
	return nil
}

// fromClause parses "from name in value" or "from type name in value". The second token after
// "from" distinguishes them: the first is a type if the second is "<", "?", or a name other than
// "in".
func (p *parser) fromClause(off pos) []clause {
	p.advance()
	c := clause{pos: off, kind: fromClause}
	if next := p.peek(); next.kind == tokenName && next.text != "in" || next.is("<") || next.is("?") {
		p.typeName(0) // the type of the items is ignored
	}
	c.name = p.expectName("a name")
	if !p.acceptWord("in") {
		p.unexpected("'in'", "a query begins with from name in items")
	}
	c.value = p.expr()
	return []clause{c}
}

func (p *parser) orderings(off pos) []clause {
	var clauses []clause
	for p.err == nil {
		c := clause{pos: off, kind: orderClause, value: p.expr()}
		if !p.acceptWord("ascending") {
			c.descending = p.acceptWord("descending")
		}
		clauses = append(clauses, c)
		if !p.accept(",") {
			break
		}
	}
	return clauses
}

// intoClause parses an optional into clause, and returns its name.
func (p *parser) intoClause() string {
	if !p.acceptWord("into") {
		return ""
	}
	return p.expectName("a name")
}

// lambda parses x => body or (a, b) => body, if that comes next.
func (p *parser) lambda() (node, bool) {
	off := pos(p.tok.off)
	if p.tok.kind == tokenName {
		if !p.peek().is("=>") {
			return nil, false
		}
		params := []string{p.expectName("")}
		return p.lambdaBody(off, params), true
	}
	if !p.tok.is("(") {
		return nil, false
	}
	lookahead := parser{lexer: p.lexer}
	lookahead.advance()
	params, ok := lookahead.params()
	if !ok {
		return nil, false
	}
	p.lexer, p.tok = lookahead.lexer, lookahead.tok
	return p.lambdaBody(off, params), true
}

// params parses parameter names up to the closing parenthesis, and reports whether => follows.
func (p *parser) params() (names []string, ok bool) {
	for p.tok.kind == tokenName {
		name := p.expectName("")
		if p.tok.kind == tokenName { // the previous name was the parameter's type
			name = p.expectName("")
		}
		names = append(names, name)
		if !p.accept(",") {
			break
		}
	}
	return names, p.accept(")") && p.tok.is("=>") && p.err == nil
}

// lambdaBody parses the => and the body of a lambda with the given parameters.
func (p *parser) lambdaBody(off pos, params []string) node {
	p.advance()
	if p.tok.is("{") {
		p.unexpected("an expression", "functions with statements are not supported")
	}
	return &lambdaNode{off, params, p.expr()}
}

// switchExpr parses the rest of "value switch { test => result, … }". The current token must be the
// keyword "switch", and the next one the brace.
func (p *parser) switchExpr(value node) node {
	n := &switchNode{pos: pos(p.tok.off), value: value}
	p.advance()
	p.advance()
	for p.err == nil && !p.accept("}") {
		arms := p.patterns()
		p.expect("=>", "the cases of a switch are written value => result")
		result := p.expr()
		for i := range arms {
			arms[i].result = result
		}
		n.arms = append(n.arms, arms...)
		if !p.tok.is("}") {
			p.expect(",", "")
		}
	}
	return n
}

// patterns parses the pattern of one switch arm or of the operator "is", such as "1 or 2", "> 3" or
// the wildcard _. It returns one arm for each alternative, without a result. An alternative may
// start with a relational operator (precedenceLevels[additiveLevel-1]), and otherwise tests for
// equality.
func (p *parser) patterns() []armNode {
	var arms []armNode
	for p.err == nil {
		a := armNode{op: "=="}
		if p.tok.isWord("_") {
			p.advance()
			return append(arms, armNode{})
		}
		if op := p.operator(additiveLevel - 1); op != "" {
			a.op = op
			p.advance()
		}
		a.test = p.binary(additiveLevel)
		arms = append(arms, a)
		if !p.acceptWord("or") {
			break
		}
	}
	return arms
}
