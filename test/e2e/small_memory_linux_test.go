package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// smallPackages lists the packages whose short tests run with little memory.
var smallPackages = []string{"./internal/storage/...", "./internal/storage/table/...", "./internal/documents/docstore/...", "./internal/database/..."}

// The storage tests stay within the memory of a small machine. GOMEMLIMIT is set to three quarters
// of the limit, and the peak resident size is checked afterwards. ROOKERY_SMALL_RUN may name a
// command that enforces the limit, such as systemd-run. The test does not need root.
func TestSmall_StorageSuiteWithinLittleMemory(t *testing.T) {
	if os.Getenv("ROOKERY_SMALL_MIB") == "" {
		t.Skip("set ROOKERY_SMALL_MIB, or use make small")
	}
	const root = "../.."
	limit := smallMemoryBytes(t)
	list := exec.Command("go", append([]string{"list", "-f", "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}} {{.Dir}}{{end}}"}, smallPackages...)...)
	list.Dir = root
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(out)) {
		importPath, dir, found := strings.Cut(strings.TrimSpace(line), " ")
		if !found {
			continue
		}
		t.Run(path.Base(importPath), func(t *testing.T) {
			suite := buildSuite(t, importPath, root)
			peak := runWithMemoryLimit(t, limit, dir, suite, "-test.short", "-test.timeout=150s")
			if peak > limit {
				t.Errorf("%d MiB of memory at the peak, want at most %d", peak>>20, limit>>20)
			}
			t.Logf("%d MiB at the peak", peak>>20)
		})
	}
}

// buildSuite compiles the tests of a package, and returns the path of the test binary. This is a
// separate step because compiling needs more memory than the limit.
func buildSuite(t *testing.T, importPath, root string) string {
	t.Helper()
	suite := filepath.Join(t.TempDir(), "suite")
	build := exec.Command("go", "test", "-c", "-tags", "invariants", "-o", suite, importPath)
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return suite
}

// runWithMemoryLimit runs a program with GOMEMLIMIT derived from limit, and returns its peak
// resident size in bytes. The kernel counts the size of the test process at the time of the fork
// toward the child's peak, so the test process must stay small.
func runWithMemoryLimit(t *testing.T, limit int64, dir string, args ...string) (peak int64) {
	t.Helper()
	args = append(strings.Fields(os.Getenv("ROOKERY_SMALL_RUN")), args...)
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), fmt.Sprintf("GOMEMLIMIT=%d", limit/4*3))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%.8000s", err, out)
	}
	usage, ok := cmd.ProcessState.SysUsage().(*syscall.Rusage)
	if !ok {
		t.Fatal("the system does not report resource usage")
	}
	return int64(usage.Maxrss) << 10 //nolint:unconvert // it is 32 bits wide in 32-bit programs
}
