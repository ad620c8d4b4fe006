package released

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// settingSources lists the ways to pass settings. Each has the source name that the server reports,
// and a function that turns settings into environment variables and arguments.
var settingSources = []struct {
	name, source string
	pass         func(t *testing.T, settings []setting, dir string) (env, args []string)
}{
	{"file", "File", func(t *testing.T, settings []setting, dir string) (env, args []string) {
		t.Helper()
		values := map[string]string{}
		for _, s := range settings {
			values[s.key] = s.value
		}
		text, err := json.Marshal(values)
		must(t, err)
		file := filepath.Join(dir, "settings.json")
		must(t, os.WriteFile(file, text, 0o600))
		return nil, []string{"--config-path", file}
	}},
	{"--Key=Value", "CommandLine", func(_ *testing.T, settings []setting, _ string) (env, args []string) {
		for _, s := range settings {
			args = append(args, "--"+s.key+"="+s.value)
		}
		return nil, args
	}},
	{"--Key Value", "CommandLine", func(_ *testing.T, settings []setting, _ string) (env, args []string) {
		for _, s := range settings {
			args = append(args, "--"+s.key, s.value)
		}
		return nil, args
	}},
	{"ROOKERY_Key", "Environment", func(_ *testing.T, settings []setting, _ string) (env, args []string) {
		for _, s := range settings {
			env = append(env, "ROOKERY_"+strings.ReplaceAll(s.key, ".", "_")+"="+s.value)
		}
		return env, nil
	}},
	{"RAVEN_Key", "Environment", func(_ *testing.T, settings []setting, _ string) (env, args []string) {
		for _, s := range settings {
			env = append(env, "RAVEN_"+s.key+"="+s.value)
		}
		return env, nil
	}},
}

// A server starts with all settings of a release, passed in each of the supported ways, and reports
// the values that it received. The settings of the kind "alone" are alternative sources of the
// master key, so each gets its own server. They are passed only in the environment.
func TestReleased_SettingsAreAccepted(t *testing.T) {
	binary := binaryUnderTest(t)
	for _, folder := range releaseDirs(t) {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			settings, err := readSettings(filepath.Join(folder, "settings.txt"))
			must(t, err)
			settings = slices.DeleteFunc(settings, func(s setting) bool { return s.kind == "untested" })
			isAlone := func(s setting) bool { return s.kind == "alone" }
			together := slices.DeleteFunc(slices.Clone(settings), isAlone)
			for i, source := range settingSources {
				t.Run(source.name, func(t *testing.T) {
					checkSettings(t, binary, i, together)
				})
				if source.name != "ROOKERY_Key" {
					continue
				}
				for _, s := range settings {
					if isAlone(s) {
						t.Run(s.key, func(t *testing.T) {
							// The first three settings are the addresses and the data directory,
							// which every server needs.
							checkSettings(t, binary, i, append([]setting{s}, together[:3]...))
						})
					}
				}
			}
		})
	}
}

// expandPlaceholders returns a copy of settings with the values that differ from run to run filled
// in: $D becomes dir, $PID the ID of the test's process, and $PORT a free port.
func expandPlaceholders(t *testing.T, settings []setting, dir string) []setting {
	t.Helper()
	// The test connects to the address that the server prints, which is PublicServerUrl. That URL
	// must have the same port as ServerUrl, so the test chooses a free port in advance.
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	_, port, err := net.SplitHostPort(l.Addr().String())
	must(t, err)
	must(t, l.Close())
	replacer := strings.NewReplacer("$D", dir, "$PID", fmt.Sprint(os.Getpid()), "$PORT", port)
	settings = slices.Clone(settings)
	for i := range settings {
		settings[i].value = replacer.Replace(settings[i].value)
	}
	return settings
}

// rejectedSetting extracts the name of a setting from an error message.
var rejectedSetting = regexp.MustCompile(`setting "?([\w.]+)`)

// checkSettings starts a server with the settings, passed as settingSources[sourceIndex] specifies.
// If one is rejected, it reports an error, and tries again without that setting.
func checkSettings(t *testing.T, binary string, sourceIndex int, settings []setting) {
	t.Helper()
	dir := t.TempDir()
	for {
		given := expandPlaceholders(t, settings, dir)
		env, args := settingSources[sourceIndex].pass(t, given, dir)
		cmd := exec.Command(binary, append([]string{"serve"}, args...)...)
		cmd.Env = append(os.Environ(), env...)
		s, err := serve(cmd)
		if err == nil {
			defer s.kill()
			effective, err := fetchSettings(s)
			must(t, err)
			for _, want := range given {
				if problem := want.describeMismatch(effective, settingSources[sourceIndex].source); problem != "" {
					t.Errorf("%s: %s", want.key, problem)
				}
			}
			return
		}
		if strings.Contains(err.Error(), "address already in use") {
			continue // another process took the port
		}
		match := rejectedSetting.FindStringSubmatch(err.Error())
		bad := slices.IndexFunc(settings, func(s setting) bool { return match != nil && strings.EqualFold(s.key, match[1]) })
		if bad < 0 {
			t.Fatal(err)
		}
		t.Errorf("the server rejected the setting %s: %v", settings[bad].key, err)
		settings = slices.Delete(slices.Clone(settings), bad, bad+1)
	}
}

// describeMismatch describes how the server's report of s differs from the value that was passed,
// or returns "". The server reports the value of a secret setting as "***", which matches any
// value.
func (s setting) describeMismatch(effective []effectiveSetting, source string) string {
	if s.value == "" {
		return "" // an empty value counts as not set
	}
	i := slices.IndexFunc(effective, func(n effectiveSetting) bool { return n.Key == s.key })
	switch {
	case i < 0:
		return "the server does not know the setting"
	case s.kind == "acts" && !effective[i].Acts:
		return "the setting no longer has an effect"
	case effective[i].Source != source, effective[i].Value != s.value && effective[i].Value != "***":
		return fmt.Sprintf("passed %q, but the server reports %q from the source %s; want the same value, from the source that the subtest uses", s.value, effective[i].Value, effective[i].Source)
	}
	return ""
}
