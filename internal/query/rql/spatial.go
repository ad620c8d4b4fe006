package rql

import "strings"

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
