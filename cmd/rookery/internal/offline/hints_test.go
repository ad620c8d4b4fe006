package offline

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
	"github.com/rookerydb/rookery/internal/base/vfs"
)

// The test imitates a running server: a file named "data" makes the directory look like an
// environment, and the test holds that environment's lock.
func TestOffline_SuggestsAlternativeWhileServerRuns(t *testing.T) {
	t.Parallel()
	dir := filepath.ToSlash(t.TempDir())
	clitest.Must(t, vfs.WriteFileDurable(vfs.OS(), dir+"/data", []byte("x")))
	lock, err := vfs.OS().Lock(dir + "/lock")
	clitest.Must(t, err)
	defer lock.Close()
	for _, command := range []string{"check", "compact", "inspect", "inspect storage"} {
		program.Expect(t, cli.ExitFailure, "stop it, and run this command again.\n"+runningServerHints[command], append(strings.Fields(command), dir)...)
	}
}
