package validation_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/validation"
)

func prepare(t testing.TB, schema, document string) (*validation.Schema, jsondoc.Doc) {
	t.Helper()
	s, err := validation.Compile(t.Context(), schema)
	if err != nil {
		t.Fatal(err)
	}
	doc, err := jsondoc.Parse([]byte(document))
	if err != nil {
		t.Fatal(err)
	}
	return s, doc
}

func check(t testing.TB, s *validation.Schema, doc jsondoc.Doc) *validation.Verdict {
	t.Helper()
	verdict, err := s.Check(t.Context(), doc)
	if err != nil {
		t.Fatal(err)
	}
	return verdict
}

func TestCheck_NamesPathRuleAndValue(t *testing.T) {
	f := func(rule, value, want string) {
		t.Helper()
		s, doc := prepare(t, `{"additionalProperties":false,"properties":{"A":`+rule+`}}`, `{"A":`+value+`,"@metadata":{}}`)
		if got := check(t, s, doc).String(); got != want {
			t.Errorf("%s against %s:\n got %s\nwant %s", value, rule, got, want)
		}
	}
	f(`{"type":"integer"}`, `1.0`, ``)
	f(`{"type":"integer"}`, `1.5`, `'A': type is integer, but the value is 1.5`)
	f(`{"multipleOf":0.01}`, `19.99`, ``)
	f(`{"maximum":9007199254740992}`, `9007199254740993`, `'A': maximum is 9007199254740992, but the value is 9007199254740993`)
	f(`{"maximum":0.5}`, `1e300`, `'A': maximum is 0.5, but the value is 1e300`)
	f(`{"items":{"required":["B"]}}`, `[{"B":1},{}]`, `'A[1].B': required property 'B' is missing`)
	f(`{"maxLength":2}`, `"äö"`, ``)
	f(`{"minLength":3}`, `"äö"`, `'A': minLength is 3, but the value is "äö"`)
	f(`{"enum":["x",1]}`, `1.0`, ``)
	f(`{"enum":["x",1]}`, `"y"`, `'A': enum: value must be one of 'x', 1, but the value is "y"`)
	f(`{"format":"email"}`, `"ada"`, `'A': format is email, but the value is "ada"`)
	f(`{"format":"date-time"}`, `"2024-01-02T03:04:05.0000000"`, ``)
	f(`{"format":"date-time"}`, `"2024-01-02T03:04:05+02:00"`, ``)
	f(`{"format":"date-time"}`, `"2024-01-02"`, `'A': format is date-time, but the value is "2024-01-02"`)
	f(`{"dependencies":{"B":["C"]}}`, `{"B":1}`, `'A': dependency: properties 'C' required, if 'B' exists, but the value is {"B":1}`)
	f(`{"pattern":"^(?![.]$)[0-9.]+$"}`, `"1.5"`, ``)
	f(`{"pattern":"^(?![.]$)[0-9.]+$"}`, `"."`, `'A': pattern is ^(?![.]$)[0-9.]+$, but the value is "."`)
	f(`{"pattern":"^\\s$"}`, `"\u00a0"`, ``)
	f(`{"pattern":"^\\S$"}`, `"\u00a0"`, ``) // as in RE2
	f(`{"format":"regex"}`, `"(?<=a)b"`, ``)
	f(`true`, `1,"B\n":2`, `'B\n': additionalProperties: the property is not allowed, but the value is 2`)

	s, doc := prepare(t, `{"properties":{"A":{"items":false}}}`, `{"A":[`+strings.Repeat("1,", 500)+`1]}`)
	if got := strings.Count(check(t, s, doc).String(), "\n") + 1; got != 21 {
		t.Errorf("got %d lines, want 20 violations and a note", got)
	}
}

func TestCompile_RejectsInvalidSchemas(t *testing.T) {
	file := filepath.Join(t.TempDir(), "schema.json")
	if err := os.WriteFile(file, []byte(`{}`), 0o600); err != nil {
		t.Fatal(err)
	}
	f := func(schema, want string) {
		t.Helper()
		if _, err := validation.Compile(t.Context(), schema); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Compile(%.80s) = %v, want %q", schema, err, want)
		}
	}
	f(fmt.Sprintf(`{"$ref":%q}`, "file://"+filepath.ToSlash(file)), "cannot load")
	f(fmt.Sprintf(`{"$schema":%q}`, "file://"+filepath.ToSlash(file)), "cannot load")
	f(`{"$ref":"other.json"}`, "cannot load")
	f(`{"minimum":"1"}`, `'minimum': type is number, but the value is "1"`)
	f(`{"pattern":"(?=a"}`, "missing )")
	f(`{"$ref":"#"}`, "cycle")
	f(``, "not JSON")
	f(strings.Repeat(" ", validation.SchemaBytesMax)+"{}", "at most")
}

func FuzzCheck(f *testing.F) {
	f.Add(`{"properties":{"A":{"anyOf":[{"$ref":"#"},{"minimum":1}]}},"propertyNames":{"maxLength":1}}`, `{"A":0,"BB":[]}`)
	f.Fuzz(func(t *testing.T, schema, document string) {
		s, _ := validation.Compile(t.Context(), schema)
		if doc, err := jsondoc.Parse([]byte(document)); s != nil && err == nil {
			for _, v := range check(t, s, doc).Violations {
				if strings.Contains(v.Message, "\n") {
					t.Errorf("a violation has several lines: %q", v.Message)
				}
			}
		}
	})
}

// BenchmarkCheck validates every value in an order of 1 KB.
func BenchmarkCheck(b *testing.B) {
	const line = `{"Product":"products/42-A","Name":"Singaporean Hokkien Fried Mee","Price":14.25,"Quantity":10}`
	s, doc := prepare(b, `{"required":["Company"],"properties":{"Company":{"pattern":"^companies/"},"Lines":{"items":{
		"required":["Product","Price"],"additionalProperties":false,"properties":{"Product":{"type":"string"},
		"Name":{"maxLength":100},"Price":{"type":"number","minimum":0},"Quantity":{"type":"integer","minimum":1}}}}}}`,
		`{"Company":"companies/1-A","Lines":[`+strings.Repeat(line+",", 9)+line+`]}`)
	b.ReportAllocs()
	for b.Loop() {
		if verdict, _ := s.Check(b.Context(), doc); !verdict.IsValid() {
			b.Fatal("the document is invalid")
		}
	}
}
