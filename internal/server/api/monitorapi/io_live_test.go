package monitorapi_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage/iometrics"
)

const liveIOPath = "/databases/db1/debug/io-metrics/live"

// liveMessage is one message of the live I/O feed.
type liveMessage struct {
	Environments []struct {
		Name, Type string
		Lost       uint64
		Running    []struct{ Type, File string }
		Events     []struct {
			Sequence   uint64
			Type, File string
			Size       int64
		}
	}
}

// liveClient reads the live I/O feed and checks that no event is missing or duplicated. Events that
// the server reports as dropped do not count as missing; liveClient.lost counts them.
type liveClient struct {
	conn          *websocket.Conn
	lastSequence  uint64
	lost          uint64
	journalBytes  int64 // total size of the journal writes seen
	emptyMessages int   // consecutive messages without events
	// type of the last unfinished disk operation that a message listed under Running
	runningOp string
}

func dialLive(n *apitest.Node) *liveClient {
	n.T.Helper()
	conn, resp, err := websocket.Dial(n.T.Context(), n.URL+liveIOPath, &websocket.DialOptions{HTTPClient: n.Client})
	if err != nil {
		n.T.Fatal(err)
	}
	if resp.Body != nil {
		_ = resp.Body.Close()
	}
	conn.SetReadLimit(4 << 20)
	n.T.Cleanup(func() { _ = conn.CloseNow() })
	return &liveClient{conn: conn}
}

// readMessage reads one message and updates the fields of c. It returns an error if an event is out
// of sequence or does not belong to the documents environment.
func (c *liveClient) readMessage(ctx context.Context) error {
	_, text, err := c.conn.Read(ctx)
	if err != nil {
		return err
	}
	var m liveMessage
	if err := json.Unmarshal(text, &m); err != nil {
		return fmt.Errorf("%w: %s", err, text)
	}
	c.emptyMessages++
	for _, env := range m.Environments {
		c.lastSequence += env.Lost
		c.lost += env.Lost
		for _, op := range env.Running {
			c.runningOp = op.Type
		}
		for _, e := range env.Events {
			c.emptyMessages = 0
			c.lastSequence++
			if e.Sequence != c.lastSequence || env.Name != "documents" {
				return fmt.Errorf("got event %d of %s, want event %d", e.Sequence, env.Name, c.lastSequence)
			}
			if e.Type == "JournalWrite" {
				c.journalBytes += e.Size
			}
		}
	}
	return nil
}

// readInBackground reads in a goroutine until it has seen the event whose sequence number is in
// finalSequence. The test may set finalSequence later; 0 means not set yet. Keep-alive messages
// make the goroutine check it again when no more events arrive.
func (c *liveClient) readInBackground(ctx context.Context, finalSequence *atomic.Uint64) <-chan error {
	done := make(chan error, 1)
	go func() {
		var err error
		for err == nil && (finalSequence.Load() == 0 || c.lastSequence < finalSequence.Load()) {
			err = c.readMessage(ctx)
		}
		done <- err
	}()
	return done
}

// TestLive_EveryClientSeesEveryEvent connects clients before, during and after the writes, along
// with one client that never reads.
func TestLive_EveryClientSeesEveryEvent(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	var finalSequence atomic.Uint64
	var clients []*liveClient
	var results []<-chan error
	addClient := func() {
		client := dialLive(n)
		clients, results = append(clients, client), append(results, client.readInBackground(t.Context(), &finalSequence))
	}
	addClient()
	addClient()
	stalled := n.OpenStalledSocket(liveIOPath)
	var writers sync.WaitGroup
	for w := range 4 {
		writers.Go(func() {
			for i := range 50 {
				n.Do("PUT", fmt.Sprintf("/databases/db1/docs?id=%d-%d", w, i), `{}`)
			}
		})
	}
	addClient()
	writers.Wait()
	finalSequence.Store(ioRecorder(n).Last())
	addClient()
	db, err := n.Server.Database(t.Context(), "db1")
	if err != nil {
		t.Fatal(err)
	}
	stats, err := db.Stats()
	if err != nil {
		t.Fatal(err)
	}
	for i, client := range clients {
		if err := <-results[i]; err != nil {
			t.Fatalf("client %d: %v", i, err)
		}
		if client.journalBytes != stats.Storage.JournaledBytes || client.lost != 0 {
			t.Errorf("client %d saw %d bytes of journal writes and lost %d events, want %d and none", i, client.journalBytes, client.lost, stats.Storage.JournaledBytes)
		}
		_ = client.conn.CloseNow()
	}
	// The stalled client does not answer pings, so the server drops it. The client notices that
	// once it reads.
	n.WantSockets(0)
	if _, err := io.Copy(io.Discard, stalled); err != nil && !strings.Contains(err.Error(), "reset") {
		t.Errorf("reading the stalled client's connection: %v, want it closed or reset by the server", err)
	}
	n.Want(http.StatusCreated, "PUT", "/databases/db1/docs?id=after", `{}`)
}

// TestLive_ReportsStalledDiskOperation checks that keep-alive messages list a disk operation that
// never finishes, and so produces no event.
func TestLive_ReportsStalledDiskOperation(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	client := dialLive(n)
	op := ioRecorder(n).Begin(iometrics.Sync, "data", 0)
	defer op.Done(nil)
	for client.runningOp != "Sync" {
		if err := client.readMessage(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

// TestLive_EndsWhenDatabaseCloses checks that the client is notified when the database closes.
func TestLive_EndsWhenDatabaseCloses(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	client := dialLive(n)
	n.Want(http.StatusOK, "POST", "/admin/databases/disable", `{"DatabaseNames":["db1"]}`)
	var err error
	for err == nil {
		err = client.readMessage(t.Context())
	}
	if websocket.CloseStatus(err) != websocket.StatusGoingAway {
		t.Errorf("the feed ended with %v, want StatusGoingAway", err)
	}
	n.WantSockets(0)
}

// TestLive_RejectsClientMessages checks that the server closes the feed if the client sends a
// message.
func TestLive_RejectsClientMessages(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	client := dialLive(n)
	if err := client.conn.Write(t.Context(), websocket.MessageText, []byte("hello")); err != nil {
		t.Fatal(err)
	}
	var err error
	for err == nil {
		err = client.readMessage(t.Context())
	}
	if websocket.CloseStatus(err) != websocket.StatusPolicyViolation {
		t.Errorf("the feed ended with %v, want StatusPolicyViolation", err)
	}
	n.WantSockets(0)
}

// TestLive_RejectsInvalidHandshakes covers a request that is not a WebSocket handshake, handshakes
// from a page of another origin, a database that does not exist, a WebSocket version other than 13,
// and a request inside a multi_get. A handshake from the server's own origin must succeed.
func TestLive_RejectsInvalidHandshakes(t *testing.T) {
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	n.Want(http.StatusBadRequest, "GET", liveIOPath, "").WantError(t, "BadRequestException", "websocket")
	n.Want(http.StatusForbidden, "GET", liveIOPath, "", append(apitest.WebSocketHeaders, "Origin", "http://evil.example")...).
		WantError(t, "AuthorizationException", "evil.example")
	n.Want(http.StatusForbidden, "GET", liveIOPath, "", append(apitest.WebSocketHeaders, "Origin", "null")...)
	n.Want(http.StatusServiceUnavailable, "GET", "/databases/none/debug/io-metrics/live", "", apitest.WebSocketHeaders...)
	n.Want(http.StatusBadRequest, "GET", liveIOPath, "", append(apitest.WebSocketHeaders, "Sec-WebSocket-Version", "12")...)
	multiGet := n.Want(http.StatusOK, "POST", "/databases/db1/multi_get", `{"Requests":[{"Url":"`+liveIOPath+`"}]}`)
	multiGet.WantField(t, 501.0, "Results", 0, "StatusCode")
	sameOrigin, resp, err := websocket.Dial(t.Context(), n.URL+liveIOPath, &websocket.DialOptions{HTTPClient: n.Client, HTTPHeader: http.Header{"Origin": {n.URL}}})
	if err != nil {
		t.Fatal(err)
	}
	if got := resp.Header.Get("Raven-Server-Version"); got != web.CompatibleVersion {
		t.Errorf("Raven-Server-Version = %q, want web.CompatibleVersion", got)
	}
	if resp.Body != nil {
		_ = resp.Body.Close()
	}
	_ = sameOrigin.CloseNow()
	n.WantSockets(0)
}

// TestLive_LimitsOpenSockets checks that a client over the limit gets a clear error, and that
// clients are accepted again after others have disconnected.
func TestLive_LimitsOpenSockets(t *testing.T) {
	t.Parallel()
	// These clients do not read, so they answer no pings. The server must not drop the first one
	// before the last has connected.
	n := apitest.StartWith(t, memfs.New(), func(o apitest.Options) *apitest.Handler {
		return apitest.NewWithFeedTiming(o, 50*time.Millisecond, time.Hour, time.Hour)
	})
	clients := make([]*liveClient, web.SocketsMax)
	for i := range clients {
		clients[i] = dialLive(n)
	}
	n.Want(http.StatusServiceUnavailable, "GET", liveIOPath, "", "Connection", "Upgrade", "Upgrade", "websocket",
		"Sec-WebSocket-Version", "13", "Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==").WantError(t, "DatabaseLoadFailureException", "WebSockets are open")
	for _, client := range clients {
		_ = client.conn.CloseNow()
	}
	n.WantSockets(0)
	client := dialLive(n)
	n.Put("users/1", "Users")
	if err := client.readMessage(t.Context()); err != nil {
		t.Error(err)
	}
}
