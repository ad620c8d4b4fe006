package apitest

import (
	"io"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/storage"
)

// Node is a server on an in-memory disk, behind an HTTP listener. It closes when the test ends.
type Node struct {
	T   testing.TB
	URL string
	// Client is this node's own client. Closing any httptest.Server closes the idle connections
	// of http.DefaultClient, which would break parallel tests.
	Client       *http.Client
	Handler      *api.Handler
	Server       *server.Server
	Log          *slog.Logger // the handler's logger
	ClockOffset  atomic.Int64 // nanoseconds by which the node's clock is ahead of real time
	CloseMayFail bool         // set by a test that breaks the disk, to ignore an error from Server.Close
}

// Start starts a node with one empty database, db1.
func Start(t testing.TB) *Node {
	t.Helper()
	return StartOn(t, memfs.New(memfs.WithoutCrashTracking()))
}

// StartOn is like Start, but uses disk.
func StartOn(t testing.TB, disk vfs.FS) *Node {
	t.Helper()
	return StartWith(t, disk, api.New)
}

// StartWith is like StartOn, but calls newHandler to create the handler. settings are command-line
// flags of the server, such as "--Security.AllowedHosts=*".
func StartWith(t testing.TB, disk vfs.FS, newHandler func(api.Options) *api.Handler, settings ...string) *Node {
	t.Helper()
	// These are the host names that tests send on raw connections.
	args := append([]string{"--DataDir=data", "--Security.AllowedHosts=h;node;other"}, settings...)
	cfg, _, err := config.Parse(args, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	return StartWithOptions(t, newHandler, server.Options{Config: cfg, FS: disk})
}

// StartWithOptions is like StartWith, but takes the server's options. It overwrites the clock, the
// logger, the version and the URL in o.
func StartWithOptions(t testing.TB, newHandler func(api.Options) *api.Handler, o server.Options) *Node {
	t.Helper()
	n := &Node{T: t}
	now := func() time.Time { return time.Now().Add(time.Duration(n.ClockOffset.Load())) }
	listener := httptest.NewUnstartedServer(nil)
	if o.Rand == nil {
		o.Rand = rand.New(rand.NewPCG(1, 2))
	}
	o.Now, o.Logger, o.Version, o.URL = now, slog.New(slog.DiscardHandler), "test", "http://"+listener.Listener.Addr().String()
	s, err := server.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	logBuffer := logbuffer.New(slog.DiscardHandler, slog.LevelWarn)
	n.Log = slog.New(logBuffer)
	handler := newHandler(api.Options{Server: s, Now: now, Logger: n.Log, Logs: logBuffer})
	listener.Config.Handler = handler
	listener.Start()
	n.URL, n.Handler, n.Server = listener.URL, handler, s
	n.Client = listener.Client()
	t.Cleanup(func() {
		listener.Close()
		if err := s.Close(); err != nil && !n.CloseMayFail {
			t.Error(err)
		}
	})
	n.Want(http.StatusCreated, "PUT", "/admin/databases?name=db1&replicationFactor=1", `{"DatabaseName":"db1"}`)
	return n
}

// CheckStorage fails the test if the consistency checks of db1 find a problem.
func (n *Node) CheckStorage() {
	n.T.Helper()
	db, err := n.Server.Database(n.T.Context(), "db1")
	if err != nil {
		n.T.Fatal(err)
	}
	err = db.View(func(tx *storage.ReadTx) error {
		for problem := range storage.Check(tx) {
			n.T.Errorf("check: %v", problem)
		}
		for problem := range db.Store().Check(tx) {
			n.T.Errorf("check of documents: %v", problem)
		}
		return nil
	})
	if err != nil {
		n.T.Fatal(err)
	}
}

// Do sends a request, and checks it and its response against the route's description. headers are
// pairs of name and value.
func (n *Node) Do(method, path, body string, headers ...string) Response {
	n.T.Helper()
	var content io.Reader
	if body != "" {
		content = strings.NewReader(body)
	}
	req, err := http.NewRequestWithContext(n.T.Context(), method, n.URL+path, content)
	if err != nil {
		n.T.Fatal(err)
	}
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := n.Client.Do(req)
	if err != nil {
		n.T.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		n.T.Fatal(err)
	}
	checkRoundTrip(n.T, &RoundTrip{
		Method: method, Target: path, Type: req.Header.Get("Content-Type"), Body: body, BodyCut: req.Header.Get("Content-Encoding") != "",
		Status: resp.StatusCode, AnswerType: resp.Header.Get("Content-Type"), Answer: string(text),
	})
	return Response{resp.StatusCode, resp.Header, string(text)}
}

// Want is like Do, but fails the test unless the response has this status.
func (n *Node) Want(status int, method, path, body string, headers ...string) Response {
	n.T.Helper()
	resp := n.Do(method, path, body, headers...)
	if resp.Status != status {
		n.T.Fatalf("%s %s: status %d, want %d: %s", method, path, resp.Status, status, resp.Body)
	}
	return resp
}

// Options lets the tests of a feature package configure the API without importing package api,
// which is a layer above them.
type Options = api.Options

// Handler is an alias for the same reason as Options.
type Handler = api.Handler

// NewHandler returns the API with all routes.
func NewHandler(o Options) *Handler { return api.New(o) }

// NewWithFeedTiming is like NewHandler, but sets the timing of the WebSockets that send events to
// clients (see web.FeedTiming).
func NewWithFeedTiming(o api.Options, batchInterval, pingInterval, writeTimeout time.Duration) *api.Handler {
	o.FeedTiming = web.FeedTiming{BatchInterval: batchInterval, PingInterval: pingInterval, WriteTimeout: writeTimeout}
	return api.New(o)
}

// WantAsAdmin sends a request to a node from StartFullNode as its administrator, and checks the
// response as Node.Want does. It is for routes whose behavior is tested in package node and
// under test/, and only checks that their successful responses match their descriptions.
func WantAsAdmin(t *testing.T, n *nodetest.Node, status int, method, path, body string) Response {
	t.Helper()
	trip := &RoundTrip{Method: method, Target: path, Body: body, Status: status, Answer: n.WantStatus(n.Admin, status, method, path, body)}
	if trip.Answer != "" {
		trip.AnswerType = "application/json"
	}
	checkRoundTrip(t, trip)
	return Response{Status: status, Body: trip.Answer}
}

// StartFullNode starts a secured node on the real disk. Unlike a Node, it is assembled by package
// node as in production, with its real listeners. StartFullNode skips the test in short mode.
func StartFullNode(t *testing.T, settings ...string) *nodetest.Node {
	t.Helper()
	if testing.Short() {
		t.Skip("starts secured nodes on the real disk")
	}
	return nodetest.Start(t, t.TempDir(), settings...)
}
