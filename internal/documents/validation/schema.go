package validation

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// A Schema is a compiled JSON Schema.
type Schema struct {
	text     string
	compiled *jsonschema.Schema
}

// schemaURL is the base of a schema's references. The library requires one.
const schemaURL = "rookery:///schema"

// Compile compiles a schema, by default as draft 2020-12. It never reads a file or URL.
func Compile(text string) (*Schema, error) {
	if len(text) > SchemaBytesMax {
		return nil, fault.Errorf(fault.Invalid, "the schema has %d bytes, and can have at most %d", len(text), SchemaBytesMax)
	}
	source, err := jsondoc.Parse([]byte(strings.TrimPrefix(text, "\uFEFF")))
	if err != nil {
		return nil, fault.Errorf(fault.Invalid, "the schema is not JSON: %v", err)
	}
	compiler := jsonschema.NewCompiler()
	compiler.DefaultDraft(jsonschema.Draft2020)
	compiler.AssertFormat()
	compiler.RegisterFormat(dateTimeFormat)
	compiler.UseLoader(jsonschema.SchemeURLLoader{})
	s := &Schema{text: text}
	if err = compiler.AddResource(schemaURL, convert(source.Root())); err == nil {
		s.compiled, err = compiler.Compile(schemaURL)
	}
	if err != nil {
		return nil, fault.Errorf(fault.Invalid, "the schema is invalid: %s", describeCompileError(err, source))
	}
	if e, ok := errors.AsType[*jsonschema.ValidationError](s.compiled.Validate(map[string]any{})); ok && hasReferenceCycle(e) {
		return nil, fault.Errorf(fault.Invalid, "the schema is invalid: its references form a cycle that no document can satisfy")
	}
	return s, nil
}

func hasReferenceCycle(e *jsonschema.ValidationError) bool {
	_, isCycle := e.ErrorKind.(*kind.RefCycle)
	return isCycle || slices.ContainsFunc(e.Causes, hasReferenceCycle)
}

func describeCompileError(err error, source jsondoc.Doc) string {
	if load, ok := errors.AsType[*jsonschema.LoadURLError](err); ok {
		return "it refers to " + strings.TrimPrefix(load.URL, "rookery:///") + ", but a schema cannot load files or URLs; put shared parts into $defs"
	}
	if invalid, ok := errors.AsType[*jsonschema.SchemaValidationError](err); ok {
		return strings.Join(describeViolations(invalid.Err, source.Root()), "; ")
	}
	return strings.ReplaceAll(err.Error(), schemaURL, "")
}

// dateTimeFormat accepts the dates that the rest of the server accepts. Unlike RFC 3339, it allows
// omitting the time zone, as the official clients do by default.
var dateTimeFormat = &jsonschema.Format{Name: "date-time", Validate: func(v any) error {
	if text, ok := v.(string); ok {
		if _, err := timestamp.ParseDate(text); err != nil || !strings.Contains(text, "T") {
			return errors.New("expected a time such as 2024-01-02T03:04:05Z")
		}
	}
	return nil
}}

// Check returns a line for each rule that doc violates, or nil. The schema does not see @metadata.
func (s *Schema) Check(doc jsondoc.Doc) []string {
	instance := convert(doc.Root())
	if object, ok := instance.(map[string]any); ok {
		delete(object, "@metadata")
	}
	if err := s.compiled.Validate(instance); err != nil {
		return describeViolations(err, doc.Root())
	}
	return nil
}

// convert returns v in the library's representation. Numbers are not passed as text, because the
// library would expand an exponent such as 1e999999 into all of its digits.
func convert(v jsondoc.Value) any {
	switch v.Kind() {
	case jsondoc.Object:
		object := make(map[string]any, v.Len())
		for name, value := range v.Fields() {
			object[name] = convert(value)
		}
		return object
	case jsondoc.Array:
		items := make([]any, v.Len())
		for i := range items {
			items[i] = convert(v.At(i))
		}
		return items
	case jsondoc.String:
		return v.Str()
	case jsondoc.Number:
		if n, ok := v.Int64(); ok {
			return n
		}
		n, _ := strconv.ParseFloat(string(v.Raw()), 64) // an infinity if it is out of range
		return max(-math.MaxFloat64, min(n, math.MaxFloat64))
	case jsondoc.Bool:
		b, _ := v.Bool()
		return b
	default:
		return nil
	}
}
