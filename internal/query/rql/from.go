package rql

// from parses the from clause, such as "from Orders as o", "from index 'Orders/ByTotal'", "from
// @all_docs" or "from Users (Revisions = true) as u".
func (p *parser) from() From {
	f := From{Pos: p.tok.pos}
	if !p.acceptWord("from") {
		p.failMissingFrom()
		return f
	}
	f.NameAt = p.tok.pos
	switch {
	case p.isWord("@all_docs"), p.isWord("@all"), p.tok.kind == tokenString && foldEqual(p.tok.text, "@all_docs"):
		// The string form is accepted too, because clients quote all names.
		f.Kind = AllDocs
		p.next()
	case p.isWord("index") && p.nameFollows():
		p.next()
		f.Kind, f.NameAt = Index, p.tok.pos
		f.Name = p.name("the name of an index")
	case p.isReserved():
		p.failExpectedWithHint("the name of a collection", "write it in quotes: from '"+p.tok.text+"'")
	default:
		f.Name = p.name("the name of a collection")
	}
	if p.accept(tokenOpenParen) {
		f.Filter = p.condition()
		p.closeParen()
	}
	f.Alias = p.fromAlias()
	return f
}

// nameFollows reports whether the next token is a name. It distinguishes "from index 'X'" and "from
// index X" from a query on a collection named index.
func (p *parser) nameFollows() bool {
	t := p.peek()
	return t.kind == tokenString || t.kind == tokenIdent && !t.isWord("as") && clauseStartedBy(&t) == noClause
}

func (p *parser) fromAlias() string {
	if p.acceptWord("as") {
		return p.name("an alias")
	}
	if p.tok.kind != tokenIdent || clauseStartedBy(&p.tok) != noClause {
		return ""
	}
	if hint := unsupportedJoins.lookup(p.tok.text); hint != "" && new(p.peek()).isWord("join") {
		p.fail(p.tok.pos, "there is no "+p.tok.text+" join", hint)
	}
	if startsUnreservedClause(&p.tok) {
		if t := p.peek(); t.kind != tokenEnd && t.kind != tokenSemicolon && clauseStartedBy(&t) == noClause {
			return ""
		}
	}
	return p.ident("an alias")
}

func (p *parser) failMissingFrom() {
	hint := "a query starts with from: from Orders where Total > 10"
	if p.tok.kind == tokenIdent {
		if h := didYouMean(p.tok.text, "from", "declare"); h != "" {
			hint = h
		}
	}
	p.failExpectedWithHint("'from'", hint)
}
