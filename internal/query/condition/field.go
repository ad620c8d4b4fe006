package condition

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// field is the subject of a condition: the values at a path or, if mode is asID, the document ID.
type field struct {
	path string // in the syntax of jsondoc.Value.Walk; unused for the document ID
	mode compareMode
}

// operand returns the field that v names.
func (b *builder) operand(v rql.Value) field {
	switch v := v.(type) {
	case *rql.Path:
		return b.field(v)
	case *rql.Call:
		if v.Name == "id" && (len(v.Args) == 0 || b.isAlias(v.Args[0])) {
			return field{mode: asID}
		}
	}
	b.reject(v.Position(), fmt.Sprintf("%s is neither a field nor id()", rql.FormatValue(v)), "write the field first: Total > 5")
	return field{}
}

// isField reports whether v is a path or id() rather than a value.
func isField(v rql.Value) bool {
	call, ok := v.(*rql.Call)
	if ok {
		return call.Name == "id"
	}
	_, ok = v.(*rql.Path)
	return ok
}

// field returns the field at p, which may start with the document's alias.
func (b *builder) field(p *rql.Path) field {
	if b.scope.OnPath != nil {
		b.scope.OnPath(p)
	}
	f := field{path: p.WithoutAlias(b.scope.Alias)}
	if b.exact {
		f.mode = matchCase
	}
	if b.isAlias(p) {
		b.reject(p.Pos, fmt.Sprintf("%s is the whole document", f.path), fmt.Sprintf("name one of its fields: %s.Name", f.path))
	}
	return f
}

func (b *builder) isAlias(v rql.SelectExpr) bool {
	p, ok := v.(*rql.Path)
	return ok && b.scope.Alias != "" && p.Text() == b.scope.Alias
}

// anyValue reports whether fn holds for some value of f in the document.
func (f field) anyValue(ec *evalContext, fn func(jsondoc.Value) bool) bool {
	if f.mode == asID {
		return fn(stringValue(ec.id))
	}
	found := false
	ec.doc.Root().Walk(f.path, func(v jsondoc.Value) bool {
		found = fn(v)
		return !found
	})
	return found
}

// exists reports whether the document has f. Null and an empty array count as present.
func (f field) exists(ec *evalContext) bool {
	return f.mode == asID || ec.doc.Root().Has(f.path)
}

// matching returns a predicate that holds if fn holds for some value of f.
func (f field) matching(fn func(jsondoc.Value) bool) predicate {
	return func(ec *evalContext) bool { return f.anyValue(ec, fn) }
}
