// Package docref finds the IDs of other documents in a document, by the paths that clients use for
// includes. It reads only the JSON value that it is given.
package docref

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Reference derives document IDs from the values at a path in a document.
type Reference struct {
	Path           string // in the syntax of fieldpath.Parse
	prefix, suffix string // put around a value to form the ID
}

// Parse parses an include path as clients write it. If the field holds only part of an ID,
// the rest follows the path: "Supplier(suppliers/)" gives a prefix, and "Supplier[suppliers/{0}-A]"
// gives a template for the whole ID.
func Parse(text string) Reference {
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

// AppendIDs appends the IDs that a value may refer to. If r has a prefix or a suffix, these go around a
// string or a number. A string is also an ID by itself, because the .NET client adds the prefix of the
// collection even to a path whose values have it already.
func (r *Reference) AppendIDs(dst []string, v jsondoc.Value) []string {
	text := v.Str()
	if text != "" {
		dst = append(dst, text)
	} else if v.Kind() == jsondoc.Number {
		text = string(v.Raw())
	}
	if text != "" && (r.prefix != "" || r.suffix != "") {
		dst = append(dst, r.prefix+text+r.suffix)
	}
	return dst
}
