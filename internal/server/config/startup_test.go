package config_test

import (
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/config"
)

// startupError returns the error that prevents a server with these arguments from starting, or ""
// if there is none.
func startupError(args string) string {
	c, _, err := config.Parse(strings.Fields(args), nil, nil)
	if err == nil {
		err = config.CheckExposure(c, fakeLookup)
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// Each case gives the arguments and a part of the expected error, or "" if the server may start. In
// the arguments, --allow is short for --Security.UnsecuredAccessAllowed.
func TestStart_RefusesExposedAddressesAndDevelopmentSettings(t *testing.T) {
	check := func(args, want string) {
		t.Helper()
		if got := startupError(strings.ReplaceAll(args, "--allow=", "--Security.UnsecuredAccessAllowed=")); (got == "") != (want == "") || !strings.Contains(got, want) {
			t.Errorf("arguments %s: got message %q, want one that contains %q (no message if that is empty)", args, got, want)
		}
	}
	// Security.UnsecuredAccessAllowed does not restrict an address with TLS, or the TCP port of a
	// secured node. It does restrict the TCP port of an unsecured node.
	for _, host := range []string{"0.0.0.0", "[::]", "[::ffff:203.0.113.9]", "[2001:db8::1]", "example.test", "unknown.test"} {
		check("--ServerUrl=https://"+host+" --allow=None", "")
		check("--ServerUrl=https://localhost --ServerUrl.Tcp=tcp://"+host+":2", "")
		check("--ServerUrl=http://localhost --ServerUrl.Tcp=tcp://"+host+":2", "UnsecuredAccessAllowed=PublicNetwork")
	}
	// An http address next to an https one is checked as if it were alone. In addition,
	// Security.UnsecuredAccessAllowed must be set explicitly, even for a loopback address.
	const both = "--ServerUrl=https://0.0.0.0;http://"
	check(both+"127.0.0.1", "UnsecuredAccessAllowed=Local if you mean it")
	check(both+"127.0.0.2 --allow=Local", "")
	check(both+"[::1] --allow=None", "set it to Local")
	check(both+"[::ffff:10.0.0.1] --allow=Local", "UnsecuredAccessAllowed=PrivateNetwork")
	check(both+"[fe80::1%25eth0] --allow=Local", "UnsecuredAccessAllowed=PrivateNetwork")
	check(both+"intranet --allow=PrivateNetwork", "")
	check(both+"two-faced --allow=PrivateNetwork", "UnsecuredAccessAllowed=PublicNetwork")
	check(both+"[::] --allow=PrivateNetwork", "UnsecuredAccessAllowed=PublicNetwork")
	check(both+"[::] --allow=PublicNetwork", "")
	check("--ServerUrl=http://127.0.0.1;http://10.0.0.1", "UnsecuredAccessAllowed=PrivateNetwork")

	const production = "--Security.Production "
	check(production, "start the server with --secure")
	check(production+both+"127.0.0.1 --allow=Local", "start the server with --secure")
	check(production+"--ServerUrl=http://0.0.0.0 --allow=PublicNetwork", "start the server with --secure")
	const secured = production + "--Setup.Mode=Secured "
	check(secured, "")
	check(secured+"--RunInMemory=False --Storage.Dangerous.IgnoreInvalidJournalErrors=false", "")
	check(secured+"--RunInMemory", "RunInMemory=true (command line) is refused: Security.Production is set")
	check(secured+"--Storage.Dangerous.IgnoreInvalidJournalErrors", "can lose data")
	check(secured+"--storage.dangerous.SkipChecksums=1", "can lose data")
}

func TestProduction_EmbeddedNodeNeedsNoTLS(t *testing.T) {
	if _, err := config.ParseSettings(map[string]string{"Security.Production": "true"}); err != nil {
		t.Errorf("an embedded node has no listener, but was rejected: %v", err)
	}
	if _, err := config.ParseSettings(map[string]string{"Security.Production": "true", "RunInMemory": "true"}); err == nil {
		t.Error("RunInMemory was accepted in production mode")
	}
}

// Each case gives the arguments, one environment variable, and a part of the expected warnings or
// error. The secret is always "canary", which no message may contain. The warning "is a secret" is
// expected exactly in the cases that expect the name of a ROOKERY variable.
func TestParse_WarnsAboutSecretsInArguments(t *testing.T) {
	check := func(args, env, want string) {
		t.Helper()
		_, warnings, err := config.Parse(strings.Fields(args), []string{env}, nil)
		var got string
		for _, w := range warnings {
			got += w.String()
		}
		if err != nil {
			got += err.Error()
		}
		if strings.Contains(got, "canary") || !strings.Contains(got, want) || strings.Contains(got, "is a secret") != strings.HasPrefix(want, "ROOKERY") {
			t.Errorf("arguments %s: got message %q, want one that contains %q (no message if that is empty)", args, got, want)
		}
	}
	check("--Security.Certificate.Password=canary", "", "ROOKERY_Security_Certificate_Password), or in a settings file")
	check("--Backup.Azure.AccountKey canary", "", "ROOKERY_Backup_Azure_AccountKey")
	check("--DataDir=data", "ROOKERY_Security_Certificate_Password=canary", "")
	check("--Master.Key=canary", "", "set it in the environment only")
	check("Security.Certificate.Password=canary", "", "settings are written --Key=Value")
}
