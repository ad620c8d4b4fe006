package apitest

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
)

// Response is an HTTP response whose body has been read.
type Response struct {
	Status int
	Header http.Header
	Body   string
}

// Get returns the value at a path of field names and array indexes in the body. It returns nil if
// the last field is missing, and fails the test if any other part of the path is.
func (r Response) Get(t testing.TB, path ...any) any {
	t.Helper()
	var v any
	if err := json.Unmarshal([]byte(r.Body), &v); err != nil {
		t.Fatalf("body is not valid JSON: %v: %s", err, r.Body)
	}
	for _, p := range path {
		switch p := p.(type) {
		case string:
			m, ok := v.(map[string]any)
			if !ok {
				t.Fatalf("%v: not an object at %q: %s", path, p, r.Body)
			}
			v = m[p]
		case int:
			l, ok := v.([]any)
			if !ok || p >= len(l) {
				t.Fatalf("%v: no entry %d: %s", path, p, r.Body)
			}
			v = l[p]
		}
	}
	return v
}

// WantField fails the test unless the value at path equals want. Numbers are float64.
func (r Response) WantField(t testing.TB, want any, path ...any) {
	t.Helper()
	if got := r.Get(t, path...); got != want {
		t.Errorf("%v = %#v, want %#v in %s", path, got, want, r.Body)
	}
}

// WantError fails the test unless the body is an error of this exception class whose text contains
// substring.
func (r Response) WantError(t testing.TB, class, substring string) {
	t.Helper()
	typ, _ := r.Get(t, "Type").(string)
	if !strings.HasSuffix(typ, "."+class) {
		t.Errorf("Type = %q, want the class %s", typ, class)
	}
	text, _ := r.Get(t, "Error").(string)
	if !strings.Contains(text, substring) || !strings.HasPrefix(text, typ) {
		t.Errorf("Error = %q, want it to begin with the type and contain %q", text, substring)
	}
}

// DatabaseRecordETag returns the etag of the database record in the body, quoted for a header. It
// takes the first property named Etag.
func (r Response) DatabaseRecordETag(t *testing.T) string {
	t.Helper()
	_, rest, _ := strings.Cut(r.Body, `"Etag":`)
	digits, _, _ := strings.Cut(rest, ",")
	return `"` + digits + `"`
}
