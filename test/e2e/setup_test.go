package e2e_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"testing"

	"github.com/rookerydb/rookery/internal/server/security/acme/acmetest"
)

// This test starts the test CA for the browser test of the setup page, which is skipped without it.
func TestPebble_SetupPageOrdersPublicCertificate(t *testing.T) {
	pebble := acmetest.Start(t)
	description, err := json.Marshal(map[string]any{
		"args":        append(pebble.Arguments(), "--Setup.Mode="), // The page chooses the mode and the names.
		"httpAddress": pebble.HTTPAddress,
		"roots":       string(pebble.RootsPEM()),
	})
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "node", "--test", "--test-force-exit", "--test-name-pattern=public certificate", "test/setup.test.mjs")
	cmd.Dir = "../../studio/ui"
	cmd.Env = append(os.Environ(), "ROOKERY_TEST_ACME="+string(description))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("browser test: %v\n%s", err, out)
	}
	if got := pebble.Orders(); got != 2 {
		t.Errorf("orders = %d, want 2: one for the three nodes with the DNS hook, and one with HTTP-01", got)
	}
}
