package rql

// groupKeys parses the keys of group by. Each is an expression or array(path).
func (p *parser) groupKeys() []GroupKey {
	keys := []GroupKey{p.groupKey()}
	for p.accept(tokenComma) {
		keys = append(keys, p.groupKey())
	}
	return keys
}

func (p *parser) groupKey() GroupKey {
	k := GroupKey{Pos: p.tok.pos}
	if p.isWord("array") && p.peekIs(tokenOpenParen) {
		p.next()
		p.openParen()
		k.Array, k.Path = true, p.path()
		p.closeParen()
		return k
	}
	v := p.fieldOrExpression()
	if isConstant(v) {
		p.fail(k.Pos, "expected a field to group by", "write a field, an expression or the name of a column")
	}
	if k.Path, _ = v.(*Path); k.Path == nil {
		k.Computed = v
	}
	return k
}

func (p *parser) peekIs(k tokenKind) bool {
	t := p.peek()
	return t.kind == k
}
