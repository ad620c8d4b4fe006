package jsmap

import (
	"math"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/javascript"
)

// nativeMap is a fast path that runs the most common maps without the script engine. They return an
// object whose values are constants or property paths, or one such object for each element of an
// array:
//
//	u => ({ Name: u.Name, City: u.Address.City })
//	o => o.Lines.map(l => ({ Product: l.Product, Company: o.Company }))
//
// If a path needs more than lookups in objects, as name.length does, the document is left to the
// engine.
type nativeMap struct {
	arrayPath []string // path to the array whose elements are mapped; nil if the map returns a single object
	fields    []nativeField
}

// nativeField is a field of the result. If nativeField.constant is not null, the field always has
// that value. Otherwise it has the value at nativeField.path, which starts at the argument of the
// innermost function. In a map over an array, that argument is the current element, and
// fromDocument is set for a path that starts at the document instead.
type nativeField struct {
	name         string
	path         []string
	fromDocument bool
	constant     jsondoc.Value
}

// nativeParser parses a function in the subset that the fast paths support, and sets failed on
// anything else.
type nativeParser struct {
	tokens []javascript.Token
	failed bool
}

// compileNativeMap compiles function for the fast path. It returns nil if that is not possible.
func compileNativeMap(function []javascript.Token) *nativeMap {
	p := &nativeParser{tokens: function}
	param, hasBlock := p.parseFunctionHead()
	n := &nativeMap{}
	if hasBlock {
		p.expect("return")
		// In JavaScript, a line break after the keyword "return" ends the statement, so such a
		// function returns nothing.
		p.failed = p.failed || len(p.tokens) > 0 && p.tokens[0].NewLine
	}
	documentParam := ""
	if len(p.tokens) > 2 && p.tokens[0].Text == param && p.tokens[1].Text == "." {
		n.arrayPath = p.parsePath(param)
		if last := len(n.arrayPath) - 1; last < 1 || n.arrayPath[last] != "map" {
			return nil
		}
		n.arrayPath = n.arrayPath[:len(n.arrayPath)-1]
		p.expect("(")
		documentParam = param
		var innerHasBlock bool
		if param, innerHasBlock = p.parseFunctionHead(); param == documentParam || innerHasBlock {
			return nil
		}
		n.fields = p.parseObject(param, documentParam)
		p.expect(")")
	} else {
		n.fields = p.parseObject(param, documentParam)
	}
	if hasBlock {
		p.accept(";")
		p.expect("}")
	}
	if p.failed || len(p.tokens) > 0 || len(n.fields) == 0 {
		return nil
	}
	return n
}

func (p *nativeParser) next() javascript.Token {
	if len(p.tokens) == 0 {
		p.failed = true
		return javascript.Token{}
	}
	t := p.tokens[0]
	p.tokens = p.tokens[1:]
	return t
}

func (p *nativeParser) accept(text string) bool {
	if len(p.tokens) == 0 || p.tokens[0].Text != text {
		return false
	}
	p.tokens = p.tokens[1:]
	return true
}

func (p *nativeParser) expect(text string) {
	if !p.accept(text) {
		p.failed = true
	}
}

// parseFunctionHead parses "x =>", "(x) =>" or "function (x)", and returns the name of the
// parameter. If the body is a block, it also consumes the opening brace and sets hasBlock.
func (p *nativeParser) parseFunctionHead() (param string, hasBlock bool) {
	hasKeyword := p.accept("function")
	hasParens := p.accept("(")
	t := p.next()
	if t.Kind != javascript.Name || hasKeyword && !hasParens {
		p.failed = true
	}
	if hasParens {
		p.expect(")")
	}
	if !hasKeyword {
		p.expect("=>")
	}
	return t.Text, p.accept("{")
}

// inheritedNames lists the properties that every JavaScript object inherits. A script sees them
// even in a document that has no such field, so the fast path rejects paths that name them.
var inheritedNames = []string{
	"constructor", "hasOwnProperty", "isPrototypeOf", "propertyIsEnumerable", "toLocaleString", "toString", "valueOf", "__proto__",
}

// parsePath parses a path such as x.a.b, where x must be the name in param, and returns the names
// after x.
func (p *nativeParser) parsePath(param string) []string {
	if p.next().Text != param {
		p.failed = true
	}
	var names []string
	for p.accept(".") || p.accept("?.") {
		t := p.next()
		if t.Kind != javascript.Name || slices.Contains(inheritedNames, t.Text) || strings.Contains(t.Text, `\`) {
			p.failed = true
		}
		names = append(names, t.Text)
	}
	return names
}

// parseObject parses ({ name: value, … }), with or without the parentheses. param is the name of
// the innermost function's parameter. If that function maps the elements of an array, documentParam
// is the name of the outer function's parameter, and otherwise it is empty.
func (p *nativeParser) parseObject(param, documentParam string) []nativeField {
	hasParens := p.accept("(")
	p.expect("{")
	var fields []nativeField
	for !p.failed && !p.accept("}") {
		f := p.parseField(param, documentParam)
		if slices.ContainsFunc(fields, func(other nativeField) bool { return other.name == f.name }) {
			p.failed = true
		}
		fields = append(fields, f)
		if len(p.tokens) > 0 && p.tokens[0].Text != "}" {
			p.accept(",") // the comma may be missing; see rewrite.go
		}
	}
	if hasParens {
		p.expect(")")
	}
	return fields
}

// parseField parses one property of an object literal, whose value must be a path or a constant. It
// fails for names with a special meaning: "_" for dynamic fields, "__proto__", and names that start
// with $, which mark annotations.
func (p *nativeParser) parseField(param, documentParam string) nativeField {
	t := p.next()
	f := nativeField{name: t.Text}
	switch t.Kind {
	case javascript.String:
		f.name = unquote(t.Text)
		p.failed = p.failed || strings.Contains(t.Text, `\`)
	case javascript.Name:
	default:
		p.failed = true
	}
	p.expect(":")
	if f.name == "_" || f.name == "__proto__" || strings.HasPrefix(f.name, "$") || p.failed || len(p.tokens) == 0 {
		p.failed = true
		return f
	}
	switch v := p.tokens[0]; {
	case v.Kind == javascript.Name && v.Text == param:
		f.path = p.parsePath(param)
	case v.Kind == javascript.Name && v.Text == documentParam:
		f.path, f.fromDocument = p.parsePath(documentParam), true
	default:
		f.constant = p.parseConstant()
	}
	if len(p.tokens) > 0 {
		t := p.tokens[0]
		// The next field may start on a new line without a comma.
		startsNextField := t.NewLine && (t.Kind == javascript.Name || t.Kind == javascript.String)
		// any other token is an operator or a call
		p.failed = p.failed || !startsNextField && !t.Is(",") && !t.Is("}")
	}
	return f
}

// parseConstant parses a number, a string without escapes, true or false.
func (p *nativeParser) parseConstant() jsondoc.Value {
	t := p.next()
	text := t.Text
	switch {
	case t.Kind == javascript.String && !strings.Contains(text, `\`):
		text = string(jsondoc.AppendString(nil, unquote(text)))
	case t.Kind == javascript.Number || t.Kind == javascript.Name && (text == "true" || text == "false"):
	default:
		p.failed = true
		return jsondoc.Value{}
	}
	d, err := jsondoc.Parse([]byte(text))
	if err != nil { // not valid JSON, such as 0x10 or 1_000
		p.failed = true
		return jsondoc.Value{}
	}
	return d.Root()
}

// buildEntries builds the entries for a document in b. ok is false if the document needs the
// engine.
func (n *nativeMap) buildEntries(b *entryBuilder, document jsondoc.Value) (ok bool) {
	b.entries, b.fields = b.entries[:0], b.fields[:0]
	if n.arrayPath == nil {
		return n.buildEntry(b, document, document)
	}
	list, _, ok := lookupPath(document, n.arrayPath)
	if !ok || list.IsNull() {
		return ok
	}
	if list.Kind() != jsondoc.Array {
		return false
	}
	for i := range list.Len() {
		if !n.buildEntry(b, list.At(i), document) {
			return false
		}
	}
	return true
}

// fanoutBytes returns the memory of the entries for the mapped array of a document.
func (n *nativeMap) fanoutBytes(document jsondoc.Value) int {
	list, _, _ := lookupPath(document, n.arrayPath)
	if list.Kind() != jsondoc.Array {
		return 0
	}
	return int(min(int64(list.Len())*int64(len(n.fields)*entry.FieldBytes+entry.FieldBytes/2), math.MaxInt))
}

// buildEntry adds the entry for one element of the mapped array to b, and returns false if the
// engine is needed. For a map without an array, element is the document itself.
func (n *nativeMap) buildEntry(b *entryBuilder, element, document jsondoc.Value) bool {
	start := len(b.fields)
	for i := range n.fields {
		f := &n.fields[i]
		from := element
		if f.fromDocument {
			from = document
		}
		v, exists := f.constant, true
		if f.constant.IsNull() {
			var ok bool
			if v, exists, ok = lookupPath(from, f.path); !ok {
				return false
			}
		}
		if exists {
			b.fields = append(b.fields, entry.Field{Name: f.name, Value: v})
		}
	}
	b.entries = append(b.entries, entry.Entry{Fields: b.fields[start:len(b.fields):len(b.fields)]})
	return true
}

// lookupPath returns the value at path and whether it exists. ok is false if the path passes
// through anything but objects and null.
func lookupPath(v jsondoc.Value, path []string) (found jsondoc.Value, exists, ok bool) {
	for _, name := range path {
		if v.IsNull() {
			return jsondoc.Value{}, false, true
		}
		if v.Kind() != jsondoc.Object {
			return jsondoc.Value{}, false, false
		}
		if v, exists = v.Field(name); !exists {
			return jsondoc.Value{}, false, true
		}
	}
	return v, true, true
}
