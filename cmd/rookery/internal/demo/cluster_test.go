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

// demoSession is a running demo, as its user sees it.
type demoSession struct {
	t        *testing.T
	commands io.Writer
	lines    chan string
	seen     []string
}

// startDemoCluster returns when the client of a demo with three nodes writes.
func startDemoCluster(t *testing.T, flags ...string) *demoSession {
	t.Helper()
	in, commands := io.Pipe()
	out, written := io.Pipe()
	cmd := NewCommand()
	cmd.SetArgs(append(flags, "--nodes", "3", "--url", "http://127.0.0.1:0"))
	cmd.SetIn(in)
	cmd.SetOut(written)
	s := &demoSession{t: t, commands: commands, lines: make(chan string, 1000)} // the demo must not wait for the test
	go func() {
		if err := cmd.ExecuteContext(t.Context()); err != nil {
			t.Error(err)
		}
		_ = written.Close()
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
			s.seen = append(s.seen, line)
		}
		if t.Failed() {
			t.Log(strings.Join(s.seen, "\n"))
		}
	})
	s.await(" leads; the client has written")
	return s
}

// await waits until a line has matched each of the patterns, in any order.
func (s *demoSession) await(patterns ...string) {
	s.t.Helper()
	for stuck := time.After(time.Minute); len(patterns) > 0; {
		select {
		case line, ok := <-s.lines:
			if !ok {
				s.t.Fatalf("the demo has ended without saying %q", patterns)
			}
			s.seen = append(s.seen, line)
			patterns = slices.DeleteFunc(patterns, func(p string) bool { return regexp.MustCompile(p).MatchString(line) })
		case <-stuck:
			s.t.Fatalf("the demo never says %q", patterns)
		}
	}
}

// do types a command, and waits for what it leads to.
func (s *demoSession) do(command string, patterns ...string) {
	s.t.Helper()
	s.seen = append(s.seen, "> "+command)
	if _, err := fmt.Fprintln(s.commands, command); err != nil {
		s.t.Fatal(err)
	}
	s.await(patterns...)
}

// A newcomer breaks the cluster of the demo: the client goes on, and each command says what came of it.
func TestDemoCluster_SaysWhatHappens(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	f := func(name string, flags ...string) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startDemoCluster(t, flags...)
			s.do("kill A", "the client writes to node", "election: ")
			s.do("status", " leads.*A is down")
			s.do("kill A", "heal starts it again")
			s.do("kill Z", "choose one of A to C")
			s.do("slow-disk", "such as: slow-disk B")
			s.do("resume", "pause a node first")
			for _, wrong := range []string{"cut", "cut A B C", "cut A a", "cut >", "cut A > B > C"} {
				s.do(wrong, "such as: cut A B")
			}
			s.do("cut B>C", "messages from node B to node C are lost")
			s.do("destroy A", "unknown command: destroy A")
			s.do("heal", "node A is back")
			s.do("status", `the nodes have: A \d+, B \d+, C \d+`)
			s.do("pause B", "node B is paused")
			s.do("slow-disk C", "the disk of node C hangs")
			s.do("quit", "^the client has written") // with all of that in the way
		})
	}
	f("plain")
	f("secured", "--secure")
}

// The guide shows what the demo says, but for the tags of nodes, numbers, and what it leaves out.
func TestDemoCluster_FollowsTheGuide(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits a minute for the observer")
	}
	t.Parallel()
	guide, err := os.ReadFile("../../../../docs/guides/failover.md")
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
		s.do(lines[0], patterns...)
	}
}
