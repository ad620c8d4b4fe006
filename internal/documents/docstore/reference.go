package docstore

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Reference derives document IDs from the values at a path in a document.
type Reference struct {
	Path          string // in the syntax of jsondoc.Value.Walk
	before, after string // complete a value to an ID
}

// ParseReference parses an include path as clients write it. If the field holds only part of an ID,
// the rest follows the path: "Supplier(suppliers/)" gives a prefix, and "Supplier[suppliers/{0}-A]"
// gives a template for the whole ID.
func ParseReference(text string) Reference {
	const part = "{0}"
	if path, before, ok := strings.Cut(text, "("); ok && strings.HasSuffix(before, ")") {
		return Reference{Path: path, before: strings.TrimSuffix(before, ")")}
	}
	if i := strings.LastIndexByte(text, '['); i >= 0 && strings.HasSuffix(text, "]") {
		if before, after, ok := strings.Cut(text[i+1:len(text)-1], part); ok {
			return Reference{text[:i], before, after}
		}
	}
	return Reference{Path: text}
}

// ID returns the ID that a value refers to, or "" if there is none. A number is accepted only as
// part of an ID.
func (r *Reference) ID(v jsondoc.Value) string {
	id := v.Str()
	if v.Kind() == jsondoc.Number && r.before+r.after != "" {
		id = string(v.Raw())
	}
	if id == "" {
		return ""
	}
	return r.before + id + r.after
}
