package main

import (
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

func TestBackup_CreatesAndRestores(t *testing.T) {
	t.Parallel()
	address, folder := clitest.StartSample(t), t.TempDir()
	node := strings.TrimSuffix(address, "/shop")
	f := func(want string, args ...string) {
		t.Helper()
		out, notes, err := program.Run(t, "", args...)
		if err != nil {
			notes += "error: " + err.Error()
		}
		if !strings.Contains(out+notes, want) {
			t.Errorf("rookery %q: stdout = %q, stderr = %q, want them to contain %q", args, out, notes, want)
		}
	}
	f("error: the backups need attention", "backup", "status", address, "--check")
	f("Restore drill passed", "backup", "create", address, folder)
	f("shop,Snapshot,", "backup", "points", node, folder, "-o", "csv")
	f("into copy: 3 documents", "restore", node+"/copy", folder)
	f("Resumed tasks", "task", "resume-restored", node+"/copy")
	f("already exists", "restore", address, folder)
	f("add --or-earlier", "restore", node+"/later", folder, "--time", "2100-01-01")
	f("into later: 3 documents", "restore", node+"/later", folder, "--time", "2100-01-01", "--or-earlier")
	if _, err := cli.Call(t.Context(), http.MethodDelete, node+"/databases/shop/docs?id=herons/1", ""); err != nil {
		t.Fatal(err)
	}
	f(`"Ash"`, "restore", address, folder, "--id", "herons/1", "--preview")
	f("Restored 1 ", "restore", address, folder, "--id", "herons/1")
	f("Ash", "query", address, "from Herons")

	scheduled := t.TempDir()
	schedule := []string{"backup", "schedule", address, "rare", scheduled, "--logical", "--full", "0 0 29 2 *", "--keep", "30d"}
	f("Schedule rare created", schedule...)
	f("add --replace", schedule...)
	f("Schedule rare replaced", append(schedule, "--replace")...)
	f("Full backup of shop written", "backup", "run", address, "RARE")
	f("files are intact", "backup", "verify", address, "rare")
	f("Restore drill passed", "backup", "drill", address, "rare")
	f(scheduled, "backup", "status", address, "-o", "table")
	f("Schedule disabled", "backup", "disable", address, "rare")
	f(`no backup schedule "often": it has rare`, "backup", "enable", address, "often")
	f("Schedule deleted", "backup", "delete", address, "rare")

	f(corruptLargestFile(t, folder), "restore", node+"/damaged", folder)
}

// corruptLargestFile changes one byte of the largest ".part" file under dir, and returns the base
// name of that file.
func corruptLargestFile(t *testing.T, dir string) string {
	t.Helper()
	var name string
	var content []byte
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(path, ".part") {
			return err
		}
		b, err := os.ReadFile(path)
		if len(b) > len(content) {
			name, content = path, b
		}
		return err
	})
	if err != nil || name == "" {
		t.Fatalf("no file to damage: %v", err)
	}
	content[len(content)/2]++
	if err := os.WriteFile(name, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return filepath.Base(name)
}
