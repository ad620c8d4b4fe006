package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// build32 builds the binary for 386, which an amd64 Linux machine can run.
func build32(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("runs the real binary")
	}
	if runtime.GOOS != "linux" || runtime.GOARCH != "amd64" {
		t.Skipf("a program for 386 may not run on %s/%s", runtime.GOOS, runtime.GOARCH)
	}
	bin := filepath.Join(t.TempDir(), "rookery")
	build := exec.Command("go", "build", "-o", bin, "github.com/rookerydb/rookery/cmd/rookery")
	build.Env = append(os.Environ(), "GOARCH=386", "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build for 386: %v\n%s", err, out)
	}
	if out, err := exec.Command(bin, "version").CombinedOutput(); err != nil {
		t.Skipf("this kernel runs no 32-bit programs: %v %s", err, out)
	}
	return bin
}

func TestServer_WorksAs32BitProgram(t *testing.T) {
	bin32 := build32(t)
	checkOtherArchitecture(t, func(args ...string) *exec.Cmd { return exec.Command(bin32, args...) })
}

func TestServer_WorksUnderEmulator(t *testing.T) {
	emulator, bin := os.Getenv("ROOKERY_EMULATOR"), os.Getenv("ROOKERY_EMULATED_BIN")
	if emulator == "" {
		t.Skip("set ROOKERY_EMULATOR and ROOKERY_EMULATED_BIN, or use make arm")
	}
	checkOtherArchitecture(t, func(args ...string) *exec.Cmd {
		return exec.Command(emulator, append([]string{bin}, args...)...)
	})
}

// checkOtherArchitecture checks that a binary for another processor stores, patches and indexes
// documents, and keeps acknowledged writes when it is killed. That binary and the native one must
// read each other's data. Each writes 300 documents with putBatch, which always uses the database
// "Peak".
func checkOtherArchitecture(t *testing.T, command func(args ...string) *exec.Cmd) {
	t.Helper()
	dir := t.TempDir()
	startOther := func() *server { return startCommand(t, command(serveArgs(dir)...)) }
	s := startOther()
	s.createDatabase(t, "Peak")
	s.putBatch(t, 0, 0, 300)
	s.mustRequest(t, "PUT", "/databases/Peak/docs?id=users/1", `{"V":"A","N":-3,"@metadata":{"@collection":"Users"}}`)
	s.mustRequest(t, "PATCH", "/databases/Peak/docs?id=users/1", `{"Patch":{"Script":"this.V += 'da'; this.N *= 1e10"}}`)
	wantUserAndCount(t, s, 301)
	s.Kill()
	s = startOther()
	wantUserAndCount(t, s, 301)
	s.Kill()

	s = startServer(t, dir)
	wantUserAndCount(t, s, 301)
	s.putBatch(t, 1, 0, 300)
	s.Kill()
	s = startOther()
	wantUserAndCount(t, s, 601)
	if code := s.Stop(t); code != 0 {
		t.Errorf("exit code after an interrupt: got %d, want 0\n%s", code, s.Log())
	}
	if out, err := command("check", dir).CombinedOutput(); err != nil {
		t.Errorf("check by the other binary: %v\n%s", err, out)
	}
}

// wantUserAndCount checks that the document users/1 is found by ID and by a query, and that the
// database has count documents in total.
func wantUserAndCount(t *testing.T, s *server, count int) {
	t.Helper()
	if got, _ := loadValueFrom(t, s, "Peak", "users/1"); got != "Ada" {
		t.Errorf("users/1: got %q, want Ada", got)
	}
	const query = `{"Query":"from Users where search(V, 'ada') and N < -20000000000","WaitForNonStaleResults":true}`
	results := s.mustRequest(t, "POST", "/databases/Peak/queries", query)
	if !strings.Contains(string(results.body), `"V":"Ada"`) {
		t.Errorf("the query returned %s, want the user Ada", results.body)
	}
	stats := string(s.mustRequest(t, "GET", "/databases/Peak/stats", "").body)
	if want := fmt.Sprintf(`"CountOfDocuments":%d,`, count); !strings.Contains(stats, want) {
		t.Errorf("the statistics do not contain %s: %s", want, stats)
	}
}
