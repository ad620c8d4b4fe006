package linq

import (
	"strings"

	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// primary parses a literal, a name, an expression with the operator "new", or a parenthesized
// expression.
func (p *parser) primary() node {
	t := p.tok
	switch {
	case t.kind == tokenNumber:
		p.advance()
		return &literalNode{pos(t.off), parseNumber(t.text).withType(t.typ)}
	case t.kind == tokenString:
		p.advance()
		if p.text[t.off] == '\'' {
			return &literalNode{pos(t.off), charValue(t.text)}
		}
		return &literalNode{pos(t.off), textValue(t.text)}
	case t.kind == tokenInterpolated:
		return p.interpolated()
	case t.kind == tokenName:
		return p.nameExpr()
	case t.is("("):
		p.advance()
		if p.tok.is(")") {
			p.unexpected("a value", "")
		}
		items := p.args()
		if len(items) == 1 {
			return items[0]
		}
		return tupleNode(pos(t.off), items)
	case p.accept("["): // a collection expression
		n := &arrayNode{pos: pos(t.off)}
		for p.err == nil && !p.accept("]") {
			if n.items = append(n.items, p.expr()); !p.tok.is("]") {
				p.expect(",", "")
			}
		}
		return n
	case t.is("{"):
		p.unexpected("a value", "objects are written new { … }")
	default:
		p.unexpected("a value", "")
	}
	return nil
}

// nameExpr parses an expression that starts with a name.
func (p *parser) nameExpr() node {
	p.skipNamespace()
	t := p.tok
	p.advance()
	switch t.text {
	case "new":
		return p.newValue(pos(t.off))
	case "null", "true", "false":
		return &literalNode{pos(t.off), map[string]value{"null": nullValue, "true": boolValue(true), "false": boolValue(false)}[t.text]}
	case "default":
		return p.defaultValue(pos(t.off))
	case "checked", "unchecked": // Numbers never overflow.
		if p.tok.is("(") {
			return p.primary()
		}
	case "nameof":
		if p.accept("(") {
			name, _ := p.typeName(0)
			p.expect(")", "")
			return &literalNode{pos(t.off), textValue(baseTypeName(name))}
		}
	case "this", "AbstractIndexCreationTask": // these prefixes have no effect, as in this.Id(…)
		if p.accept(".") {
			return p.nameExpr()
		}
	}
	return &nameNode{pos(t.off), t.text}
}

// postfix parses the member accesses, indexers, calls and switch expressions after a value.
func (p *parser) postfix(n node) node {
	for links := 0; p.checkChain(links); links++ {
		off := pos(p.tok.off)
		switch {
		case p.accept(".") || p.accept("?."):
			n = &memberNode{off, n, p.expectName("the name of a member")}
		case p.tok.is("!"): // the null-forgiving operator has no effect
			p.advance()
		case p.tok.is("?") && p.peekByte(0) == '[': // a?[i] equals a[i], because indexing null yields a missing value
			p.advance()
		case p.accept("["):
			n = &indexNode{off, n, p.expr()}
			p.expect("]", "")
		case p.tok.is("("):
			n = p.call(n, "")
		case p.tok.is("<"):
			typ := p.typeArgs()
			if typ == "" {
				return n
			}
			n = p.call(n, typ)
		case p.tok.isWord("switch") && p.peek().is("{"):
			n = p.switchExpr(n)
		default:
			return n
		}
	}
	return n
}

// call parses the parenthesized arguments of a call of callee. typ is the call's type argument, or
// "".
func (p *parser) call(callee node, typ string) node {
	n := &callNode{pos: pos(p.tok.off), callee: callee, typ: typ}
	switch c := callee.(type) {
	case *nameNode:
		n.pos = c.pos
	case *memberNode:
		n.pos = c.pos
	default:
		p.unexpected("an operator", "only functions can be called")
		return n
	}
	p.advance()
	n.args = p.args()
	return n
}

// args parses arguments and the closing parenthesis. The opening one has already been consumed.
func (p *parser) args() []node {
	var args []node
	for !p.accept(")") {
		if len(args) > 0 {
			p.expect(",", "")
		}
		if p.err != nil {
			return nil
		}
		if p.tok.kind == tokenName && p.peek().is(":") {
			n := fieldNode{pos: pos(p.tok.off), name: p.expectName("")}
			p.advance()
			n.value = p.expr()
			args = append(args, &n)
			continue
		}
		args = append(args, p.expr())
	}
	return args
}

func (p *parser) object(off pos) node {
	n := &objectNode{pos: off}
	p.expect("{", "objects are written new { … }, arrays new[] { … }")
	for p.err == nil && !p.accept("}") {
		f := p.field()
		for _, other := range n.fields {
			if other.name == f.name && p.err == nil {
				p.fail(int(f.pos), "the field '"+f.name+"' is defined twice", "give one of them another name: Name = …")
			}
		}
		n.fields = append(n.fields, f)
		if !p.tok.is("}") {
			p.expect(",", "separate fields with commas")
		}
	}
	return n
}

// field parses Name = value, or a path, whose last part becomes the name.
func (p *parser) field() fieldNode {
	f := fieldNode{pos: pos(p.tok.off)}
	if p.tok.kind == tokenName && p.peek().is("=") {
		f.name = p.expectName("")
		p.advance()
		f.value = p.memberValue()
		return f
	}
	f.value = p.expr()
	switch n := f.value.(type) {
	case *memberNode:
		f.name = n.name
	case *nameNode:
		f.name = n.name
	default:
		p.fail(int(f.pos), "this field has no name", "write Name = … before it")
	}
	return f
}

// interpolated parses an interpolated string. The token's text is the raw content between the
// quotes, which is p.text[off:end]. Placeholders are parsed in place there, so that their nodes and
// errors have positions in the definition.
func (p *parser) interpolated() node {
	t := p.tok
	n := &interpolatedNode{pos: pos(t.off)}
	end := t.end - 1
	off := end - len(t.text)
	for p.err == nil {
		text, size := cutAtPlaceholder(p.text[off:end])
		if t.verbatim {
			text = strings.ReplaceAll(text, `""`, `"`)
		} else {
			text, _ = dotnet.Unescape(text)
		}
		part := partNode{text: text}
		off += size
		if off < end {
			off = p.placeholder(off+1, end, &part)
		}
		n.parts = append(n.parts, part)
		if part.value == nil {
			break
		}
	}
	p.advance()
	return n
}

// cutAtPlaceholder returns the text of raw before its first placeholder, and the offset of
// that placeholder's brace, or len(raw) if there is none. A placeholder is an expression in braces,
// such as {x} or {x:F2}; doubled braces are literal text.
func cutAtPlaceholder(raw string) (text string, offset int) {
	for offset < len(raw) && (raw[offset] != '{' || strings.HasPrefix(raw[offset:], "{{")) {
		if raw[offset] == '{' {
			offset++
		}
		offset++
	}
	return strings.NewReplacer("{{", "{", "}}", "}").Replace(raw[:offset]), offset
}

// placeholder parses a placeholder into part, and returns the offset after its closing brace. off
// is the offset of its expression in p.text, and end is the offset of the string's closing quote.
func (p *parser) placeholder(off, end int, part *partNode) int {
	sub := parser{text: p.text[:end], off: off, depth: p.depth}
	sub.advance()
	part.value = sub.expr()
	if sub.tok.is(":") || sub.tok.is(",") {
		n := max(0, strings.IndexByte(sub.text[sub.off:], '}'))
		var ok bool
		if _, part.width, part.format, ok = dotnet.CutPlaceholder(sub.text[sub.tok.off : sub.off+n]); !ok {
			sub.fail(sub.off, "the width must be an integer from -32768 to 32767", "")
		}
		sub.off += n
		sub.advance()
	}
	if !sub.tok.is("}") {
		sub.unexpected("'}'", "interpolated values are written {value} or {value:format}")
	}
	if sub.err != nil {
		p.fail(sub.err.Off, sub.err.Msg, sub.err.Hint)
	}
	return sub.off
}
