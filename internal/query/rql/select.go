package rql

// selectClause parses the rest of a select clause. pos is the position of the keyword select.
func (p *parser) selectClause(pos Pos) *Select {
	s := &Select{Pos: pos, Distinct: p.acceptWord("distinct")}
	switch p.tok.kind {
	case tokenStar:
		p.next()
		s.All = true
	case tokenOpenBrace:
		s.Object = p.script()
	default:
		s.Items = p.selectItems()
	}
	return s
}

func (p *parser) selectItems() []SelectItem {
	items := []SelectItem{p.selectItem()}
	for p.accept(tokenComma) {
		items = append(items, p.selectItem())
	}
	return items
}

func (p *parser) selectItem() SelectItem {
	item := SelectItem{Pos: p.tok.pos}
	isDoubleQuoted := p.tok.kind == tokenString && p.lex.text[p.tok.pos.Off] == '"'
	item.Value = p.selected()
	if p.acceptWord("as") {
		item.Alias = p.name("an alias")
	}
	if path, ok := item.Value.(*Path); ok && isDoubleQuoted && item.Alias != "" {
		item.IsDoubleQuoted = len(path.Segments) == 1 && path.Segments[0].subscript() == ""
	}
	return item
}

// selected parses one item of the select list. A string is taken as a field name here, because
// clients quote fields that way.
func (p *parser) selected() SelectExpr {
	if p.tok.kind == tokenIdent && p.peekIs(tokenOpenParen) {
		switch {
		case p.isWord("facet"):
			defer p.setPlace(p.setPlace(inSimple))
			return p.facet()
		case p.isWord("timeseries"):
			defer p.setPlace(p.setPlace(inSimple))
			return p.selectTimeSeries()
		}
	}
	v := p.valueOrCondition(fieldOperand)
	if v == nil {
		return nil
	}
	return v
}

func (p *parser) selectTimeSeries() *TimeSeries {
	p.next()
	p.openParen()
	t := p.timeSeries()
	p.closeParen()
	return t
}
