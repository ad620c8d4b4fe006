package securityapi

import (
	"testing"
)

func TestRepairPermissions_ChangesOnlyThatObject(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		if got := string(repairPermissions([]byte(text))); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
	f(`{"Name":"a","Permissions":{"Shop","ReadWrite","Logs","Read"},"X":{"a","b"}}`,
		`{"Name":"a","Permissions":{"Shop":"ReadWrite","Logs":"Read"},"X":{"a","b"}}`)
	for _, text := range []string{`{"Permissions":{"Shop","Read","Logs"}}`, `{"Name":",\"Permissions\":{\"a\",\"b\"}"}`} {
		f(text, text)
	}
}
