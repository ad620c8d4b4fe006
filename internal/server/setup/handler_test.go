package setup_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/setup"
)

const (
	localAddress = `"Host":"127.0.0.1","Port":8080`
	securedName  = `"Host":"a.db.test","Port":443,"Secured":true`
	validRequest = "{" + localAddress + "}"
)

// fixture is a handler whose attempts call start instead of starting a node.
type fixture struct {
	t       *testing.T
	fs      vfs.FS
	handler *setup.Handler
	start   func() error
}

func newFixture(t *testing.T, args ...string) *fixture {
	t.Helper()
	f := &fixture{t: t, fs: memfs.New(), start: func() error { return nil }}
	if err := f.open(args...); err != nil {
		t.Fatal(err)
	}
	return f
}

func (f *fixture) parse(args ...string) config.Config {
	f.t.Helper()
	cfg, _, err := config.ParseWithSetup(append([]string{"--DataDir=data", "--Setup.Url=http://127.0.0.1:0"}, args...), nil,
		func(name string) ([]byte, error) { return vfs.ReadFile(f.fs, name) },
		func(dir string) string { return setup.SettingsFile(f.fs, dir) })
	if err != nil {
		f.t.Fatal(err)
	}
	return cfg
}

func (f *fixture) open(args ...string) (err error) {
	start := func() (setup.Result, error) { return setup.Result{}, f.start() }
	f.handler, err = setup.NewHandler(setup.Options{Config: f.parse(args...), FS: f.fs, Start: start})
	return err
}

func (f *fixture) request(method, body string) *http.Request {
	r := httptest.NewRequest(method, "http://127.0.0.1:1/setup", strings.NewReader(body))
	r.Header.Set("Authorization", "Bearer "+f.handler.Code())
	return r
}

func (f *fixture) want(r *http.Request, status int, text string) {
	f.t.Helper()
	w := httptest.NewRecorder()
	f.handler.ServeHTTP(w, r)
	if w.Code != status || !strings.Contains(w.Body.String(), text) {
		f.t.Errorf("response = %d %s, want %d with %q", w.Code, w.Body, status, text)
	}
}

func TestNewHandler_RefusesUnsuitableServers(t *testing.T) {
	f := newFixture(t)
	for args, want := range map[string]string{
		"--Playground.Enabled=true":                             "playground",
		"--RunInMemory=true":                                    "RunInMemory",
		"--Setup.Url=http://0.0.0.0:1":                          "loopback",
		"--Setup.Url=https://127.0.0.1:1":                       "one http address",
		"--ServerUrl=http://127.0.0.1:1":                        "chooses the setting ServerUrl",
		"--Cluster.Seeds=https://a.test --Cluster.SecretFile=s": "Cluster.Seeds",
	} {
		if err := f.open(strings.Fields(args)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error = %v, want %q", args, err, want)
		}
	}
}

func TestHandler_RefusesDirectoryWithData(t *testing.T) {
	f := newFixture(t)
	if err := f.fs.MkdirAll("data/System"); err != nil {
		t.Fatal(err)
	}
	f.want(f.request("POST", validRequest), 400, "only for a new server")
	if f.open() == nil {
		t.Error("NewHandler accepted a directory with data")
	}
}

func TestHandler_RefusesOtherOriginsAndWrongCodes(t *testing.T) {
	f := newFixture(t)
	for _, method := range []string{"GET", "POST", "OPTIONS"} {
		for _, header := range [][2]string{
			{"Origin", "http://127.0.0.1:2"},
			{"Origin", "null"},
			{"Sec-Fetch-Site", "same-site"},
			{"Authorization", ""},
			{"Authorization", "Bearer wrong"},
		} {
			r := f.request(method, validRequest)
			r.Header.Set(header[0], header[1])
			f.want(r, 403, "")
		}
		r := f.request(method, validRequest)
		r.Host = "other.test:1"
		f.want(r, 403, "this machine")
	}
	f.want(f.request("GET", ""), 200, "DataDir")
}

func TestHandler_SucceedsOnlyOnce(t *testing.T) {
	f := newFixture(t)
	f.start = func() error {
		f.want(f.request("POST", validRequest), 409, "in progress")
		return nil
	}
	f.want(f.request("POST", validRequest), 200, "setup.json")
	f.want(f.request("POST", validRequest), 409, "complete")
	f.want(f.request("GET", ""), 409, "complete")
	if f.open() == nil {
		t.Error("NewHandler accepted a server that is set up")
	}
}

func TestHandler_RollsBackFailedAttemptButKeepsDatabases(t *testing.T) {
	f := newFixture(t)
	for _, dir := range []string{"data/System", "data/Databases/Shop"} {
		f.start = func() error { return errors.Join(errors.New("join failed"), f.fs.MkdirAll(dir)) }
		f.want(f.request("POST", validRequest), 400, "join failed")
		if _, err := f.fs.Stat(dir); (err == nil) != (dir == "data/Databases/Shop") {
			t.Errorf("Stat(%s) = %v after the rollback", dir, err)
		}
	}
	for _, want := range []string{"a client created a database", "empty data", "delete setup.pending"} {
		f.want(f.request("POST", validRequest), 400, want)
	}
}

// Each file operation of an attempt fails in turn, either alone or with all later ones, so that the
// rollback fails too. Once the disk works again, the next attempt must succeed.
func TestHandler_AllowsAnotherAttemptAfterDiskError(t *testing.T) {
	rules := map[string]func(int, error, ...errorfs.Kind) errorfs.Rule{"only": errorfs.Nth, "from": errorfs.From}
	for name, rule := range rules {
		for n, injected := 0, true; injected; n++ {
			t.Run(fmt.Sprint(name, n), func(t *testing.T) {
				injected = false
				disk := errorfs.New(memfs.New())
				f := &fixture{t: t, fs: disk}
				if err := f.open(); err != nil {
					t.Fatal(err)
				}
				f.start = func() error { return errors.Join(errors.New("join failed"), disk.MkdirAll("data/System")) }
				before := disk.OpCount()
				// Closing cannot be retried, so an injected error would leave the directory locked.
				fail := rule(n, errors.New("disk error"))
				disk.Fail(func(op errorfs.Op) error {
					if op.Kind == errorfs.Close {
						return nil
					}
					return fail(op)
				})
				f.want(f.request("POST", validRequest), 400, "")
				injected = n < disk.OpCount()-before

				disk.Fail(nil)
				f.start = func() error { return nil }
				f.want(f.request("POST", validRequest), 200, "setup.json")
			})
		}
	}
}

func TestNewHandler_IgnoresPartialPendingFile(t *testing.T) {
	f := newFixture(t)
	if err := errors.Join(f.fs.MkdirAll("data"), vfs.WriteFileDurable(f.fs, "data/setup.pending.new", nil)); err != nil {
		t.Fatal(err)
	}
	if err := f.open(); err != nil {
		t.Error(err)
	}
}

func TestHandler_RejectsInvalidRequests(t *testing.T) {
	f := newFixture(t)
	reject := func(fields, want string) {
		t.Helper()
		f.want(f.request("POST", "{"+fields+"}"), 400, want)
	}
	reject(localAddress+`,"Security.Certificate.Dns.Exec":"hook"`, "unknown field")
	reject(`"Host":"`+strings.Repeat("a", 40_000)+`"`, "too large")
	reject(`"Host":"a;http://b","Port":1`, "the host must be")
	reject(`"Host":"0.0.0.0","Port":1`, "cannot connect")
	reject(`"Host":"localhost"`, "the port")
	reject(localAddress+`,"ListenIP":"::1%x;y"`, "listen address")
	reject(localAddress+`,"ListenIP":"0.0.0.0"`, "full access")
	reject(localAddress+`,"Production":true`, "need a secured node")
	reject(securedName+`,"JoinURL":"http://b.test"`, "https://host:port")
	reject(securedName+`,"JoinURL":"https://b.test"`, "a join token is")
	reject(securedName+`,"ACME":{}`, "terms of service")
	reject(securedName+`,"ACME":{"AgreeToTerms":true,"Names":["b.db.test"]}`, "matches the host")
	reject(securedName+`,"ACME":{"AgreeToTerms":true,"Names":["*.db.test"]}`, "DNS hook")
}

func TestSavedSettings_ApplyUnlessOverridden(t *testing.T) {
	f := newFixture(t)
	f.want(f.request("POST", "{"+securedName+`,"Production":true,"ACME":{"AgreeToTerms":true}}`), 200, "")
	cfg := f.parse()
	if !cfg.Production || cfg.ServerURLs[0].String() != "https://0.0.0.0:443" || cfg.PublicURL != "https://a.db.test:443" {
		t.Errorf("Production = %t, ServerURLs = %v, PublicURL = %s", cfg.Production, cfg.ServerURLs, cfg.PublicURL)
	}
	if acme := cfg.Certificates.ACME; !acme.Enabled || acme.HTTPAddress != ":80" {
		t.Errorf("ACME = %+v, want HTTP-01 on port 80", acme)
	}
	if f.parse("--Security.Production=false").Production {
		t.Error("the saved settings override the command line")
	}
}

func TestSavedSettings_RefuseRunInMemory(t *testing.T) {
	_, _, err := config.ParseWithSetup([]string{"--RunInMemory"}, nil, nil, func(string) string { return "setup.json" })
	if err == nil || !strings.Contains(err.Error(), "another DataDir") {
		t.Errorf("error = %v, want a refusal", err)
	}
}

func TestSavedSettings_PublicURLFollowsServerURL(t *testing.T) {
	check := func(fields, args, want string) {
		t.Helper()
		f := newFixture(t)
		f.want(f.request("POST", "{"+fields+"}"), 200, "")
		if got := f.parse(strings.Fields(args)...).PublicURL; got != want {
			t.Errorf("%s: PublicURL = %q, want %q", args, got, want)
		}
	}
	const secure = "--ServerUrl=http://127.0.0.1:1;https://0.0.0.0:2 --Security.UnsecuredAccessAllowed=Local"
	check(localAddress, "--ServerUrl=http://127.0.0.1:2", "")
	check(localAddress, secure, "")
	check(`"Host":"a.db.test","Port":1,"ListenIP":"127.0.0.1"`, secure, "https://a.db.test:2")
	check(securedName, "--ServerUrl=https://0.0.0.0:0", "")
	check(securedName, secure+" --PublicServerUrl=https://proxy.test:3", "https://proxy.test:3")
}

func TestHandler_MarksAttemptUntilItEnds(t *testing.T) {
	f := newFixture(t)
	f.start = func() error {
		_, err := f.fs.Stat("data/setup.pending")
		return err
	}
	f.want(f.request("POST", validRequest), 200, "")
	if f.start() == nil {
		t.Error("the attempt is still marked as unfinished")
	}
}

func FuzzHandler_NeverSavesAProgram(f *testing.F) {
	f.Add(validRequest)
	f.Add("{" + securedName + `,"ACME":{"AgreeToTerms":true,"Email":"\",\"Security.Certificate.Dns.Exec\":\"hook"}}`)
	f.Fuzz(func(t *testing.T, body string) {
		server := newFixture(t)
		server.handler.ServeHTTP(httptest.NewRecorder(), server.request("POST", body))
		for e := range server.parse().Entries() {
			if e.Origin.Source == config.File && (strings.Contains(e.Key, "Exec") || strings.Contains(e.Key, "Path")) {
				t.Errorf("the request has set %s", e.Key)
			}
		}
	})
}
