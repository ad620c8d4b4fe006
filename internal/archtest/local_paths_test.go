package archtest_test

import (
	"bytes"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// machineSpecific matches paths and URLs that only make sense on the author's machine: home
// directories, checkouts, temporary files, registry hosts and file URLs. The patterns are
// concatenated from pieces so that they do not match this file.
var machineSpecific = regexp.MustCompile(strings.Join([]string{
	`(^|[\s"'=(:,` + "`" + `])/(` + `home|` + `root|` + `work)/[\w.]`,
	`/tmp/` + `[a-z]`,
	`https?://[\w.-]*(registry` + `\.|proxy\.` + `golang)`,
	`file:///` + `\w`,
}, "|"))

// Every match of machineSpecific contains one of the machineSpecificHints. Searching for these
// first is many times faster than running the expression on every line.
var machineSpecificHints = []string{"/home", "/root", "/work", "/tmp", "://"}

// machineSpecificLines returns the lines of text that match machineSpecific.
func machineSpecificLines(text []byte) []string {
	var found []string
	for line := range bytes.Lines(text) {
		hasHint := slices.ContainsFunc(machineSpecificHints, func(hint string) bool { return bytes.Contains(line, []byte(hint)) })
		if hasHint && machineSpecific.Match(line) {
			found = append(found, strings.TrimSpace(string(line)))
		}
	}
	return found
}

func TestFiles_HaveNoMachineSpecificPaths(t *testing.T) {
	for _, name := range repositoryFiles(t) {
		text, err := os.ReadFile(path.Join(root, name))
		if os.IsNotExist(err) {
			continue // deleted from the working tree, but still in the git index
		}
		if err != nil {
			t.Fatal(err)
		}
		if isBinary(text) {
			continue
		}
		for _, line := range machineSpecificLines(text) {
			t.Errorf("%s contains a machine-specific path or URL: %.200s", name, line)
		}
	}
}

// The inputs are concatenated from pieces, so that TestFiles_HaveNoMachineSpecificPaths does not
// report this file.
func TestFiles_DetectsMachineSpecificPaths(t *testing.T) {
	wantFindings := func(text string, want int) {
		t.Helper()
		if got := len(machineSpecificLines([]byte(text))); got != want {
			t.Errorf("%q: got %d findings, want %d", text, got, want)
		}
	}
	wantFindings("see /ho"+"me/ann/notes", 1)
	wantFindings("-dir=/wo"+"rk/main", 1)
	wantFindings(`"resolved": "https://regis`+`try.example.org/ravendb"`, 1)
	wantFindings("cd /tm"+"p/x\nok\n/ro"+"ot/go", 2)
	wantFindings("GET /databases/{db}/docs and the network/wo"+"rk/flow", 0)
	wantFindings("https://www.apache.org/licenses/", 0)
}

// isBinary reports whether text has a zero byte near its start, which is git's heuristic for binary
// files.
func isBinary(text []byte) bool { return bytes.IndexByte(text[:min(len(text), 8000)], 0) >= 0 }

// repositoryFiles lists the tracked files, and the untracked files that .gitignore does not
// exclude.
func repositoryFiles(t *testing.T) []string {
	t.Helper()
	git := exec.CommandContext(t.Context(), "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	git.Dir = root
	out, err := git.Output()
	if err != nil {
		t.Skipf("cannot list the files of the repository with git: %v", err)
	}
	return strings.Split(strings.TrimRight(string(out), "\x00"), "\x00")
}
