package rql

import (
	"bytes"
	"encoding/hex"
	"hash/fnv"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/query/javascript"
)

// AppendShape appends the query to dst as String prints it, but without its values, so that queries
// that differ only in values have the same text:
//
//   - Literals and parameters become "?", and so does a whole list of them.
//   - Repeated alternatives, as in "A = 1 or A = 2 or A = 3", become "A = ? or ...".
//   - A script becomes a hash of its code, without its literals, comments and layout.
//
// The names of collections, indexes, fields, aliases and functions remain. The result is not RQL.
func (q *Query) AppendShape(dst []byte) []byte {
	p := printer{b: dst, hideValues: true}
	p.query(q)
	return p.b
}

// isConstant reports whether v is a literal or a parameter.
func isConstant(v Value) bool {
	switch v.(type) {
	case nil, *Path, *Call, *Case:
		return false
	}
	return true
}

// compare prints a comparison. In "Name = Ada" and in "'Ada' = Name", Ada parses as a field but was
// probably meant as a value, so a shape hides such a name.
func (p *printer) compare(c *Compare) {
	left, right := c.Left, c.Right
	if rightPath, ok := right.(*Path); ok && p.hideValues {
		hidden := &Path{Segments: []Segment{{Name: "<field>"}}}
		if leftPath, ok := left.(*Path); ok && leftPath.Segments[0].Quoted {
			left = hidden
		}
		if len(rightPath.Segments) == 1 {
			right = hidden
		}
	}
	p.leadingValue(left)
	p.text(" " + c.Op.String() + " ")
	p.value(right)
}

// ambiguousPath prints a path of load or include. In "include 'users/1'", the string parses as a
// field but was probably meant as an ID, so a shape hides it.
func (p *printer) ambiguousPath(path *Path) {
	if p.hideValues && path.Segments[0].Quoted {
		p.text("<field>")
		return
	}
	p.path(path)
}

// list prints values whose number is not part of a shape.
func (p *printer) list(values []Value) {
	if p.hideValues && len(values) > 1 && !slices.ContainsFunc(values, func(v Value) bool { return !isConstant(v) }) {
		values = values[:1]
	}
	p.values(values)
}

// alternatives prints the terms of an Or.
func (p *printer) alternatives(terms []Condition) {
	const operator = " or "
	if !p.hideValues {
		p.terms(terms, operator, isOr)
		return
	}
	var previous []byte
	repeated := false
	for i, t := range terms {
		if i > 0 {
			p.text(operator)
		}
		start := len(p.b)
		p.term(t, isOr)
		switch {
		case !bytes.Equal(p.b[start:], previous):
			previous = p.b[start:]
			repeated = false
		case repeated:
			p.b = p.b[:start-len(operator)]
		default:
			p.b = append(p.b[:start], "..."...)
			repeated = true
		}
	}
}

// parameterName prints an element of Declaration.Params, which may include a default value.
func (p *printer) parameterName(parameter string) {
	if name, _, hasDefault := strings.Cut(parameter, " = "); hasDefault && p.hideValues {
		parameter = name + " = ?"
	}
	p.text(parameter)
}

// script prints JavaScript. The hash in a shape omits literals, because a reader who knows the rest
// of the script could otherwise find a short value by trying all of them.
func (p *printer) script(code string) {
	if !p.hideValues {
		p.text(code)
		return
	}
	hash := fnv.New32a()
	scanner := javascript.NewScanner(code)
	for t := scanner.Next(); t.Kind != javascript.End; t = scanner.Next() {
		isName := t.Kind == javascript.Name && t.Text != "true" && t.Text != "false" && t.Text != "null"
		if isName || t.Kind == javascript.Punctuator {
			hash.Write([]byte(t.Text))
		}
		hash.Write([]byte{0})
	}
	p.text("{ script ")
	p.b = hex.AppendEncode(p.b, hash.Sum(nil))
	p.text(" }")
}
