package tcpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

const testWriteTimeout = time.Minute

// fakeNode implements both the node and worker interfaces, so it is also the single worker that
// connect returns. The test sends the worker's batches on fakeNode.batches, and ends the worker
// with fakeNode.end. The fake grants access to every database except "Secret".
//
// The fields closed and released record that the session has called Close and Release. The fields
// options and revoke hold what the session last passed to connect and authorize.
type fakeNode struct {
	t      *testing.T
	server *Server

	batches chan *subscription.Batch
	// acked receives the ID of each batch that the session passes to Ack.
	acked            chan string
	ended            chan struct{}
	cause            error // set before ended is closed
	closed, released atomic.Bool

	mu          sync.Mutex
	connectErrs []error // errors to return from the next calls to connect
	options     subscription.WorkerOptions
	revoke      func()
}

func newFakeNode(t *testing.T, connectErrs ...error) *fakeNode {
	t.Helper()
	fake := &fakeNode{t: t, batches: make(chan *subscription.Batch, 1), acked: make(chan string, 10), ended: make(chan struct{}), connectErrs: connectErrs}
	fake.server = newServer(fake, testWriteTimeout, slog.New(slog.DiscardHandler))
	t.Cleanup(fake.server.Close)
	return fake
}

func (n *fakeNode) NodeTag() string { return "A" }

func (n *fakeNode) isRevisionsSubscription(_, _ string) bool { return false }

func (n *fakeNode) authorize(_ context.Context, _ net.Conn, database string, revoke func()) (func(), error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.revoke = revoke; database == "Secret" {
		return nil, errors.New("no access")
	}
	return func() {}, nil
}

func (n *fakeNode) connect(_ context.Context, _, _ string, o subscription.WorkerOptions) (_ worker, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.options = o; len(n.connectErrs) > 0 {
		err, n.connectErrs = n.connectErrs[0], n.connectErrs[1:]
	}
	return n, err
}

func (n *fakeNode) Next(ctx context.Context) (*subscription.Batch, error) {
	select {
	case b := <-n.batches:
		return b, nil
	case <-n.ended:
		return nil, n.cause
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (n *fakeNode) Ack(ctx context.Context, id string, _ []subscription.Failure) error {
	err := ctx.Err()
	if err == nil {
		n.acked <- id
	}
	return err
}

func (n *fakeNode) Done() <-chan struct{} { return n.ended }
func (n *fakeNode) Err() error            { return n.cause }
func (n *fakeNode) Release(string)        { n.released.Store(true) }
func (n *fakeNode) Close()                { n.closed.Store(true) }

func (n *fakeNode) end(cause error) {
	n.cause = cause
	close(n.ended)
}

// wantClosed waits until all goroutines are blocked, and checks whether the session has called
// Close on its worker.
func (n *fakeNode) wantClosed(want bool) {
	n.t.Helper()
	if synctest.Wait(); n.closed.Load() != want {
		n.t.Fatalf("the worker is closed: %t, want %t", !want, want)
	}
}

type testClient struct {
	net.Conn
	t  *testing.T
	in *json.Decoder
}

func (n *fakeNode) dial() *testClient {
	clientConn, serverConn := net.Pipe()
	n.server.start(serverConn)
	return &testClient{Conn: clientConn, t: n.t, in: json.NewDecoder(clientConn)}
}

func headerJSON(version int) string {
	return fmt.Sprintf(`{"DatabaseName":"Shop","Operation":"Subscription","SourceNodeTag":null,"OperationVersion":%d,"AuthorizeInfo":null,"LicensedFeatures":{"dataCompression":true}}`,
		version)
}

// open connects a client, and sends the header and the options.
func (n *fakeNode) open(version int) *testClient {
	n.t.Helper()
	c := n.dial()
	c.send(headerJSON(version))
	c.wantMessages(fmt.Sprintf(`{"Status":"Ok","Message":null,"Version":%d,"LicensedFeatures":{"DataCompression":false}}`, version))
	c.send(`{"SubscriptionName":"feed","TimeToWaitBeforeConnectionRetry":"00:00:05.0000000","Strategy":"TakeOver","MaxDocsPerBatch":7,"CloseWhenNoDocsLeft":true,"WorkerId":"w1"}` +
		"\n")
	return c
}

// openWithBatch returns a client that has read a batch and not yet acknowledged it.
func (n *fakeNode) openWithBatch() *testClient {
	n.t.Helper()
	c := n.open(versionBase)
	n.batches <- &subscription.Batch{ID: "1", Items: []subscription.Item{{Data: []byte(`{}`)}}}
	c.wantMessages("Accepted", `"Data"`, "EndOfBatch")
	return c
}

func (c *testClient) send(text string) {
	c.t.Helper()
	if _, err := io.WriteString(c, text); err != nil {
		c.t.Fatal(err)
	}
}

func (c *testClient) ack() {
	c.t.Helper()
	c.send(`{"ChangeVector":"A:9-kR0","Type":"Acknowledge"}`)
}

// wantMessages reads one message for each of parts, checks that the message contains that part, and
// returns the last message.
func (c *testClient) wantMessages(parts ...string) (last string) {
	c.t.Helper()
	for _, part := range parts {
		var got json.RawMessage
		if err := c.in.Decode(&got); err != nil || !strings.Contains(string(got), part) {
			c.t.Fatalf("got %.300s, %v, want a message with %.300s", got, err, part)
		}
		last = string(got)
	}
	return last
}

func (c *testClient) wantEOF() {
	c.t.Helper()
	var got json.RawMessage
	if err := c.in.Decode(&got); !errors.Is(err, io.EOF) {
		c.t.Fatalf("got %s, %v, want EOF", got, err)
	}
}

// runCase runs a subtest with a new fakeNode in virtual time.
func runCase(t *testing.T, name string, run func(*fakeNode)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { run(newFakeNode(t)) }) })
}

// The map gives, for each protocol version, how many of includeMessages the server sends. The
// second batch is larger than the write buffer, and its empty includes are omitted.
func TestSession_SendsOnlyMessagesOfNegotiatedVersion(t *testing.T) {
	includeMessages := []string{
		`{"Type":"Includes","Includes":{"a/1":null}}`,
		`{"Type":"CounterIncludes","CounterIncludes":{"u/1":[null]},"IncludedCounterNames":{"u/1":["likes"]}}`,
		`{"Type":"TimeSeriesIncludes","TimeSeriesIncludes":{"u/1":{}}}`,
	}
	large := `{"Text":"` + strings.Repeat("0123456789", writeChunkBytes/4) + `"}`
	for version, includeCount := range map[int]int{40: 0, 41_400: 1, 50_000: 2, 51_000: 3, 53_000: 3} {
		runCase(t, fmt.Sprint(version), func(fake *fakeNode) {
			c := fake.open(version)
			c.wantMessages(`{"Type":"ConnectionStatus","Status":"Accepted"}`)
			if want := (subscription.WorkerOptions{
				ID: "w1", Strategy: "TakeOver", MaxDocs: 7, CloseWhenNoDocsLeft: true, Protocol: "TCP", Address: "pipe",
			}); fake.options != want {
				fake.t.Errorf("worker options = %+v, want %+v", fake.options, want)
			}
			fake.batches <- &subscription.Batch{
				ID: "1", Items: []subscription.Item{{Data: []byte(`{"N":1}`)}, {Data: []byte(`{}`), Exception: `"boom"`}},
				Includes: []byte(`{"a/1":null}`), CounterIncludes: []byte(`{"u/1":[null]}`),
				IncludedCounterNames: []byte(`{"u/1":["likes"]}`), TimeSeriesIncludes: []byte(`{"u/1":{}}`),
			}
			c.wantMessages(`{"Type":"Data","Data":{"N":1}}`, `{"Type":"Data","Data":{},"Exception":"\"boom\""}`)
			c.wantMessages(includeMessages[:includeCount]...)
			c.wantMessages(`{"Type":"EndOfBatch"}`)
			fake.batches <- &subscription.Batch{ID: "2", Items: []subscription.Item{{Data: []byte(large)}}, Includes: []byte(`{}`)}
			c.ack()
			c.wantMessages(`{"Type":"Confirm"}`, `{"Type":"Data","Data":`+large+`}`, "EndOfBatch")
			if got := <-fake.acked; got != "1" || len(fake.acked) > 0 {
				fake.t.Errorf("acknowledged %q and %d more, want only the first batch", got, len(fake.acked))
			}
		})
	}
}

// wantRejected takes the name of a case, the text that the client sends, and a part of the reply
// that precedes the end of the connection. An empty part means that no reply is expected.
func TestSession_NegotiatesVersionAndRejectsBadHeaders(t *testing.T) {
	wantRejected := func(name, sent, want string) {
		runCase(t, name, func(fake *fakeNode) {
			c := fake.dial()
			go func() { _, _ = io.WriteString(c, sent) }()
			if want != "" {
				c.wantMessages(want)
			}
			c.wantEOF()
		})
	}
	wantRejected("too old", headerJSON(39), `the oldest is 40","Version":-1`)
	wantRejected("replication", `{"Operation":"Replication","OperationVersion":53000}`, `"Version":-1`)
	wantRejected("drop", `{"Operation":"Drop"}`, "")
	wantRejected("no access", strings.Replace(headerJSON(53_000), "Shop", "Secret", 1), `{"Status":"AuthorizationFailed","Message":"no access"`)
	wantRejected("syntax", `{"Operation" 1}`, "invalid JSON at byte 14")
	wantRejected("wrong property type", `{"OperationVersion":"40"}`, "OperationVersion must be of type int")
	wantRejected("too long", `{"Info":"`+strings.Repeat("x", messageBytesMax)+`"}`, "longer than 65536 bytes")
	wantRejected("incomplete header times out", `{"Operation":`, "")

	runCase(t, "unknown versions fall back to older ones", func(fake *fakeNode) {
		c := fake.dial()
		c.send(headerJSON(62_000))
		c.wantMessages(`use 53000","Version":53000`)
		c.send(headerJSON(52_000))
		c.wantMessages(`{"Status":"TcpVersionMismatch","Message":"version 52000 is not supported: use 51000","Version":51000`)
		c.send(headerJSON(51_000))
		c.wantMessages(`"Ok"`)
	})
}

// Each cause is tested both as the result of connect and as the end of a connected worker. connect
// fails twice, because the session tries again after an InUseError.
func TestSession_SendsReasonForClosing(t *testing.T) {
	wantFinalMessage := func(cause error, parts ...string) {
		check := func(c *testClient) {
			got := c.wantMessages("")
			for _, part := range parts {
				if !strings.Contains(got, part) {
					c.t.Errorf("got %s, want %s in it", got, part)
				}
			}
			c.wantEOF()
		}
		runCase(t, fmt.Sprintf("%T on connect", cause), func(fake *fakeNode) {
			fake.connectErrs = []error{cause, cause}
			check(fake.open(versionBase))
		})
		runCase(t, fmt.Sprintf("%T after connect", cause), func(fake *fakeNode) {
			c := fake.open(versionBase)
			c.wantMessages("Accepted")
			fake.end(cause)
			check(c)
			fake.wantClosed(true)
		})
	}
	wantFinalMessage(&subscription.InUseError{}, `"Status":"InUse"`)
	wantFinalMessage(&subscription.NotFoundError{}, `"Status":"NotFound"`)
	wantFinalMessage(&subscription.InvalidError{}, `"Status":"Invalid"`)
	wantFinalMessage(&subscription.BatchExpiredError{}, `"Status":"ConcurrencyReconnect"`)
	wantFinalMessage(&subscription.ClosedError{Reason: "dropped"}, `"Status":"Closed"`, `"Data":{"CanReconnect":false}`, "dropped")
	wantFinalMessage(&subscription.ClosedError{CanReconnect: true}, `"Status":"Closed"`, `"Data":{"CanReconnect":true}`)
	wantFinalMessage(&subscription.NotOwnerError{Tag: "B"}, `"Status":"Redirect"`, `"RedirectedTag":"B"`, `"redirectedTag":"B"`,
		`"CurrentTag":"A"`, `"currentTag":"A"`, `"Reasons":[{"A":`, "InTicks")
	wantFinalMessage(&subscription.NotOwnerError{}, `"RedirectedTag":null`, `"redirectedTag":null`)
	wantFinalMessage(&state.DatabaseMissingError{Name: "Shop"}, `"Type":"Error"`, "DatabaseDoesNotExistException")
	wantFinalMessage(errors.New("disk"), `"Type":"Error"`, "disk")
}

func TestSession_HandlesDisconnectsAndShutdown(t *testing.T) {
	runCase(t, "an acknowledgment just before a disconnect is saved", func(fake *fakeNode) {
		for range 20 { // repeat, because select chooses at random
			fake = newFakeNode(fake.t)
			c := fake.openWithBatch()
			c.ack()
			c.Close()
			if fake.wantClosed(true); len(fake.acked) != 1 {
				fake.t.Fatal("the acknowledgment was lost")
			}
		}
	})
	runCase(t, "an ended worker is closed at once, but the final message waits for the client's acknowledgment", func(fake *fakeNode) {
		c := fake.openWithBatch()
		fake.end(&subscription.ClosedError{CanReconnect: true})
		fake.wantClosed(true)
		start := time.Now()
		time.AfterFunc(time.Minute, c.ack)
		if c.wantMessages("Closed"); time.Since(start) != time.Minute || len(fake.acked) > 0 {
			fake.t.Errorf("got the final message after %v, with %d acknowledgments, want 1m and 0", time.Since(start), len(fake.acked))
		}
	})
	runCase(t, "a worker that stops reading is closed after the write timeout", func(fake *fakeNode) {
		fake.open(versionBase).wantMessages("Accepted")
		fake.batches <- &subscription.Batch{Items: []subscription.Item{{Data: []byte(`{}`)}}}
		<-time.After(testWriteTimeout - time.Second)
		fake.wantClosed(false)
		<-time.After(time.Second)
		fake.wantClosed(true)
	})
	runCase(t, "a revoked permission ends the session", func(fake *fakeNode) {
		c := fake.openWithBatch()
		fake.revoke()
		c.wantMessages("lost its access")
		fake.wantClosed(true)
	})
	runCase(t, "an unknown message ends the session", func(fake *fakeNode) {
		c := fake.openWithBatch()
		c.send(`{"Type":"None"} {"Type":"Hello"}`)
		c.wantMessages("expected Acknowledge")
		c.wantEOF()
	})
	runCase(t, "a shutdown accepts a last acknowledgment", func(fake *fakeNode) {
		c := fake.openWithBatch()
		go fake.server.Shutdown()
		<-time.After(stopGrace / 2)
		c.ack()
		c.wantMessages("Confirm", `"Redirect"`)
		fake.dial().wantEOF()
	})
	runCase(t, "a shutdown does not wait for a worker that hangs", func(fake *fakeNode) {
		fake.openWithBatch()
		fake.dial()
		start := time.Now()
		if fake.server.Shutdown(); time.Since(start) > closeTimeout {
			fake.t.Errorf("Shutdown took %v, want at most closeTimeout", time.Since(start))
		}
		if fake.wantClosed(true); !fake.released.Load() {
			fake.t.Error("the batch was not released, so it counts as a failed delivery")
		}
	})
}

// The first attempt to connect finds the subscription in use. The session tries again instead of
// rejecting the worker.
func TestSession_WaitsBrieflyForPreviousWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		newFakeNode(t, &subscription.InUseError{}).open(versionBase).wantMessages("Accepted")
	})
}

// An idle connection gets one heartbeat per second, and outlives handshakeTimeout. If the client
// then sends an acknowledgment without having received a batch, the server confirms it, but does
// not pass it to the worker.
func TestSession_StaysOpenWhileIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := newFakeNode(t)
		c := fake.open(versionBase)
		c.wantMessages("Accepted")
		start, heartbeats := time.Now(), make([]byte, 2*30)
		if _, err := io.ReadFull(c, heartbeats); err != nil || string(heartbeats) != strings.Repeat("\r\n", 30) || time.Since(start) != 30*time.Second {
			t.Fatalf("got %q, %v after %v, want 30 heartbeats in 30s", heartbeats, err, time.Since(start))
		}
		c.send(`{"Type":"Acknowledge"}`)
		if c.wantMessages("Confirm"); len(fake.acked) > 0 {
			t.Error("an acknowledgment without a batch reached the worker, want it ignored")
		}
	})
}

func TestServer_BoundsHandshakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := newFakeNode(t)
		activeClient, start := fake.openWithBatch(), time.Now()
		oldest, second := fake.dial(), fake.dial()
		for range handshakesMax - 1 {
			fake.dial()
		}
		if oldest.wantEOF(); time.Since(start) != 0 {
			t.Errorf("the oldest handshake was closed after %v, want immediately", time.Since(start))
		}
		if second.wantEOF(); time.Since(start) != handshakeTimeout {
			t.Errorf("the second handshake was closed after %v, want handshakeTimeout", time.Since(start))
		}
		activeClient.ack()
		activeClient.wantMessages("Confirm")
	})
}

// The session lasts for several heartbeat intervals, but is never idle for a whole one.
func TestSession_SendsNothingBetweenMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake := newFakeNode(t)
		c := fake.open(versionIncludes)
		wantText := func(want string) {
			t.Helper()
			got := make([]byte, len(want))
			if _, err := io.ReadFull(c, got); err != nil || string(got) != want {
				t.Fatalf("got %q, %v, want %q", got, err, want)
			}
		}
		wantText(`{"Type":"ConnectionStatus","Status":"Accepted"}`)
		for range 4 {
			<-time.After(heartbeatInterval * 7 / 10)
			fake.batches <- &subscription.Batch{Items: []subscription.Item{{Data: []byte(`{}`)}}, Includes: []byte(`{"a":null}`)}
			wantText(`{"Type":"Data","Data":{}}{"Type":"Includes","Includes":{"a":null}}{"Type":"EndOfBatch"}`)
			c.ack()
			wantText(`{"Type":"Confirm"}`)
		}
	})
}
