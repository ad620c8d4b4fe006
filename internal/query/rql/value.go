package rql

import "strconv"

// operandKind determines what a quoted string means: a field name where a field is expected, and a
// literal where a value is expected.
type operandKind bool

const (
	fieldOperand operandKind = false
	valueOperand operandKind = true
)

// operand parses an expression or, where none is allowed, a path, a literal, a parameter or a call.
func (p *parser) operand(kind operandKind) Value {
	if !p.allowsExpressions() {
		return p.value(kind, &valueFunctions)
	}
	return p.operators(p.unary(kind), additive)
}

// value parses an operand that may call the given functions and any declared function. Whatever the
// kind, a string that is followed by a dot or a bracket is the first segment of a path.
func (p *parser) value(kind operandKind, functions *functionSet) Value {
	pos := p.tok.pos
	switch p.tok.kind {
	case tokenString:
		text := p.tok.text
		p.next()
		if kind == valueOperand && p.tok.kind != tokenDot && p.tok.kind != tokenOpenBracket {
			return &StringLit{pos, text}
		}
		return p.pathRest(pos, Segment{Name: text, Quoted: true})
	case tokenNumber:
		p.next()
		return &NumberLit{pos, p.last.text}
	case tokenParam:
		p.next()
		return &Param{pos, p.last.text}
	case tokenIdent:
		return p.wordValue(pos, functions)
	}
	if kind == valueOperand {
		p.failExpected("a value")
	} else {
		p.failExpected("a field")
	}
	return nil
}

// wordValue parses a value that begins with an identifier.
func (p *parser) wordValue(pos Pos, functions *functionSet) Value {
	if p.isReserved() {
		p.failExpectedWithHint("a value", "put this field name in quotes: '"+p.tok.text+"'")
		return nil
	}
	word := p.tok
	p.next()
	switch {
	case p.tok.kind == tokenOpenParen:
		return p.call(word, functions)
	case p.tok.kind == tokenDot && (word.isWord("spatial") || functions.hasNamespace(word.text)):
		return p.qualifiedPathOrCall(word, functions)
	case p.tok.kind == tokenDot || p.tok.kind == tokenOpenBracket:
		return p.pathRest(pos, Segment{Name: word.text})
	case word.isWord("true"):
		return &BoolLit{pos, true}
	case word.isWord("false"):
		return &BoolLit{pos, false}
	case word.isWord("null"):
		return &NullLit{pos}
	}
	return p.pathRest(pos, Segment{Name: word.text})
}

// qualifiedPathOrCall parses a path with a dot, or a call such as spatial.distance(…).
func (p *parser) qualifiedPathOrCall(word token, functions *functionSet) Value {
	path := p.pathRest(word.pos, Segment{Name: word.text})
	if p.tok.kind != tokenOpenParen {
		return path
	}
	word.text = path.Text()
	word.end = p.last.end
	return p.call(word, functions)
}

// path parses a field path. A string is taken as the name of a segment.
func (p *parser) path() *Path {
	pos := p.tok.pos
	switch {
	case p.tok.kind == tokenIdent && p.isReserved():
		p.failExpectedWithHint("a field", "put this field name in quotes: '"+p.tok.text+"'")
	case p.tok.kind == tokenIdent, p.tok.kind == tokenString:
		return p.pathRest(pos, p.segment())
	default:
		p.failExpected("a field")
	}
	return &Path{Pos: pos}
}

// pathRest parses the rest of a path after the name of its first segment.
func (p *parser) pathRest(pos Pos, first Segment) *Path {
	p.checkSegment(pos, first)
	// Most paths have one segment. Allocate it together with the Path.
	node := &struct {
		path         Path
		firstSegment [1]Segment
	}{path: Path{Pos: pos}}
	p.subscript(&first)
	node.firstSegment[0] = first
	node.path.Segments = p.appendPositions(node.firstSegment[:])
	for p.accept(tokenDot) {
		segmentPos := p.tok.pos
		s := p.segment()
		p.checkSegment(segmentPos, s)
		p.subscript(&s)
		node.path.Segments = p.appendPositions(append(node.path.Segments, s))
	}
	return &node.path
}

// appendPositions parses the positions that follow another one, as in Matrix[0][1].
func (p *parser) appendPositions(segments []Segment) []Segment {
	for p.tok.kind == tokenOpenBracket && segments[len(segments)-1].Indexed && !p.inSeries && p.peekIs(tokenNumber) {
		var s Segment
		p.subscript(&s)
		segments = append(segments, s)
	}
	return segments
}

func (p *parser) checkSegment(pos Pos, s Segment) {
	if s.Name == "" {
		p.fail(pos, "the name of a field cannot be empty", "")
	}
}

// segment parses the name of one segment.
func (p *parser) segment() Segment {
	s := Segment{Name: p.tok.text, Quoted: p.tok.kind == tokenString}
	if !s.Quoted && p.tok.kind != tokenIdent {
		p.failExpected("the name of a field")
	}
	p.next()
	return s
}

// subscript parses an optional [] or [n] after a segment.
func (p *parser) subscript(s *Segment) {
	if !p.accept(tokenOpenBracket) {
		return
	}
	if !p.allowScript && p.tok.kind == tokenNumber {
		n, err := strconv.Atoi(p.tok.text)
		if err != nil || n < 0 {
			p.fail(p.tok.pos, "positions are integers that start at 0", "")
		}
		s.Indexed, s.Index = true, n
		p.next()
	} else {
		s.Array = true
	}
	p.expectCloseBracket()
}

func (p *parser) expectCloseBracket() {
	if p.accept(tokenCloseBracket) {
		return
	}
	hint := "write [] for all items of an array, or [0] for the first"
	if p.inSeries {
		hint = "write Values[0] for the first value"
	}
	p.failExpectedWithHint("']'", hint)
}

// isReserved reports whether the current token is a keyword that must be quoted to be a field name,
// because without quotes it could be the start of a clause or of an alias. Client libraries quote
// exactly these words.
func (p *parser) isReserved() bool { return p.tok.kind == tokenIdent && isReservedWord(p.tok.text) }

func isReservedWord(word string) bool {
	for _, r := range [...]string{"as", "select", "where", "load", "group", "order", "include", "filter", "update"} {
		if foldEqual(word, r) {
			return true
		}
	}
	return false
}

// isPlainName reports whether s can be written without quotes as an alias, or as the name of the
// collection or index in a from clause.
func isPlainName(s string) bool {
	l := newLexer(s)
	t := l.next()
	if t.kind != tokenIdent || t.pos.Off != 0 || t.end != len(s) {
		return false
	}
	return !isReservedWord(s) && clauseStartedBy(&t) == noClause && !t.isWord("@all_docs") && !t.isWord("@all") && !t.isWord("index")
}
