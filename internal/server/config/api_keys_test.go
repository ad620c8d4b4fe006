package config_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/config"
)

// Each case gives the expected state of the node's http address, and then the settings.
// loopbackHTTP and wildcardHTTP describe a secured node that also has an http address.
func TestPlainAddress_IsNeverOpenByAccident(t *testing.T) {
	const (
		loopbackHTTP, wildcardHTTP = "--ServerUrl=https://0.0.0.0:1;http://127.0.0.1:2", "--ServerUrl=https://0.0.0.0:1;http://0.0.0.0:2"
		allowKeys, unsecuredAccess = "--Security.ApiKeys.AllowHttp=true", "--Security.UnsecuredAccessAllowed="
	)
	check := func(want string, settings ...string) {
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
	check("is open")
	check("refused", allowKeys)
	check("refused", allowKeys, "--ServerUrl=http://0.0.0.0:2")
	check("refused", loopbackHTTP)
	check("refused", loopbackHTTP, unsecuredAccess+"None")
	check("is open", loopbackHTTP, unsecuredAccess+"Local")
	check("is open", loopbackHTTP, allowKeys, unsecuredAccess+"Local")
	check("needs a key", loopbackHTTP, allowKeys)
	check("needs a key", wildcardHTTP, allowKeys)
	check("needs a key", wildcardHTTP, allowKeys, unsecuredAccess+"None")
	check("refused", wildcardHTTP, allowKeys, unsecuredAccess+"Local")
}
