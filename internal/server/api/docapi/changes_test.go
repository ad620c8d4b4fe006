package docapi_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/changes"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
)

const changesPath = "/databases/db1/changes"

// watcher is a client of the changes WebSocket, on which it watches for changes and receives
// notifications.
type watcher struct {
	t             testing.TB
	conn          *websocket.Conn
	lastCommandID int // ID of the last command sent
	// elements received so far, each formatted by notification.String
	received []string
}

func newWatcher(n *apitest.Node) *watcher {
	n.T.Helper()
	conn, resp, err := websocket.Dial(n.T.Context(), n.URL+changesPath, &websocket.DialOptions{HTTPClient: n.Client})
	if err != nil {
		n.T.Fatal(err)
	}
	if resp.Body != nil {
		_ = resp.Body.Close()
	}
	conn.SetReadLimit(4 << 20)
	n.T.Cleanup(func() { _ = conn.CloseNow() })
	if _, text, err := conn.Read(n.T.Context()); err != nil || string(text) != `[{"TopologyChange":true,"AggressiveCachingChange":true}]` {
		n.T.Fatalf("first message = %s (error: %v), want the capabilities message, for which JVM clients wait", text, err)
	}
	return &watcher{t: n.T, conn: conn}
}

// send sends text verbatim.
func (w *watcher) send(text string) {
	w.t.Helper()
	if err := w.conn.Write(w.t.Context(), websocket.MessageText, []byte(text)); err != nil {
		w.t.Fatal(err)
	}
}

// runCommand sends a command and reads until it is confirmed. One name is sent as Param, and two
// names as Params.
func (w *watcher) runCommand(command string, names ...string) {
	w.t.Helper()
	w.lastCommandID++
	text := fmt.Sprintf(`{"CommandId":%d,"Command":%q,"Param":null}`, w.lastCommandID, command)
	switch len(names) {
	case 1:
		text = fmt.Sprintf(`{"CommandId":%d,"Command":%q,"Param":%q}`+"\n", w.lastCommandID, command, names[0])
	case 2:
		text = fmt.Sprintf(`{"CommandId":%d,"Command":%q,"Param":null,"Params":[%q,%q]}`, w.lastCommandID, command, names[0], names[1])
	}
	w.send(text)
	w.readUntil(fmt.Sprintf("Confirm %d", w.lastCommandID))
}

// notification is one element of the JSON arrays that the server sends.
type notification struct {
	Type      string
	CommandId int //nolint:revive // the name on the wire
	Value     struct {
		Type, Id, Name, CollectionName, ChangeVector string //nolint:revive // names on the wire
		OperationId                                  int64  //nolint:revive // the name on the wire
		State                                        struct {
			Status           string
			Result, Progress any
		}
	}
}

// String formats m as the tests compare it. A document change gives its type, ID, collection and
// change vector without the database ID: "Put users/1 of Users at A:2". An operation gives its
// status, progress and result: "operation InProgress half <nil>".
func (m notification) String() string {
	switch m.Type {
	case "Confirm":
		return fmt.Sprintf("Confirm %d", m.CommandId)
	case "DocumentChange":
		tagAndEtag, _, _ := strings.Cut(m.Value.ChangeVector, "-")
		return fmt.Sprintf("%s %s of %s at %s", m.Value.Type, m.Value.Id, m.Value.CollectionName, tagAndEtag)
	case "IndexChange":
		return fmt.Sprintf("%s %s", m.Value.Type, m.Value.Name)
	case "OperationStatusChange":
		return fmt.Sprintf("operation %s %v %v", m.Value.State.Status, m.Value.State.Progress, m.Value.State.Result)
	}
	return m.Type
}

// read reads one WebSocket message and appends all of its elements to w.received.
func (w *watcher) read(ctx context.Context) error {
	_, text, err := w.conn.Read(ctx)
	if err != nil {
		return err
	}
	var list []notification
	if err := json.Unmarshal(text, &list); err != nil || len(list) == 0 {
		return fmt.Errorf("%w: %q", errors.Join(err, errors.New("the message is not a non-empty array of notifications")), text)
	}
	for _, m := range list {
		w.received = append(w.received, m.String())
	}
	return nil
}

// readUntil reads messages until element has been received.
func (w *watcher) readUntil(element string) {
	w.t.Helper()
	for !slices.Contains(w.received, element) {
		if err := w.read(w.t.Context()); err != nil {
			w.t.Fatalf("waiting for %q after %q: %v", element, w.received, err)
		}
	}
}

// wantNotifications compares everything received since its last call, except confirmations, with
// want. It first runs a command that has no other effect here: the confirmation is queued after all
// earlier notifications, so they have all arrived by then.
func (w *watcher) wantNotifications(want ...string) {
	w.t.Helper()
	w.runCommand("watch-topology-change")
	var got []string
	for _, m := range w.received {
		if !strings.HasPrefix(m, "Confirm") {
			got = append(got, m)
		}
	}
	w.received = nil
	if diff := cmp.Diff(want, got); diff != "" {
		w.t.Errorf("notifications (-want +got):\n%s", diff)
	}
}

// readUntilClosed reads until the server closes the connection, and returns the close status and
// reason.
func (w *watcher) readUntilClosed() (status websocket.StatusCode, reason string) {
	w.t.Helper()
	for {
		err := w.read(w.t.Context())
		if closed, ok := errors.AsType[websocket.CloseError](err); ok {
			return closed.Code, closed.Reason
		}
		if err != nil {
			w.t.Fatal(err)
		}
	}
}

// Notifications are checked for a put, a delete, a batch, a failed batch, a delete by prefix and a
// HiLo request.
func TestChanges_ReportEveryKindOfWrite(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t)
	n.Put("users/0", "Users") // completes before the watch starts, so it is not reported
	w := newWatcher(n)
	w.runCommand("watch-docs")
	n.Put("users/1", "Users")
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=USERS/1", "")
	n.Want(http.StatusNoContent, "DELETE", apitest.DocsPath+"?id=nobody", "")
	n.Want(http.StatusCreated, "POST", "/databases/db1/bulk_docs", `{"Commands":[
		{"Type":"PUT","Id":"a/1","Document":{}},{"Type":"PUT","Id":"a/2","Document":{}},{"Type":"PUT","Id":"a/1","Document":{"v":2}},
		{"Type":"DELETE","Id":"users/0"}]}`)
	n.Want(http.StatusConflict, "POST", "/databases/db1/bulk_docs", `{"Commands":[
		{"Type":"PUT","Id":"b/1","Document":{}},{"Type":"PUT","Id":"a/2","ChangeVector":"A:1-0123456789012345678901","Document":{}}]}`)
	n.Want(http.StatusCreated, "POST", "/databases/db1/bulk_docs", `{"Commands":[{"Type":"DELETE","Id":"A/","IdPrefixed":true}]}`)
	n.Want(http.StatusOK, "GET", "/databases/db1/hilo/next?tag=users", "")
	w.wantNotifications(
		"Put users/1 of Users at A:2", "Delete users/1 of Users at A:3",
		"Put a/1 of @empty at A:4", "Put a/2 of @empty at A:5", "Put a/1 of @empty at A:6", "Delete users/0 of Users at A:7",
		"Delete a/1 of @empty at A:8", "Delete a/2 of @empty at A:9",
		"Put Raven/Hilo/users of @hilo at A:10",
	)
}

// Watches by ID, prefix and collection are case-insensitive. A change that matches several watches
// is reported once, and nothing is reported for a watch that has ended.
//
// Ending a watch twice is harmless.
func TestChanges_FilterByWatch(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t)
	w, other := newWatcher(n), newWatcher(n)
	w.runCommand("watch-doc", "Users/1")
	w.runCommand("watch-prefix", "USERS/1")
	w.runCommand("watch-collection", "oRDERS")
	other.runCommand("watch-doc", "orders/1")
	n.Put("users/1", "Users")
	n.Put("users/10", "Users")
	n.Put("users/2", "Users")
	n.Put("orders/1", "Orders")
	w.wantNotifications("Put users/1 of Users at A:1", "Put users/10 of Users at A:2", "Put orders/1 of Orders at A:4")
	other.wantNotifications("Put orders/1 of Orders at A:4")
	w.runCommand("unwatch-prefix", "users/1")
	w.runCommand("unwatch-collection", "Orders")
	w.runCommand("unwatch-collection", "Orders")
	w.runCommand("") // the Node.js client ends its topology watch with an empty command
	n.Put("users/10", "Users")
	n.Put("users/1", "Users")
	n.Put("orders/1", "Orders")
	w.wantNotifications("Put users/1 of Users at A:6")
	// The remaining kinds of watches can be started and ended.
	for _, names := range [][]string{
		{"watch-indexes"},
		{"watch-index", "a"},
		{"watch-counters"},
		{"watch-counter", "likes"},
		{"watch-document-counters", "a"},
		{"watch-document-counter", "a", "likes"},
		{"watch-all-timeseries"},
		{"watch-timeseries", "HR"},
		{"watch-all-document-timeseries", "a"},
		{"watch-document-timeseries", "a", "HR"},
		{"watch-operations"},
		{"watch-aggressive-caching"},
	} {
		w.runCommand(names[0], names[1:]...)
		w.runCommand("un"+names[0], names[1:]...)
	}
	w.wantNotifications()
}

// With many concurrent writers, every watcher sees the changes in commit order.
func TestChanges_ArriveInCommitOrder(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t)
	const writers, writesPerWriter = 8, 40
	watchers := []*watcher{newWatcher(n), newWatcher(n)}
	watchers[0].runCommand("watch-docs")
	watchers[1].runCommand("watch-prefix", "d")
	var wg sync.WaitGroup
	for i := range writers {
		wg.Go(func() {
			for range writesPerWriter {
				n.Do("PUT", fmt.Sprintf("%s?id=d%d", apitest.DocsPath, i), `{}`)
			}
		})
	}
	wg.Wait()
	for _, w := range watchers {
		w.runCommand("watch-topology-change")
		etag := 0
		for _, m := range w.received {
			if strings.HasPrefix(m, "Put") {
				if etag++; !strings.HasSuffix(m, fmt.Sprintf(" at A:%d", etag)) {
					t.Fatalf("got notification %s, want change vector A:%d", m, etag)
				}
			}
		}
		if etag != writers*writesPerWriter {
			t.Errorf("%d changes, want %d", etag, writers*writesPerWriter)
		}
	}
}

// There are more watchers than shared buffers. None reads until the batch has been committed.
func TestChanges_ShareBuffersIfManySocketsAreAllowed(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t, "--Http.MaxWebSockets=1000")
	watchers := make([]*watcher, 80)
	for i := range watchers {
		watchers[i] = newWatcher(n)
		watchers[i].runCommand("watch-docs")
	}
	var commands, want []string
	for i := range 100 {
		commands = append(commands, fmt.Sprintf(`{"Type":"PUT","Id":"d%d","Document":{}}`, i))
		want = append(want, fmt.Sprintf("Put d%d of @empty at A:%d", i, i+1))
	}
	n.Do("POST", "/databases/db1/bulk_docs", `{"Commands":[`+strings.Join(commands, ",")+`]}`)
	largeMessages := 0
	for _, w := range watchers {
		w.received = nil
		if err := w.read(t.Context()); err != nil {
			t.Fatal(err)
		}
		if len(w.received) == len(want) {
			largeMessages++
		}
		w.wantNotifications(want...)
	}
	if largeMessages == 0 {
		t.Error("no watcher got all changes in one message")
	}
}

// Three operations run: one of the server, one of another database, and one of db1. One client
// watches the operation of db1 by its ID, and another watches all operations of db1. Watching an ID
// that is unknown or only reserved produces no notification.
func TestChanges_ReportOperationProgress(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t)
	allWatcher, singleWatcher := newWatcher(n), newWatcher(n)
	allWatcher.runCommand("watch-operations")
	resume := make(chan struct{})
	work := func(_ context.Context, report func(any)) (any, error) {
		report("half")
		<-resume
		return "whole", nil
	}
	start := func(database string) operation.ID {
		t.Helper()
		id, err := n.Server.Operations().Start(operation.Spec{Database: database, Kind: "Test"}, work)
		if err != nil {
			t.Fatal(err)
		}
		return id
	}
	start("")
	start("other")
	id := start("db1")
	singleWatcher.runCommand("watch-operation", fmt.Sprint(id))
	for range 3 { // progress is sent repeatedly while the operation runs
		singleWatcher.received = nil
		singleWatcher.readUntil("operation InProgress half <nil>")
	}
	close(resume)
	singleWatcher.readUntil("operation Completed half whole")
	allWatcher.readUntil("operation Completed half whole")
	singleWatcher.received = nil
	singleWatcher.runCommand("unwatch-operation", fmt.Sprint(id))
	singleWatcher.runCommand("watch-operation", fmt.Sprint(id)) // a late watcher gets the final state
	singleWatcher.readUntil("operation Completed half whole")
	singleWatcher.received = nil
	singleWatcher.runCommand("watch-operation", "1")
	singleWatcher.runCommand("watch-operation", fmt.Sprint(n.Server.Operations().Reserve("db1")))
	singleWatcher.wantNotifications()
}

// An invalid command closes the connection with a status and a reason, and without a message of
// type Error.
func TestChanges_InvalidCommandClosesConnection(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t)
	wantClosed := func(text string, status websocket.StatusCode, substring string) {
		t.Helper()
		w := newWatcher(n)
		w.send(text)
		got, reason := w.readUntilClosed()
		if got != status || !strings.Contains(reason, substring) || len(w.received) > 0 {
			t.Errorf("%.80s: closed with %v %q after notifications %q, want the status and reason passed to wantClosed, and no notifications", text, got, reason, w.received)
		}
	}
	policy := websocket.StatusPolicyViolation
	wantClosed(`{"CommandId":1,"Command":"watch-everything"}`, policy, "unknown command")
	wantClosed(`{"CommandId":1,"Command":"unwatch"}`, policy, "unknown command")
	wantClosed(`{"CommandId":1,"Command":"watch-doc","Param":null}`, policy, "Param is missing")
	wantClosed(`{"CommandId":1,"Command":"watch-document-counter","Params":["a"]}`, policy, "Params")
	wantClosed(`{"CommandId":1,"Command":"watch-document-counter","Params":["a",1]}`, policy, "Params")
	wantClosed(`{"CommandId":1,"Command":"watch-operation","Param":"seven"}`, policy, "operation ID")
	wantClosed(`{"CommandId":1,"Command":"watch-doc","Param":"`+strings.Repeat("x", 513)+`"}`, policy, "512")
	wantClosed(`{"CommandId":"1","Command":"watch-docs"}`, policy, "CommandId")
	wantClosed(`{"Command":"watch-docs"}`, policy, "CommandId")
	wantClosed(`{"CommandId":1,"Command":7}`, policy, "Command")
	wantClosed(`[]`, policy, "object")
	wantClosed(`{"CommandId":`, policy, "")
	wantClosed(`"`+strings.Repeat("x", 8<<10)+`"`, websocket.StatusMessageTooBig, "")
	w := newWatcher(n)
	if err := w.conn.Write(t.Context(), websocket.MessageBinary, []byte(`{"CommandId":1,"Command":"watch-docs"}`)); err != nil {
		t.Fatal(err)
	}
	if status, _ := w.readUntilClosed(); status != websocket.StatusUnsupportedData {
		t.Errorf("a binary command: closed with %v, want StatusUnsupportedData", status)
	}
	n.WantSockets(0)
}

// A connection can have 4096 watches. One more closes it, with StatusPolicyViolation and a reason
// that names the limit.
func TestChanges_LimitNumberOfWatches(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t)
	w := newWatcher(n)
	for i := range 4096 {
		w.send(fmt.Sprintf(`{"CommandId":%d,"Command":"watch-doc","Param":"users/%d"}`, i+1, i))
		if i%256 == 255 {
			w.readUntil(fmt.Sprintf("Confirm %d", i+1))
		}
	}
	w.readUntil("Confirm 4096")
	w.send(`{"CommandId":4097,"Command":"watch-doc","Param":"users/1"}`) // a duplicate does not count
	w.readUntil("Confirm 4097")
	w.send(`{"CommandId":4098,"Command":"watch-doc","Param":"users/x"}`)
	if status, reason := w.readUntilClosed(); status != websocket.StatusPolicyViolation || !strings.Contains(reason, "4096 watches") {
		t.Errorf(`close status = %v, %q, want StatusPolicyViolation and a reason containing "4096 watches"`, status, reason)
	}
}

// A client that does not read blocks no writes. It is disconnected with StatusTryAgainLater, and
// with a reason that says it has missed changes and must read the data again.
func TestChanges_DisconnectSlowClient(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t)
	fast, slow := newWatcher(n), newWatcher(n)
	slow.runCommand("watch-docs")
	fast.runCommand("watch-doc", "a")
	db, err := n.Server.Database(t.Context(), "db1")
	if err != nil {
		t.Fatal(err)
	}
	long := changes.Document{Type: changes.Put, ID: strings.Repeat("x", 1<<20)}
	for range 64 { // more than the socket buffers, one message and the queue can hold
		db.Changes().Publish([]changes.Change{long})
	}
	n.Put("a", "")
	fast.wantNotifications("Put a of @empty at A:1")
	if status, reason := slow.readUntilClosed(); status != websocket.StatusTryAgainLater || !strings.Contains(reason, "read the data again") {
		t.Errorf(`close status = %v, %q, want StatusTryAgainLater and a reason containing "read the data again"`, status, reason)
	}
	for _, m := range slow.received {
		if strings.HasPrefix(m, "Put a of") {
			t.Errorf("got a notification after changes were lost")
		}
	}
	n.WantSockets(1)
}

// A client that does not respond to pings is soon dropped.
func TestChanges_DropUnresponsiveClient(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.StartWithFastFeeds(t)
	n.OpenStalledSocket(changesPath)
	n.WantSockets(0)
	n.Put("a", "")
}

// startWithLongFeedTimeouts is like apitest.StartWithFastFeeds, but tolerates clients that do not
// read for a while, and therefore do not respond to pings.
func startWithLongFeedTimeouts(t testing.TB, settings ...string) *apitest.Node {
	t.Helper()
	return apitest.StartWith(t, memfs.New(memfs.WithoutCrashTracking()), func(o apitest.Options) *apitest.Handler {
		return apitest.NewWithFeedTiming(o, 5*time.Millisecond, time.Minute, time.Minute)
	}, settings...)
}

// Disabling or deleting a database closes the connections of its watchers, with StatusGoingAway and
// a reason that says the database is closed. New connections are rejected.
func TestChanges_EndWhenDatabaseCloses(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t)
	w := newWatcher(n)
	w.runCommand("watch-docs")
	n.Want(http.StatusOK, "POST", "/admin/databases/disable", `{"DatabaseNames":["db1"]}`)
	if status, reason := w.readUntilClosed(); status != websocket.StatusGoingAway || !strings.Contains(reason, "closed") {
		t.Errorf(`close status = %v, %q, want StatusGoingAway and a reason containing "closed"`, status, reason)
	}
	n.Want(http.StatusServiceUnavailable, "GET", changesPath, "", apitest.WebSocketHeaders...).WantError(t, "DatabaseDisabledException", "db1")
	n.Want(http.StatusOK, "POST", "/admin/databases/enable", `{"DatabaseNames":["db1"]}`)
	reconnected := newWatcher(n)
	reconnected.runCommand("watch-docs")
	n.Put("a", "")
	reconnected.wantNotifications("Put a of @empty at A:1")
	n.Want(http.StatusOK, "DELETE", "/admin/databases", `{"DatabaseNames":["db1"],"HardDelete":true}`)
	if status, _ := reconnected.readUntilClosed(); status != websocket.StatusGoingAway {
		t.Errorf("closed with %v, want StatusGoingAway", status)
	}
	resp := n.Want(http.StatusServiceUnavailable, "GET", changesPath, "", apitest.WebSocketHeaders...)
	resp.WantError(t, "DatabaseDoesNotExistException", "db1")
	if got := resp.Header.Get("Database-Missing"); got != "db1" {
		t.Errorf("Database-Missing header = %q, want db1", got)
	}
	n.WantSockets(0)
}

// The changes route rejects invalid handshakes like every other WebSocket route, and counts toward
// the limit on open WebSockets.
func TestChanges_RejectInvalidAndExcessHandshakes(t *testing.T) {
	t.Parallel()
	n := startWithLongFeedTimeouts(t)
	n.Want(http.StatusBadRequest, "GET", changesPath, "").WantError(t, "BadRequestException", "websocket")
	n.Want(http.StatusForbidden, "GET", changesPath, "", append(apitest.WebSocketHeaders, "Origin", "http://evil.example")...)
	for range web.SocketsMax {
		newWatcher(n)
	}
	n.Want(http.StatusServiceUnavailable, "GET", changesPath, "", apitest.WebSocketHeaders...).WantError(t, "DatabaseLoadFailureException", "WebSockets are open")
}
