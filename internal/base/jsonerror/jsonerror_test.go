package jsonerror_test

import (
	"encoding/json"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsonerror"
)

func TestDescribe_ShowsNamesAsWritten(t *testing.T) {
	var config map[string]struct{ Disabled bool }
	got := jsonerror.Describe(json.Unmarshal([]byte(`{"a/b~1":{"Disabled":1}}`), &config))
	if want := "a/b~1.Disabled is number, expected true or false"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
