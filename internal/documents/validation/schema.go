package validation

import (
	"context"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"weak"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/rookerydb/rookery/internal/base/ecmaregexp"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/timestamp"
)

// A Schema is a compiled JSON Schema.
type Schema struct {
	text         string
	root         *node                              // nil if the schema does not fit into its Cache
	weakRoot     atomic.Pointer[weak.Pointer[node]] // takes the place of a nil root
	compileBytes int64                              // the estimated peak of compiling it
	sizeBytes    int64
	exceedsRE2   bool // it has a pattern that is invalid in RE2
	accepted     Verdict
}

// SizeBytes estimates the memory of the schema.
func (s *Schema) SizeBytes() int64 { return s.sizeBytes }

// Accepted returns the verdict on a valid document. It returns nil if s is nil.
func (s *Schema) Accepted() *Verdict {
	if s == nil {
		return nil
	}
	return &s.accepted
}

// Check judges doc without its @metadata. It takes memory from the account of ctx, and may wait for it.
// It fails only if another attempt may succeed: when ctx ends, or with a *memory.BusyError.
func (s *Schema) Check(ctx context.Context, doc jsondoc.Doc) (*Verdict, error) {
	return s.check(newChecker(ctx, doc))
}

func (s *Schema) check(c *checker) (*Verdict, error) {
	defer c.reservation.Release()
	var rootMemory memory.Reservation
	defer rootMemory.Release()
	root, err := s.loadRoot(c.ctx, &rootMemory)
	if err != nil {
		return nil, err
	}
	if c.accepts(root) && c.err == nil {
		return &s.accepted, nil
	}
	c.explained = map[application]bool{}
	c.explain(root, c.root)
	switch {
	case len(c.violations) > 0:
		return &Verdict{schema: s, Report: newReport(c.violations)}, nil
	case c.err == nil: // A cycle can hide the cause.
		return &Verdict{schema: s, Report: newReport([]Violation{location{}.violation("$ref", cycleRule, c.root)})}, nil
	case fault.Of(c.err) == fault.TooLarge:
		return &Verdict{schema: s, LimitErr: c.err}, nil
	}
	return nil, c.err
}

const cycleRule = "$ref: the references form a cycle"

// schemaURL is the base of a schema's references. The library requires one.
const schemaURL = "rookery:///schema"

// Compile compiles a schema, by default as draft 2020-12. It never reads a file or URL. It takes memory
// from the account of ctx until it returns.
func Compile(ctx context.Context, text string) (*Schema, error) {
	c := &compiler{budget: newBudget(ctx, stepsBase, compileBytesMax), subschemasMax: subschemasMax}
	s, err := c.compile(text)
	if err != nil {
		return nil, err
	}
	empty, _ := jsondoc.Parse([]byte("{}"))
	verdict, err := s.Check(ctx, empty)
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(verdict.Violations, func(v Violation) bool { return v.Keyword == "$ref" }) {
		return nil, fault.Errorf(fault.Invalid, "the schema is invalid: its references form a cycle that no document can satisfy")
	}
	return s, nil
}

// compileStored has no limits, because a schema must stay in force even if it was saved without them.
func compileStored(text string) (*Schema, error) {
	c := &compiler{budget: newBudget(context.Background(), math.MaxInt64, math.MaxInt64), subschemasMax: math.MaxInt64}
	return c.compile(text)
}

// A compiler compiles one schema.
type compiler struct {
	budget
	subschemas, subschemasMax int64
	references                map[string]bool
	depthSum, deepest         int64 // of the values that may be subschemas
	patterns                  map[string]*pattern
	exceedsRE2                bool
}

func (c *compiler) compile(text string) (*Schema, error) {
	defer func() {
		c.reservation.Release()
		*c = compiler{} // The library's schemas may refer to c, and must not retain the request.
	}()
	if len(text) > SchemaBytesMax {
		return nil, fault.Errorf(fault.Invalid, "the schema has %d bytes, and can have at most %d", len(text), SchemaBytesMax)
	}
	source, err := jsondoc.Parse([]byte(strings.TrimPrefix(text, "\uFEFF")))
	if err != nil {
		return nil, fault.Errorf(fault.Invalid, "the schema is not JSON: %v", err)
	}
	c.references = map[string]bool{}
	libraryBytes := c.measure(source.Root(), "", 0, 0)
	if !c.Spend(c.referenceSteps()) || !c.Reserve(libraryBytes) {
		return nil, c.err
	}
	compiled, err := c.resolve(source)
	if c.err != nil {
		return nil, c.err
	}
	if err != nil {
		return nil, fault.Errorf(fault.Invalid, "the schema is invalid: %s", describeCompileError(err, source))
	}
	s := &Schema{text: text, exceedsRE2: c.exceedsRE2}
	s.accepted.schema = s
	s.root, s.sizeBytes = link(compiled)
	patternBytes := c.reservation.Bytes() - libraryBytes
	s.sizeBytes += patternBytes + 8*int64(len(source))
	s.compileBytes = libraryBytes + s.sizeBytes
	return s, nil
}

// measure counts the subschemas in v, which is the value of the named property, and estimates the memory
// that the library needs for v, because the library cannot be stopped. It keeps several copies of the
// URL of each subschema. For an invalid one, it keeps an error with its path for each vocabulary.
func (c *compiler) measure(v jsondoc.Value, name string, depth, urlBytes int64) (sizeBytes int64) {
	if v.Kind() == jsondoc.Object || v.Kind() == jsondoc.Bool {
		if c.subschemas++; c.subschemas > c.subschemasMax {
			c.exceed(c.subschemasMax, "objects and booleans")
		}
	}
	c.depthSum += depth
	c.deepest = max(c.deepest, depth)
	if name == "$ref" || name == "$dynamicRef" || name == "$recursiveRef" {
		c.references[v.Str()] = true
	}
	for _, keyword := range []string{"$id", "id"} {
		id, _ := v.Field(keyword)
		urlBytes += int64(len(id.Bytes(nil)))
	}
	holdsData := v.Kind() == jsondoc.Array && slices.Contains([]string{"enum", "const", "default", "examples", "required"}, name)
	for i := range v.Len() {
		key, value := v.Entry(i)
		if holdsData && value.Len() == 0 {
			sizeBytes += 256 + 16*depth + urlBytes
		} else {
			sizeBytes += c.measure(value, key.Str(), depth+1, urlBytes+int64(len(key.Raw())))
		}
	}
	return sizeBytes + 1536 + 160*depth + 8*urlBytes
}

// referenceSteps estimates the time for references. For each target below an unknown keyword, the library
// copies its list of all subschemas, and checks the target with everything in it again.
func (c *compiler) referenceSteps() int {
	targets := int64(len(c.references))
	return int(min(4*targets*c.subschemas+8*min(targets, c.deepest)*c.depthSum, math.MaxInt32))
}

// resolve lets the library check the schema, and resolve its references.
func (c *compiler) resolve(source jsondoc.Doc) (*jsonschema.Schema, error) {
	c.patterns = map[string]*pattern{}
	library := jsonschema.NewCompiler()
	library.DefaultDraft(jsonschema.Draft2020)
	library.AssertFormat()
	library.RegisterFormat(dateTimeFormat)
	library.UseLoader(jsonschema.SchemeURLLoader{})
	library.UseRegexpEngine(c.compilePattern)
	if err := library.AddResource(schemaURL, convert(source.Root())); err != nil {
		return nil, err
	}
	return library.Compile(schemaURL)
}

func (c *compiler) compilePattern(text string) (jsonschema.Regexp, error) {
	if c.patterns[text] == nil {
		compiled, err := ecmaregexp.Compile(text, &c.budget)
		if err != nil {
			return nil, err
		}
		c.patterns[text] = &pattern{text, compiled}
		c.exceedsRE2 = c.exceedsRE2 || compiled.RE2() == nil
	}
	return c.patterns[text], nil
}

// A pattern carries a regular expression through the library.
type pattern struct {
	text     string
	compiled *ecmaregexp.Regexp
}

func (p *pattern) String() string { return p.text }

// MatchString is never called, because the library sees no documents.
func (p *pattern) MatchString(string) bool { panic("BUG: a pattern is matched without a budget") }

func describeCompileError(err error, source jsondoc.Doc) string {
	if load, ok := errors.AsType[*jsonschema.LoadURLError](err); ok {
		return "it refers to " + strings.TrimPrefix(load.URL, "rookery:///") + ", but a schema cannot load files or URLs; put shared parts into $defs"
	}
	if invalid, ok := errors.AsType[*jsonschema.SchemaValidationError](err); ok {
		if tree, ok := errors.AsType[*jsonschema.ValidationError](invalid.Err); ok {
			return strings.ReplaceAll(newReport(appendViolations(nil, tree, source.Root())).String(), "\n", "; ")
		}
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
