package openapi

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestParseType(t *testing.T) {
	for text, want := range map[string]string{
		`string`:            `{"type":"string"}`,
		`int | null`:        `{"type":["integer","null"]}`,
		`'a' | 'b'`:         `{"enum":["a","b"]}`,
		`'a' | null`:        `{"enum":["a",null]}`,
		`'a' | int`:         `{"anyOf":[{"enum":["a"]},{"type":["integer"]}]}`,
		`Doc | null`:        `{"anyOf":[{"$ref":"#/components/schemas/Doc"},{"type":["null"]}]}`,
		`(int | null)[][]`:  `{"items":{"items":{"type":["integer","null"]},"type":"array"},"type":"array"}`,
		`{}`:                `{"properties":{},"type":"object"}`,
		`{[id]: any}`:       `{"additionalProperties":{},"type":"object"}`,
		`{...}`:             `{"additionalProperties":true,"type":"object"}`,
		`{@id: int, b?: A}`: `{"properties":{"@id":{"type":"integer"},"b":{"$ref":"#/components/schemas/A"}},"required":["@id"],"type":"object"}`,
		`{a?: int, ...}`:    `{"additionalProperties":true,"properties":{"a":{"type":"integer"}},"type":"object"}`,
	} {
		got, err := parseType(text)
		if err != nil {
			t.Errorf("parseType(%s) failed: %v", text, err)
			continue
		}
		if b, _ := json.Marshal(got); string(b) != want {
			t.Errorf("parseType(%s):\n got %s\nwant %s", text, b, want)
		}
	}
}

// The table maps an invalid type to a part of its error, which has the form "expected X at byte N".
func TestParseType_ReportsErrorPosition(t *testing.T) {
	for text, want := range map[string]string{
		``: "a name at byte 0", `{a: int`: "} at byte 7", `int]`: "the end at byte 3", `'a`: "a closing quote",
		`{a int}`: ": at byte 3", `(int`: ")", `int |`: "a name", `{[id: int}`: "]",
	} {
		if _, err := parseType(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("parseType(%s) error = %v, want it to contain %q", text, err, want)
		}
	}
}

func TestDocument_ReportsAllErrors(t *testing.T) {
	_, err := Document(&Spec{
		Failure: "object", Types: []Type{{Name: "Broken", Definition: "{"}},
		Groups: []Group{{Routes: []Route{{Pattern: "GET /a", Query: []Param{{"x", "(", ""}}, Responses: []string{"fine"}}}}},
	})
	for _, want := range []string{"Broken", "GET /a x", "does not begin with a status"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Document error = %v, want it to mention %s", err, want)
		}
	}
}
