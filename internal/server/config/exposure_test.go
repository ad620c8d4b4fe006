package config_test

import (
	"errors"
	"net/netip"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/config"
)

// fakeLookup resolves host names for these tests.
func fakeLookup(host string) ([]netip.Addr, error) {
	known := map[string][]string{
		"localhost":    {"127.0.0.1", "::1"},
		"intranet":     {"192.168.1.7"},
		"two-faced":    {"127.0.0.1", "203.0.113.9"},
		"example.test": {"203.0.113.9"},
		"empty":        {},
	}
	list, ok := known[host]
	if !ok {
		return nil, errors.New("no such host")
	}
	var addrs []netip.Addr
	for _, text := range list {
		addrs = append(addrs, netip.MustParseAddr(text))
	}
	return addrs, nil
}

func TestCheckExposure_EachLevelPermitsExactlyItsRanges(t *testing.T) {
	levels := []string{"None", "Local", "PrivateNetwork", "PublicNetwork"}
	// check verifies that levels[lowest] is the lowest level that permits host. It puts host into
	// ServerUrl or ServerUrl.Tcp, and a loopback address into the other setting. Every lower level
	// must reject host with an error that names the required level. The details of the error are
	// not checked for None (i == 0), because that level also rejects the loopback address, and may
	// report it first.
	check := func(host string, lowest int) {
		t.Helper()
		for i, level := range levels {
			for _, key := range []string{"ServerUrl", "ServerUrl.Tcp"} {
				args := []string{"--Security.UnsecuredAccessAllowed=" + level, "--ServerUrl=http://127.0.0.1:1"}
				if key == "ServerUrl" {
					args = append(args, "--ServerUrl=http://"+host+":1", "--ServerUrl.Tcp=tcp://127.0.0.1:2")
				} else {
					args = append(args, "--ServerUrl.Tcp=tcp://"+host+":2")
				}
				c, _ := mustParse(t, args, nil, "")
				err := config.CheckExposure(c, fakeLookup)
				if (err == nil) != (i >= lowest) {
					t.Errorf("%s=%s with level %s: error = %v, want an error exactly for the levels below %s", key, host, level, err, levels[lowest])
					continue
				}
				var exposureErr *config.ExposureError
				if err == nil {
					continue
				}
				if !errors.As(err, &exposureErr) || fault.Of(err) != fault.Forbidden {
					t.Errorf("%s=%s with %s: %v is not an ExposureError", key, host, level, err)
					continue
				}
				if i > 0 && (exposureErr.Needed.String() != levels[lowest] || exposureErr.Key != key) {
					t.Errorf("%s=%s with %s: error has Key %s and Needed %s, want that key and %s", key, host, level, exposureErr.Key, exposureErr.Needed, levels[lowest])
				}
				if !strings.Contains(err.Error(), "Security.UnsecuredAccessAllowed") {
					t.Errorf("%v does not say which setting to change", err)
				}
			}
		}
	}
	const local, private, public = 1, 2, 3
	check("127.0.0.1", local)
	check("127.8.9.10", local)
	check("[::1]", local)
	check("[::ffff:127.0.0.1]", local)
	check("localhost", local)
	check("10.0.0.1", private)
	check("172.16.0.1", private)
	check("172.31.255.255", private)
	check("192.168.0.1", private)
	check("169.254.1.1", private)
	check("[fd00::1]", private)
	check("[fe80::1]", private)
	check("intranet", private)
	check("172.32.0.1", public)
	check("100.64.0.1", public)
	check("203.0.113.9", public)
	check("[2001:db8::1]", public)
	check("0.0.0.0", public)
	check("[::]", public)
	check("[::ffff:0.0.0.0]", public)
	check("example.test", public)
	check("two-faced", public) // the most exposed address counts
	check("empty", public)
	check("unknown.test", public)
	check("0", public) // a bare number is neither an address nor a known name
	check("*", public)
}

func TestCheckExposure_ErrorExplainsRemedy(t *testing.T) {
	c, _ := mustParse(t, []string{"--ServerUrl=http://0.0.0.0:8080"}, nil, "")
	err := config.CheckExposure(c, fakeLookup)
	want := "ServerUrl=http://0.0.0.0:8080 (command line) reaches every network of this machine, and this server has no authentication: " +
		"anyone there could read, change and delete all data. Start it with --secure and an https address, bind ServerUrl to http://127.0.0.1:8080 or another loopback address, or, " +
		"if that network is protected by other means, set Security.UnsecuredAccessAllowed=PublicNetwork (now Local)"
	if err == nil || err.Error() != want {
		t.Errorf("got  %v\nwant %v", err, want)
	}
}

func TestCheckExposure_AcceptsDefaults(t *testing.T) {
	if err := config.CheckExposure(config.Defaults(), fakeLookup); err != nil {
		t.Errorf("CheckExposure(Defaults()) = %v, want nil", err)
	}
}
