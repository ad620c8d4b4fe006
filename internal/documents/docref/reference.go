// Package docref finds the IDs of other documents in a document, by the paths that clients use for
// includes. It reads only the JSON value that it is given.
package docref

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Reference derives document IDs from the values at a path in a document.
type Reference struct {
	Path           string // in the syntax of Walk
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

// Walk calls fn with each value at an include path in v. It is like jsondoc.Value.Walk,
// except that [] after the name of a dictionary selects its values; see WalkDictionary. It stops
// and returns false as soon as fn does.
func Walk(v jsondoc.Value, path string, fn func(jsondoc.Value) bool) bool {
	name, rest := jsondoc.CutPath(path)
	segment := strings.TrimSuffix(path[:len(path)-len(rest)], ".")
	walkRest := func(item jsondoc.Value) bool { return Walk(item, rest, fn) }
	more := true
	v.Walk("", func(item jsondoc.Value) bool {
		if path == "" {
			more = fn(item)
		} else if member, ok := item.Field(name); ok && strings.HasSuffix(segment, "[]") {
			nextName, _ := jsondoc.CutPath(rest)
			more = WalkDictionary(member, nextName, walkRest)
		} else {
			item.Walk(segment, func(member jsondoc.Value) bool {
				more = walkRest(member)
				return more
			})
		}
		return more
	})
	return more
}

// WalkDictionary calls fn with each value of v if v is a dictionary, and otherwise with v itself.
// Nested dictionaries are flattened. JSON does not mark dictionaries, so any object counts as one
// unless the path can continue in it with nextName, which is empty at the end of the path.
// WalkDictionary stops and returns false as soon as fn does.
func WalkDictionary(v jsondoc.Value, nextName string, fn func(jsondoc.Value) bool) bool {
	_, hasNext := v.Field(nextName)
	if v.Kind() != jsondoc.Object || hasNext && nextName != "" || nextName == "$Keys" || nextName == "$Values" {
		return fn(v)
	}
	for _, item := range v.Fields() {
		if !WalkDictionary(item, nextName, fn) {
			return false
		}
	}
	return true
}
