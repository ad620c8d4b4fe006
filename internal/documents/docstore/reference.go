package docstore

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Reference derives document IDs from the values at a path in a document.
type Reference struct {
	Path           string // in the syntax of jsondoc.Value.Walk
	prefix, suffix string // put around a value to form the ID
}

// ParseReference parses an include path as clients write it. If the field holds only part of an ID,
// the rest follows the path: "Supplier(suppliers/)" gives a prefix, and "Supplier[suppliers/{0}-A]"
// gives a template for the whole ID.
func ParseReference(text string) Reference {
	const placeholder = "{0}"
	if path, prefix, ok := strings.Cut(text, "("); ok && strings.HasSuffix(prefix, ")") {
		return Reference{Path: path, prefix: strings.TrimSuffix(prefix, ")")}
	}
	if i := strings.LastIndexByte(text, '['); i >= 0 && strings.HasSuffix(text, "]") {
		if prefix, suffix, ok := strings.Cut(text[i+1:len(text)-1], placeholder); ok {
			return Reference{text[:i], prefix, suffix}
		}
	}
	return Reference{Path: text}
}

// ID returns the ID that a value refers to, or "" if there is none. A number is accepted only if r
// has a prefix or a suffix to put around it.
func (r *Reference) ID(v jsondoc.Value) string {
	id := v.Str()
	if v.Kind() == jsondoc.Number && r.prefix+r.suffix != "" {
		id = string(v.Raw())
	}
	if id == "" {
		return ""
	}
	return r.prefix + id + r.suffix
}
