package replication_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// loopbackOnlyArgs lets a server connect to 127.0.0.1, and to no other host.
var loopbackOnlyArgs = []string{"--Outgoing.AllowLoopback=true", "--Outgoing.AllowedHosts=127.0.0.1"}

// binary returns the path of the program under test. It skips the test if there is none.
func binary(t *testing.T) string {
	t.Helper()
	path := os.Getenv("ROOKERY_BIN")
	if path == "" || testing.Short() {
		t.Skip("needs the binary in ROOKERY_BIN: run make external")
	}
	return path
}

// server is a server process with the database Shop. Its methods run commands of the rookery CLI as
// the administrator.
type server struct {
	*nodes.Process
	t       *testing.T
	dir     string
	shopURL string   // the address of the database, as URL/DATABASE
	prefix  []string // prepended to each command, to run it in a network namespace
	cert    string   // the administrator's certificate; empty if the server is not secured
}

// startPlain starts an unsecured server, and creates the database Shop.
func startPlain(t *testing.T) *server {
	t.Helper()
	return startServer(t, nil, append(loopbackOnlyArgs, "--ServerUrl=http://127.0.0.1:0")...).createShop()
}

// startSecured starts a server with TLS and authentication, and creates the database Shop with the
// given flags of "database create".
func startSecured(t *testing.T, databaseFlags ...string) *server {
	t.Helper()
	return startServer(t, nil, append(loopbackOnlyArgs, "--secure", "--ServerUrl=https://127.0.0.1:0")...).createShop(databaseFlags...)
}

// startServer starts a server with the given settings, and kills it when the test ends. It creates
// no database. prefix is nil, or a command that runs the server and all its CLI commands in a
// network namespace.
func startServer(t *testing.T, prefix []string, settings ...string) *server {
	t.Helper()
	s := &server{t: t, dir: t.TempDir(), prefix: prefix}
	return s.start(settings...)
}

// start starts the server's process on its existing data directory, if it has one.
func (s *server) start(settings ...string) *server {
	t := s.t
	t.Helper()
	cmd := s.command(slices.Concat([]string{"serve", "--DataDir=data"}, settings)...)
	process := nodes.StartProcess(t, cmd)
	s.Process = process
	t.Cleanup(func() {
		if t.Failed() {
			text := process.Log()
			t.Logf("the log of %s ends with:\n%s", process.URL, text[max(0, len(text)-3000):])
		}
	})
	if s.shopURL = s.URL + "/Shop"; slices.Contains(settings, "--secure") {
		s.cert = filepath.Join(s.dir, "data", "certificates", "admin.pem")
	}
	return s
}

func (s *server) createShop(flags ...string) *server {
	s.t.Helper()
	s.run(append([]string{"database", "create", s.shopURL}, flags...)...)
	return s
}

func (s *server) command(args ...string) *exec.Cmd {
	s.t.Helper()
	argv := slices.Concat(s.prefix, []string{binary(s.t)}, args)
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir, cmd.Env = s.dir, []string{"PATH=" + os.Getenv("PATH")}
	if s.cert != "" {
		cmd.Env = append(cmd.Env, "ROOKERY_CERT="+s.cert)
	}
	return cmd
}

// tryRun runs the rookery CLI with the given standard input, and returns its standard output. If
// the command fails, the error includes its standard error.
func (s *server) tryRun(input string, args ...string) (string, error) {
	cmd := s.command(args...)
	cmd.Stdin = strings.NewReader(input)
	out, err := cmd.Output()
	if exitErr, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("rookery %s: %s", strings.Join(args, " "), exitErr.Stderr)
	}
	return string(out), err
}

func (s *server) run(args ...string) string {
	s.t.Helper()
	out, err := s.tryRun("", args...)
	must(s.t, err)
	return out
}

func (s *server) path(name string) string { return filepath.Join(s.dir, name) }

// put stores documents whose field Value is value.
func (s *server) put(value string, ids ...string) {
	s.t.Helper()
	for _, id := range ids {
		_, err := s.tryRun(fmt.Sprintf(`{"Value":%q}`, value), "document", "put", s.shopURL, id, "-", "--collection=Things")
		must(s.t, err)
	}
}

// value returns the field Value of a document, or "" if the document does not exist.
func (s *server) value(id string) string {
	s.t.Helper()
	out, err := s.tryRun("", "document", "get", s.shopURL, id)
	if err != nil && strings.Contains(err.Error(), "does not exist") {
		return ""
	}
	must(s.t, err)
	var doc struct{ Value string }
	must(s.t, json.Unmarshal([]byte(out), &doc))
	return doc.Value
}

// awaitValue waits until the field Value of each document is value. An empty value waits until the
// documents do not exist.
func (s *server) awaitValue(value string, ids ...string) {
	s.t.Helper()
	for _, id := range ids {
		thirdparty.Await(s.t, id+" is replicated", func() error {
			if got := s.value(id); got != value {
				return fmt.Errorf("Value = %.20q at %s, want %.20q", got, s.URL, value)
			}
			return nil
		})
	}
}

// wantAbsent checks that the documents do not exist. This is meaningful only after a later change
// has arrived, or while nothing is connected.
func (s *server) wantAbsent(ids ...string) {
	s.t.Helper()
	for _, id := range ids {
		if got := s.value(id); got != "" {
			s.t.Errorf("%s has the document %s with the value %q, want it absent", s.URL, id, got)
		}
	}
}

// awaitStatus waits until the output of "replication list", which contains the status of each
// replication task as JSON, contains all parts. In that output, Items is the number of changes that
// the destination lacks.
func (s *server) awaitStatus(parts ...string) {
	s.t.Helper()
	thirdparty.Await(s.t, "the status has "+strings.Join(parts, " and "), func() error {
		list := s.run("replication", "list", s.shopURL, "-o", "ndjson")
		if slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(list, part) }) {
			return errors.New(list)
		}
		return nil
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// extractCertificate copies the client certificate from a .sink file, which "replication hub grant"
// has written, into a file of its own, and returns that file's path.
func extractCertificate(t *testing.T, sinkFile string) string {
	t.Helper()
	text, err := os.ReadFile(sinkFile)
	must(t, err)
	var sinkConfig struct{ Certificate []byte }
	must(t, json.Unmarshal(text, &sinkConfig))
	must(t, os.WriteFile(sinkFile+".pfx", sinkConfig.Certificate, 0o600))
	return sinkFile + ".pfx"
}
