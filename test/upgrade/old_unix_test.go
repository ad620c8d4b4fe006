//go:build unix

package upgrade_test

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// buildOld returns the path of the rookery binary of a commit. It builds the binary in the
// directory of the flag -out, unless it is already there. It skips the test if the git history is
// not available.
func buildOld(t *testing.T, commit string) string {
	t.Helper()
	run := func(dir string, command ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
		cmd.Dir = dir
		out, err := cmd.CombinedOutput()
		return strings.TrimSpace(string(out)), err
	}
	const root = "../.."
	hash, err := run(root, "git", "rev-parse", "--verify", commit+"^{commit}")
	if err != nil {
		if shallow, _ := run(root, "git", "rev-parse", "--is-shallow-repository"); shallow != "false" {
			t.Skipf("commit %s is not available, because this is a shallow clone or not a git repository: run 'git fetch --unshallow'", commit)
		}
		t.Fatalf("%s is not a commit: %s", commit, hash)
	}
	binary := filepath.Join(*outFlag, "rookery-"+hash[:12])
	if _, err := os.Stat(binary); err == nil {
		return binary
	}
	sources := t.TempDir()
	archive := filepath.Join(sources, "sources.tar")
	for _, dirAndCommand := range [][]string{
		{root, "git", "archive", "-o", archive, hash},
		{sources, "tar", "-xf", archive},
		{sources, "go", "build", "-ldflags", "-X main.version=" + hash[:8], "-o", binary + ".new", "./cmd/rookery"},
		{sources, "mv", binary + ".new", binary},
	} {
		if out, err := run(dirAndCommand[0], dirAndCommand[1:]...); err != nil {
			t.Fatalf("%v: %v\n%s", dirAndCommand[1:], err, out)
		}
	}
	return binary
}

// serveUntil runs a server until a line of its output matches pattern, and returns the submatches.
// stop kills the server.
func serveUntil(t *testing.T, binary, pattern string, settings ...string) (match []string, stop func()) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	cmd := exec.CommandContext(ctx, binary, append([]string{"serve", "--ServerUrl=http://127.0.0.1:0"}, settings...)...)
	out, err := cmd.StdoutPipe()
	if cmd.Stderr = cmd.Stdout; err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	stop = func() {
		cancel()
		_ = cmd.Wait() // an error is expected, because the server was killed, or refused to start
	}
	var output []string
	for lines, wanted := bufio.NewScanner(out), regexp.MustCompile(pattern); lines.Scan(); {
		if match = wanted.FindStringSubmatch(lines.Text()); match != nil {
			return match, stop
		}
		output = append(output, lines.Text())
	}
	stop()
	t.Fatalf("the server printed no line that matches %q:\n%s", pattern, strings.Join(output, "\n"))
	return nil, nil
}
