package demo

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
)

// demoSession drives a running demo through its standard input and output.
type demoSession struct {
	t          *testing.T
	commands   io.Writer
	lines      chan string
	transcript []string
}

// startDemoCluster starts a demo with three nodes. It returns once the demo has printed a status
// with a leader, by which time the client is writing.
func startDemoCluster(t *testing.T, flags ...string) *demoSession {
	t.Helper()
	in, commands := io.Pipe()
	out, outWriter := io.Pipe()
	cmd := NewCommand()
	cmd.SetArgs(append(flags, "--nodes", "3", "--url", "http://127.0.0.1:0"))
	cmd.SetIn(in)
	cmd.SetOut(outWriter)
	// The buffer keeps the demo from blocking on the test.
	s := &demoSession{t: t, commands: commands, lines: make(chan string, 1000)}
	go func() {
		if err := cmd.ExecuteContext(t.Context()); err != nil {
			t.Error(err)
		}
		_ = outWriter.Close()
	}()
	go func() {
		defer close(s.lines)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			s.lines <- lines.Text()
		}
	}()
	t.Cleanup(func() {
		_ = commands.Close()
		for line := range s.lines {
			s.transcript = append(s.transcript, line)
		}
		if t.Failed() {
			t.Log(strings.Join(s.transcript, "\n"))
		}
	})
	s.expect(" leads; the client has written")
	return s
}

// expect waits until each of the patterns has matched a line of output, in any order.
func (s *demoSession) expect(patterns ...string) {
	s.t.Helper()
	for timeout := time.After(time.Minute); len(patterns) > 0; {
		select {
		case line, ok := <-s.lines:
			if !ok {
				s.t.Fatalf("the demo ended without printing %q", patterns)
			}
			s.transcript = append(s.transcript, line)
			patterns = slices.DeleteFunc(patterns, func(p string) bool { return regexp.MustCompile(p).MatchString(line) })
		case <-timeout:
			s.t.Fatalf("timed out waiting for the demo to print %q", patterns)
		}
	}
}

// run enters a console command, and waits for output that matches the patterns.
func (s *demoSession) run(command string, patterns ...string) {
	s.t.Helper()
	// Node A leads and takes the client's writes, unless a busy machine has caused a failover.
	if command == "kill A" {
		patterns = slices.DeleteFunc(patterns, func(p string) bool {
			return strings.Contains(p, "election: ") && s.lastNode(`node (.) leads;`) != "A" ||
				strings.Contains(p, "the client writes to") && s.lastNode(`the client writes to node (.) now`) != "A"
		})
	}
	s.transcript = append(s.transcript, "> "+command)
	if _, err := fmt.Fprintln(s.commands, command); err != nil {
		s.t.Fatal(err)
	}
	s.expect(patterns...)
}

// lastNode returns the tag that pattern captures in its last match in the output, or "A" if it has none.
func (s *demoSession) lastNode(pattern string) string {
	for _, line := range slices.Backward(s.transcript) {
		if match := regexp.MustCompile(pattern).FindStringSubmatch(line); match != nil {
			return match[1]
		}
	}
	return "A"
}

// While a user injects faults into the demo cluster, the client keeps writing, and each command
// reports its effect.
func TestDemoCluster_ReportsEffectOfEachCommand(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	runScenario := func(name string, flags ...string) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startDemoCluster(t, flags...)
			s.run("kill A", "node A was killed", "the client writes to node", "election: ")
			s.run("status", " leads.*A is down")
			s.run("kill A", "heal starts it again")
			s.run("kill Z", "choose one of A to C")
			s.run("slow-disk", "such as: slow-disk B")
			s.run("resume", "pause a node first")
			for _, invalidCommand := range []string{"cut", "cut A B C", "cut A a", "cut >", "cut A > B > C"} {
				s.run(invalidCommand, "such as: cut A B")
			}
			s.run("cut B>C", "messages from node B to node C are lost")
			s.run("destroy A", "unknown command: destroy A")
			s.run("heal", "node A is back")
			s.run("status", `the nodes have: A \d+, B \d+, C \d+`)
			s.run("pause B", "node B is paused")
			s.run("slow-disk C", "the disk of node C hangs")
			s.run("quit", "^the client has written") // Quitting works even with these faults in effect.
		})
	}
	runScenario("plain")
	runScenario("secured", "--secure")
}

// The demo's output matches the failover guide, except for node tags, numbers, and the parts that
// the guide omits. In the guide's console blocks, a line that begins with "> " is a command, the
// lines after it are the expected output, and "…" matches any text.
func TestDemoCluster_FollowsTheGuide(t *testing.T) {
	if testing.Short() {
		t.Skip("waits a minute for the observer")
	}
	t.Parallel()
	guide, err := os.ReadFile("../../../../docs/operate/failover.md")
	if err != nil {
		t.Fatal(err)
	}
	var session string
	for _, block := range regexp.MustCompile("(?s)```console\n(.*?)```").FindAllSubmatch(guide, -1) {
		session += "\n" + string(block[1])
	}
	steps := strings.Split(session, "\n> ")[1:]
	if len(steps) == 0 {
		t.Fatal("the guide has no commands")
	}
	s := startDemoCluster(t)
	for _, step := range steps {
		lines := strings.Split(strings.TrimSpace(step), "\n")
		var patterns []string
		for _, line := range lines[1:] {
			line = regexp.MustCompile(`\d+`).ReplaceAllLiteralString(regexp.QuoteMeta(line), `[\d.]+`)
			line = regexp.MustCompile(`\b[A-C]\b`).ReplaceAllLiteralString(line, "[A-C]")
			patterns = append(patterns, "^ *"+strings.ReplaceAll(line, "…", ".*")+"$")
		}
		s.run(lines[0], patterns...)
	}
}
