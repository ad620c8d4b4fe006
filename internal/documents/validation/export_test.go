package validation

import (
	"context"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// CheckWithin is like Check with another limit of steps.
func (s *Schema) CheckWithin(ctx context.Context, doc jsondoc.Doc, stepsMax int64) (*Verdict, error) {
	c := newChecker(ctx, doc)
	c.stepsMax = stepsMax
	return s.check(c)
}

// Oracle returns the library's own validator for s, whose patterns must be valid in RE2.
func (s *Schema) Oracle() func(jsondoc.Doc) error {
	library := jsonschema.NewCompiler()
	library.AssertFormat()
	_ = library.AddResource(schemaURL, convert(mustParse([]byte(s.text))))
	compiled := library.MustCompile(schemaURL)
	return func(doc jsondoc.Doc) error {
		instance := convert(doc.Root())
		if object, ok := instance.(map[string]any); ok {
			delete(object, "@metadata")
		}
		return compiled.Validate(instance)
	}
}
