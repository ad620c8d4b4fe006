package linq

import (
	"strconv"
	"strings"
)

// methodNode returns the call target.name(args).
func methodNode(off pos, target node, name string, args ...node) node {
	return &callNode{pos: off, callee: &memberNode{off, target, name}, args: args}
}

// newValue parses what follows the operator "new": an array, a dictionary, another collection, a
// constructor call such as DateTime(…), or an object in braces.
func (p *parser) newValue(off pos) node {
	typ, _ := p.typeName(0)
	if strings.HasSuffix(typ, "]") || p.tok.is("[") {
		return p.newArray(off, typ)
	}
	var args []node
	hasArgs := p.accept("(")
	if hasArgs {
		args = p.args()
	}
	switch name := baseTypeName(typ); {
	case isCollectionType(typ):
		return p.collection(off, name, args)
	case name == "KeyValuePair" && len(args) == 2:
		return &objectNode{off, []fieldNode{{off, "Key", args[0]}, {off, "Value", args[1]}}}
	case name == "Tuple" || name == "ValueTuple":
		return tupleNode(off, args)
	case len(args) == 1 && (name == "Func" || strings.HasSuffix(typ, "?")):
		return &castNode{off, name, args[0]}
	case len(args) > 0:
		return &newNode{off, name, args}
	case !zeroValue(name).isNull(): // a structure such as TimeOnly
		if p.accept("{") {
			p.expect("}", "")
		}
		return &literalNode{off, zeroValue(typ)}
	case hasArgs && !p.tok.is("{"):
		return &objectNode{pos: off}
	}
	return p.object(off)
}

// newArray parses the rest of new[] { … }, new T[n] { … } or new T[n].
func (p *parser) newArray(off pos, typ string) node {
	var length node
	if !p.acceptRank() && p.accept("[") {
		length = p.expr()
		p.expect("]", "")
	}
	for p.acceptRank() {
		typ += "[]"
	}
	if length == nil || p.tok.is("{") {
		array := p.initializer()
		if zeroValue(typ).isNumber() {
			for i, item := range array.items {
				if _, isLiteral := item.(*literalNode); isLiteral {
					array.items[i] = &castNode{off, typ, item}
				}
			}
		}
		return array
	}
	return methodNode(off, &nameNode{off, "Enumerable"}, "Repeat", &literalNode{off, zeroValue(typ)}, length)
}

// initializer parses items in braces. An item that has braces of its own becomes a nested array,
// and so does the key and value of ["key"] = value.
func (p *parser) initializer() *arrayNode {
	defer p.enter()()
	n := &arrayNode{pos: pos(p.tok.off), braced: true}
	p.expect("{", "put array items in braces: new[] { a, b }")
	for p.err == nil && !p.accept("}") {
		var item node
		if p.tok.is("{") {
			item = p.initializer()
		} else if item = p.expr(); p.err == nil {
			if key, ok := item.(*arrayNode); ok {
				if key.braced = p.accept("="); key.braced {
					key.items = append(key.items, p.expr())
				}
			}
		}
		n.items = append(n.items, item)
		if !p.tok.is("}") {
			p.expect(",", "")
		}
	}
	return n
}

// collection parses the optional initializer of a collection of the named type. As in C#, the
// items in inner braces are the arguments of one call of Add. If the name is empty, the first item
// decides between a list and a dictionary.
func (p *parser) collection(off pos, name string, args []node) node {
	n := &collectionNode{pos: off, typ: name, args: args}
	if p.tok.is("{") {
		n.items = p.initializer().items
	}
	constant := &objectNode{pos: off} // the entries of a dictionary whose keys are distinct literals
	seen := map[string]bool{}
	for i, item := range n.items {
		addArgs := []node{item}
		if a, ok := item.(*arrayNode); ok && a.braced {
			addArgs = a.items
		}
		if i == 0 && name == "" && len(addArgs) == 2 {
			n.typ = "Dictionary"
		}
		switch {
		case n.isDictionary() && len(addArgs) == 2:
			n.items[i] = &objectNode{off, []fieldNode{{off, "Key", addArgs[0]}, {off, "Value", addArgs[1]}}}
			if key, ok := addArgs[0].(*literalNode); ok && key.value.kind == text && !seen[key.value.text] {
				seen[key.value.text] = true
				constant.fields = append(constant.fields, fieldNode{key.pos, key.value.text, addArgs[1]})
			}
		case !n.isDictionary() && len(addArgs) == 1:
			n.items[i] = addArgs[0]
		case p.err == nil:
			p.fail(item.offset(), "this item has the wrong number of values", "write { key, value } in a dictionary, and one value in a list")
		}
	}
	if len(args) == 0 && len(n.items) > 0 && len(constant.fields) == len(n.items) {
		return constant // Unlike other dictionaries, this one can be the result of a map.
	}
	return n
}

// memberValue parses the value after "Name =" in an object, which may be a nested initializer.
func (p *parser) memberValue() node {
	if !p.tok.is("{") {
		return p.expr()
	}
	defer p.enter()()
	if lookahead := p.lexer; lookahead.next().kind == tokenName && lookahead.next().is("=") {
		return p.object(pos(p.tok.off))
	}
	return p.collection(pos(p.tok.off), "", nil)
}

// tupleNode returns an object with the fields Item1, Item2 and so on. Named items keep their names.
func tupleNode(off pos, items []node) node {
	n := &objectNode{pos: off}
	for i, item := range items {
		f, ok := item.(*fieldNode)
		if !ok {
			f = &fieldNode{off, "Item" + strconv.Itoa(i+1), item}
		}
		n.fields = append(n.fields, *f)
	}
	return n
}
