//go:build operations

package operations_test

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/rookerydb/rookery/test/thirdparty"
)

func rookeryBinary() string { return cmp.Or(os.Getenv("ROOKERY_BIN"), "../../bin/rookery") }

// startMonitoringProgram runs a server until the test ends, and returns its address.
func startMonitoringProgram(t *testing.T, command func(port string) *exec.Cmd) string {
	t.Helper()
	address, stop := thirdparty.Start(t, command)
	t.Cleanup(func() {
		if output := stop(); t.Failed() {
			t.Log(output[max(len(output)-2000, 0):])
		}
	})
	return address
}

func deployPath(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs("../../deploy/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func readText(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func writeText(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func runToSuccess(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
}
