package etl_test

import (
	"crypto/rand"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

func TestMain(m *testing.M) {
	defer thirdparty.StopAll()
	m.Run()
}

// skipWithoutServers skips a test unless tools/etl.sh has run.
func skipWithoutServers(t *testing.T) {
	t.Helper()
	if os.Getenv("ROOKERY_ETL") == "" || testing.Short() {
		t.Skip("needs real servers: run make etl")
	}
}

// serverCommand returns a command that runs one of the programs that tools/etl.sh has linked. Its
// environment consists only of env and PATH.
func serverCommand(t *testing.T, name string, env []string, args ...string) *exec.Cmd {
	t.Helper()
	// Resolve the symbolic link, because the server's user may not be able to read the checkout,
	// where the link is.
	path, err := filepath.EvalSymlinks(filepath.Join(os.Getenv("ROOKERY_ETL"), name))
	must(t, err)
	cmd := exec.Command(path, args...)
	cmd.Env = append(env, "PATH="+os.Getenv("PATH"))
	return cmd
}

// mustRun runs a setup command, and fails the test if it fails.
func mustRun(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, output)
	}
}

// testNode returns the connection.Node that destinations get in these tests.
func testNode() connection.Node {
	return connection.Node{Policy: thirdparty.LoopbackOnly(), Now: time.Now, Logger: slog.New(slog.DiscardHandler)}
}

// startNodes starts a cluster of three processes of the real binary, which may connect only to
// 127.0.0.1.
func startNodes(t *testing.T, settings ...string) *nodes.Cluster {
	t.Helper()
	skipWithoutServers(t)
	binary := os.Getenv("ROOKERY_BIN")
	if binary == "" {
		t.Skip("needs the binary in ROOKERY_BIN: run make etl")
	}
	return nodes.Start(t, nodes.Options{Binary: binary, Settings: append(settings, "--Outgoing.AllowLoopback=true", "--Outgoing.AllowedHosts=127.0.0.1")})
}

// newName returns a unique name for a database, an index or a queue.
func newName() string { return "t" + strings.ToLower(rand.Text()[:12]) }

// newRow returns the row that loadTo(target, body) produces.
func newRow(t *testing.T, target, body string) load.Row {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(body))
	must(t, err)
	return load.Row{Target: target, Body: doc}
}

// renderAndLoad sends changes to the destination as one batch, in the two steps that a task takes:
// Render converts them to the destination's format, and Load writes the result.
func renderAndLoad(t *testing.T, d load.Destination, checkpoint load.Checkpoint, changes ...load.Change) error {
	t.Helper()
	r, err := d.Render(&load.Batch{Changes: changes})
	if err != nil {
		return err
	}
	return d.Load(t.Context(), r, checkpoint)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
