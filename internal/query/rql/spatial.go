package rql

import "strings"

// spatial parses spatial.within(…) or one of the other spatial conditions. The current token is the
// word "spatial", which may also be a field name. To decide, the method looks three tokens ahead:
// at the dot, the name of the function and the opening parenthesis. If no spatial condition
// follows, it consumes nothing and returns false.
func (p *parser) spatial() (Condition, bool) {
	lookahead := parser{lex: p.lex}
	lookahead.next()
	lookahead.next()
	word := lookahead.tok
	lookahead.next()
	if word.kind != tokenIdent || lookahead.tok.kind != tokenOpenParen {
		return nil, false
	}
	for f := Within; f <= Disjoint; f++ {
		if strings.EqualFold("spatial."+word.text, f.String()) {
			pos := p.tok.pos
			p.next()
			p.next()
			p.next()
			return p.inParens(pos, func(p *parser, pos Pos) Condition { return p.spatialArgs(f, pos) }), true
		}
	}
	return nil, false
}

// spatialArgs parses the arguments of the spatial condition f: a field, a shape, and an optional
// tolerated distance error.
func (p *parser) spatialArgs(f SpatialFunc, pos Pos) Condition {
	s := &Spatial{Pos: pos, Func: f, Field: p.spatialField()}
	p.comma()
	s.Shape = p.shape()
	if p.accept(tokenComma) {
		s.Error = p.operand(valueOperand)
	}
	return s
}

// spatialField parses a path, spatial.point(lat, lng) or spatial.wkt(field). A whole call may also
// be written as a string: 'spatial.point(Lat, Lng)'.
func (p *parser) spatialField() Value {
	if p.tok.kind == tokenString && isSpatialCall(p.tok.text) {
		return p.quotedSpatialField()
	}
	pos := p.tok.pos
	switch v := p.value(fieldOperand, &spatialFieldFunctions).(type) {
	case *Path, *Call:
		return v
	}
	p.fail(pos, "expected a field, spatial.point(lat, lng) or spatial.wkt(field)", "")
	return nil
}

func isSpatialCall(s string) bool {
	return len(s) > len("spatial.") && foldEqual(s[:len("spatial.")], "spatial.") && strings.HasSuffix(s, ")")
}

// quotedSpatialField parses the content of the current string token with a separate parser. All
// resulting nodes get the position of the string.
func (p *parser) quotedSpatialField() Value {
	pos := p.tok.pos
	inner := parser{lex: newLexer(p.tok.text), depth: p.depth}
	inner.next()
	call, ok := inner.value(fieldOperand, &spatialFieldFunctions).(*Call)
	if inner.err != nil || !ok || inner.tok.kind != tokenEnd {
		p.fail(pos, "this string is not a spatial field", "write spatial.point(lat, lng) or spatial.wkt(field)")
		return nil
	}
	call.Pos = pos
	for _, arg := range call.Args {
		if path, ok := arg.(*Path); ok {
			path.Pos = pos
		}
	}
	p.next()
	return call
}

// shape parses spatial.circle(…), spatial.wkt(…) or spatial.point(…).
func (p *parser) shape() *Call {
	pos := p.tok.pos
	if p.tok.kind == tokenIdent {
		if c, ok := p.value(valueOperand, &shapeFunctions).(*Call); ok && shapeFunctions.find(c.Name) != nil {
			return c
		}
	}
	p.fail(pos, "expected a shape", "write spatial.circle(radius, lat, lng), spatial.wkt('…') or spatial.point(lat, lng)")
	return nil
}
