package linq

import "strings"

// typeDepthMax limits the nesting of type arguments, and so the recursion of typeName and typeList.
const typeDepthMax = 8

// cast consumes (type) if that comes next, and returns the type. A name in parentheses counts as a
// type if it is a known C# or .NET type, since variables do not have such names.
func (p *parser) cast() (typ string, ok bool) {
	lookahead := parser{lexer: p.lexer}
	lookahead.advance()
	typ, ok = lookahead.typeName(0)
	if !ok || !lookahead.tok.is(")") || lookahead.err != nil || !isKnownType(typ) {
		return "", false
	}
	p.lexer = lookahead.lexer
	p.advance()
	return simpleTypeName(typ), true
}

// typeTests parses an optional "as type" or "is pattern" after the value n. The former becomes a
// call of TryConvert, or has no effect for an array or generic type. The latter becomes a switch
// expression.
func (p *parser) typeTests(n node) node {
	off := pos(p.tok.off)
	switch {
	case p.acceptWord("as"):
		typ, ok := p.typeName(0)
		if !ok || !isKnownType(typ) {
			p.unexpected("a type", "")
		}
		if typ = simpleTypeName(typ); strings.ContainsAny(typ, "<[") {
			return n
		}
		return &callNode{off, &nameNode{off, "TryConvert"}, typ, []node{n}}
	case p.acceptWord("is"):
		negated := p.acceptWord("not")
		test := &switchNode{pos: off, value: n, arms: p.patterns()}
		for i := range test.arms {
			test.arms[i].result = &literalNode{off, boolValue(!negated)}
		}
		test.arms = append(test.arms, armNode{result: &literalNode{off, boolValue(negated)}})
		return test
	}
	return n
}

// defaultValue parses what follows the keyword "default": an optional type in parentheses. The
// result is false for bool, zero for a numeric type, and null for any other type.
func (p *parser) defaultValue(off pos) node {
	if !p.accept("(") {
		return &literalNode{off, nullValue}
	}
	typ, _ := p.typeName(0)
	p.expect(")", "")
	v := nullValue
	switch convert, _ := lookupConversion(typ); {
	case strings.HasSuffix(typ, "]") || convert == nil:
	case typ == "bool" || typ == "Boolean":
		v = boolValue(false)
	default:
		if n, ok := convert(intValue(0)); ok && n.isNumber() {
			v = n
		}
	}
	return &literalNode{off, v}
}

// typeArgs consumes <type, …> if that comes next and is followed by a parenthesis, as in
// Value<DateTime>("x"). It returns the types, or "".
func (p *parser) typeArgs() string {
	if !p.tok.is("<") {
		return ""
	}
	lookahead := *p
	typ, ok := lookahead.typeList(0)
	if !ok || !lookahead.tok.is("(") || lookahead.err != nil {
		return ""
	}
	*p = lookahead
	return simpleTypeName(typ)
}

// typeName parses a type such as System.DateTime?, string[] or Func<dynamic, dynamic>, and returns
// it without spaces and question marks. depth measures how deeply the type is nested in type
// arguments, and is 0 at the top level.
func (p *parser) typeName(depth int) (string, bool) {
	if p.tok.kind != tokenName || depth > typeDepthMax {
		return "", false
	}
	parts := []string{p.tok.text}
	p.advance()
	for p.accept(".") {
		parts = append(parts, p.tok.text)
		p.advance()
	}
	typ := strings.Join(parts, ".")
	if p.tok.is("<") {
		args, ok := p.typeList(depth + 1)
		if !ok {
			return "", false
		}
		typ += "<" + args + ">"
	}
	array := ""
	for {
		switch {
		case p.accept("?"):
			// Nullability is ignored.
		case p.tok.is("[") && p.peek().is("]"):
			p.advance()
			p.advance()
			array = "[]" // the array's rank is ignored
		default:
			return typ + array, true
		}
	}
}

// typeList parses type arguments, starting at their "<", and returns them separated by commas.
func (p *parser) typeList(depth int) (string, bool) {
	p.advance()
	var types []string
	for {
		typ, ok := p.typeName(depth + 1)
		if !ok {
			return "", false
		}
		types = append(types, typ)
		if p.accept(">") {
			return strings.Join(types, ","), true
		}
		if !p.accept(",") {
			return "", false
		}
	}
}

// simpleTypeName returns typ without its namespace and nullability, as lookupConversion expects it.
// From an array or generic type, it removes only a leading "System.".
func simpleTypeName(typ string) string {
	typ = strings.TrimRight(typ, "?")
	if i := strings.IndexAny(typ, "<["); i >= 0 {
		return strings.TrimPrefix(typ[:i], "System.") + typ[i:]
	}
	return typ[strings.LastIndexByte(typ, '.')+1:]
}

// isKnownType reports whether typ is allowed in a cast: it is a type with a conversion, Func or a
// common collection type, or an array of such a type.
func isKnownType(typ string) bool {
	typ = simpleTypeName(typ)
	if i := strings.IndexAny(typ, "<["); i >= 0 {
		typ = typ[strings.LastIndexByte(typ[:i], '.')+1 : i]
	}
	switch typ {
	case "Func", "IEnumerable", "IList", "List", "ICollection", "IDictionary", "Dictionary", "IReadOnlyList", "HashSet":
		return true
	}
	_, ok := lookupConversion(typ)
	return ok
}
