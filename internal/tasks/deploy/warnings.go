package deploy

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/unicode15"
)

// Warnings describes the properties of files that the server accepts, but may ignore. It skips the
// files that p refuses. loadSchema returns the JSON Schema for a folder, or for a setting by its name.
func (p Plan) Warnings(files []File, loadSchema func(kind string) ([]byte, error)) ([]string, error) {
	refused := map[string]bool{}
	for _, c := range p {
		if c.Action == Refused {
			refused[c.File] = true
		}
	}
	var checker schemaChecker
	schemas := map[string]Object{}
	for _, f := range files {
		if refused[f.File] {
			continue
		}
		kind := unicode15.ToLower(path.Dir(f.File))
		if kind == "settings" {
			kind = f.baseName()
		}
		if schemas[kind] == nil {
			text, err := loadSchema(kind)
			if err == nil {
				schemas[kind], err = parse(text)
			}
			if err != nil {
				return nil, fmt.Errorf("load the schema of %s: %w", f.File, err)
			}
		}
		definition, _ := parse(f.Definition) // A file that is not an object is refused.
		checker.file = f.File
		checker.types, _ = schemas[kind]["$defs"].(Object)
		checker.check("", definition, schemas[kind])
	}
	kindWarnings, err := p.kindWarnings()
	return append(checker.warnings, kindWarnings...), err
}

// kindWarnings returns the results of Kind.Warn, each with the name of its file.
func (p Plan) kindWarnings() (all []string, _ error) {
	for _, c := range p {
		if !c.isApplicable() || c.Action == Delete || c.kind.Warn == nil {
			continue
		}
		warnings, err := c.kind.Warn(c)
		if err != nil {
			return nil, fmt.Errorf("check %s: %w", c.File, err)
		}
		for _, text := range warnings {
			all = append(all, c.File+": "+text)
		}
	}
	return all, nil
}

// schemaChecker finds the properties that a JSON Schema forbids, and invalid booleans. It is not a
// full validator, because Kind.Normalize refuses other invalid values.
type schemaChecker struct {
	file     string
	types    Object // the named types of the file's schema
	warnings []string
}

// check checks the value of a property, which is given as a path such as ".Fields.Name".
func (c *schemaChecker) check(property string, value, schema any) {
	if value == nil {
		return // Null is equivalent to a missing property.
	}
	if allowed, ok := schema.(bool); ok && !allowed {
		c.warn(property, "is not in the schema, and may have no effect: check its spelling, or remove it")
	}
	keywords, ok := schema.(Object)
	if !ok {
		return
	}
	if ref, ok := keywords["$ref"].(string); ok {
		c.check(property, value, c.types[path.Base(ref)])
	}
	// In these schemas, at most one alternative describes the contents of a value.
	alternatives, _ := keywords["anyOf"].([]any)
	for _, alternative := range alternatives {
		c.check(property, value, alternative)
	}
	types, _ := keywords["type"].([]any)
	if _, ok := value.(bool); !ok && (keywords["type"] == "boolean" || slices.Contains(types, "boolean")) {
		c.warn(property, "has no effect: write true or false, without quotes")
	}
	switch value := value.(type) {
	case Object:
		properties, _ := keywords["properties"].(Object)
		for _, name := range slices.Sorted(maps.Keys(value)) {
			c.check(property+"."+name, value[name], cmp.Or(propertySchema(properties, name), keywords["additionalProperties"]))
		}
	case []any:
		for i, item := range value {
			c.check(fmt.Sprintf("%s[%d]", property, i), item, keywords["items"])
		}
	}
}

// propertySchema returns the schema of a property, or nil if properties does not list it. The name
// of a forbidden property matches case-insensitively, even if the object allows unknown ones.
func propertySchema(properties Object, name string) any {
	if schema, ok := properties[name]; ok {
		return schema
	}
	for other, schema := range properties {
		if schema == false && strings.EqualFold(other, name) {
			return false
		}
	}
	return nil
}

func (c *schemaChecker) warn(property, problem string) {
	if len(c.warnings) < warningsMax {
		property = strings.TrimPrefix(property, ".")
		c.warnings = append(c.warnings, fmt.Sprintf("%.300s: property %.300s %s", c.file, property, problem))
	}
}
