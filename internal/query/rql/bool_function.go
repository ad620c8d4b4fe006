package rql

// boolFunctions lists the functions that are conditions, in canonical spelling.
var boolFunctions = [...]string{
	"exact", "boost", "search", "startsWith", "endsWith", "lucene", "regex", "exists", "fuzzy", "proximity", "intersect",
	"moreLikeThis", "spatial.within", "spatial.contains", "spatial.intersects", "spatial.disjoint", "vector.search",
	"when", "any",
}

// boolFunction parses a boolean function if one begins at the current token. A function's name that
// is not followed by a parenthesis is a field name.
func (p *parser) boolFunction() (Condition, bool) {
	if p.tok.kind != tokenIdent {
		return nil, false
	}
	if p.isWord("spatial") || p.isWord("vector") {
		return p.qualifiedBoolFunction()
	}
	var parse func(*parser, Pos) Condition
	switch {
	case p.isWord("exact"):
		parse = (*parser).exact
	case p.isWord("boost"):
		parse = (*parser).boost
	case p.isWord("search"):
		parse = func(p *parser, pos Pos) Condition { return p.search(pos) }
	case p.isWord("startswith"):
		parse = matchParser(StartsWith)
	case p.isWord("endswith"):
		parse = matchParser(EndsWith)
	case p.isWord("lucene"):
		parse = matchParser(Lucene)
	case p.isWord("regex"):
		parse = matchParser(Regex)
	case p.isWord("exists"):
		parse = func(p *parser, pos Pos) Condition { return &Exists{pos, p.path()} }
	case p.isWord("fuzzy"):
		parse = (*parser).fuzzy
	case p.isWord("proximity"):
		parse = (*parser).proximity
	case p.isWord("intersect"):
		parse = (*parser).intersect
	case p.isWord("morelikethis"):
		parse = (*parser).moreLikeThis
	case p.isWord("when") && !p.subscription && p.findDeclaration(p.tok.text) == nil:
		parse = (*parser).when
	case p.isWord("any") && p.allowsExpressions() && p.findDeclaration(p.tok.text) == nil:
		parse = (*parser).anyItem
	default:
		return nil, false
	}
	if t := p.peek(); t.kind != tokenOpenParen {
		return nil, false
	}
	pos := p.tok.pos
	p.next()
	return p.inParens(pos, parse), true
}

// qualifiedBoolFunction parses vector.search(…) or a spatial condition. The current word may also be
// a field name. To decide, the method looks three tokens ahead: at the dot, the rest of the name and
// the opening parenthesis. If no such function follows, it consumes nothing and returns false.
func (p *parser) qualifiedBoolFunction() (Condition, bool) {
	lookahead := parser{lex: p.lex}
	lookahead.next()
	lookahead.next()
	word := lookahead.tok
	lookahead.next()
	if word.kind != tokenIdent || lookahead.tok.kind != tokenOpenParen {
		return nil, false
	}
	var parse func(*parser, Pos) Condition
	name := p.tok.text + "." + word.text
	if foldEqual(name, "vector.search") {
		parse = (*parser).vectorSearch
	}
	for f := Within; f <= Disjoint; f++ {
		if foldEqual(name, f.String()) {
			parse = func(p *parser, pos Pos) Condition { return p.spatialArgs(f, pos) }
		}
	}
	if parse == nil {
		return nil, false
	}
	pos := p.tok.pos
	p.next()
	p.next()
	p.next()
	return p.inParens(pos, parse), true
}

// inParens parses the parenthesized argument list of a boolean function that begins at pos. It
// consumes the parentheses, and calls parse for the arguments between them. The methods below,
// which are named after the functions, therefore parse only the arguments.
func (p *parser) inParens(pos Pos, parse func(*parser, Pos) Condition) Condition {
	if !p.enter() {
		return nil
	}
	defer p.leave()
	p.openParen()
	c := parse(p, pos)
	p.closeParen()
	return c
}

func (p *parser) exact(pos Pos) Condition { return &Exact{pos, p.condition()} }

func (p *parser) boost(pos Pos) Condition {
	term := p.condition()
	p.comma()
	return &Boost{pos, term, p.operand(valueOperand)}
}

func (p *parser) when(pos Pos) Condition {
	test := p.condition()
	p.comma()
	return &When{pos, test, p.condition()}
}

func (p *parser) anyItem(pos Pos) Condition {
	const example = "any(Lines as l where l.Quantity > 9)"
	c := &AnyItem{Pos: pos, Array: p.path()}
	c.Alias = p.requiredAlias(example)
	if !p.acceptWord("where") {
		p.failExpectedWithHint("'where'", "write "+example)
	}
	c.Where = p.condition()
	return c
}

func (p *parser) search(pos Pos) *Search {
	s := &Search{Pos: pos, Field: p.path()}
	p.comma()
	s.Terms = p.operand(valueOperand)
	if p.accept(tokenComma) {
		s.Operator = p.searchOperator()
	}
	return s
}

// searchOperator parses "and" or "or", as a bare word or a string.
func (p *parser) searchOperator() SearchOperator {
	t := p.tok
	if t.kind == tokenString {
		t.kind = tokenIdent
	}
	switch {
	case t.isWord("and"):
		p.next()
		return SearchAnd
	case t.isWord("or"):
		p.next()
		return SearchOr
	}
	p.failExpected("'and' or 'or'")
	return SearchDefault
}

// matchParser returns a parser for the arguments of f: startsWith, endsWith, lucene or regex.
func matchParser(f MatchFunc) func(*parser, Pos) Condition {
	return func(p *parser, pos Pos) Condition {
		m := &Match{Pos: pos, Func: f, Field: p.matchField()}
		p.comma()
		m.Text = p.operand(valueOperand)
		return m
	}
}

// matchField parses a path, id() or an expression.
func (p *parser) matchField() Value {
	pos := p.tok.pos
	switch v := p.operand(fieldOperand).(type) {
	case *Path, *Case:
		return v
	case *Call:
		if v.Name == "id" || IsComputed(v) {
			return v
		}
	}
	p.fail(pos, "expected a field or id()", "")
	return nil
}

func (p *parser) fuzzy(pos Pos) Condition {
	f := &Fuzzy{Pos: pos}
	termPos := p.tok.pos
	term, ok := p.condition().(*Compare)
	if !ok || term.Op != Equal {
		p.fail(termPos, "fuzzy takes one equality", "write fuzzy(Name = 'text', 0.7)")
		return f
	}
	f.Term = term
	p.comma()
	f.Factor = p.operand(valueOperand)
	return f
}

func (p *parser) proximity(pos Pos) Condition {
	x := &Proximity{Pos: pos}
	termPos := p.tok.pos
	term, ok := p.condition().(*Search)
	if !ok {
		p.fail(termPos, "proximity takes one search", "write proximity(search(Name, 'two words'), 3)")
		return x
	}
	x.Term = term
	p.comma()
	x.Distance = p.operand(valueOperand)
	return x
}

func (p *parser) intersect(pos Pos) Condition {
	x := &Intersect{pos, []Condition{p.condition()}}
	for p.accept(tokenComma) {
		x.Terms = append(x.Terms, p.condition())
	}
	if len(x.Terms) < 2 {
		p.failExpectedWithHint("','", "intersect takes two or more conditions")
	}
	return x
}

// moreLikeThis parses the arguments of moreLikeThis. The first is either a lone parameter, which
// holds a document, or a condition, which may also begin with a parameter.
func (p *parser) moreLikeThis(pos Pos) Condition {
	m := &MoreLikeThis{Pos: pos}
	if t := p.peek(); p.tok.kind == tokenParam && (t.kind == tokenComma || t.kind == tokenCloseParen) {
		p.next()
		m.Document = &Param{p.last.pos, p.last.text}
	} else {
		m.Term = p.condition()
	}
	if p.accept(tokenComma) {
		m.Options = p.operand(valueOperand)
	}
	return m
}
