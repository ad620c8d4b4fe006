//go:build operations && linux

package faults_test

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/alert"
	"github.com/rookerydb/rookery/test/nodes"
)

var (
	binary = flag.String("binary", "", "absolute path of rookery, built with the tag faults")
	outDir = flag.String("out", "", "directory for logs and debug packages; default: a temporary one")
)

const (
	nodeA = iota
	nodeB
	nodeC
)

// waitTimeout bounds a wait in addition to its expected duration. It allows for a busy machine.
const waitTimeout = time.Minute

// fixture holds the servers of one test: a cluster, or a single node.
type fixture struct {
	*nodes.Cluster // nil for a single node

	t        *testing.T
	dir      string // temporary files
	out      string // logs and debug packages
	urls     []string
	settings []string // for all nodes
	http     *http.Client
}

func newFixture(t *testing.T, settings ...string) *fixture {
	t.Helper()
	if *binary == "" {
		t.Skip("needs -binary: run make faults")
	}
	f := &fixture{t: t, dir: t.TempDir(), out: t.TempDir()}
	f.settings = append([]string{"--Outgoing.AllowLoopback=true"}, settings...)
	f.http = &http.Client{Timeout: waitTimeout, Transport: &http.Transport{}}
	t.Cleanup(f.http.CloseIdleConnections)
	if *outDir != "" {
		f.out = filepath.Join(*outDir, filepath.Base(t.Name()))
		f.must(os.RemoveAll(f.out))
		f.must(os.MkdirAll(f.out, 0o700))
	}
	return f
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) startCluster() {
	f.Cluster = nodes.Start(f.t, nodes.Options{Binary: *binary, LogDir: f.out, Settings: f.settings})
	f.urls = f.PublicURLs()
	f.waitForPeers()
}

// waitForPeers waits until all nodes see each other, and show no warning.
func (f *fixture) waitForPeers() {
	for node := range f.urls {
		for _, other := range []int{(node + 1) % nodes.Count, (node + 2) % nodes.Count} {
			link := above(fmt.Sprintf("peer_link_up{peer=%q}", nodes.Tag(other)), 0)
			f.wait("the nodes see each other", 0, func() bool { return f.shows(node, link) })
		}
		f.wait("the node is healthy", 0, func() bool { return strings.Contains(f.get(node, "/admin/health"), `"Ok"`) })
	}
}

func (f *fixture) freeAddress() string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	f.must(err)
	defer l.Close()
	return l.Addr().String()
}

// startSingle starts a node outside the cluster, with further environment variables and settings.
// Its directory and log are named after name. stop shuts it down cleanly.
func (f *fixture) startSingle(name, url string, env []string, settings ...string) (stop func()) {
	log, err := os.OpenFile(filepath.Join(f.out, name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	f.must(err)
	defer log.Close()
	starts := func() int { return bytes.Count(f.read(log.Name()), []byte("Server available on")) }
	before := starts()
	cmd := exec.Command(*binary, "serve", "--ServerUrl="+url, "--ServerUrl.Tcp=tcp://"+f.freeAddress(), "--DataDir="+f.path(name))
	cmd.Args = append(append(cmd.Args, f.settings...), settings...)
	cmd.Env = append(os.Environ(), env...)
	cmd.Stdout, cmd.Stderr = log, log
	f.must(cmd.Start())
	stop = sync.OnceFunc(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // Wait reports an earlier exit
		if err := cmd.Wait(); err != nil {
			f.t.Errorf("node %s: %v", name, err)
		}
	})
	f.t.Cleanup(stop)
	f.wait("the node listens", 0, func() bool { return starts() > before })
	return stop
}

// restartWith restarts node C through a shell script, in which "$@" is the node's command.
func (f *fixture) restartWith(script string) {
	file := f.write("start.sh", fmt.Sprintf("#!/bin/sh -e\nset -- '%s' \"$@\"\n%s\n", *binary, script))
	f.must(os.Chmod(file, 0o700))
	f.Stop(nodeC)
	f.RestartWithBinary(nodeC, file)
}

// restart restarts node C with its original settings.
func (f *fixture) restart() {
	f.Stop(nodeC)
	f.Restart(nodeC)
}

func (f *fixture) path(name string) string { return filepath.Join(f.dir, name) }

func (f *fixture) dataDir(node int) string {
	return strings.TrimPrefix(f.Settings(node)[0], "--DataDir=")
}

// db returns the argument URL/DATABASE for commands.
func (f *fixture) db(node int) string { return f.urls[node] + "/" + nodes.Database }

func (f *fixture) read(path string) []byte {
	data, err := os.ReadFile(path)
	f.must(err)
	return data
}

// write writes a temporary file, and returns its path.
func (f *fixture) write(name, text string) string {
	f.must(os.WriteFile(f.path(name), []byte(text), 0o600))
	return f.path(name)
}

// command returns a rookery command. It has the administrator's certificate if node A is secured.
func (f *fixture) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, *binary, args...)
	if strings.HasPrefix(f.urls[nodeA], "https:") {
		cmd.Env = append(os.Environ(), "ROOKERY_CERT="+f.path(adminCertificate))
	}
	return cmd
}

// run runs a rookery command that must succeed.
func (f *fixture) run(args ...string) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), waitTimeout)
	defer cancel()
	if out, err := f.command(ctx, args...).CombinedOutput(); err != nil {
		f.t.Fatalf("rookery %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

func (f *fixture) get(node int, path string) string {
	f.t.Helper()
	resp, err := f.http.Get(f.urls[node] + path)
	f.must(err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	f.must(err)
	if resp.StatusCode != http.StatusOK {
		f.t.Fatalf("GET %s: %s: %s", path, resp.Status, body)
	}
	return string(body)
}

// alerts returns the alerts of the whole cluster, as node A shows them.
func (f *fixture) alerts() []alert.Alert {
	var list alert.List
	f.must(json.Unmarshal([]byte(f.get(nodeA, "/admin/alerts")), &list))
	return list.Results
}

// wait polls until done returns true.
func (f *fixture) wait(event string, expected time.Duration, done func() bool) {
	f.t.Helper()
	for start := time.Now(); !done(); <-time.After(250 * time.Millisecond) {
		if time.Since(start) > expected+waitTimeout {
			f.t.Fatalf("timed out waiting until %s; the logs are in %s", event, f.out)
		}
	}
}

// repeat calls work at each interval, in the background, until stop is called or the test ends.
func (f *fixture) repeat(interval time.Duration, work func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(f.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		for ticks := time.Tick(interval); ctx.Err() == nil; {
			work(ctx)
			select {
			case <-ticks:
			case <-ctx.Done():
			}
		}
	})
	stop = func() {
		cancel()
		wg.Wait()
	}
	f.t.Cleanup(stop)
	return stop
}

// condition is a statement about a series in /metrics.
type condition struct {
	series string // the start of its line, without "rookery_"
	holds  func(float64) bool
}

func above(series string, limit float64) condition {
	return condition{series, func(v float64) bool { return v > limit }}
}

func below(series string, limit float64) condition {
	return condition{series, func(v float64) bool { return v < limit }}
}

// shows reports whether a node exports a series that meets the condition.
func (f *fixture) shows(node int, c condition) bool {
	for line := range strings.Lines(f.get(node, "/metrics")) {
		if !strings.HasPrefix(line, "rookery_"+c.series) {
			continue
		}
		value, err := strconv.ParseFloat(strings.TrimSpace(line[strings.LastIndexByte(line, ' '):]), 64)
		f.must(err)
		if c.holds(value) {
			return true
		}
	}
	return false
}

// logLines returns the lines of a node's log that contain all the given texts.
func (f *fixture) logLines(node int, texts ...string) []string {
	lines := strings.Split(string(f.read(filepath.Join(f.out, nodes.Tag(node)+".log"))), "\n")
	for _, text := range texts {
		lines = slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(line, text) })
	}
	return lines
}

// savePackage saves the cluster's debug package, and returns its path.
func (f *fixture) savePackage() string {
	file := filepath.Join(f.out, "debug.zip")
	f.run("debug-package", "--cluster", f.urls[nodeA], file)
	return file
}

// doctor returns the doctor's report about a package, and checks its exit code.
func (f *fixture) doctor(file string, wantCode int) string {
	f.t.Helper()
	cmd := f.command(f.t.Context(), "doctor", file)
	out, err := cmd.Output()
	if got := cmd.ProcessState.ExitCode(); got != wantCode {
		f.t.Errorf("the doctor ended with %d (%v), want %d:\n%s", got, err, wantCode, out)
	}
	return string(out)
}
