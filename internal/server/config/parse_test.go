package config_test

import (
	"errors"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/config"
)

// fakeReadFile returns a readFile function for which only "s.json" exists, with the content text.
func fakeReadFile(text string) func(string) ([]byte, error) {
	return func(name string) ([]byte, error) {
		if name != "s.json" {
			return nil, fs.ErrNotExist
		}
		return []byte(text), nil
	}
}

// mustParse calls config.Parse, and fails the test on an error. fileContent is the content of
// "s.json", which is read only if args names it.
func mustParse(t *testing.T, args, env []string, fileContent string) (config.Config, []config.Warning) {
	t.Helper()
	c, warnings, err := config.Parse(args, env, fakeReadFile(fileContent))
	if err != nil {
		t.Fatalf("Parse(%q, %q): %v", args, env, err)
	}
	return c, warnings
}

func TestParse_DefaultsAreSafeAndLocal(t *testing.T) {
	c := config.Defaults()
	if got, want := c.ServerURLs, []config.Endpoint{{Scheme: "http", Host: "127.0.0.1", Port: 8080}}; !cmp.Equal(got, want) {
		t.Errorf("ServerURLs = %v, want %v", got, want)
	}
	if got, want := c.TCPURLs, []config.Endpoint{{Scheme: "tcp", Host: "127.0.0.1", Port: 0}}; !cmp.Equal(got, want) {
		t.Errorf("TCPURLs = %v, want %v", got, want)
	}
	if c.UnsecuredAccess != config.AccessLocal || c.RunInMemory || c.DataDir == "" || c.ConcurrentLoads != 8 {
		t.Errorf("Defaults() = %+v, want local access, a data directory on disk and 8 concurrent loads", c)
	}
	want := config.Storage{CompressAboveBytes: 4096, SyncInterval: 30 * time.Second, SlowIOThreshold: time.Second, RetainedBytesMax: 512 << 20}
	if c.Storage != want {
		t.Errorf("Storage = %+v, want %+v", c.Storage, want)
	}
	// Not compared here: TestMarkdown_MatchesDocs checks the Observer defaults against
	// docs/reference/settings.md.
	c.Cluster.Observer = config.Observer{}
	if want := (config.Cluster{
		ElectionTimeout: 300 * time.Millisecond, OperationTimeout: 15 * time.Second, CommandBytesMax: 128 << 20, ValueExpirationInterval: time.Minute,
	}); !cmp.Equal(c.Cluster, want) {
		t.Errorf("Cluster = %+v, want %+v", c.Cluster, want)
	}
	if got := c.Origin("DataDir"); got != (config.Origin{}) {
		t.Errorf("origin of an unset key = %v, want default", got)
	}
}

func TestParse_LaterSourceWins(t *testing.T) {
	env := []string{"ROOKERY_DataDir=from-env", "RAVEN_DataDir=from-raven", "PATH=/bin"}
	check := func(args []string, env []string, file, want string, origin config.Origin) {
		t.Helper()
		c, _ := mustParse(t, args, env, file)
		if c.DataDir != want || c.Origin("datadir") != origin {
			t.Errorf("DataDir = %q from %v, want %q from %v", c.DataDir, c.Origin("DataDir"), want, origin)
		}
	}
	file := `{"DataDir":"from-file"}`
	fromFile := config.Origin{Source: config.File, Name: "s.json"}
	check(nil, nil, "", "rookery-data", config.Origin{})
	check(nil, env[1:], "", "from-raven", config.Origin{Source: config.Environment, Name: "RAVEN_DataDir"})
	// ROOKERY_ overrides RAVEN_
	check(nil, env, "", "from-env", config.Origin{Source: config.Environment, Name: "ROOKERY_DataDir"})
	check([]string{"--config-path", "s.json"}, env, file, "from-file", fromFile)
	check([]string{"-c", "s.json"}, env, `{}`, "from-env", config.Origin{Source: config.Environment, Name: "ROOKERY_DataDir"})
	check([]string{"-c=s.json", "--DataDir=from-args"}, env, file, "from-args", config.Origin{Source: config.CommandLine})
	// the last occurrence wins
	check([]string{"--DataDir=a", "--datadir", "b"}, nil, "", "b", config.Origin{Source: config.CommandLine})
	// an empty value selects the default
	check([]string{"--config-path=s.json", "--DataDir="}, nil, file, "rookery-data", config.Origin{})
}

func TestParse_AcceptsEverySpellingOfKey(t *testing.T) {
	check := func(args, env []string, file string) {
		t.Helper()
		c, warnings := mustParse(t, args, env, file)
		if want := []config.Endpoint{{Scheme: "tcp", Host: "127.0.0.1", Port: 9}}; !cmp.Equal(c.TCPURLs, want) || len(warnings) > 0 {
			t.Errorf("TCPURLs = %v, want %v; warnings %v", c.TCPURLs, want, warnings)
		}
	}
	useFile := []string{"-c", "s.json"}
	check([]string{"--ServerUrl.Tcp=tcp://127.0.0.1:9"}, nil, "")
	check([]string{"--serverurl.TCP", "tcp://127.0.0.1:9/"}, nil, "")
	check([]string{"--ServerUrl.Tcp", "9"}, nil, "") // a bare port uses the host of ServerUrl
	check(nil, []string{"ROOKERY_ServerUrl_Tcp=9"}, "")
	check(nil, []string{"ROOKERY_SERVERURL.TCP=9"}, "")
	check(nil, []string{"RAVEN_ServerUrl_Tcp=9"}, "")
	check(useFile, nil, `{"ServerUrl.Tcp":9}`)
	check(useFile, nil, `{"ServerUrl":{"Tcp":["9"]}}`)
	check(useFile, nil, "\uFEFF"+`{"Storage":{"Dangerous":{"IgnoreInvalidJournalErrors":false}},"serverurl":{"tcp":"9"},"DataDir":null}`)
}

func TestParse_ConvertsValuesByType(t *testing.T) {
	c, _ := mustParse(t, []string{
		"--ServerUrl=http://localhost:1; http://[::1]:2", "--RunInMemory", "--Testing.ParentProcessId=77",
		"--Cluster.ElectionTimeoutInMs=3000", "--Storage.CompressTxAboveSizeInKb=512", "--Security.UnsecuredAccessAllowed=privatenetwork",
		"--PublicServerUrl=http://db.example:80/", "--Logs.Mode=none",
	}, nil, "")
	urls := []config.Endpoint{{Scheme: "http", Host: "localhost", Port: 1}, {Scheme: "http", Host: "::1", Port: 2}}
	if !cmp.Equal(c.ServerURLs, urls) {
		t.Errorf("ServerURLs = %v, want %v", c.ServerURLs, urls)
	}
	if got, want := c.ServerURLs[1].String(), "http://[::1]:2"; got != want {
		t.Errorf("URL = %s, want %s", got, want)
	}
	if !c.RunInMemory || c.ParentProcessID != 77 || c.Cluster.ElectionTimeout != 3*time.Second || c.Storage.CompressAboveBytes != 512<<10 ||
		c.UnsecuredAccess != config.AccessPrivateNetwork || c.PublicURL != "http://db.example:80" || c.Logs.Mode != config.LogNone {
		t.Errorf("Parse() = %+v, want the values of the arguments", c)
	}
}

// The arguments with which RavenDB's test drivers and existing start scripts launch a server are
// accepted without warnings.
func TestParse_AcceptsTestDriverArguments(t *testing.T) {
	wantNoWarnings := func(args ...string) {
		t.Helper()
		if _, warnings := mustParse(t, args, []string{`RAVEN_License={"Id":"x","Keys":[1,2]} any = text`}, `{}`); len(warnings) > 0 {
			t.Errorf("Parse(%q) warnings = %v, want none", args, warnings)
		}
	}
	common := []string{"--RunInMemory=true", "--License.Eula.Accepted=true", "--Setup.Mode=None", "--Testing.ParentProcessId=1"}
	wantNoWarnings(append(common, "--config-path", "s.json", "--Logs.Mode=None", "--ServerUrl=http://127.0.0.1:0",
		"--ServerUrl.Tcp=tcp://127.0.0.1:38884", "--Features.Availability=Experimental")...)
	wantNoWarnings(append(common, "--ServerUrl=http://127.0.0.1:0", "--Cluster.ElectionTimeoutInMs=3000", "--Cluster.TimeBeforeAddingReplicaInSec=1",
		"--Cluster.TimeBeforeMovingToRehabInSec=0", "--Cluster.StatsStabilizationTimeInSec=1")...)
	wantNoWarnings(append(common, "-n", "--log-to-console", "--service-name", "x", "--ServerUrl=http://127.0.0.1:10001")...)
}

func TestParse_WarnsAboutIneffectiveSettings(t *testing.T) {
	_, warnings := mustParse(t, []string{"--Indexing.Some.Key=1", "--Logs.Path", "x"},
		[]string{"ROOKERY_DataDri=x", "ROOKERY_Zzz=1", "RAVEN_Cluster_ElectionTimeoutInMS=500"}, "")
	got := make([]string, len(warnings))
	for i, w := range warnings {
		got[i] = w.String()
	}
	want := []string{
		"DataDri (environment ROOKERY_DataDri) is not a known setting and is ignored; did you mean DataDir?",
		"Zzz (environment ROOKERY_Zzz) is not a known setting and is ignored",
		"Logs.Path (command line) is accepted and has no effect in this version",
		"Indexing.Some.Key (command line) is accepted and has no effect in this version",
	}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("warnings (-want +got):\n%s", d)
	}
}

// Each call to wantError gives a part of the expected message, the content of "s.json", and the
// command-line arguments.
func TestParse_RejectsInvalidInput(t *testing.T) {
	wantError := func(want string, file string, args ...string) {
		t.Helper()
		_, _, err := config.Parse(args, nil, fakeReadFile(file))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want an error with %q", args, err, want)
			return
		}
		if fault.Of(err) != fault.Invalid {
			t.Errorf("Parse(%q): kind %v, want invalid", args, fault.Of(err))
		}
	}
	// The error for an unknown key suggests the closest known key.
	wantError(`unknown setting "DataDri" (command line): did you mean DataDir?`, "", "--DataDri=x")
	wantError(`did you mean ServerUrl.Tcp?`, "", "--ServerURL.Tpc", "x")
	wantError(`unknown setting "Zzzzzzzzzz" (command line)`, "", "--Zzzzzzzzzz")
	// An unknown key that begins with "Storage." normally causes only a warning, but a near miss of
	// a real key is an error.
	wantError(`did you mean Storage.TimeToSyncAfterFlushInSec?`, "", "--Storage.TimeToSyncAfterFlushInSecs=1")
	wantError(`unknown setting "datadirr" (settings file s.json): did you mean DataDir?`, `{"datadirr":"x"}`, "-c", "s.json")
	// Invalid values.
	wantError(`setting RunInMemory: value "yes" (command line) is not true or false`, "", "--RunInMemory=yes")
	wantError(`is not an integer from 10 to 600000 milliseconds`, "", "--Cluster.ElectionTimeoutInMs=0")
	wantError(`is not an integer`, "", "--Cluster.ElectionTimeoutInMs=99999999999999999999")
	wantError(`is not one of None, Local, PrivateNetwork, PublicNetwork`, "", "--Security.UnsecuredAccessAllowed=Public")
	for _, url := range []string{
		"ftp://x:1", "127.0.0.1:80", "http://", "http://:80", "http://u@h:1", "http://h:1/p", "http://h:1?q", "http://h:1#f", "http://h:70000", "http://h:x",
	} {
		wantError("is not a URL such as http://127.0.0.1:8080", "", "--ServerUrl="+url)
	}
	wantError("is not a URL such as tcp://127.0.0.1:38888, or a port", "", "--ServerUrl.Tcp=http://h:1")
	wantError("is not at least one URL", "", "--ServerUrl=;")
	// TLS is never silently disabled.
	wantError("a secured server needs an https address", "", "--Setup.Mode=secured", "--ServerUrl=http://127.0.0.1:1")
	wantError("full access without authentication", "", "--ServerUrl=http://127.0.0.1:1; HTTPS://127.0.0.1:2")
	wantError("it must be https if ServerUrl is", "", "--PublicServerUrl=https://x")
	wantError("needs an https address", "", "--Security.Certificate.Path=x.pfx", "--ServerUrl=http://127.0.0.1:1")
	wantError("needs an https address", "", "--Security.Certificate.Load.Exec=x", "--ServerUrl=http://127.0.0.1:1")
	wantError("is refused", "", "--Setup.Mode=letsencrypt")
	// Malformed arguments.
	wantError(`argument "serve": settings are written --Key=Value`, "", "serve")
	wantError(`argument "-x": settings`, "", "-x")
	wantError(`argument "--": settings`, "", "--")
	wantError(`argument "--DataDir": needs a value`, "", "--DataDir")
	wantError(`argument "--DataDir": needs a value`, "", "--DataDir", "--RunInMemory")
	wantError(`argument "--config-path": needs a value`, "", "--config-path")
	// Missing and malformed files.
	wantError(`settings file other.json: file does not exist`, "", "-c", "other.json")
	for file, want := range map[string]string{
		``: "unexpected EOF", `[]`: "expected a JSON object", `{"DataDir":"a","datadir":"b"}`: "is listed twice",
		`{"DataDir":"a"} x`: "unexpected text after the object", `{"":1}`: "expected the name", `{"DataDir":["a",{}]}`: "expected a list of plain values",
		`{"DataDir":`: "unexpected EOF", `{"DataDir":"a",}`: "remove the comma", strings.Repeat(`{"a":`, 40): "nested more than 16",
		strings.Repeat(" ", 1<<20) + "{}": "is this the right file?",
	} {
		wantError(want, file, "-c", "s.json")
	}
}

func TestParse_MasksSecrets(t *testing.T) {
	c, _ := mustParse(t, []string{"--Security.Certificate.Password=hunter2", "--License=abc"}, nil, "")
	masked := 0
	for e := range c.Entries() {
		if strings.Contains(e.Value, "hunter2") || strings.Contains(e.Value, "abc") {
			t.Errorf("entry %s = %q, want the secret masked", e.Key, e.Value)
		}
		if e.Value == "***" && e.Origin.Source != config.Default {
			masked++
		}
	}
	if masked != 2 {
		t.Errorf("%d masked values, want 2", masked)
	}
}

func TestParse_FileErrorKeepsItsCause(t *testing.T) {
	_, _, err := config.Parse([]string{"-c", "gone"}, nil, fakeReadFile(""))
	if !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("err = %v, want one that wraps fs.ErrNotExist", err)
	}
}

func FuzzParse_File(f *testing.F) {
	for _, seed := range []string{`{}`, `{"DataDir":"x","ServerUrl":{"Tcp":1}}`, `{"a":[1,true,null]}`, "\uFEFF{", `{"Storage":{"X":1e9}}`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		c, _, err := config.Parse([]string{"-c", "s.json"}, nil, func(string) ([]byte, error) { return text, nil })
		if err != nil {
			if fault.Of(err) != fault.Invalid {
				t.Fatalf("kind of %v is %v, want invalid", err, fault.Of(err))
			}
			return
		}
		if len(c.ServerURLs) == 0 || len(c.TCPURLs) == 0 || c.DataDir == "" || c.ConcurrentLoads < 1 {
			t.Fatalf("accepted without an essential value: %+v", c)
		}
	})
}

func TestParse_MemoryLimitsAreAutomaticUnlessSet(t *testing.T) {
	if got, want := config.Defaults().Memory, (config.Memory{ScavengeAfterIdle: 15 * time.Second}); got != want {
		t.Errorf("Memory = %+v, want %+v", got, want)
	}
	c, _ := mustParse(t, []string{"--Memory.LimitInMb=512", "--Memory.LowMemoryLimitInMb=40", "--memory.givebackafteridleinsec=1"}, nil, "")
	if want := (config.Memory{LimitBytes: 512 << 20, LowThresholdBytes: 40 << 20, ScavengeAfterIdle: time.Second}); c.Memory != want {
		t.Errorf("Memory = %+v, want %+v", c.Memory, want)
	}
}

// "here.example" is listed twice, because the default TCP address takes the host of ServerUrl.
func TestParse_ValidatesAndListsAllowedHosts(t *testing.T) {
	c, _, err := config.Parse([]string{
		"--Security.AllowedHosts= db.example ;proxy", "--ServerUrl=http://here.example:1", "--PublicServerUrl=http://there.example",
	},
		nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := c.HostNames(), []string{"db.example", "proxy", "here.example", "here.example", "there.example"}; !cmp.Equal(got, want) {
		t.Errorf("HostNames() = %q, want %q", got, want)
	}
	for _, bad := range []string{"http://db.example", "db.example:80", "*.example", "a b"} {
		if _, _, err := config.Parse([]string{"--Security.AllowedHosts=" + bad}, nil, nil); err == nil {
			t.Errorf("Security.AllowedHosts=%q was accepted, want an error", bad)
		}
	}
}
