package limits

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/test/nodes"
)

// A node is a server in a cgroup.
type node struct {
	t        *testing.T
	binary   string
	group    cgroup
	dir      string
	settings []string
	process  *nodes.Process
	// bodyBytesMax is slightly less than the largest body that the node accepts.
	bodyBytesMax int
	isPlayground bool

	fixtures map[string]bool // the databases that exist
	probes   int             // the acknowledged writes of probe
}

func newNode(t *testing.T, binary string) *node {
	t.Helper()
	if binary == "" {
		t.Skip(`run with "make limits"`)
	}
	return &node{
		t: t, binary: binary, dir: t.TempDir(), group: newCgroup(t, *memoryFlag<<20),
		bodyBytesMax: int(min(*memoryFlag<<20/8, 256<<20)) - 4096, fixtures: map[string]bool{},
	}
}

// restartIfDead returns the log of the process if that has died, and otherwise "".
func (n *node) restartIfDead() string {
	if n.send(n.t.Context(), request{target: "GET /setup/alive"}).status != 0 {
		return ""
	}
	n.process.Kill()
	log := n.process.Log()
	n.start()
	if n.isPlayground {
		clear(n.fixtures)
	}
	return log
}

func (n *node) start() {
	args := []string{n.binary, "--DataDir=data", "--ServerUrl=http://127.0.0.1:0"}
	cmd := n.group.command(n.t, append(args, n.settings...)...)
	cmd.Dir = n.dir
	n.process = nodes.StartProcess(n.t, cmd)
}

// A request has a target such as "GET docs?id=a", whose path is relative to the database unless it
// starts with a slash.
type request struct {
	database, target, body string
	header                 http.Header
	client                 int // a playground sees each number as another visitor
}

// A response has the status 0 if it was cut off.
type response struct {
	status int
	start  string // of the body, or the error
}

func (r response) String() string {
	var problem struct{ Message string }
	_ = json.Unmarshal([]byte(r.start), &problem)
	return fmt.Sprintf("%d %.400s", r.status, cmp.Or(problem.Message, r.start))
}

func (n *node) send(ctx context.Context, r request) response {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	method, path, _ := strings.Cut(r.target, " ")
	if path[0] != '/' {
		path = "/databases/" + r.database + "/" + path
	}
	hr, err := http.NewRequestWithContext(ctx, method, n.process.URL+path, strings.NewReader(r.body))
	if err != nil {
		return response{start: err.Error()}
	}
	if r.header != nil {
		hr.Header = r.header.Clone()
	}
	if n.isPlayground {
		hr.Header.Set("X-Forwarded-For", fmt.Sprint("192.0.2.", r.client))
	}
	resp, err := roundTrip(hr)
	if err != nil {
		return response{start: err.Error()}
	}
	defer resp.Body.Close()
	start, err := io.ReadAll(io.LimitReader(resp.Body, 4<<20))
	_, restErr := io.Copy(io.Discard, resp.Body)
	if err := cmp.Or(err, restErr); err != nil {
		return response{start: err.Error()}
	}
	return response{status: resp.StatusCode, start: string(start)}
}

// roundTrip uses its own connection, which ends with the request's context. Unlike http.Transport, it
// always returns a response that comes before the body has been sent.
func roundTrip(r *http.Request) (*http.Response, error) {
	conn, err := new(net.Dialer).DialContext(r.Context(), "tcp", r.URL.Host)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(r.Context(), func() { _ = conn.Close() })
	go func() { _ = r.Write(conn) }()
	return http.ReadResponse(bufio.NewReader(conn), r)
}

func (n *node) must(t *testing.T, database, target, body string) string {
	t.Helper()
	r := n.send(t.Context(), request{database: database, target: target, body: body})
	if r.status/100 != 2 {
		t.Fatalf("%s: %d %.500s", target, r.status, r.start)
	}
	return r.start
}

// awaitIdle waits for the operations and indexes that requests have started in a database.
func (n *node) awaitIdle(ctx context.Context, database string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Hour) // The backups of one database run one after another.
	defer cancel()
	for target, busy := range map[string]string{
		"GET operations": `"InProgress"`, "GET /admin/operations": `"InProgress"`, "GET stats": `"IsStale":true`,
	} {
		for strings.Contains(n.send(ctx, request{database: database, target: target}).start, busy) {
			<-time.After(100 * time.Millisecond)
		}
	}
	return ctx.Err()
}

// An observation is what observe has seen.
type observation struct {
	peakBytes     int64
	slowestProbe  time.Duration
	slowestTarget string // of the slowest probe, with its time
	probeErr      error
}

// observe measures memory and sends small requests while work runs.
func (n *node) observe(work func()) (o observation) {
	done := make(chan struct{})
	var observers sync.WaitGroup
	repeat := func(interval time.Duration, step func()) {
		observers.Go(func() {
			for step(); ; step() {
				select {
				case <-done:
					return
				case <-time.After(interval):
				}
			}
		})
	}
	repeat(10*time.Millisecond, func() { o.peakBytes = max(o.peakBytes, n.group.anonymousBytes()) })
	repeat(100*time.Millisecond, func() { n.probe(&o) })
	defer observers.Wait()
	defer close(done)
	work()
	return //nolint:nakedret // The observers write the result until they end.
}

// probe stores a small document and loads it.
func (n *node) probe(o *observation) {
	path := fmt.Sprint(" docs?id=", n.probes)
	for _, r := range []request{{target: "PUT" + path, body: "{}"}, {target: "GET" + path}} {
		r.database = probeDatabase
		start := time.Now()
		got := n.send(n.t.Context(), r)
		if took := time.Since(start); took > o.slowestProbe {
			o.slowestProbe = took
			o.slowestTarget = r.target + start.Format(" at 15:04:05.000")
		}
		if got.status/100 != 2 {
			o.probeErr = fmt.Errorf("%s: %d %.300s", r.target, got.status, got.start)
			return
		}
	}
	n.probes++
}

func (n *node) countDocuments(t *testing.T, database string) int {
	t.Helper()
	var stats struct{ CountOfDocuments int }
	if err := json.Unmarshal([]byte(n.must(t, database, "GET stats", "")), &stats); err != nil {
		t.Fatal(err)
	}
	return stats.CountOfDocuments
}

// deleteRestoredDatabases deletes the copies that the clients have restored, which take many gigabytes.
func (n *node) deleteRestoredDatabases(t *testing.T) {
	t.Helper()
	for client := range clients {
		body := fmt.Sprintf(`{"DatabaseNames":["restored%d"],"HardDelete":true}`, client)
		n.send(t.Context(), request{target: "DELETE /admin/databases", body: body})
	}
}
