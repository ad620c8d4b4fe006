package e2e_test

import (
	"context"
	"errors"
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

var update = flag.Bool("update", false, "rewrite the output in README.md and docs with what the commands print; review the diff")

// shellBlock matches a fenced block of shell commands, and the optional block after it that shows
// their output.
var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```\n(?:```text\n(.*?)```\n)?")

// volatileOutput matches output that differs between runs: database IDs in change vectors,
// timestamps, durations, Raft indexes and the etags of query results. It captures the etag of a
// change vector, which is the same in every run.
var volatileOutput = regexp.MustCompile(`A:(\d+)-[\w+/]{22}|\d{4}-\d\d-\d\dT[\d:.]+Z|\b\d+ ms\b|` +
	`"(?:RaftCommandIndex|DurationInMs|ResultEtag)":-?\d+`)

// blockTimeout is far longer than the commands of one block take.
const blockTimeout = 3 * time.Minute

// testedMarker is on each page whose sh blocks can run against `rookery demo`. On such a page,
// commands that need anything else are in bash blocks.
const testedMarker = "<!-- tested: the sh blocks of this page -->"

// sourceBlock matches a program whose first line is a comment with its file name.
var sourceBlock = regexp.MustCompile("(?s)```(?:js|go)\n// (\\w+\\.(?:mjs|go))\n(.*?)```")

// The commands on each page with testedMarker succeed, and print the output that follows them, if
// any is shown. Each page gets a new server with a Northwind database as `rookery demo` creates it.
func TestManual_CommandsPrintDocumentedOutput(t *testing.T) {
	markSmokeTest(t)
	for _, program := range []string{"bash", "curl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("the commands of the manual need %s", program)
		}
	}
	pages, err := filepath.Glob("../../docs/*/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("found no pages: %v", err)
	}
	for _, path := range append(pages, "../../README.md") {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(string(text), testedMarker) {
			t.Run(filepath.Base(path), func(t *testing.T) {
				t.Parallel()
				runPage(t, path, string(text))
			})
		}
	}
}

// prepareWorkDir writes the programs of a page to dir, and makes both clients available to them.
func prepareWorkDir(t *testing.T, dir, page string) {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, program := range sourceBlock.FindAllStringSubmatch(page, -1) {
		if err := os.WriteFile(filepath.Join(dir, program[1]), []byte(program[2]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if strings.Contains(page, "\nnode ") {
		nodeClient := filepath.Join(root, "test/e2e/node_modules/ravendb-7")
		if _, err := os.Stat(nodeClient); err != nil {
			t.Skip("the Node.js client is not installed: run make clients")
		}
		err = errors.Join(os.Mkdir(filepath.Join(dir, "node_modules"), 0o755), os.Symlink(nodeClient, filepath.Join(dir, "node_modules/ravendb")))
	} else if strings.Contains(page, "\ngo run ") {
		err = exec.CommandContext(t.Context(), "go", "-C", dir, "work", "init", root).Run()
	}
	if err != nil {
		t.Fatal(err)
	}
}

// runPage runs the commands of a page in order, and compares their output with the page.
func runPage(t *testing.T, path, text string) {
	t.Helper()
	if !shellBlock.MatchString(text) {
		t.Fatalf("%s has no commands", path)
	}
	if _, err := exec.LookPath("jq"); err != nil && strings.Contains(text, " jq ") {
		t.Skip("the commands of this page need jq")
	}
	binary := binaryCommand(t).Path
	dir := t.TempDir() // created first, so that it outlives the server, which may write backups there
	s := startServer(t, t.TempDir())
	s.createDatabase(t, "Northwind")
	s.mustRequest(t, "POST", "/databases/Northwind/studio/sample-data", "")
	toActual := strings.NewReplacer("127.0.0.1:8080", strings.TrimPrefix(s.URL, "http://"), "bin/rookery", binary)
	prepareWorkDir(t, dir, toActual.Replace(text))
	toDocumented := strings.NewReplacer(s.URL, "http://127.0.0.1:8080", binary, "bin/rookery")
	updated := shellBlock.ReplaceAllStringFunc(text, func(block string) string {
		parts := shellBlock.FindStringSubmatch(block)
		commands, want := toActual.Replace(parts[1]), parts[2]
		ctx, cancel := context.WithTimeout(t.Context(), blockTimeout)
		defer cancel()
		shell := exec.CommandContext(ctx, "bash", "-eu", "-c", "U="+s.URL+"\n"+commands)
		shell.Dir = dir
		shell.Env = append(shell.Environ(), "PATH="+filepath.Dir(binary)+string(filepath.ListSeparator)+os.Getenv("PATH"))
		out, err := shell.CombinedOutput()
		if err != nil {
			t.Errorf("the commands\n%s\nfailed with %v, and printed:\n%s", commands, err, out)
		}
		got := toDocumented.Replace(string(out))
		diff := cmp.Diff(normalizeOutput(got), normalizeOutput(want))
		if diff == "" || !strings.Contains(block, "```text") {
			return block
		}
		if !*update {
			t.Errorf("%s\ndoes not print the documented output (-got +want); -update rewrites the page:\n%s", commands, diff)
		}
		return "```sh\n" + parts[1] + "```\n```text\n" + strings.TrimSpace(got) + "\n```\n"
	})
	if !*update || updated == text {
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
