package admin

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestClusterSecret_NeverReplacesAFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	program.Expect(t, 0, "created", "cluster", "secret", file)
	first, err := os.ReadFile(file)
	clitest.Must(t, err)
	program.Expect(t, 0, "not changed", "cluster", "secret", file)
	if second, _ := os.ReadFile(file); !bytes.Equal(second, first) {
		t.Error("the secret has changed")
	}
	program.Expect(t, 2, "32 to 4096 bytes", "cluster", "secret", clitest.TempFile(t, "password"))
}
