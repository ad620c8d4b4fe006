package cli

import (
	"testing"
)

func TestUnescapeHTML(t *testing.T) {
	if got, want := string(UnescapeHTML([]byte(`{"a":"\\u003e \u003e\u003C\n\u0026"}`))), `{"a":"\\u003e >\u003C\n&"}`; got != want {
		t.Errorf("UnescapeHTML() = %s, want %s", got, want)
	}
}
