package e2e_test

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// readSalvagedDump reads a dump file, and returns the JSON of each document by ID.
func readSalvagedDump(t *testing.T, name string) map[string]string {
	t.Helper()
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	zip, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	var dump struct{ Docs []json.RawMessage }
	if err := json.NewDecoder(zip).Decode(&dump); err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	found := map[string]string{}
	for _, doc := range dump.Docs {
		var head struct {
			Metadata struct {
				ID string `json:"@id"`
			} `json:"@metadata"`
		}
		if err := json.Unmarshal(doc, &head); err != nil {
			t.Fatal(err)
		}
		found[head.Metadata.ID] = string(doc)
	}
	return found
}

// fillAndKillServer starts a server, fills the database "Wreck", and kills the server. It returns
// the JSON that the server had returned for each document that still exists, by ID. Before the
// kill, it also checks that salvage refuses a database that is in use.
func fillAndKillServer(t *testing.T, dir string) map[string]string {
	t.Helper()
	s := startServer(t, dir)
	s.createDatabase(t, "Wreck")
	want := map[string]string{}
	for i := range 300 {
		id, size := fmt.Sprintf("docs/%d", i), 40
		if i%50 == 7 {
			size = 30_000 // spans several pages
		}
		s.mustRequest(t, "PUT", "/databases/Wreck/docs?id="+id,
			fmt.Sprintf(`{"N":%d,"Text":%q,"@metadata":{"@collection":"Docs"}}`, i, strings.Repeat("salvage ", size)))
		if i%10 == 3 {
			s.mustRequest(t, "DELETE", "/databases/Wreck/docs?id="+id, "")
			continue
		}
		var got struct{ Results []json.RawMessage }
		s.mustRequest(t, "GET", "/databases/Wreck/docs?id="+id, "").decode(t, &got)
		want[id] = string(got.Results[0])
	}
	code, out := runBinary(t, "salvage", filepath.Join(dir, "Databases", "wreck"), filepath.Join(t.TempDir(), "busy"))
	if code != 2 || !strings.Contains(out, "a server has") {
		t.Errorf("salvage of a database in use: got exit code %d, want 2\n%s", code, out)
	}
	s.Kill()
	return want
}

// With the headers destroyed, salvage recovers every document that a killed server had
// acknowledged. With pages destroyed, it recovers the documents on the intact pages.
//
// The last two arguments of wantSalvaged are the expected exit code and how many of the 270
// documents may be missing. salvage exits with 0 if nothing was damaged, with 1 if it found
// damage, and with 2 if it failed.
func TestSalvage_RecoversFromDamagedFiles(t *testing.T) {
	dir, outRoot := t.TempDir(), t.TempDir()
	want := fillAndKillServer(t, dir)
	databaseDir := filepath.Join(dir, "Databases", "wreck")

	wantSalvaged := func(scenario string, args []string, outDir string, wantCode, lostMax int) {
		t.Helper()
		cmd := binaryCommand(t, append([]string{"salvage"}, args...)...)
		var stdout, stderr bytes.Buffer
		cmd.Stdout, cmd.Stderr = &stdout, &stderr
		_ = cmd.Run()
		if code := cmd.ProcessState.ExitCode(); code != wantCode || stdout.Len() > 0 || !strings.Contains(stderr.String(), "documents written") {
			t.Fatalf("%s: got exit code %d and the standard output %q; want the scenario's exit code, no standard output, and a count of the documents written on standard error:\n%s", scenario, code, stdout.String(), stderr.String())
		}
		docs := readSalvagedDump(t, filepath.Join(outDir, "documents.ravendbdump"))
		for id, text := range docs {
			if text != want[id] {
				t.Errorf("%s: %s is %.200s, the server had %.200s", scenario, id, text, want[id])
			}
		}
		if missing := len(want) - len(docs); missing < 0 || missing > lostMax {
			t.Errorf("%s: %d of %d documents are missing, want at most %d", scenario, missing, len(want), lostMax)
		}
	}
	databaseOut := filepath.Join(outRoot, "one")
	wantSalvaged("after the crash", []string{databaseDir, databaseOut}, databaseOut, 0, 0)
	if code, text := runBinary(t, "salvage", databaseDir, databaseOut); code != 2 || !strings.Contains(text, "--force") {
		t.Errorf("salvage into a nonempty directory: got exit code %d, want 2 and a hint about --force\n%s", code, text)
	}
	for _, name := range []string{"header.one", "header.two"} {
		if err := os.WriteFile(filepath.Join(databaseDir, name), []byte("garbage"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if code, _ := runBinary(t, "check", dir); code == 0 {
		t.Error("check succeeds although the headers were destroyed")
	}
	wantSalvaged("without headers", []string{"--force", databaseDir, databaseOut}, databaseOut, 1, 0)
	destroyPages(t, filepath.Join(databaseDir, "data"))
	// Pass the server's data directory, as a user would without knowing its layout.
	serverOut := filepath.Join(outRoot, "all")
	wantSalvaged("with pages destroyed", []string{dir, serverOut}, filepath.Join(serverOut, "Databases", "wreck"), 1, 250)
}

// destroyPages overwrites every fifth page.
func destroyPages(t *testing.T, name string) {
	t.Helper()
	const pageBytes = 8192
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	for at := 0; at < len(b); at += 5 * pageBytes {
		copy(b[at:min(at+pageBytes, len(b))], bytes.Repeat([]byte("destroyed "), pageBytes/10))
	}
	if err := os.WriteFile(name, b, 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestSalvage_RejectsInvalidArguments(t *testing.T) {
	wantRejected := func(word string, args ...string) {
		t.Helper()
		if code, out := runBinary(t, append([]string{"salvage"}, args...)...); code != 2 || !strings.Contains(out, word) {
			t.Errorf("%s: got exit code %d, want 2 and an error with %q\n%s", args, code, word, out)
		}
	}
	dir := t.TempDir()
	wantRejected("no data file", dir, filepath.Join(dir, "out"))
	wantRejected("no such file", filepath.Join(dir, "nowhere"), filepath.Join(dir, "out"))
	wantRejected("expected DATA_DIR OUT", dir)
	wantRejected("unknown flag", "--no-such-flag", dir, dir)
	wantRejected("base64", "--key-file=-", dir, filepath.Join(dir, "out"))
}
