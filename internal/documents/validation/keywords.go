package validation

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/spelling"
)

// A keyword describes how the validator treats a keyword of JSON Schema.
type keyword struct {
	since, until int    // the first and the last draft that has it; 0 means no limit
	holds        nested // the subschemas in its value
	needs        string // a keyword without which it has no effect
	appliesTo    string // the only type of value that it checks
}

type nested int

const (
	noSchemas    nested = iota
	schemas             // a schema, or an array of schemas
	namedSchemas        // an object whose values are schemas
)

const latestDraft = 2020

// keywords lists the keywords that the validator implements.
var keywords = map[string]keyword{
	"$ref": {}, "type": {}, "enum": {}, "format": {appliesTo: "string"}, "const": {since: 6},
	"$recursiveRef": {since: 2019}, "$dynamicRef": {since: 2020},
	"$defs": {holds: namedSchemas}, "definitions": {holds: namedSchemas},

	"allOf": {holds: schemas}, "anyOf": {holds: schemas}, "oneOf": {holds: schemas}, "not": {holds: schemas},
	"if":   {since: 7, holds: schemas},
	"then": {since: 7, holds: schemas, needs: "if"},
	"else": {since: 7, holds: schemas, needs: "if"},

	"minimum": {appliesTo: "number"}, "exclusiveMinimum": {appliesTo: "number"},
	"maximum": {appliesTo: "number"}, "exclusiveMaximum": {appliesTo: "number"},
	"multipleOf": {appliesTo: "number"},

	"minLength": {appliesTo: "string"}, "maxLength": {appliesTo: "string"}, "pattern": {appliesTo: "string"},

	"minItems": {appliesTo: "array"}, "maxItems": {appliesTo: "array"}, "uniqueItems": {appliesTo: "array"},
	"items":            {holds: schemas, appliesTo: "array"},
	"additionalItems":  {until: 2019, holds: schemas, appliesTo: "array"},
	"prefixItems":      {since: 2020, holds: schemas, appliesTo: "array"},
	"unevaluatedItems": {since: 2019, holds: schemas, appliesTo: "array"},
	"contains":         {since: 6, holds: schemas, appliesTo: "array"},
	"minContains":      {since: 2019, needs: "contains", appliesTo: "array"},
	"maxContains":      {since: 2019, needs: "contains", appliesTo: "array"},

	"required": {appliesTo: "object"}, "minProperties": {appliesTo: "object"}, "maxProperties": {appliesTo: "object"},
	"properties":            {holds: namedSchemas, appliesTo: "object"},
	"patternProperties":     {holds: namedSchemas, appliesTo: "object"},
	"additionalProperties":  {holds: schemas, appliesTo: "object"},
	"propertyNames":         {since: 6, holds: schemas, appliesTo: "object"},
	"unevaluatedProperties": {since: 2019, holds: schemas, appliesTo: "object"},
	"dependencies":          {holds: namedSchemas, appliesTo: "object"},
	"dependentRequired":     {since: 2019, appliesTo: "object"},
	"dependentSchemas":      {since: 2019, holds: namedSchemas, appliesTo: "object"},
}

// annotations lists the keywords that only describe a schema, and so get no warning.
var annotations = []string{
	"$schema", "$id", "id", "$anchor", "$dynamicAnchor", "$recursiveAnchor", "$vocabulary", "$comment",
	"title", "description", "default", "examples", "example", "deprecated", "readOnly", "writeOnly",
}

// formats lists the values of "format" that the validator enforces.
var formats = []string{
	"date", "date-time", "duration", "email", "hostname", "ipv4", "ipv6", "iri", "iri-reference", "json-pointer",
	"period", "regex", "relative-json-pointer", "semver", "time", "uri", "uri-reference", "uri-template", "uuid",
}

// cures holds the advice for keywords of other validators, and for those that this one omits.
var cures = map[string]string{
	"$jsonSchema":      "it is MongoDB's wrapper; use its value as the schema",
	"validator":        "it is MongoDB's wrapper; use the value of its $jsonSchema as the schema",
	"bsonType":         `use "type" with object, array, string, number, integer, boolean or null`,
	"nullable":         `list "null" in "type", as in ["string", "null"]`,
	"unique":           `use "uniqueItems" within an array, or a unique constraint across documents`,
	"contentEncoding":  `the content of strings is not decoded; use "pattern"`,
	"contentMediaType": `the content of strings is not decoded; use "pattern"`,
	"contentSchema":    `the content of strings is not decoded; use "pattern"`,
}

// Warnings returns a sentence for each keyword without effect in the schemas of a configuration that
// ParseConfiguration accepts. Each names the collection, the keyword's place and a cure.
func Warnings(text []byte) (warnings []string) {
	var c configuration
	if json.Unmarshal(text, &c) != nil {
		return nil
	}
	for _, collection := range slices.Sorted(maps.Keys(c.ValidatorsPerCollection)) {
		source, err := jsondoc.Parse([]byte(strings.TrimPrefix(c.ValidatorsPerCollection[collection].Schema, "\uFEFF")))
		if err != nil {
			continue
		}
		l := linter{collection: collection, references: map[string]bool{}}
		l.collectReferences(source.Root())
		l.checkSchema(source.Root(), "#", latestDraft)
		warnings = append(warnings, l.warnings...)
		if omitted := l.count - len(l.warnings); omitted > 0 {
			warnings = append(warnings, fmt.Sprintf("schema of %q: %d more keywords have no effect", collection, omitted))
		}
	}
	return warnings
}

// A linter finds the keywords without effect in one schema. A place is a JSON pointer after "#".
type linter struct {
	collection string
	references map[string]bool // the places that a $ref leads to or through
	warnings   []string        // at most warningsMax
	count      int             // including the omitted warnings
}

func (l *linter) collectReferences(v jsondoc.Value) {
	if ref, _ := v.Field("$ref"); ref.Kind() == jsondoc.String {
		_, pointer, _ := strings.Cut(ref.Str(), "#")
		place := "#" + pointer
		for range jsondoc.DepthMax {
			l.references[place] = true
			place = place[:max(1, strings.LastIndexByte(place, '/'))]
			if l.references[place] {
				break
			}
		}
	}
	for i := range v.Len() {
		l.collectReferences(v.At(i))
	}
}

func (l *linter) checkSchema(schema jsondoc.Value, place string, draft int) {
	if url, ok := schema.Field("$schema"); ok {
		draft = draftOf(url.Str())
	}
	for name, value := range schema.Fields() {
		at := appendPointer(place, name)
		k, isKnown := keywords[name]
		isAnnotation := slices.Contains(annotations, name) || strings.HasPrefix(name, "x-")
		switch {
		case isKnown:
			if cure := k.cure(name, schema, draft); cure != "" {
				l.warn(name, place, cure)
			}
			l.checkNested(value, k.holds, at, draft)
		case isAnnotation, l.references[at]: // Any keyword can hold shared parts.
		default:
			l.warn(name, place, unknownKeywordCure(name, value))
			if name == "$jsonSchema" || name == "validator" {
				l.checkSchema(value, at, draft)
			}
		}
	}
}

func (l *linter) checkNested(value jsondoc.Value, holds nested, place string, draft int) {
	switch {
	case holds == namedSchemas:
		for name, schema := range value.Fields() {
			if name == "@metadata" && place == "#/properties" {
				l.warn(name, place, "a schema does not see the metadata; remove it")
			}
			l.checkSchema(schema, appendPointer(place, name), draft)
		}
	case holds == schemas && value.Kind() == jsondoc.Array:
		for i := range value.Len() {
			l.checkSchema(value.At(i), fmt.Sprintf("%s/%d", place, i), draft)
		}
	case holds == schemas:
		l.checkSchema(value, place, draft)
	}
}

func (l *linter) warn(name, place, cure string) {
	if l.count++; l.count <= warningsMax {
		l.warnings = append(l.warnings, fmt.Sprintf("schema of %q: %.*q at %.*s has no effect: %s",
			l.collection, textRunesMax, name, textRunesMax, place, cure))
	}
}

// cure returns the advice for k, which has the given name in schema, or "" if k has an effect there.
func (k keyword) cure(name string, schema jsondoc.Value, draft int) string {
	has := func(other string) bool {
		_, ok := schema.Field(other)
		return ok
	}
	value, _ := schema.Field(name)
	items, _ := schema.Field("items")
	isRule := name != "$ref" && name != "$defs" && name != "definitions"
	switch {
	case draft < k.since:
		return "the draft that $schema selects does not have it; remove $schema"
	case k.until != 0 && draft > k.until:
		return `draft 2020-12 has replaced it; use "prefixItems" and "items"`
	case draft < 2019 && isRule && has("$ref"):
		return `this draft ignores the keywords beside "$ref"; move "$ref" into "allOf"`
	case k.needs != "" && !has(k.needs):
		return fmt.Sprintf("add %q beside it", k.needs)
	case name == "if" && !has("then") && !has("else"):
		return `add "then" or "else" beside it`
	case name == "additionalItems" && items.Kind() != jsondoc.Array:
		return `it applies only if "items" is an array; use "items"`
	case name == "format" && !slices.Contains(formats, value.Str()):
		if similar := spelling.Suggest(value.Str(), formats...); similar != "" {
			return fmt.Sprintf("the format %q is unknown; did you mean %q?", value.Str(), similar)
		}
		return fmt.Sprintf(`the format %.*q is not checked; use "pattern", "minimum" or "maximum"`, textRunesMax, value.Str())
	case k.appliesTo != "" && !allowsType(schema, k.appliesTo):
		return fmt.Sprintf(`it checks only values of type %s, which "type" excludes; use %s`, k.appliesTo, limitKeywords)
	}
	return ""
}

const limitKeywords = "minimum and maximum for numbers, minLength and maxLength for strings, " +
	"and minItems, maxItems and items for arrays"

// allowsType reports whether the keyword "type" of schema, if there is one, admits values of a type.
func allowsType(schema jsondoc.Value, want string) bool {
	types, ok := schema.Field("type")
	return !ok || !types.Flatten(func(t jsondoc.Value) bool {
		name := t.Str()
		if name == "integer" {
			name = "number"
		}
		return name != want
	})
}

func unknownKeywordCure(name string, value jsondoc.Value) string {
	if cure, ok := cures[name]; ok {
		return cure
	}
	if similar := spelling.Suggest(name, slices.Concat(slices.Sorted(maps.Keys(keywords)), annotations)...); similar != "" {
		return fmt.Sprintf("did you mean %q?", similar)
	}
	if value.Kind() == jsondoc.Object {
		return `it is not a keyword; if it is a field of the documents, move it into "properties"`
	}
	return `it is not a keyword; remove it, or start its name with "x-" if it is a note`
}

// draftOf returns the draft that a value of $schema selects.
func draftOf(url string) int {
	for name, draft := range map[string]int{"draft-04": 4, "draft-06": 6, "draft-07": 7, "2019-09": 2019} {
		if strings.Contains(url, name) {
			return draft
		}
	}
	return latestDraft
}

func appendPointer(place, name string) string {
	return place + "/" + strings.ReplaceAll(strings.ReplaceAll(name, "~", "~0"), "/", "~1")
}
