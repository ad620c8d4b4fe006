package cli

import (
	"testing"
)

// Two sequences in the input must stay as they are: the first u003e follows an escaped backslash,
// so it is not an escape, and \u003C is in upper case, which encoding/json does not write.
func TestUnescapeHTML(t *testing.T) {
	if got, want := string(UnescapeHTML([]byte(`{"a":"\\u003e \u003e\u003C\n\u0026"}`))), `{"a":"\\u003e >\u003C\n&"}`; got != want {
		t.Errorf("UnescapeHTML() = %s, want %s", got, want)
	}
}
