package openapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// File describes a JSON file whose content is one of the named object types of a Spec.
type File struct {
	Type     string
	Required []string // properties that the file needs, although the type may not
	Omitted  []string // properties of the type that the file does not have
	Closed   bool     // whether unknown top-level properties are invalid
}

// FileSchema returns a self-contained JSON Schema (draft 2020-12) for f. The schema also allows the
// property $schema, with which a file refers to it.
func FileSchema(s *Spec, f File) ([]byte, error) {
	w := writer{spec: s}
	types := w.types()
	if w.err != nil {
		return nil, w.err
	}
	root, _ := types[f.Type].(schema)
	properties, ok := root["properties"].(schema)
	if !ok {
		return nil, fmt.Errorf("%q is not an object type", f.Type)
	}
	properties["$schema"] = builtinTypes["string"]
	for _, name := range f.Omitted {
		delete(properties, name)
	}
	if required, _ := root["required"].([]string); len(f.Required) > 0 {
		required = append(required, f.Required...)
		slices.Sort(required)
		root["required"] = slices.Compact(required)
	}
	used := schema{}
	collectTypes(used, types, root)
	root["$defs"] = used
	root["$schema"] = "https://json-schema.org/draft/2020-12/schema"
	root["title"] = f.Type
	root["additionalProperties"] = !f.Closed
	delete(root, "description") // It describes the type's use in requests.

	text, err := json.MarshalIndent(root, "", "  ")
	return bytes.ReplaceAll(text, []byte(typeRefPrefix), []byte("#/$defs/")), err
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
