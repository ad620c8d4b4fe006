package validation_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/validation"
)

// drafts has the name of each draft in the public test suite, and its URL.
var drafts = [][2]string{
	{"draft2020-12", "https://json-schema.org/draft/2020-12/schema"},
	{"draft2019-09", "https://json-schema.org/draft/2019-09/schema"},
	{"draft7", "http://json-schema.org/draft-07/schema#"},
	{"draft6", "http://json-schema.org/draft-06/schema#"},
	{"draft4", "http://json-schema.org/draft-04/schema#"},
}

// In a template, S stands for a schema, V for a value, N for a number and C for a count.
var (
	placeholder     = regexp.MustCompile(`\b[SVNC]\b`)
	numberTemplates = strings.Fields(`1 0 2 1.0 -0.0 1.5 0.3 -3 1e300 9007199254740993 9007199254740992.0
		9223372036854775807 9223372036854775808 1234567890123456800 1.2345678901234568e18`)
	scalarTemplates = strings.Fields(`N "a" "ab" "ä\n" "\ud800" "1.2.3.4" null true [] {}`)
	valueTemplates  = strings.Fields(`{"a":V,"b":V} [V,V] V {"b":V,"a":V} [V] {"a":V} [V,V,V] {"ab":V,"@metadata":V,"\n":V} N`)
	ruleTemplates   = strings.Fields(`"type":"object" "type":["integer","array"] "type":"string" "const":V "enum":[V,"b"]
		"required":["a"] "required":["@metadata"] "minimum":N "maximum":N "exclusiveMinimum":N "exclusiveMaximum":N
		"multipleOf":0.1 "multipleOf":1.5 "minLength":C "maxLength":C "pattern":"^a.?$" "format":"ipv4" "minItems":C
		"maxItems":C "uniqueItems":true "minProperties":C "maxProperties":C "dependentRequired":{"a":["b"]}
		"$ref":"#" "$ref":"root#/definitions/d" "$ref":"inner" "$dynamicRef":"#node" "$recursiveRef":"#"`)
	applicatorTemplates = strings.Fields(`"properties":{"a":S,"\n":S} "anyOf":[S,S] "oneOf":[S,S] "allOf":[S,S] "not":S
		"unevaluatedProperties":S "unevaluatedItems":S "if":S,"then":S,"else":S "patternProperties":{"b":S}
		"additionalProperties":S "propertyNames":S "items":S "prefixItems":[S] "items":[S],"additionalItems":S "contains":S
		"contains":S,"minContains":C,"maxContains":C "dependencies":{"a":S,"b":["ab"]} "dependentSchemas":{"b":S}`)
)

func expand(t *rapid.T, depth int, templates ...string) string {
	// Hashing removes the bias of rapid toward the first elements.
	template := templates[rapid.Uint64().Draw(t, "template")*0x9E3779B97F4A7C15>>32%uint64(len(templates))]
	return placeholder.ReplaceAllStringFunc(template, func(name string) string {
		switch {
		case name == "C":
			return expand(t, 0, "0", "1", "2")
		case name == "N":
			return expand(t, 0, numberTemplates...)
		case name == "V" && depth <= 0:
			return expand(t, 0, scalarTemplates...)
		case name == "V":
			return expand(t, depth-1, valueTemplates...)
		}
		rules := map[string]json.RawMessage{}
		for range rapid.IntRange(0, 1+max(depth, 0)).Draw(t, "rules") {
			templates := ruleTemplates
			if depth > 0 && rapid.IntRange(0, 3).Draw(t, "kind") < 3 {
				templates = applicatorTemplates
			}
			_ = json.Unmarshal([]byte("{"+expand(t, depth-1, templates...)+"}"), &rules)
		}
		if len(rules) == 0 {
			return expand(t, 0, "{}", "true", "false")
		}
		text, _ := json.Marshal(rules)
		return string(text)
	})
}

func TestCheck_AgreesWithLibrary(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draft := rapid.SampledFrom(drafts).Draw(t, "draft")
		anchor := `"$dynamicAnchor":"node"`
		if draft[0] == "draft2019-09" {
			anchor = `"$recursiveAnchor":true`
		}
		text := expand(t, 2, fmt.Sprintf(`{"$schema":%q,"$id":"root",%[2]s,"allOf":[S],
			"definitions":{"d":S,"e":{"$id":"inner",%[2]s,"allOf":[S]}}}`, draft[1], anchor))
		s, err := validation.Compile(t.Context(), text)
		if err != nil {
			return
		}
		oracle := s.Oracle()
		for i := range 20 {
			doc, _ := jsondoc.Parse([]byte(expand(t, i%3, "V")))
			got, err := s.Check(t.Context(), doc)
			if want := oracle(doc); err != nil || got.IsValid() != (want == nil) {
				t.Fatalf("%s against %s:\n got %v, %v\nwant %v", doc.Text(), text, got, err, want)
			}
		}
	})
}

// The test needs the directory "tests" of https://github.com/json-schema-org/JSON-Schema-Test-Suite,
// which Debian has in libtest-json-schema-acceptance-perl.
func TestCheck_PassesPublicSuite(t *testing.T) {
	dir := os.Getenv("ROOKERY_JSON_SCHEMA_SUITE")
	if dir == "" {
		t.Skip("ROOKERY_JSON_SCHEMA_SUITE is not set")
	}
	for _, draft := range drafts {
		files, _ := filepath.Glob(filepath.Join(dir, draft[0], "*.json"))
		if len(files) == 0 {
			t.Errorf("%s has no tests", draft[0])
		}
		count := 0
		for _, file := range files {
			count += runSuiteFile(t, file, draft[1])
		}
		t.Logf("%s: %d tests", draft[0], count)
	}
}

func runSuiteFile(t *testing.T, file, draftURL string) (count int) {
	t.Helper()
	var groups []struct {
		Description string
		Schema      json.RawMessage
		Tests       []struct {
			Description string
			Data        json.RawMessage
			Valid       bool
		}
	}
	text, _ := os.ReadFile(file)
	if err := json.Unmarshal(text, &groups); err != nil {
		t.Fatal(err)
	}
	for _, g := range groups {
		schema := map[string]json.RawMessage{"$schema": []byte(`"` + draftURL + `"`)}
		if json.Unmarshal(g.Schema, &schema) == nil {
			g.Schema, _ = json.Marshal(schema)
		}
		s, err := validation.Compile(t.Context(), string(g.Schema))
		if err != nil {
			if !strings.Contains(err.Error(), "cannot load") {
				t.Errorf("%s, %s: %v", file, g.Description, err)
			}
			continue
		}
		for _, test := range g.Tests {
			if strings.Contains(test.Description, "only an annotation") {
				continue // Formats are enforced.
			}
			count++
			doc, _ := jsondoc.Parse(test.Data)
			if got := check(t, s, doc); got.IsValid() != test.Valid {
				t.Errorf("%s, %s, %s: got %q, want valid = %t", file, g.Description, test.Description, got, test.Valid)
			}
		}
	}
	return count
}
