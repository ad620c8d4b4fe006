package rql

// loadItems parses the items of the load clause: "path as alias, path as alias[], $id as alias".
func (p *parser) loadItems() []LoadItem {
	items := []LoadItem{p.loadItem()}
	for p.accept(tokenComma) {
		items = append(items, p.loadItem())
	}
	return items
}

func (p *parser) loadItem() LoadItem {
	item := LoadItem{Pos: p.tok.pos}
	if p.accept(tokenParam) {
		item.ID = &Param{item.Pos, p.last.text}
	} else {
		item.Path = p.path()
	}
	if !p.acceptWord("as") {
		p.failExpectedWithHint("'as'", "a loaded document needs an alias: load Company as c")
	}
	item.Alias = p.name("an alias")
	if p.accept(tokenOpenBracket) {
		item.Array = true
		p.expect(tokenCloseBracket, "']'")
	}
	return item
}

// joinItem parses "unnest path as alias" or "[left] join Collection as alias on condition".
func (p *parser) joinItem(earlier []LoadItem) LoadItem {
	item := LoadItem{Pos: p.tok.pos, Kind: Join}
	joins := 0
	for i := range earlier {
		if earlier[i].Kind != Load {
			joins++
		}
	}
	if joins == JoinsMax {
		p.stop(&LimitError{item.Pos, "the number of join and unnest clauses", JoinsMax})
	}
	switch {
	case p.acceptWord("unnest"):
		item.Kind = Unnest
		if p.isWord("timeseries") && p.peekIs(tokenOpenParen) {
			defer p.setPlace(p.setPlace(inSimple))
			item.Series = p.selectTimeSeries()
		} else {
			item.Path = p.path()
		}
		item.Alias = p.requiredAlias("unnest Lines as l")
		return item
	case p.acceptWord("left"):
		item.Kind = LeftJoin
		p.acceptWord("outer")
	default:
		p.acceptWord("inner")
	}
	p.expectWord("join")
	const example = "join Companies as c on id(c) = o.Company"
	if p.isWord("@all_docs") || p.isWord("index") && p.peekIs(tokenString) {
		p.fail(p.tok.pos, "only a collection can be joined", "write "+example)
	}
	item.Collection = p.name("the name of a collection")
	item.Alias = p.requiredAlias(example)
	if !p.acceptWord("on") {
		p.failExpectedWithHint("'on'", "write "+example)
	}
	item.On = p.condition()
	return item
}

// requiredAlias parses an alias, with or without "as".
func (p *parser) requiredAlias(example string) string {
	if p.acceptWord("as") {
		return p.name("an alias")
	}
	if p.tok.kind != tokenIdent || p.isWord("on") || clauseStartedBy(&p.tok) != noClause || startsUnreservedClause(&p.tok) {
		p.failExpectedWithHint("'as'", "write "+example)
	}
	return p.ident("an alias")
}
