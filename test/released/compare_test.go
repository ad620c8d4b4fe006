package released

import (
	"encoding/json"
	"strings"
	"testing"
)

// diffChecker returns a function that calls diffFunc with an old and a new JSON value, and checks
// the result. want is a substring of the expected description of the difference, or empty if
// diffFunc should find none.
func diffChecker(t *testing.T, diffFunc func(location string, want, got json.RawMessage) string) func(before, after, want string) {
	t.Helper()
	return func(before, after, want string) {
		t.Helper()
		got := diffFunc("", json.RawMessage(before), json.RawMessage(after))
		if got == "" != (want == "") || !strings.Contains(got, want) {
			t.Errorf("the difference between %s and %s is %q, want a description that contains %q (none at all if that is empty)", before, after, got, want)
		}
	}
}

func TestDiffResponse_FindsChanges(t *testing.T) {
	check := diffChecker(t, diffResponse)
	check(`{"A":1}`, `{"New":2,"A":1}`, "")
	check(`{"A":1.50}`, `{"A":1.5}`, ".A: 1.50 before, 1.5 now")
	check(`{"A":{"B":1}}`, `{"A":{}}`, ".A.B is gone")
	check(`[1,2]`, `[1,2,3]`, "2 items before, 3 now")
	check(`{"A":[{"B":1}]}`, `{"A":[{"B":2}]}`, ".A[0].B")
	// An upgrade may rebuild an index side by side, which adds a temporary index.
	check(`{"CountOfIndexes":1,"Results":[{"Name":"A"}]}`, `{"CountOfIndexes":2,"Results":[{"Name":"A"},{"Name":"ReplacementOf/A"}]}`, "")
	// A document is compared byte for byte, but its metadata may gain properties.
	check(`{"A":1,"@metadata":{}}`, `{"A":1,"@metadata":{"@new":1}}`, "")
	check(`{"A":1,"@metadata":{}}`, `{"A":1,"New":2,"@metadata":{}}`, "before")
	check(`{"A":1,"B":2,"@metadata":{}}`, `{"B":2,"A":1,"@metadata":{}}`, "before")
	check(`{"A":{"B":1},"@metadata":{}}`, `{"A":{"B":1,"C":2},"@metadata":{}}`, ".A")
	// Earlier releases added the collection name "@empty" to a document without a collection. Only
	// that name may disappear.
	check(`{"@metadata":{"@collection":"@empty","@id":"a"}}`, `{"@metadata":{"@id":"a"}}`, "")
	check(`{"@metadata":{"@collection":"Users"}}`, `{"@metadata":{}}`, ".@collection is gone")
	// Long values are hashed.
	long := `"` + strings.Repeat("x", inlineValueBytesMax) + `"`
	document := `{"A":` + long + `,"@metadata":{}}`
	check(string(normalize(json.RawMessage(document))), document, "")
	check(string(normalize(json.RawMessage(document))), strings.Replace(document, "x", "y", 1), ".A")
}

func TestDiffShape_FindsIncompatibleChanges(t *testing.T) {
	check := diffChecker(t, diffShape)
	check(`{"A":"string"}`, `{"A":"string","New":"number"}`, "")
	check(`{"A":"string"}`, `{"B":"string"}`, ".A is gone")
	check(`{"A":"string"}`, `{"A":"number"}`, ".A")
	check(`{"A":[{"B":"bool"}]}`, `{"A":[{"C":"bool"}]}`, ".A[].B is gone")
	check(`{"A":null,"B":[]}`, `{"A":"string","B":["string"]}`, "")
	check(`{"A":["string"]}`, `{"A":[]}`, ".A")
	check(`{"Type":"A.BException"}`, `{"Type":"A.C.BException"}`, "")
	check(`{"Type":"A.BException"}`, `{"Type":"A.CException"}`, ".Type")
}
