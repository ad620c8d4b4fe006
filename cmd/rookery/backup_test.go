package main

import (
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

// This test takes a one-time backup, restores the database and a single document from it, and runs
// the commands for schedules. Finally, a restore from a damaged backup must name the damaged file.
func TestBackup_CreatesAndRestores(t *testing.T) {
	t.Parallel()
	databaseURL, folder := clitest.StartSample(t), t.TempDir()
	serverURL := strings.TrimSuffix(databaseURL, "/shop")
	wantOutput := func(want string, args ...string) {
		t.Helper()
		out, stderr, err := program.Run(t, "", args...)
		if err != nil {
			stderr += "error: " + err.Error()
		}
		if !strings.Contains(out+stderr, want) {
			t.Errorf("rookery %q: stdout = %q, stderr = %q, want them to contain %q", args, out, stderr, want)
		}
	}
	wantOutput("error: the backups need attention", "backup", "status", databaseURL, "--check")
	wantOutput("Restore drill passed", "backup", "create", databaseURL, folder)
	wantOutput("shop,Snapshot,", "backup", "points", serverURL, folder, "-o", "csv")
	wantOutput("into copy: 3 documents", "restore", serverURL+"/copy", folder)
	wantOutput("Resumed tasks", "task", "resume-restored", serverURL+"/copy")
	wantOutput("already exists", "restore", databaseURL, folder)
	wantOutput("add --or-earlier", "restore", serverURL+"/later", folder, "--time", "2100-01-01")
	wantOutput("into later: 3 documents", "restore", serverURL+"/later", folder, "--time", "2100-01-01", "--or-earlier")
	if _, err := cli.Call(t.Context(), http.MethodDelete, serverURL+"/databases/shop/docs?id=herons/1", ""); err != nil {
		t.Fatal(err)
	}
	wantOutput(`"Ash"`, "restore", databaseURL, folder, "--id", "herons/1", "--preview")
	wantOutput("Restored 1 ", "restore", databaseURL, folder, "--id", "herons/1")
	wantOutput("Ash", "query", databaseURL, "from Herons")

	shared := t.TempDir()
	wantOutput("written", "backup", "create", databaseURL, shared, "--no-drill")
	wantOutput("written", "backup", "create", serverURL+"/copy", shared, "--no-drill")
	wantOutput("add --source", "restore", serverURL+"/chosen", shared)
	wantOutput("Restored copy ", "restore", serverURL+"/chosen", shared, "--source", "copy")

	scheduled := t.TempDir()
	// The schedule "rare" is due only on February 29, so that it does not start by itself.
	schedule := []string{"backup", "schedule", databaseURL, "rare", scheduled, "--logical", "--full", "0 0 29 2 *", "--keep", "30d"}
	wantOutput("Schedule rare created", schedule...)
	wantOutput("add --replace", schedule...)
	wantOutput("Schedule rare replaced", append(schedule, "--replace")...)
	wantOutput("Full backup of shop written", "backup", "run", databaseURL, "RARE")
	wantOutput("files are intact", "backup", "verify", databaseURL, "rare")
	wantOutput("Restore drill passed", "backup", "drill", databaseURL, "rare")
	wantOutput(scheduled, "backup", "status", databaseURL, "-o", "table")
	wantOutput("Schedule disabled", "backup", "disable", databaseURL, "rare")
	wantOutput(`no backup schedule "often": it has rare`, "backup", "enable", databaseURL, "often")
	wantOutput("Schedule deleted", "backup", "delete", databaseURL, "rare")

	wantOutput(corruptLargestFile(t, folder), "restore", serverURL+"/damaged", folder)
}

func TestBackupSchedule_WarnsOfDroppedOptions(t *testing.T) {
	t.Parallel()
	databaseURL := clitest.StartSample(t)
	withKey := []string{"--backup-key", clitest.TempFile(t, strings.Repeat("A", 43)+"=")}
	withKeep := []string{"--keep", "30d"}
	withBoth := slices.Concat(withKey, withKeep)
	for _, command := range [][]string{
		{"backup", "schedule", databaseURL, "own"},
		{"backup", "server-wide", "schedule", strings.TrimSuffix(databaseURL, "/shop"), "all"},
	} {
		// The schedule is due only on February 29, so that it does not start by itself.
		command = append(command, t.TempDir(), "--logical", "--full", "0 0 29 2 *", "--replace")
		f := func(flags []string, wantWarnings ...string) {
			t.Helper()
			args := slices.Concat(command, flags)
			_, stderr, err := program.Run(t, "", args...)
			clitest.Must(t, err)
			isMissing := func(want string) bool { return !strings.Contains(stderr, want) }
			if strings.Count(stderr, "warning:") != len(wantWarnings) || slices.ContainsFunc(wantWarnings, isMissing) {
				t.Errorf("rookery %q: stderr = %q, want the warnings %q", args, stderr, wantWarnings)
			}
		}
		f(withBoth) // creates the schedule
		f(withBoth)
		f(nil, "not encrypted", "never deleted")
		f(nil)
		f(withBoth)
		f(withKeep, "not encrypted")
		f(withKey, "never deleted")
	}
}

// corruptLargestFile changes one byte of the largest ".part" file under dir, and returns the base
// name of that file. The ".part" files hold the data of a backup.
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
