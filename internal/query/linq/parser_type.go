package linq

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// typeDepthMax limits the nesting of type arguments, and so the recursion of typeName and typeList.
const typeDepthMax = 8

// cast consumes (type) if that comes next, and returns the type. A name in parentheses counts as a
// type if it is a known C# or .NET type, since variables do not have such names, or if an operand
// follows it.
func (p *parser) cast() (typ string, ok bool) {
	lookahead := parser{lexer: p.lexer}
	lookahead.advance()
	typ, ok = lookahead.typeName(0)
	if !ok || !lookahead.tok.is(")") || lookahead.err != nil || !isKnownType(typ) && !startsOperand(lookahead.peek()) {
		return "", false
	}
	p.lexer = lookahead.lexer
	p.advance()
	return simpleTypeName(typ), true
}

// startsOperand reports whether t can only begin an operand, and cannot continue an expression.
func startsOperand(t token) bool {
	const keywords = " as is switch or from let where join on equals into orderby ascending descending select group by "
	if t.kind == tokenName {
		return !strings.Contains(keywords, " "+t.text+" ")
	}
	return t.is("(") || t.is("~") || t.kind != tokenPunctuator && t.kind != tokenEnd
}

// typeTests parses an optional "as type" or "is pattern" after the value n. The former becomes an
// asNode, or has no effect for a type without a conversion. The latter becomes a type
// test or a switch expression.
func (p *parser) typeTests(n node) node {
	off := pos(p.tok.off)
	switch {
	case p.acceptWord("as"):
		typ, ok := p.typeName(0)
		if !ok {
			p.unexpected("a type", "")
		}
		typ = simpleTypeName(typ)
		if _, ok := lookupConversion(typ); !ok {
			return n
		}
		return &asNode{off, typ, n}
	case p.acceptWord("is"):
		negated := p.acceptWord("not")
		lookahead := *p
		if typ, ok := lookahead.plainTypeName(0); ok && isKnownType(typ) {
			for *p = lookahead; p.acceptRank(); {
				typ += "[]"
			}
			return &binaryNode{off, "!=", &typeTestNode{off, simpleTypeName(typ), n}, &literalNode{off, boolValue(negated)}}
		}
		test := &switchNode{pos: off, value: n, arms: p.patterns()}
		for i := range test.arms {
			test.arms[i].result = &literalNode{off, boolValue(!negated)}
		}
		test.arms = append(test.arms, armNode{result: &literalNode{off, boolValue(negated)}})
		return test
	}
	return n
}

// defaultValue parses what follows the keyword "default": an optional type in parentheses.
func (p *parser) defaultValue(off pos) node {
	if !p.accept("(") {
		return &literalNode{off, nullValue}
	}
	typ, _ := p.typeName(0)
	p.expect(")", "")
	return &literalNode{off, zeroValue(typ)}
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
// it without spaces. depth measures how deeply the type is nested in type arguments, and is 0 at
// the top level.
func (p *parser) typeName(depth int) (string, bool) {
	typ, ok := p.plainTypeName(depth)
	suffix := ""
	for ok {
		if p.acceptRank() {
			suffix = "[]"
		} else if p.accept("?") {
			suffix = cmp.Or(suffix, "?")
		} else {
			break
		}
	}
	return typ + suffix, ok
}

// acceptRank consumes the brackets of an array type, such as [] or [,], and reports whether it did.
func (p *parser) acceptRank() bool {
	if !p.tok.is("[") || !p.peek().is("]") && !p.peek().is(",") {
		return false
	}
	for p.advance(); p.tok.is(","); {
		p.advance()
	}
	return p.accept("]")
}

// plainTypeName is like typeName, but stops before a question mark or brackets.
func (p *parser) plainTypeName(depth int) (string, bool) {
	if p.tok.kind != tokenName || depth > typeDepthMax {
		return "", false
	}
	parts := []string{p.tok.text}
	p.advance()
	for p.accept(".") || p.accept("::") {
		parts = append(parts, p.tok.text)
		p.advance()
	}
	typ := strings.Join(parts, ".")
	if p.tok.is("<") {
		args, ok := p.typeList(depth + 1)
		if !ok {
			return "", false
		}
		if simpleTypeName(typ) == "Nullable" {
			return args + "?", true
		}
		typ += "<" + args + ">"
	}
	return typ, true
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

// baseTypeName is like simpleTypeName, but also removes type arguments and brackets.
func baseTypeName(typ string) string {
	if i := strings.IndexAny(typ, "<["); i >= 0 {
		typ = typ[:i]
	}
	return simpleTypeName(typ)
}

// isKnownType reports whether typ has a conversion, or is Func, a collection, or an array of these.
func isKnownType(typ string) bool {
	_, ok := lookupConversion(baseTypeName(typ))
	return ok || baseTypeName(typ) == "Func" || isCollectionType(typ)
}

// collectionType matches the names of the collections of .NET, followed by "<" if they are generic.
var collectionType = regexp.MustCompile(
	`(List|Set|Collection|Enumerable|Dictionary|Queue|Stack|Bag|Array)<|^(ArrayList|DynamicArray|Hashtable|IEnumerable|IList)$`)

func isCollectionType(typ string) bool {
	if strings.Contains(typ, "<") {
		return collectionType.MatchString(baseTypeName(typ) + "<")
	}
	return collectionType.MatchString(baseTypeName(typ))
}

// typeKeywords maps the .NET names of types to their C# keywords.
var typeKeywords = map[string]string{
	"Int16": "short", "Int32": "int", "Int64": "long", "Byte": "byte", "Double": "double", "Single": "float",
	"Decimal": "decimal", "Boolean": "bool", "String": "string", "Char": "char", "Object": "object",
}

func keywordForType(name string) string { return cmp.Or(typeKeywords[name], name) }

// skipNamespace advances to the class in a qualified name such as global::System.Linq.Enumerable.
// It does nothing unless the class is known, because System could also be a variable.
func (p *parser) skipNamespace() {
	if !p.tok.isWord("System") && !p.tok.isWord("Raven") && !p.tok.isWord("global") {
		return
	}
	lookahead := *p
	for lookahead.advance(); lookahead.accept(".") || lookahead.accept("::"); lookahead.advance() {
		if isKnownClass(lookahead.tok.text) && lookahead.peek().is(".") {
			*p = lookahead
			return
		}
	}
}

// isKnownClass reports whether the named class has any supported function or constant.
func isKnownClass(name string) bool {
	members := slices.AppendSeq(slices.Collect(maps.Keys(staticFunctions)), maps.Keys(constants))
	return isKnownType(name) || isEnumerable(name) || name == "Tuple" || name == "ValueTuple" || name == "StringComparer" ||
		slices.ContainsFunc(members, func(member string) bool { return strings.HasPrefix(member, name+".") })
}
