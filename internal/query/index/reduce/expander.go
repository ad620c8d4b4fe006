package reduce

import (
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// An Expander makes rows of documents as a map-reduce index with the same keys would, for a query that
// groups them itself. It is not safe for concurrent use.
type Expander struct{ rows rowExpander }

// ExpanderOptions configures an Expander.
type ExpanderOptions struct {
	Roots      int   // the number of roots of each document
	Keys       []Key // Their paths are ignored in favor of KeySources.
	KeySources []Source
	Fields     []Source // for Expander.Visit
	// Emit receives the key of each row, as AppendKey encodes it. It may append to the key.
	Emit func(key []byte) error
}

// NewExpander returns an Expander.
func NewExpander(o ExpanderOptions) *Expander {
	e := &Expander{rowExpander{keys: o.Keys, rootCount: o.Roots, emit: o.Emit}}
	e.rows.plan(o.KeySources, o.Fields)
	return e
}

// Expand emits the rows of a document. It returns the error of Emit, or a fault.TooLarge error.
func (e *Expander) Expand(roots []jsondoc.Value) error {
	_, err := e.rows.run(roots)
	return err
}

// Visit is like fieldpath.Path.Visit for an element of ExpanderOptions.Fields, in the row that is being
// emitted. In an array that a key expands, it visits only the item of that row.
func (e *Expander) Visit(field int, fn func(jsondoc.Value) bool) bool {
	return e.rows.visit(e.rows.fieldSources[field], fn)
}

// AppendCanonicalKey appends the key of the row that is being emitted, as the function of this name does.
func (e *Expander) AppendCanonicalKey(dst []byte) []byte {
	return e.rows.appendKey(dst, AppendCanonicalKey)
}
