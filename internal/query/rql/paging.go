package rql

// paging parses the rest of a limit or offset clause, as c specifies. To skip 20 results and return
// 10, a query has either "limit 20, 10", or "limit 10" and "offset 20" in any order. Both clauses
// fill in q.Limit.
func (p *parser) paging(c clauseKind, pos Pos, q *Query) {
	if q.Limit == nil {
		q.Limit = &Limit{Pos: pos}
	}
	first := p.countValue(clauseWords[c])
	if c == clauseOffset {
		p.setOffset(pos, first, q.Limit)
		return
	}
	if !p.accept(tokenComma) {
		q.Limit.Size = first
		return
	}
	p.setOffset(pos, first, q.Limit)
	q.Limit.Size = p.countValue("limit")
}

func (p *parser) setOffset(pos Pos, v Value, l *Limit) {
	if l.Offset != nil {
		p.fail(pos, "duplicate offset; the first is at "+l.Offset.Position().LineColumn(),
			"write limit offset, size or limit size offset offset")
		return
	}
	l.Offset = v
}

// countValue parses a number of results: a non-negative integer, a parameter or null.
func (p *parser) countValue(clause string) Value {
	t := p.tok
	switch {
	case t.kind == tokenParam:
		p.next()
		return &Param{t.pos, t.text}
	case t.isWord("null"):
		p.next()
		return &NullLit{t.pos}
	case t.kind == tokenNumber:
		p.next()
		n := &NumberLit{t.pos, t.text}
		if i, ok := n.Int64(); !ok || i < 0 {
			p.fail(t.pos, "'"+clause+"' takes a non-negative integer, found "+t.text, "")
		}
		return n
	}
	p.failExpected("a number or parameter")
	return nil
}
