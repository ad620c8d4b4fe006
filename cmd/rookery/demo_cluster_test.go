package main

import (
	"bufio"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"
)

// A newcomer breaks the cluster of the demo: the client goes on, and each command says what came of it.
func TestDemoCluster_SaysWhatHappens(t *testing.T) {
	t.Run("plain", func(t *testing.T) { breakDemoCluster(t) })
	t.Run("secured", func(t *testing.T) { breakDemoCluster(t, "--secure") })
}

func breakDemoCluster(t *testing.T, flags ...string) {
	t.Helper()
	t.Parallel()
	in, commands := io.Pipe()
	out, written := io.Pipe()
	cmd := newDemoCommand()
	cmd.SetArgs(append(flags, "--nodes", "3", "--url", "http://127.0.0.1:0"))
	cmd.SetIn(in)
	cmd.SetOut(written)
	done := make(chan error, 1)
	go func() {
		err := cmd.ExecuteContext(t.Context())
		_ = written.Close()
		done <- err
	}()
	lines := bufio.NewScanner(out)
	var seen []string
	stuck := time.AfterFunc(time.Minute, func() { _ = out.CloseWithError(io.ErrUnexpectedEOF) })
	defer stuck.Stop()
	await := func(parts ...string) {
		t.Helper()
		for lines.Scan() {
			seen = append(seen, lines.Text())
			has := true
			for _, part := range parts {
				has = has && strings.Contains(lines.Text(), part)
			}
			if has {
				return
			}
		}
		t.Fatalf("the demo never says %q:\n%s", parts, strings.Join(seen, "\n"))
	}
	f := func(command string, parts ...string) {
		t.Helper()
		if _, err := fmt.Fprintln(commands, command); err != nil {
			t.Fatal(err)
		}
		await(parts...)
	}
	await("node A leads", "the client has written")
	f("kill A", "the client writes to node")
	await(" leads", "A is down")
	f("kill A", "heal starts it again")
	f("kill Z", "choose one of A to C")
	f("cut A B C", "such as: cut A B")
	f("destroy A", "unknown command: destroy A")
	f("heal", "node A is back")
	await(" leads", "A ", "B ", "C ")
	f("quit", "the client has written")
	if err := <-done; err != nil {
		t.Error(err)
	}
}
