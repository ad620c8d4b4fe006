package config_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/server/config"
)

// Each call to check gives the expected result, the environment, and the command-line arguments.
func TestEncryption_SettingsAreParsed(t *testing.T) {
	check := func(want config.Encryption, env []string, args ...string) {
		t.Helper()
		c, warnings := mustParse(t, args, env, "")
		if diff := cmp.Diff(want, c.Encryption); diff != "" || len(warnings) > 0 {
			t.Errorf("Parse(%q, %q): warnings %v, want none; Encryption (-want +got):\n%s", args, env, warnings, diff)
		}
	}
	check(config.Encryption{MasterKeyTimeout: 30 * time.Second, MustLock: true}, nil)
	check(config.Encryption{MasterKeyTimeout: 30 * time.Second, MasterKeyPath: "k", AllowWithoutTLS: true}, nil,
		"--Security.MasterKey.Path=k", "--Security.UnsecuredEncryption.Allowed",
		"--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true")
	check(config.Encryption{MasterKeyTimeout: 5 * time.Second, MasterKeyProgram: "vault", MasterKeyArguments: "get key", MustLock: true}, nil,
		"--Security.MasterKey.Exec=vault", "--Security.MasterKey.Exec.Arguments=get key", "--Security.MasterKey.Exec.TimeoutInSec=5")
	check(config.Encryption{MasterKeyTimeout: 7 * time.Second, MustLock: true}, nil, "--Security.MasterKey.ExecTimeoutInSec=7")
	check(config.Encryption{MasterKeyTimeout: 30 * time.Second, MasterKeyText: "c2VjcmV0", MustLock: true}, []string{"ROOKERY_MASTER_KEY=c2VjcmV0"})
}

// Parse rejects two sources of the master key, and a key given where other users can read it. No
// message reveals the key, which is "c2VjcmV0" in all cases.
func TestEncryption_RejectsAmbiguousOrExposedMasterKey(t *testing.T) {
	wantError := func(want string, env []string, args ...string) {
		t.Helper()
		_, _, err := config.Parse(args, env, fakeReadFile(`{"Master":{"Key":"c2VjcmV0"}}`))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "c2VjcmV0") {
			t.Errorf("Parse(%q, %q) = %v, want an error that contains %s and not the key", args, env, err, want)
		}
	}
	wantError("Security.MasterKey.Path is set too", nil, "--Security.MasterKey.Path=k", "--Security.MasterKey.Exec=p")
	wantError("Security.MasterKey.Path is set too", []string{"ROOKERY_MASTER_KEY=c2VjcmV0"}, "--Security.MasterKey.Path=k")
	wantError("Security.MasterKey.Exec is set too", []string{"ROOKERY_MASTER_KEY=c2VjcmV0"}, "--Security.MasterKey.Exec=k")
	wantError("setting Master.Key=*** (command line) is refused: other users could read it there", nil, "--Master.Key=c2VjcmV0")
	wantError("setting Master.Key=*** (settings file s.json) is refused", nil, "-c", "s.json")
	c, _ := mustParse(t, nil, []string{"ROOKERY_MASTER_KEY=c2VjcmV0"}, "")
	for e := range c.Entries() {
		if strings.Contains(e.Value, "c2VjcmV0") {
			t.Errorf("entry %s = %q, want the master key masked", e.Key, e.Value)
		}
	}
}
