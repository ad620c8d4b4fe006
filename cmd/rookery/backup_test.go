package main

import (
	"encoding/json"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestBackup_CreatesAndRestores(t *testing.T) {
	address, folder := startSample(t), t.TempDir()
	node := strings.TrimSuffix(address, "/shop")
	f := func(want string, args ...string) {
		t.Helper()
		out, notes, err := run(t, "", args...)
		if err != nil {
			notes += "error: " + err.Error()
		}
		if !strings.Contains(out+notes, want) {
			t.Errorf("%q: got %q and %q, want %q", args, out, notes, want)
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
	if _, err := call(t.Context(), http.MethodDelete, node+"/databases/shop/docs?id=herons/1", ""); err != nil {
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

	f(damageLargest(t, folder), "restore", node+"/damaged", folder)
}

// damageLargest changes one byte of the largest file below dir, and returns its name.
func damageLargest(t *testing.T, dir string) string {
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

func TestParseMoment(t *testing.T) {
	now := time.Date(2030, 5, 1, 15, 0, 0, 0, time.FixedZone("", 2*3600))
	for text, want := range map[string]string{
		"2030-05-01 14:29:30": "2030-05-01T12:29:30Z", "2030-05-01t14:29:30.25z": "2030-05-01T14:29:30.25Z", "2030-05-01 14:29": "2030-05-01T12:29:00Z",
		"2030-05-01": "2030-04-30T22:00:00Z", "90m": "2030-05-01T11:30:00Z", "2d": "2030-04-29T13:00:00Z", "05/01/2030": "", "-1h": "",
	} {
		got, err := parseMoment(text, now)
		if (err != nil) != (want == "") || err == nil && got.UTC().Format(time.RFC3339Nano) != want {
			t.Errorf("%q: got %v, %v, want %q", text, got, err, want)
		}
	}
}

func TestRemoval_NamesOtherCopies(t *testing.T) {
	var copies seenCopies
	err := json.Unmarshal([]byte(`{"Nodes":[{"Tag":"A","Url":"http://a","Role":"Leader","Responds":true},{"Tag":"B","Responds":true,"Problems":[{"Database":"sick"},{"Database":"shop","Kind":"BackupFailed"}]},{"Tag":"C"}],
		"Databases":[{"Name":"shop","Members":["A","B","C"]},{"Name":"sick","Members":["A","B"]},{"Name":"solo","Members":["A"],"Promotables":["B"]},{"Name":"far","Members":["B"]}]}`), &copies)
	if err != nil {
		t.Fatal(err)
	}
	proven := time.Date(2030, 5, 1, 2, 0, 0, 0, time.Local)
	lines, last := copies.removal("a", map[string]time.Time{"shop": proven})
	want := []string{
		"node A at http://a: leader, up",
		"  shop: other healthy replicas: B; last proven backup: 2030-05-01 02:00:00",
		"  sick: other healthy replicas: none; last proven backup: none",
		"  solo: other healthy replicas: none; last proven backup: none",
	}
	if !slices.Equal(lines, want) || !slices.Equal(last, []string{"solo"}) {
		t.Errorf("got %q, and the last replica of %q", lines, last)
	}
}
