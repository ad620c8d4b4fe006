package backup_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

// waitTimeout bounds every wait for an expected event. It allows for a very busy machine.
const waitTimeout = 90 * time.Second

// object is a JSON object in a request.
type object = map[string]any

// testNode is a running node with an HTTP client for it.
type testNode struct {
	*node.Node
	t    testing.TB
	url  string
	dir  string // the node's data directory
	http *http.Transport
	// log returns the node's log so far.
	log  func() string
	kill func() // stops the node, with its files closed cleanly; also called when the test ends
}

// startNode starts a node without TLS that allows encrypted databases. settings are command-line
// arguments.
func startNode(t testing.TB, settings ...string) *testNode {
	t.Helper()
	return startNodeOn(t, nil, t.TempDir(), settings...)
}

// startNodeOn is like startNode, but keeps the data in dir on the given disk. A nil disk means the
// real file system. An error from stopping the node fails the test only in that case.
func startNodeOn(t testing.TB, disk vfs.FS, dir string, settings ...string) *testNode {
	t.Helper()
	skipIfShort(t)
	cfg, _, err := config.Parse(append([]string{"--DataDir=" + dir, "--ServerUrl=http://127.0.0.1:0", "--Security.UnsecuredEncryption.Allowed=true"},
		settings...),
		nil, nil)
	must(t, err)
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must(t, err)
	log := &logBuffer{}
	n := &testNode{t: t, url: "http://" + l.Addr().String(), dir: dir, http: &http.Transport{}, log: log.String}
	n.Node, err = node.Start(node.Options{
		Config: cfg, Logger: slog.New(slog.NewTextHandler(log, nil)), Version: "test", URL: n.url, Listeners: []net.Listener{l}, FS: disk,
	})
	must(t, err)
	n.kill = sync.OnceFunc(func() {
		n.http.CloseIdleConnections()
		if err := n.Kill(); err != nil && disk == nil {
			t.Errorf("close the node: %v", err)
		}
	})
	t.Cleanup(n.cleanup)
	return n
}

// startCluster starts a secured cluster of count voting nodes. Requests are sent as the first
// administrator.
func startCluster(t testing.TB, count int, settings ...string) []*testNode {
	t.Helper()
	skipIfShort(t)
	first := nodetest.Start(t, t.TempDir(), settings...)
	startedNodes, token := []*nodetest.Node{first}, first.CreateToken("{}")
	for range count - 1 {
		startedNodes = append(startedNodes, first.StartJoining(t.TempDir(), token, nil, settings...))
	}
	var nodes []*testNode
	for _, started := range startedNodes {
		started.AwaitVoters(count)
		n := &testNode{
			Node: started.Node, t: t, url: started.URL, dir: started.Dir, http: &http.Transport{TLSClientConfig: started.TLS(started.Admin)}, kill: started.Close,
			log: func() string { return started.Log.Await(t, "") },
		}
		t.Cleanup(n.cleanup)
		nodes = append(nodes, n)
	}
	return nodes
}

// cleanup stops the node and, if the test has failed, prints the end of the node's log.
func (n *testNode) cleanup() {
	n.http.CloseIdleConnections()
	if n.kill(); n.t.Failed() {
		text := n.log()
		n.t.Logf("log of %s:\n%s", n.url, text[max(0, len(text)-4000):])
	}
}

func skipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("starts complete nodes")
	}
}

// request sends a request. body is nil, a string, or a value to encode as JSON.
func (n *testNode) request(method, path string, body any) (status int, response string, err error) {
	text, isString := body.(string)
	if !isString && body != nil {
		b, err := json.Marshal(body)
		if err != nil {
			return 0, "", err
		}
		text = string(b)
	}
	ctx, cancel := context.WithTimeout(n.t.Context(), waitTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, n.url+path, strings.NewReader(text))
	if err != nil {
		return 0, "", err
	}
	resp, err := n.http.RoundTrip(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	return resp.StatusCode, string(b), err
}

// mustRequest sends a request that must succeed, and returns the response body.
func (n *testNode) mustRequest(method, path string, body any) string {
	n.t.Helper()
	status, response, err := n.request(method, path, body)
	if err != nil || status >= 300 {
		n.t.Fatalf("%s %s: got status %d, body %s, error %v; want success", method, path, status, response, err)
	}
	return response
}

// wantRefused sends a request, and checks that the response has the given status and contains all
// parts.
func (n *testNode) wantRefused(status int, method, path string, body any, parts ...string) {
	n.t.Helper()
	got, response, err := n.request(method, path, body)
	if err != nil || got != status {
		n.t.Fatalf("%s %s: got %d %s %v, want %d", method, path, got, response, err, status)
	}
	wantContains(n.t, response, parts...)
}

// createDatabase creates a database. record holds additional properties of its record, and may be
// nil.
func (n *testNode) createDatabase(name string, replicas int, record object) {
	n.t.Helper()
	if record == nil {
		record = object{}
	}
	record["DatabaseName"] = name
	n.mustRequest("PUT", fmt.Sprintf("/admin/databases?name=%s&replicationFactor=%d", name, replicas), record)
}

// db returns the node's open database, for use with package backuptest.
func (n *testNode) db(name string) *database.DB {
	n.t.Helper()
	db, err := n.Server.Database(n.t.Context(), name)
	must(n.t, err)
	return db
}

// operationState is the response of /operations/state.
type operationState struct {
	Status           string
	Result, Progress json.RawMessage
}

// awaitOperation waits for the operation whose ID is in response, and returns its final state.
// database is empty for a server-wide operation.
func (n *testNode) awaitOperation(database, response string) (state operationState) {
	n.t.Helper()
	path := fmt.Sprint("/operations/state?id=", decode[struct{ OperationID int64 }](n.t, response).OperationID)
	if database != "" {
		path = "/databases/" + database + path
	}
	await(n.t, "the operation has ended", func() bool {
		state = decode[operationState](n.t, n.mustRequest("GET", path, nil))
		return state.Status != "InProgress"
	})
	return state
}

// awaitCompleted is like awaitOperation, but requires the operation to succeed, and returns its
// result.
func (n *testNode) awaitCompleted(database, response string) string {
	n.t.Helper()
	state := n.awaitOperation(database, response)
	if state.Status != "Completed" {
		n.t.Fatalf("the operation is %s, want Completed: %s", state.Status, state.Result)
	}
	return string(state.Result)
}

// restoreResult is the result of a restore operation.
type restoreResult struct {
	DatabaseID, Kind, SourceDatabase, Timeline, LastFileName string
	Transaction                                              uint64
	Time                                                     time.Time
	Encrypted                                                bool
	TasksOff, Notes                                          []string
}

// restore restores the backup in folder as the database name. extra holds additional request
// properties, and may be nil.
func (n *testNode) restore(name, folder string, extra object) restoreResult {
	n.t.Helper()
	return decode[restoreResult](n.t, n.awaitCompleted("", n.mustRequest("POST", "/admin/restore/database", restoreRequest(name, folder, extra))))
}

func restoreRequest(name, folder string, extra object) object {
	request := object{"Type": "Local", "DatabaseName": name, "BackupLocation": folder}
	maps.Copy(request, extra)
	return request
}

// await polls cond until it returns true. After waitTimeout it fails the test, with a message in
// which description completes the phrase "waiting until".
func await(t testing.TB, description string, cond func() bool) {
	t.Helper()
	ticker, timeout := time.NewTicker(5*time.Millisecond), time.After(waitTimeout)
	defer ticker.Stop()
	for !cond() {
		select {
		case <-ticker.C:
		case <-timeout:
			t.Fatalf("timed out waiting until %s", description)
		}
	}
}

// intFromEnv returns the integer in an environment variable, or fallback if there is none. Such
// variables scale up a test.
func intFromEnv(variable string, fallback int) int {
	if n, err := strconv.Atoi(os.Getenv(variable)); err == nil {
		return n
	}
	return fallback
}

func decode[T any](t testing.TB, text string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("decode JSON: %v in %s", err, text)
	}
	return v
}

func wantContains(t testing.TB, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in %s", part, text)
		}
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// logBuffer collects the log of a node.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logBuffer) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(line)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}
