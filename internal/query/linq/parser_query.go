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
	case "join":
		return p.joinClause(off)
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
// "from" distinguishes them: the first is a type if the second continues a type, or is a name other
// than "in".
func (p *parser) fromClause(off pos) []clause {
	p.advance()
	c := clause{pos: off, kind: fromClause}
	if next := p.peek(); next.kind == tokenName && next.text != "in" || next.is("<") || next.is("?") || next.is(".") || next.is("[") {
		p.typeName(0) // the type of the items is ignored
	}
	c.name = p.expectName("a name")
	if !p.acceptWord("in") {
		p.unexpected("'in'", "a query begins with from name in items")
	}
	c.value = p.expr()
	return []clause{c}
}

// joinClause parses "join name in items on a equals b", with an optional into clause, and returns
// the equivalent from and where clauses. Null keys match nothing.
func (p *parser) joinClause(off pos) []clause {
	from := p.fromClause(off)[0]
	if names, ok := sourceNames(from.value); ok && names[0] == "docs" {
		p.fail(int(off), "collections cannot be joined", "use LoadDocument")
	}
	var keys [2]node
	for i, word := range []string{"on", "equals"} {
		if !p.acceptWord(word) {
			p.unexpected("'"+word+"'", "write join x in items on a equals x.B")
		}
		keys[i] = p.expr()
	}
	matches := &queryNode{off, []clause{
		from,
		{pos: off, kind: letClause, name: "(key)", value: keys[1]},
		{pos: off, kind: whereClause, value: &typeTestNode{off, "object", &nameNode{off, "(key)"}}},
		{pos: off, kind: whereClause, value: &binaryNode{off, "==", keys[0], &nameNode{off, "(key)"}}},
		{pos: off, kind: selectClause, value: &nameNode{off, from.name}},
	}}
	if group := p.intoClause(); group != "" {
		return []clause{{pos: off, kind: letClause, name: group, value: matches}}
	}
	return matches.clauses[:len(matches.clauses)-1]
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
		name, _ := p.typeName(0)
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
	if !p.accept("{") {
		return &lambdaNode{off, params, p.expr()}
	}
	// A block becomes a query with a let clause for each variable, and with a single result.
	const hint = "a function can only declare variables and return a value"
	block := &queryNode{pos: off}
	for p.err == nil && !p.acceptWord("return") {
		if p.typeName(0); p.tok.kind != tokenName {
			p.unexpected("a variable", hint)
		}
		name := p.expectName("")
		p.expect("=", hint)
		block.clauses = append(block.clauses, clause{pos: off, kind: letClause, name: name, value: p.expr()})
		p.expect(";", hint)
	}
	result := p.expr()
	p.expect(";", hint)
	p.expect("}", hint)
	if len(block.clauses) > 0 {
		block.clauses = append(block.clauses, clause{pos: off, kind: selectClause, value: result})
		result = &blockNode{block}
	}
	return &lambdaNode{off, params, result}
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
// start with a relational operator and otherwise tests for equality.
func (p *parser) patterns() []armNode {
	var arms []armNode
	for p.err == nil {
		a := armNode{op: "=="}
		if p.tok.isWord("_") {
			p.advance()
			return append(arms, armNode{})
		}
		if op := p.operator(relationalLevel); op != "" {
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
