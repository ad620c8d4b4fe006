package e2e_test

import (
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

var update = flag.Bool("update", false, "rewrite the output in README.md and docs/guides with what the commands print; review the diff")

// shellBlock matches a fenced block of shell commands, and the optional block after it that shows
// their output.
var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```\n(?:```text\n(.*?)```\n)?")

// volatileOutput matches output that differs between runs: database IDs in change vectors,
// timestamps, durations and Raft indexes. It captures the etag of a change vector, which is the
// same in every run.
var volatileOutput = regexp.MustCompile(`A:(\d+)-[\w+/]{22}|\d{4}-\d\d-\d\dT[\d:.]+Z|\b\d+ ms\b|"RaftCommandIndex":\d+`)

// blockTimeout is far longer than the commands of one block take.
const blockTimeout = time.Minute

// Every command in README.md and in the guides prints the output that is shown there. All of them
// share one server. README.md runs first, because it needs a new server, and each guide gets a
// fresh Northwind database as `rookery demo` creates it.
func TestGuides_CommandsPrintDocumentedOutput(t *testing.T) {
	markSmokeTest(t)
	for _, program := range []string{"bash", "curl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("the guides need %s", program)
		}
	}
	guides, err := filepath.Glob("../../docs/guides/*.md")
	if err != nil || len(guides) == 0 {
		t.Fatalf("found no guides: %v", err)
	}
	s := startServer(t, t.TempDir())
	t.Run("README.md", func(t *testing.T) { runGuide(t, s, "../../README.md") })
	for _, path := range guides {
		if filepath.Base(path) == "failover.md" {
			continue // it is an interactive session with "rookery demo", and the tests of that command run it
		}
		t.Run(filepath.Base(path), func(t *testing.T) {
			s.createDatabase(t, "Northwind")
			defer s.mustRequest(t, "DELETE", "/admin/databases", `{"DatabaseNames":["Northwind"],"HardDelete":true}`)
			s.mustRequest(t, "POST", "/databases/Northwind/studio/sample-data", "")
			runGuide(t, s, path)
		})
	}
}

// runGuide runs the commands of a Markdown file in order, and compares their output with the file.
func runGuide(t *testing.T, s *server, path string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !shellBlock.Match(text) && !strings.Contains(string(text), "../examples/") {
		t.Fatalf("%s has no commands, and no example that has a test of its own", path)
	}
	binary, err := rookeryBinary()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir() // for the files that the commands create
	toActual := strings.NewReplacer("http://127.0.0.1:8080", s.url, "bin/rookery", binary)
	toDocumented := strings.NewReplacer(s.url, "http://127.0.0.1:8080", binary, "bin/rookery")
	updated := shellBlock.ReplaceAllStringFunc(string(text), func(block string) string {
		parts := shellBlock.FindStringSubmatch(block)
		commands, want := toActual.Replace(parts[1]), parts[2]
		ctx, cancel := context.WithTimeout(t.Context(), blockTimeout)
		defer cancel()
		shell := exec.CommandContext(ctx, "bash", "-eu", "-c", "U="+s.url+"\n"+commands)
		shell.Dir = dir
		out, err := shell.CombinedOutput()
		if err != nil {
			t.Errorf("the commands\n%s\nfailed with %v, and printed:\n%s", commands, err, out)
		}
		got := toDocumented.Replace(string(out))
		diff := cmp.Diff(normalizeOutput(got), normalizeOutput(want))
		if diff == "" {
			return block
		}
		if !*update {
			t.Errorf("%s\ndoes not print the documented output (-got +want); -update rewrites the page:\n%s", commands, diff)
		}
		return "```sh\n" + parts[1] + "```\n```text\n" + strings.TrimSpace(got) + "\n```\n"
	})
	if !*update || updated == string(text) {
		return
	}
	if err := os.WriteFile(path, []byte(updated), 0o644); err != nil {
		t.Fatal(err)
	}
}

// normalizeOutput replaces each part of text that differs between runs with an ellipsis. The etags
// in change vectors are kept.
func normalizeOutput(text string) string {
	return strings.TrimSpace(volatileOutput.ReplaceAllString(text, "…$1"))
}
