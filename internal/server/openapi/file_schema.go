package openapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// File describes a JSON file whose content is one of the named object types of a Spec.
type File struct {
	Type string
	// Properties adds properties to the type, or replaces them. It is in the notation for objects,
	// without the braces.
	Properties  string
	RequiredAny []string // properties of which the file needs at least one
	Omitted     []string // properties that have no effect in a file, and are invalid
	Open        bool     // whether unknown properties are valid, at any depth
}

// FileSchema returns a self-contained JSON Schema (draft 2020-12) for f. The schema also allows the
// property $schema, with which a file refers to it.
func FileSchema(s *Spec, f File) ([]byte, error) {
	w := writer{spec: s}
	types := w.types()
	overrides := w.parseSchema(f.Type, "{"+f.Properties+"}")
	if w.err != nil {
		return nil, w.err
	}
	root, _ := types[f.Type].(schema)
	properties, ok := root["properties"].(schema)
	if !ok {
		return nil, fmt.Errorf("%q is not an object type", f.Type)
	}
	properties["$schema"] = builtinTypes["string"]
	replaced, _ := overrides["properties"].(schema)
	maps.Copy(properties, replaced)
	for _, name := range f.Omitted {
		properties[name] = false
	}
	if added, ok := overrides["required"].([]string); ok {
		required, _ := root["required"].([]string)
		required = append(required, added...)
		slices.Sort(required)
		root["required"] = slices.Compact(required)
	}
	for _, name := range f.RequiredAny {
		alternatives, _ := root["anyOf"].([]schema)
		root["anyOf"] = append(alternatives, schema{"required": []string{name}})
	}
	used := schema{}
	collectTypes(used, types, root)
	root["$defs"] = used
	root["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	root["title"] = f.Type
	delete(root, "description") // It describes the type's use in requests.

	text, err := json.MarshalIndent(f.adapt(root), "", "  ")
	return bytes.ReplaceAll(text, []byte(typeRefPrefix), []byte("#/$defs/")), err
}

// adapt returns a copy of node in which objects allow only their listed properties, unless f is
// open. Time spans need no leading zeros in the copy, because some are exported as they were written.
func (f File) adapt(node schema) schema {
	out := maps.Clone(node)
	for key, child := range node {
		switch child := child.(type) {
		case schema:
			out[key] = f.adapt(child)
		case []schema:
			list := make([]schema, len(child))
			for i := range child {
				list[i] = f.adapt(child[i])
			}
			out[key] = list
		}
	}
	if node["properties"] != nil {
		out["additionalProperties"] = f.Open
	}
	if node["pattern"] == builtinTypes["span"]["pattern"] {
		out["pattern"] = `^(\d+\.)?\d+:\d+:\d+(\.\d+)?$`
	}
	return out
}

// collectTypes adds to used the named types that node refers to, directly or indirectly.
func collectTypes(used, types schema, node any) {
	switch node := node.(type) {
	case schema:
		for _, child := range node {
			collectTypes(used, types, child)
		}
	case []schema:
		for _, child := range node {
			collectTypes(used, types, child)
		}
	case string:
		if name, ok := strings.CutPrefix(node, typeRefPrefix); ok && used[name] == nil {
			used[name] = types[name]
			collectTypes(used, types, types[name])
		}
	}
}
