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
