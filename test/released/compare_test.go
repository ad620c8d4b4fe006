package released

import (
	"encoding/json"
	"strings"
	"testing"
)

// diffChecker returns a function that tests compare on two JSON values. Its argument want is a
// substring of the expected difference, or empty if there should be none.
func diffChecker(t *testing.T, compare func(where string, want, got json.RawMessage) string) func(before, now, want string) {
	t.Helper()
	return func(before, now, want string) {
		t.Helper()
		got := compare("", json.RawMessage(before), json.RawMessage(now))
		if got == "" != (want == "") || !strings.Contains(got, want) {
			t.Errorf("compare(%s, %s) = %q, want %q", before, now, got, want)
		}
	}
}

func TestDiffResponse_FindsChanges(t *testing.T) {
	f := diffChecker(t, diffResponse)
	f(`{"A":1}`, `{"New":2,"A":1}`, "")
	f(`{"A":1.50}`, `{"A":1.5}`, ".A: 1.50 before, 1.5 now")
	f(`{"A":{"B":1}}`, `{"A":{}}`, ".A.B is gone")
	f(`[1,2]`, `[1,2,3]`, "2 items before, 3 now")
	f(`{"A":[{"B":1}]}`, `{"A":[{"B":2}]}`, ".A[0].B")
	// An upgrade may rebuild indexes.
	f(`{"CountOfIndexes":1,"Results":[{"Name":"A"}]}`, `{"CountOfIndexes":2,"Results":[{"Name":"A"},{"Name":"ReplacementOf/A"}]}`, "")
	// A document is compared byte for byte, but its metadata may gain properties.
	f(`{"A":1,"@metadata":{}}`, `{"A":1,"@metadata":{"@new":1}}`, "")
	f(`{"A":1,"@metadata":{}}`, `{"A":1,"New":2,"@metadata":{}}`, "before")
	f(`{"A":1,"B":2,"@metadata":{}}`, `{"B":2,"A":1,"@metadata":{}}`, "before")
	f(`{"A":{"B":1},"@metadata":{}}`, `{"A":{"B":1,"C":2},"@metadata":{}}`, ".A")
	// A document without a collection no longer has the name "@empty".
	f(`{"@metadata":{"@collection":"@empty","@id":"a"}}`, `{"@metadata":{"@id":"a"}}`, "")
	f(`{"@metadata":{"@collection":"Users"}}`, `{"@metadata":{}}`, ".@collection is gone")
	// Long values are hashed.
	long := `"` + strings.Repeat("x", inlineValueBytesMax) + `"`
	document := `{"A":` + long + `,"@metadata":{}}`
	f(string(normalize(json.RawMessage(document))), document, "")
	f(string(normalize(json.RawMessage(document))), strings.Replace(document, "x", "y", 1), ".A")
}

func TestDiffShape_FindsIncompatibleChanges(t *testing.T) {
	f := diffChecker(t, diffShape)
	f(`{"A":"string"}`, `{"A":"string","New":"number"}`, "")
	f(`{"A":"string"}`, `{"B":"string"}`, ".A is gone")
	f(`{"A":"string"}`, `{"A":"number"}`, ".A")
	f(`{"A":[{"B":"bool"}]}`, `{"A":[{"C":"bool"}]}`, ".A[].B is gone")
	f(`{"A":null,"B":[]}`, `{"A":"string","B":["string"]}`, "")
	f(`{"A":["string"]}`, `{"A":[]}`, ".A")
	f(`{"Type":"A.BException"}`, `{"Type":"A.C.BException"}`, "")
	f(`{"Type":"A.BException"}`, `{"Type":"A.CException"}`, ".Type")
}
