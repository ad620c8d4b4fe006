package config_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/config"
)

func TestPlainAddress_IsNeverOpenByAccident(t *testing.T) {
	const (
		local, anywhere = "--ServerUrl=https://0.0.0.0:1;http://127.0.0.1:2", "--ServerUrl=https://0.0.0.0:1;http://0.0.0.0:2"
		keys, allowed   = "--Security.ApiKeys.AllowHttp=true", "--Security.UnsecuredAccessAllowed="
	)
	f := func(want string, settings ...string) {
		t.Helper()
		c, _, err := config.Parse(settings, nil, nil)
		if err == nil {
			err = config.CheckExposure(c, nil)
		}
		got := map[bool]string{true: "is open", false: "needs a key"}[c.PlainHTTPIsOpen()]
		if err != nil {
			got = "refused: " + err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("http address with settings %v: got %s, want %s", settings, got, want)
		}
	}
	f("is open")
	f("refused", keys)
	f("refused", keys, "--ServerUrl=http://0.0.0.0:2")
	f("refused", local)
	f("refused", local, allowed+"None")
	f("is open", local, allowed+"Local")
	f("is open", local, keys, allowed+"Local")
	f("needs a key", local, keys)
	f("needs a key", anywhere, keys)
	f("needs a key", anywhere, keys, allowed+"None")
	f("refused", anywhere, keys, allowed+"Local")
}
