package apitest

import (
	"archive/zip"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
)

// WebSocketHeaders are the names and values of the headers of a WebSocket handshake.
var WebSocketHeaders = []string{
	"Connection", "Upgrade", "Upgrade", "websocket", "Sec-WebSocket-Version", "13", "Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==",
}

// ReadUntil returns the first result of next() that contains substring.
func ReadUntil(next func() string, substring string) string {
	for {
		if text := next(); strings.Contains(text, substring) {
			return text
		}
	}
}

// GetArchive downloads a ZIP archive and returns its files by name.
func (n *Node) GetArchive(path string) map[string]string {
	n.T.Helper()
	body := n.Want(http.StatusOK, "GET", path, "").Body
	archive, err := zip.NewReader(strings.NewReader(body), int64(len(body)))
	if err != nil {
		n.T.Fatal(err)
	}
	files := map[string]string{}
	for _, f := range archive.File {
		if f.Modified.Year() < 2000 {
			n.T.Errorf("%s has the modification time %v, want a current time", f.Name, f.Modified)
		}
		r, err := f.Open()
		if err != nil {
			n.T.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			n.T.Fatal(err)
		}
		files[f.Name] = string(text)
	}
	return files
}

// StartWithFastFeeds is like Start, but the node's feeds, which send events to clients over
// WebSockets, have short batch and ping intervals and a short write timeout.
func StartWithFastFeeds(t testing.TB) *Node {
	t.Helper()
	return StartWith(t, memfs.New(memfs.WithoutCrashTracking()), func(o api.Options) *api.Handler {
		return NewWithFeedTiming(o, 5*time.Millisecond, 50*time.Millisecond, 2*time.Second)
	})
}

// OpenStalledSocket opens the WebSocket of path and never reads from it.
func (n *Node) OpenStalledSocket(path string) net.Conn {
	n.T.Helper()
	conn, err := (&net.Dialer{}).DialContext(n.T.Context(), "tcp", strings.TrimPrefix(n.URL, "http://"))
	if err != nil {
		n.T.Fatal(err)
	}
	n.T.Cleanup(func() { _ = conn.Close() })
	before := n.Handler.OpenSockets()
	_, err = io.WriteString(conn, "GET "+path+" HTTP/1.1\r\nHost: node\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"+
		"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n")
	if err != nil {
		n.T.Fatal(err)
	}
	n.WantSockets(before + 1)
	return conn
}

// WantSockets waits until exactly want WebSockets are open.
func (n *Node) WantSockets(want int) {
	n.T.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for n.Handler.OpenSockets() != want {
		if time.Now().After(deadline) {
			n.T.Fatalf("%d WebSockets are open, want %d", n.Handler.OpenSockets(), want)
		}
		runtime.Gosched()
	}
}

// StartBlockedQuery starts a query that waits for a stale index, and returns the channel that
// receives the query's response. To get a stale index, it stores users/1, runs a query that creates
// an auto-index, stops the indexing of db1, and stores users/2.
func (n *Node) StartBlockedQuery() <-chan Response {
	n.T.Helper()
	n.Want(http.StatusCreated, "PUT", DocsPath+"?id=users/1", `{"Name":"Ada","@metadata":{"@collection":"Users"}}`)
	n.Want(http.StatusOK, "POST", "/databases/db1/queries", `{"Query":"from Users where Name = 'Ada'","WaitForNonStaleResults":true}`)
	n.Want(http.StatusNoContent, "POST", "/databases/db1/admin/indexes/stop", "")
	n.Want(http.StatusCreated, "PUT", DocsPath+"?id=users/2", `{"Name":"Grace","@metadata":{"@collection":"Users"}}`)
	response := make(chan Response, 1)
	go func() {
		response <- n.Do("POST", "/databases/db1/queries",
			`{"Query":"from Users where Name = $name","QueryParameters":{"name":"Ada"},"WaitForNonStaleResults":true,"WaitForNonStaleResultsTimeout":"01:00:00"}`)
	}()
	return response
}

// OpenSocket opens a WebSocket, and returns a function that reads its next JSON message. That
// function fails the test if the socket closes.
func (n *Node) OpenSocket(path string) (next func() string) {
	n.T.Helper()
	conn, resp, err := websocket.Dial(n.T.Context(), n.URL+path, &websocket.DialOptions{HTTPClient: n.Client})
	if err != nil {
		n.T.Fatal(err)
	}
	if resp.Body != nil {
		_ = resp.Body.Close()
	}
	checkRoundTrip(n.T, &RoundTrip{Method: http.MethodGet, Target: path, Status: resp.StatusCode})
	conn.SetReadLimit(4 << 20)
	n.T.Cleanup(func() { _ = conn.CloseNow() })
	return func() string {
		n.T.Helper()
		ctx, cancel := context.WithTimeout(n.T.Context(), time.Minute)
		defer cancel()
		_, text, err := conn.Read(ctx)
		if err != nil || !json.Valid(text) {
			n.T.Fatalf("reading from %s: %v, %q", path, err, text)
		}
		return string(text)
	}
}
