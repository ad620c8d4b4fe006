package jsmap

import (
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/javascript"
)

// nativeMap is a fast path that runs the most common maps without the script engine. They return an
// object of paths and constants, or one such object for each item of an array:
//
//	u => ({ Name: u.Name, City: u.Address.City })
//	o => o.Lines.map(l => ({ Product: l.Product, Company: o.Company }))
//
// If a path needs more than lookups in objects, as name.length does, the document is left to the
// engine.
type native struct {
	arrayPath []string // path to the array; nil if there is none
	fields    []nativeField
}

// nativeField is a field of the result. It is a constant or a path, which starts at the array item
// or, if fromDocument is set, at the document.
type nativeField struct {
	name     string
	path     []string
	outer    bool
	constant jsondoc.Value
}

// nativeParser parses a function in the subset that the fast paths support, and sets failed on
// anything else.
type reader struct {
	tokens []javascript.Token
	failed bool
}

// compileNativeMap compiles function for the fast path. It returns nil if that is not possible.
func nativeOf(function []javascript.Token) *native {
	r := &reader{tokens: function}
	item, block := r.head()
	n := &native{}
	if block {
		r.want("return")
		// a line break after return ends the statement
		r.failed = r.failed || len(r.tokens) > 0 && r.tokens[0].NewLine
	}
	outer := ""
	if len(r.tokens) > 2 && r.tokens[0].Text == item && r.tokens[1].Text == "." {
		n.arrayPath = r.path(item)
		if last := len(n.arrayPath) - 1; last < 1 || n.arrayPath[last] != "map" {
			return nil
		}
		n.arrayPath = n.arrayPath[:len(n.arrayPath)-1]
		r.want("(")
		outer = item
		var inner bool
		if item, inner = r.head(); item == outer || inner {
			return nil
		}
		n.fields = r.object(item, outer)
		r.want(")")
	} else {
		n.fields = r.object(item, outer)
	}
	if block {
		r.take(";")
		r.want("}")
	}
	if r.failed || len(r.tokens) > 0 || len(n.fields) == 0 {
		return nil
	}
	return n
}

func (r *reader) next() javascript.Token {
	if len(r.tokens) == 0 {
		r.failed = true
		return javascript.Token{}
	}
	t := r.tokens[0]
	r.tokens = r.tokens[1:]
	return t
}

func (r *reader) take(text string) bool {
	if len(r.tokens) == 0 || r.tokens[0].Text != text {
		return false
	}
	r.tokens = r.tokens[1:]
	return true
}

func (r *reader) want(text string) {
	if !r.take(text) {
		r.failed = true
	}
}

// parseFunctionHead parses x =>, (x) => or function (x), and reports whether a block follows.
func (r *reader) head() (param string, block bool) {
	function := r.take("function")
	brackets := r.take("(")
	t := r.next()
	if t.Kind != javascript.Name || function && !brackets {
		r.failed = true
	}
	if brackets {
		r.want(")")
	}
	if !function {
		r.want("=>")
	}
	return t.Text, r.take("{")
}

// inheritedNames lists the properties that every object inherits, for which a field lookup is not
// enough.
var inheritedNames = []string{
	"constructor", "hasOwnProperty", "isPrototypeOf", "propertyIsEnumerable", "toLocaleString", "toString", "valueOf", "__proto__",
}

// parsePath parses item.a.b and returns the names after item.
func (r *reader) path(item string) []string {
	if r.next().Text != item {
		r.failed = true
	}
	var names []string
	for r.take(".") || r.take("?.") {
		t := r.next()
		if t.Kind != javascript.Name || slices.Contains(inheritedNames, t.Text) || strings.Contains(t.Text, `\`) {
			r.failed = true
		}
		names = append(names, t.Text)
	}
	return names
}

// parseObject parses ({ name: value, … }), with or without the parentheses.
func (r *reader) object(item, outer string) []nativeField {
	brackets := r.take("(")
	r.want("{")
	var fields []nativeField
	for !r.failed && !r.take("}") {
		f := r.field(item, outer)
		if slices.ContainsFunc(fields, func(other nativeField) bool { return other.name == f.name }) {
			r.failed = true
		}
		fields = append(fields, f)
		if len(r.tokens) > 0 && r.tokens[0].Text != "}" {
			r.take(",") // the comma may be missing; see rewrite.go
		}
	}
	if brackets {
		r.want(")")
	}
	return fields
}

func (r *reader) field(item, outer string) nativeField {
	t := r.next()
	f := nativeField{name: t.Text}
	switch t.Kind {
	case javascript.String:
		f.name = unquote(t.Text)
		r.failed = r.failed || strings.Contains(t.Text, `\`)
	case javascript.Name:
	default:
		r.failed = true
	}
	r.want(":")
	if f.name == "_" || f.name == "__proto__" || strings.HasPrefix(f.name, "$") || r.failed || len(r.tokens) == 0 {
		r.failed = true
		return f
	}
	switch v := r.tokens[0]; {
	case v.Kind == javascript.Name && v.Text == item:
		f.path = r.path(item)
	case v.Kind == javascript.Name && v.Text == outer:
		f.path, f.outer = r.path(outer), true
	default:
		f.constant = r.constant()
	}
	if len(r.tokens) > 0 {
		t := r.tokens[0]
		// The next field may start on a new line without a comma.
		next := t.NewLine && (t.Kind == javascript.Name || t.Kind == javascript.String)
		r.failed = r.failed || !next && !t.Is(",") && !t.Is("}") // any other token is an operator or a call
	}
	return f
}

// parseConstant parses a number, a string without escapes, true or false.
func (r *reader) constant() jsondoc.Value {
	t := r.next()
	text := t.Text
	switch {
	case t.Kind == javascript.String && !strings.Contains(text, `\`):
		text = string(jsondoc.AppendString(nil, unquote(text)))
	case t.Kind == javascript.Number || t.Kind == javascript.Name && (text == "true" || text == "false"):
	default:
		r.failed = true
		return jsondoc.Value{}
	}
	d, err := jsondoc.Parse([]byte(text))
	if err != nil { // not valid JSON, such as 0x10 or 1_000
		r.failed = true
		return jsondoc.Value{}
	}
	return d.Root()
}

// buildEntries builds the entries for item in b. ok is false if the item needs the engine.
func (n *native) buildEntries(w *entryBuilder, item jsondoc.Value) (ok bool) {
	w.entries, w.fields = w.entries[:0], w.fields[:0]
	if n.arrayPath == nil {
		return n.buildEntry(w, item, item)
	}
	list, _, ok := lookupPath(item, n.arrayPath)
	if !ok || list.IsNull() {
		return ok
	}
	if list.Kind() != jsondoc.Array {
		return false
	}
	for i := range list.Len() {
		if !n.buildEntry(w, list.At(i), item) {
			return false
		}
	}
	return true
}

func (n *native) buildEntry(w *entryBuilder, item, outer jsondoc.Value) bool {
	start := len(w.fields)
	for i := range n.fields {
		f := &n.fields[i]
		from := item
		if f.outer {
			from = outer
		}
		v, exists := f.constant, true
		if f.constant.IsNull() {
			var ok bool
			if v, exists, ok = lookupPath(from, f.path); !ok {
				return false
			}
		}
		if exists {
			w.fields = append(w.fields, entry.Field{Name: f.name, Value: v})
		}
	}
	w.entries = append(w.entries, entry.Entry{Fields: w.fields[start:len(w.fields):len(w.fields)]})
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
