package main

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
	"github.com/rookerydb/rookery/cmd/rookery/internal/launch"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

// canary is part of every secret in these tests, so that a single search finds any leak.
const canary = "CaNaRy-7f3a"

// findCanary searches data for the canary in plain text, hex and base64, and also inside ZIP and
// gzip content. It returns a quoted excerpt around the match, or "" if there is none.
//
// Base64 encodes groups of three bytes, so the encoding of the canary depends on its offset in the
// encoded data. findCanary therefore tries three alignments, and searches for the first 12
// characters of each, which do not depend on the bytes around the canary.
func findCanary(data []byte) string {
	encodings := []string{canary, hex.EncodeToString([]byte(canary))}
	for shift := range 3 { // one search string for each alignment
		encodings = append(encodings, base64.StdEncoding.EncodeToString([]byte(canary[shift:]))[:12])
	}
	for _, encoded := range encodings {
		if i := bytes.Index(data, []byte(encoded)); i >= 0 {
			return fmt.Sprintf("%q", data[max(0, i-100):min(len(data), i+50)])
		}
	}
	var compressed []io.Reader
	if archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data))); err == nil {
		for _, f := range archive.File {
			if r, err := f.Open(); err == nil {
				compressed = append(compressed, r)
			}
		}
	} else if r, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		compressed = append(compressed, r)
	}
	for _, r := range compressed {
		content, _ := io.ReadAll(r)
		if found := findCanary(content); found != "" {
			return found
		}
	}
	return ""
}

// securedFixture is a secured node, with helpers that run commands and send requests with its
// administrator's certificate. The helpers search all output for the canary.
type securedFixture struct {
	*launch.Node
	t                  *testing.T
	dir, adminCertFile string
	settings           []string
}

func (s *securedFixture) assertNoCanary(where string, data []byte) {
	s.t.Helper()
	if found := findCanary(data); found != "" {
		s.t.Errorf("%s leaks a secret: %s", where, found)
	}
}

// start starts the node, which logs at debug level to a file in its data directory.
func (s *securedFixture) start() {
	s.t.Helper()
	cfg, warnings, err := config.Parse(s.settings, []string{"ROOKERY_License=" + canary}, nil)
	clitest.Must(s.t, err)
	s.assertNoCanary("the warnings", fmt.Append(nil, warnings))
	out, err := os.OpenFile(filepath.Join(s.dir, "server.log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	clitest.Must(s.t, err)
	s.t.Cleanup(func() { _ = out.Close() })
	s.Node, err = launch.Start(launch.Options{
		Config: cfg, Logs: logbuffer.New(slog.NewTextHandler(out, &slog.HandlerOptions{Level: slog.LevelDebug}), slog.LevelDebug),
	})
	clitest.Must(s.t, err)
}

// run runs a command, and fails the test unless its output or error contains wantOutput.
func (s *securedFixture) run(stdin, wantOutput string, args ...string) {
	s.t.Helper()
	var out bytes.Buffer
	root := newRootCommand()
	root.SetIn(strings.NewReader(stdin))
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetArgs(args)
	err := root.ExecuteContext(s.t.Context())
	if fmt.Fprint(&out, "error: ", err); !strings.Contains(out.String(), wantOutput) {
		s.t.Errorf("rookery %v printed %q, want it to contain %q", args[:2], out.String(), wantOutput)
	}
	s.assertNoCanary(fmt.Sprint("the output of ", args[:2]), out.Bytes())
}

// noError is the text that securedFixture.run appends to the output of a command that succeeds.
const noError = "error: <nil>"

// request sends a request, and searches the response and the error message for the canary.
func (s *securedFixture) request(ctx context.Context, wantSuccess bool, method, path, body string) {
	s.t.Helper()
	response, err := cli.Call(ctx, method, s.URL+path, body)
	if (err == nil) != wantSuccess {
		s.t.Errorf("%s %s: error = %v, want nil for a valid request and an error for an invalid one", method, path, err)
	}
	s.assertNoCanary("the response to "+method+" "+path, response)
	s.assertNoCanary("the error of "+method+" "+path, fmt.Append(nil, err))
}

// readUntil returns the messages of conn, up to the first one that contains marker.
func readUntil(ctx context.Context, conn *websocket.Conn, marker string) (all []byte, _ error) {
	for {
		_, text, err := conn.Read(ctx)
		all = append(all, text...)
		if err != nil || bytes.Contains(text, []byte(marker)) {
			return all, err
		}
	}
}

// The test gives a node secrets that contain the canary. It then searches the output of commands,
// the responses of the API, the traffic watch (the live feed of requests) and all files of the
// node.
func TestSecrets_DoNotLeakToOutputResponsesOrFiles(t *testing.T) {
	tiertest.Medium(t)
	fixture := &securedFixture{t: t, dir: t.TempDir()}
	fixture.adminCertFile = filepath.Join(fixture.dir, "certificates", "admin.pem")
	t.Setenv("ROOKERY_CERT", fixture.adminCertFile)
	fixture.settings = []string{
		"--DataDir=" + fixture.dir, "--ServerUrl=https://127.0.0.1:0", "--Security.Production", "--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError",
		"--Security.Certificate.Password=" + canary, "--Backup.Azure.AccountKey=" + canary, "--Etl.ConnectionString=" + canary,
	}
	fixture.start()
	defer func() { clitest.Must(t, fixture.Kill()) }()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ctx, err := cli.Credentials{CertFile: fixture.adminCertFile}.Attach(ctx)
	clitest.Must(t, err)
	client := cli.HTTPClient(ctx)
	watch, _, err := websocket.Dial(ctx, fixture.URL+"/admin/traffic-watch", &websocket.DialOptions{HTTPClient: client}) //nolint:bodyclose // the connection owns it
	clitest.Must(t, err)
	defer func() { _ = watch.CloseNow() }()
	watch.SetReadLimit(-1)
	// The server drops a client that does not answer its pings, which happens only during a read.
	var traffic []byte
	watchErr := make(chan error, 1)
	go func() {
		var err error
		traffic, err = readUntil(ctx, watch, "/?last")
		watchErr <- err
	}()

	// Give secrets to the server, both in the intended ways and through user mistakes.
	file := filepath.Join(t.TempDir(), "credentials.json")
	clitest.Must(t, os.WriteFile(file, []byte(`{"Name":"`+canary+`"}`+"\n"), 0o600))
	fixture.run(canary+"\n", noError, "secret", "set", fixture.URL, "etl/orders")
	fixture.run("", noError, "secret", "set", fixture.URL, "backup/s3", "--file", file)
	fixture.run(canary, noError, "secret", "set", fixture.URL, "old")
	fixture.run("", noError, "secret", "delete", fixture.URL, "old")
	fixture.run("", "use --file", "secret", "set", fixture.URL, "a", canary)
	fixture.run(canary, "[secret-without-tls]", "secret", "set", strings.Replace(fixture.URL, "https", "http", 1), "a")
	fixture.run(strings.Repeat(canary, 9000), "expected 1 to 65536", "secret", "set", fixture.URL, "large")
	fixture.run("", "backup/s3", "secret", "list", fixture.URL)

	key := base64.StdEncoding.EncodeToString([]byte(strings.Repeat(canary, 3)[:32]))
	fixture.request(ctx, false, "POST", "/admin/secrets?name=Safe", key+"!")
	fixture.request(ctx, true, "POST", "/admin/secrets?name=Safe", key)
	fixture.request(ctx, true, "PUT", "/admin/databases?name=Safe", `{"Encrypted":true}`)
	fixture.request(ctx, true, "PUT", "/databases/Safe/docs?id=a", `{}`)
	fixture.request(ctx, false, "GET", `/databases/Safe/smuggler/export?options={"EncryptionKey":"`+canary+`"}`, "")
	fixture.request(ctx, false, "PUT", "/admin/certificates?password="+canary, `{"Password":"`+canary)

	pfx, err := nodetest.ForeignCertificate(t, time.Now()).PFX(canary)
	clitest.Must(t, err)
	bodyUpToPassword := `{"Name":"app","SecurityClearance":"Operator","Certificate":"` + base64.StdEncoding.EncodeToString(pfx) + `","Password":"` + canary
	fixture.request(ctx, true, "PUT", "/admin/certificates", bodyUpToPassword+`"}`)
	fixture.request(ctx, false, "PUT", "/admin/certificates", bodyUpToPassword+`-wrong"}`)
	fixture.request(ctx, false, "PUT", "/admin/certificates", `[{"Password":"`+canary+`"}]`)
	if !testing.Short() {
		fixture.request(ctx, true, "POST", "/admin/certificates", `{"Name":"new","SecurityClearance":"Operator","Password":"`+canary+`"}`)
	}

	// Call every GET route, and search its response or, if the route needs further parameters, its
	// error. These routes include settings, logs, exports and debug packages.
	var routeList struct {
		Routes []struct{ Method, Path string }
	}
	clitest.Must(t, cli.GetJSON(ctx, fixture.URL+"/debug/routes", &routeList))
	for _, r := range routeList.Routes {
		if r.Method == "GET" {
			response, err := cli.Call(ctx, "GET", fixture.URL+strings.Replace(r.Path, "{db}", "Safe", 1)+"?name=Safe&compression=none", "")
			fixture.assertNoCanary(r.Path, response)
			fixture.assertNoCanary(r.Path, fmt.Append(nil, err))
		}
	}
	// This request is the marker at which the reader of the traffic watch stops.
	fixture.request(ctx, true, "GET", "/?last", "")
	clitest.Must(t, <-watchErr)
	fixture.assertNoCanary("the traffic watch", traffic)

	// The audit log has recorded these actions. Verify it with each form of the command.
	clitest.Must(t, fixture.Server.AuditLog().Maintain(ctx))
	fixture.run("", "name=etl/orders", "audit", "list", fixture.URL, "--limit=2000")
	fixture.run("", "name=etl/orders", "audit", "list", fixture.dir)
	fixture.run("", "anchored up to", "audit", "verify", fixture.URL)
	fixture.run("", "anchored up to", "audit", "verify", fixture.dir, "--cluster", fixture.URL, "--node", "A")
	fixture.run("", "without an anchor", "audit", "verify", filepath.Join(fixture.dir, "audit"))
	fixture.run("", "no audit entries", "audit", "verify", t.TempDir())
	clitest.Must(t, fixture.Kill())
	clitest.Must(t, filepath.WalkDir(fixture.dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(name)
		fixture.assertNoCanary(name, data)
		return err
	}))

	// The secret store still opens after the master key is rotated. The node detects that its audit
	// log was deleted while it was stopped.
	fixture.run("", noError, "key", "rotate", "--DataDir="+fixture.dir, "--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true")
	clitest.Must(t, os.RemoveAll(filepath.Join(fixture.dir, "audit")))
	fixture.start()
	for name, want := range map[string]string{"etl/orders": canary, "backup/s3": `{"Name":"` + canary + `"}` + "\n"} {
		if got, err := fixture.Server.Secret(name); err != nil || got.Reveal() != want {
			t.Errorf("Secret(%s) = %q, %v, want the stored value", name, got.Reveal(), err)
		}
	}
	clitest.Must(t, fixture.Server.AuditLog().Maintain(ctx))
	fixture.run("", "does not match its anchor\nerror: 1 problems found", "audit", "verify", fixture.URL)
}

func TestFindCanary_FindsEncodedAndCompressedSecret(t *testing.T) {
	var compressed bytes.Buffer
	archive := zip.NewWriter(&compressed)
	w, err := archive.Create("a")
	clitest.Must(t, err)
	fmt.Fprint(w, strings.Repeat("x", 100), base64.StdEncoding.EncodeToString([]byte("a"+canary+"bc")), strings.Repeat("x", 100))
	if clitest.Must(t, archive.Close()); findCanary(compressed.Bytes()) == "" {
		t.Error("findCanary found nothing in a ZIP file with the base64-encoded canary")
	}
}
