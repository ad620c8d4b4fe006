package validation_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/validation"
)

func TestWarnings_NameKeywordsWithoutEffect(t *testing.T) {
	t.Parallel()
	f := func(schema string, want ...string) {
		t.Helper()
		text := fmt.Appendf(nil, `{"ValidatorsPerCollection":{"Items":{"Schema":%q}}}`, schema)
		if _, err := validation.NewCache(nil).ParseConfiguration(text, nil); err != nil {
			t.Fatalf("%s: %v", schema, err)
		}
		got := validation.Warnings(text)
		if len(got) != len(want) {
			t.Errorf("%s: got %q, want %q", schema, got, want)
			return
		}
		for i := range want {
			if !strings.Contains(got[i], want[i]) {
				t.Errorf("%s: got %s, want %s", schema, got[i], want[i])
			}
		}
	}
	const draft4 = `"$schema":"http://json-schema.org/draft-04/schema#"`
	f(`true`)
	f(`{"title":"t","$comment":"c","x-ui":{"a":1},"default":{"a":1},"enum":[{"b":1}],"const":{"c":1}}`)
	f(`{"properties":{"bsonType":{"type":["integer","null"],"minimum":0},"At":{"format":"date-time"}}}`)
	f(`{"properties":{"A":{"$ref":"#/shared/a"}},"shared":{"a":{}},"dependencies":{"A":["B"]}}`)
	f(`{"$jsonSchema":{"bsonType":"object","required":["Name"]}}`,
		`schema of "Items": "$jsonSchema" at # has no effect`, `"bsonType" at #/$jsonSchema has no effect: use "type"`)
	f(`{"requierd":["Name"]}`, `did you mean "required"?`)
	f(`{"properties":{"a/b":{"items":{"anyOf":[{"minlength":1}]}}}}`, `at #/properties/a~1b/items/anyOf/0`)
	f(`{"Price":{"type":"number"}}`, `move it into "properties"`)
	f(`{"$defs":{"a":{"format":"datetime"}}}`, `did you mean "date-time"?`)
	f(`{"properties":{"Tags":{"type":"array","minLength":1}}}`, `only values of type string`)
	f(`{"properties":{"@metadata":{"required":["a"]}}}`, `does not see the metadata`)
	f(`{"then":{},"minContains":1,"additionalItems":false}`, `add "if"`, `add "contains"`, `prefixItems`)
	f(`{`+draft4+`,"properties":{"A":{"const":1}}}`, `remove $schema`)
	f(`{`+draft4+`,"$ref":"#/definitions/a","required":["A"],"definitions":{"a":{}}}`, `beside "$ref"`)
}
