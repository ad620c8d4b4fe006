package config_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/config"
)

// Each case gives the expected result (the node's http address is open, it needs an API key, or the
// settings are rejected), and then the settings.
// loopbackHTTP and wildcardHTTP describe a secured node that also has an http address.
func TestPlainHTTP_UnauthenticatedAccessRequiresOptIn(t *testing.T) {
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
		got := map[bool]string{true: "is open", false: "needs a key"}[c.PlainHTTPIsUnauthenticated()]
		if err != nil {
			got = "settings rejected: " + err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("http address with settings %v: got %s, want %s", settings, got, want)
		}
	}
	check("is open")
	check("settings rejected", allowKeys)
	check("settings rejected", allowKeys, "--ServerUrl=http://0.0.0.0:2")
	check("settings rejected", loopbackHTTP)
	check("settings rejected", loopbackHTTP, unsecuredAccess+"None")
	check("is open", loopbackHTTP, unsecuredAccess+"Local")
	check("is open", loopbackHTTP, allowKeys, unsecuredAccess+"Local")
	check("needs a key", loopbackHTTP, allowKeys)
	check("needs a key", wildcardHTTP, allowKeys)
	check("needs a key", wildcardHTTP, allowKeys, unsecuredAccess+"None")
	check("settings rejected", wildcardHTTP, allowKeys, unsecuredAccess+"Local")
}
