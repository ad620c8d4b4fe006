package config_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/config"
)

func TestSNMPAddress_RefusesUnsafeAccessBeyondLoopback(t *testing.T) {
	f := func(access, settings, wantError string) {
		t.Helper()
		args := []string{"--Security.UnsecuredAccessAllowed=" + access}
		for setting := range strings.FieldsSeq(settings) {
			args = append(args, "--Monitoring.Snmp."+setting)
		}
		c, _, err := config.Parse(args, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		_, err = c.SNMPAddress()
		if (err == nil) != (wantError == "") || err != nil && !strings.Contains(err.Error(), wantError) {
			t.Errorf("%s: got %v, want %q", settings, err, wantError)
		}
	}
	const v3 = "Address=0.0.0.0 SupportedVersions=v3 "
	f("Local", "Enabled=yes Port=none", "")
	f("Local", "Address=localhost", "expected an IP address")
	f("Local", "SupportedVersions=V1", "expected V2C")
	f("Local", "Address=10.0.0.1 Community=secret", "UnsecuredAccessAllowed=PrivateNetwork")
	f("PrivateNetwork", "Address=10.0.0.1", "set Monitoring.Snmp.Community")
	f("PrivateNetwork", "Address=10.0.0.1 Community=secret", "")
	f("Local", v3, "set Monitoring.Snmp.AuthenticationPassword")
	f("Local", v3+"AuthenticationPassword=secret PrivacyProtocol=AES", "set Monitoring.Snmp.PrivacyPassword")
	f("Local", v3+"AuthenticationPassword=secret", "")
}
