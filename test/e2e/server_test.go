package e2e_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/test/nodes"
)

// startTimeout is far longer than a start takes, even while other tests run.
const startTimeout = 15 * time.Second

// buildDir is the directory of the binary that rookeryBinary built. It is empty if none was built.
var buildDir string

// rookeryBinary returns the path of the program under test. Unless ROOKERY_BIN names one, it builds
// the program on first use.
var rookeryBinary = sync.OnceValues(func() (string, error) {
	if named := os.Getenv("ROOKERY_BIN"); named != "" {
		return filepath.Abs(named)
	}
	var err error
	if buildDir, err = os.MkdirTemp("", "rookery-e2e-bin-"); err != nil {
		return "", err
	}
	built := filepath.Join(buildDir, "rookery")
	out, err := exec.Command("go", "build", "-o", built, "github.com/rookerydb/rookery/cmd/rookery").CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("build the binary: %w\n%s", err, out)
	}
	return built, nil
})

func TestMain(m *testing.M) {
	code := m.Run()
	os.RemoveAll(buildDir)
	os.Exit(code)
}

// smokeTests holds the names of the top-level tests that have called markSmokeTest.
var smokeTests sync.Map

// markSmokeTest lets t run under -short if ROOKERY_BIN names a binary, as it does in "make test".
func markSmokeTest(t *testing.T) {
	t.Helper()
	if os.Getenv("ROOKERY_BIN") != "" {
		smokeTests.Store(t.Name(), true)
	}
}

// binaryCommand returns a command that runs the binary with args. Under -short, it skips the test
// unless markSmokeTest has marked it.
func binaryCommand(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	name, _, _ := strings.Cut(t.Name(), "/")
	if _, smoke := smokeTests.Load(name); testing.Short() && !smoke {
		t.Skip("runs the real binary")
	}
	bin, err := rookeryBinary()
	if err != nil {
		t.Fatal(err)
	}
	return exec.Command(bin, args...)
}

// runBinary runs the binary, and returns its exit code and combined output. A process that is still
// running after startTimeout is killed, and its exit code is -1.
func runBinary(t *testing.T, args ...string) (int, string) {
	t.Helper()
	cmd := binaryCommand(t, args...)
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	timer := time.AfterFunc(startTimeout, func() { _ = cmd.Process.Kill() })
	defer timer.Stop()
	_ = cmd.Wait()
	return cmd.ProcessState.ExitCode(), out.String()
}

// server is a running server process.
type server struct{ *nodes.Process }

// serveArgs returns the arguments that every server in these tests starts with.
func serveArgs(dir string) []string {
	return []string{
		"serve", "--ServerUrl=http://127.0.0.1:0", "--DataDir=" + dir, "--Setup.Mode=None", "--License.Eula.Accepted=true", "--Logs.Mode=None",
	}
}

// startServer starts a server on dir, and waits for its address. The server is killed when the test
// ends.
func startServer(t *testing.T, dir string, extraArgs ...string) *server {
	t.Helper()
	return startCommand(t, binaryCommand(t, append(serveArgs(dir), extraArgs...)...))
}

// startCommand is like startServer, but runs a prepared command.
func startCommand(t *testing.T, cmd *exec.Cmd) *server {
	t.Helper()
	return &server{nodes.StartProcess(t, cmd)}
}

// httpResponse is a response whose body has been read.
type httpResponse struct {
	status int
	header http.Header
	body   []byte
}

// decode unmarshals the JSON body into dst.
func (r httpResponse) decode(t *testing.T, dst any) {
	t.Helper()
	if err := json.Unmarshal(r.body, dst); err != nil {
		t.Fatalf("response with status %d is not the expected JSON: %v\n%s", r.status, err, r.body)
	}
}

// request sends one request. It returns an error only if the connection fails, not for an error
// status.
func (s *server) request(ctx context.Context, method, path, body string) (httpResponse, error) {
	r, err := http.NewRequestWithContext(ctx, method, s.URL+path, strings.NewReader(body))
	if err != nil {
		return httpResponse{}, err
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return httpResponse{}, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return httpResponse{response.StatusCode, response.Header, text}, err
}

// mustRequest sends one request, and fails the test unless the response status is 2xx.
func (s *server) mustRequest(t *testing.T, method, path, body string) httpResponse {
	t.Helper()
	resp, err := s.request(t.Context(), method, path, body)
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", method, path, err, s.Log())
	}
	if resp.status/100 != 2 {
		t.Fatalf("%s %s: status %d, want 2xx: %s", method, path, resp.status, resp.body)
	}
	return resp
}

// createDatabase creates a database with one replica.
func (s *server) createDatabase(t *testing.T, name string) {
	t.Helper()
	s.mustRequest(t, "PUT", "/admin/databases?name="+name+"&replicationFactor=1", fmt.Sprintf(`{"DatabaseName":%q}`, name))
}
