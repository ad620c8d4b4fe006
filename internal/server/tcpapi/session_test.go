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

// fakeNode is a node with a single worker, whose batches and end are controlled by the test.
type fakeNode struct {
	t      *testing.T
	server *Server

	batches          chan *subscription.Batch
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
	s := &fakeNode{t: t, batches: make(chan *subscription.Batch, 1), acked: make(chan string, 10), ended: make(chan struct{}), connectErrs: connectErrs}
	s.server = newServer(s, testWriteTimeout, slog.New(slog.DiscardHandler))
	t.Cleanup(s.server.Close)
	return s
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

func (n *fakeNode) wantClosed(want bool) {
	n.t.Helper()
	if synctest.Wait(); n.closed.Load() != want {
		n.t.Fatalf("the worker is closed: %t, want %t", !want, want)
	}
}

type client struct {
	net.Conn
	t  *testing.T
	in *json.Decoder
}

func (n *fakeNode) dial() *client {
	ours, theirs := net.Pipe()
	n.server.start(theirs)
	return &client{Conn: ours, t: n.t, in: json.NewDecoder(ours)}
}

func headerOf(version int) string {
	return fmt.Sprintf(`{"DatabaseName":"Shop","Operation":"Subscription","SourceNodeTag":null,"OperationVersion":%d,"AuthorizeInfo":null,"LicensedFeatures":{"dataCompression":true}}`,
		version)
}

// open connects a client, and sends the header and the options.
func (n *fakeNode) open(version int) *client {
	n.t.Helper()
	c := n.dial()
	c.send(headerOf(version))
	c.want(fmt.Sprintf(`{"Status":"Ok","Message":null,"Version":%d,"LicensedFeatures":{"DataCompression":false}}`, version))
	c.send(`{"SubscriptionName":"feed","TimeToWaitBeforeConnectionRetry":"00:00:05.0000000","Strategy":"TakeOver","MaxDocsPerBatch":7,"CloseWhenNoDocsLeft":true,"WorkerId":"w1"}` +
		"\n")
	return c
}

// openWithBatch returns a client that has read a batch and not yet acknowledged it.
func (n *fakeNode) openWithBatch() *client {
	n.t.Helper()
	c := n.open(versionBase)
	n.batches <- &subscription.Batch{ID: "1", Items: []subscription.Item{{Data: []byte(`{}`)}}}
	c.want("Accepted", `"Data"`, "EndOfBatch")
	return c
}

func (c *client) send(text string) {
	c.t.Helper()
	if _, err := io.WriteString(c, text); err != nil {
		c.t.Fatal(err)
	}
}

func (c *client) ack() {
	c.t.Helper()
	c.send(`{"ChangeVector":"A:9-kR0","Type":"Acknowledge"}`)
}

// wantMessages reads one message for each of parts, checks that the message contains that part, and
// returns the last message.
func (c *client) want(parts ...string) (last string) {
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

func (c *client) wantEnd() {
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

func TestSession_SendsOnlyMessagesOfNegotiatedVersion(t *testing.T) {
	extras := []string{
		`{"Type":"Includes","Includes":{"a/1":null}}`,
		`{"Type":"CounterIncludes","CounterIncludes":{"u/1":[null]},"IncludedCounterNames":{"u/1":["likes"]}}`,
		`{"Type":"TimeSeriesIncludes","TimeSeriesIncludes":{"u/1":{}}}`,
	}
	large := `{"Text":"` + strings.Repeat("0123456789", writeBytes/4) + `"}`
	for version, known := range map[int]int{40: 0, 41_400: 1, 50_000: 2, 51_000: 3, 53_000: 3} {
		runCase(t, fmt.Sprint(version), func(s *fakeNode) {
			c := s.open(version)
			c.want(`{"Type":"ConnectionStatus","Status":"Accepted"}`)
			if want := (subscription.WorkerOptions{
				ID: "w1", Strategy: "TakeOver", MaxDocs: 7, CloseWhenNoDocsLeft: true, Protocol: "TCP", Address: "pipe",
			}); s.options != want {
				s.t.Errorf("worker options = %+v, want %+v", s.options, want)
			}
			s.batches <- &subscription.Batch{
				ID: "1", Items: []subscription.Item{{Data: []byte(`{"N":1}`)}, {Data: []byte(`{}`), Exception: `"boom"`}},
				Includes: []byte(`{"a/1":null}`), CounterIncludes: []byte(`{"u/1":[null]}`),
				IncludedCounterNames: []byte(`{"u/1":["likes"]}`), TimeSeriesIncludes: []byte(`{"u/1":{}}`),
			}
			c.want(`{"Type":"Data","Data":{"N":1}}`, `{"Type":"Data","Data":{},"Exception":"\"boom\""}`)
			c.want(extras[:known]...)
			c.want(`{"Type":"EndOfBatch"}`)
			s.batches <- &subscription.Batch{ID: "2", Items: []subscription.Item{{Data: []byte(large)}}, Includes: []byte(`{}`)}
			c.ack()
			c.want(`{"Type":"Confirm"}`, `{"Type":"Data","Data":`+large+`}`, "EndOfBatch")
			if got := <-s.acked; got != "1" || len(s.acked) > 0 {
				s.t.Errorf("acknowledged %q and %d more, want only the first batch", got, len(s.acked))
			}
		})
	}
}

func TestSession_Negotiates(t *testing.T) {
	f := func(name, sent, want string) {
		runCase(t, name, func(s *fakeNode) {
			c := s.dial()
			go func() { _, _ = io.WriteString(c, sent) }()
			if want != "" {
				c.want(want)
			}
			c.wantEnd()
		})
	}
	f("too old", headerOf(39), `the oldest is 40","Version":-1`)
	f("replication", `{"Operation":"Replication","OperationVersion":53000}`, `"Version":-1`)
	f("drop", `{"Operation":"Drop"}`, "")
	f("no access", strings.Replace(headerOf(53_000), "Shop", "Secret", 1), `{"Status":"AuthorizationFailed","Message":"no access"`)
	f("syntax", `{"Operation" 1}`, "invalid JSON at byte 14")
	f("type", `{"OperationVersion":"40"}`, "OperationVersion must be of type int")
	f("too long", `{"Info":"`+strings.Repeat("x", messageBytesMax)+`"}`, "longer than 65536 bytes")
	f("truncated", `{"Operation":`, "")

	runCase(t, "newer", func(s *fakeNode) {
		c := s.dial()
		c.send(headerOf(62_000))
		c.want(`use 53000","Version":53000`)
		c.send(headerOf(52_000))
		c.want(`{"Status":"TcpVersionMismatch","Message":"version 52000 is not supported: use 51000","Version":51000`)
		c.send(headerOf(51_000))
		c.want(`"Ok"`)
	})
}

func TestSession_SendsReasonForClosing(t *testing.T) {
	f := func(cause error, parts ...string) {
		check := func(c *client) {
			got := c.want("")
			for _, part := range parts {
				if !strings.Contains(got, part) {
					c.t.Errorf("got %s, want %s in it", got, part)
				}
			}
			c.wantEnd()
		}
		runCase(t, fmt.Sprintf("%T on connect", cause), func(s *fakeNode) {
			s.connectErrs = []error{cause, cause}
			check(s.open(versionBase))
		})
		runCase(t, fmt.Sprintf("%T after connect", cause), func(s *fakeNode) {
			c := s.open(versionBase)
			c.want("Accepted")
			s.end(cause)
			check(c)
			s.wantClosed(true)
		})
	}
	f(&subscription.InUseError{}, `"Status":"InUse"`)
	f(&subscription.MissingError{}, `"Status":"NotFound"`)
	f(&subscription.InvalidError{}, `"Status":"Invalid"`)
	f(&subscription.BatchExpiredError{}, `"Status":"ConcurrencyReconnect"`)
	f(&subscription.ClosedError{Reason: "dropped"}, `"Status":"Closed"`, `"Data":{"CanReconnect":false}`, "dropped")
	f(&subscription.ClosedError{CanReconnect: true}, `"Status":"Closed"`, `"Data":{"CanReconnect":true}`)
	f(&subscription.ElsewhereError{Tag: "B"}, `"Status":"Redirect"`, `"RedirectedTag":"B"`, `"redirectedTag":"B"`,
		`"CurrentTag":"A"`, `"currentTag":"A"`, "InTicks")
	f(&subscription.ElsewhereError{}, `"RedirectedTag":null`, `"redirectedTag":null`)
	f(&state.DatabaseMissingError{Name: "Shop"}, `"Type":"Error"`, "DatabaseDoesNotExistException")
	f(errors.New("disk"), `"Type":"Error"`, "disk")
}

func TestSession_Ends(t *testing.T) {
	runCase(t, "an acknowledgment just before a disconnect is saved", func(s *fakeNode) {
		for range 20 { // repeat, because select chooses at random
			s = newFakeNode(s.t)
			c := s.openWithBatch()
			c.ack()
			c.Close()
			if s.wantClosed(true); len(s.acked) != 1 {
				s.t.Fatal("the acknowledgment was lost")
			}
		}
	})
	runCase(t, "the worker closes immediately, but the final message waits for the handler", func(s *fakeNode) {
		c := s.openWithBatch()
		s.end(&subscription.ClosedError{CanReconnect: true})
		s.wantClosed(true)
		start := time.Now()
		time.AfterFunc(time.Minute, c.ack)
		if c.want("Closed"); time.Since(start) != time.Minute || len(s.acked) > 0 {
			s.t.Errorf("got the final message after %v, with %d acknowledgments, want 1m and 0", time.Since(start), len(s.acked))
		}
	})
	runCase(t, "a worker that stops reading is closed after the write timeout", func(s *fakeNode) {
		s.open(versionBase).want("Accepted")
		s.batches <- &subscription.Batch{Items: []subscription.Item{{Data: []byte(`{}`)}}}
		<-time.After(testWriteTimeout - time.Second)
		s.wantClosed(false)
		<-time.After(time.Second)
		s.wantClosed(true)
	})
	runCase(t, "a revoked permission ends the session", func(s *fakeNode) {
		c := s.openWithBatch()
		s.revoke()
		c.want("lost its access")
		s.wantClosed(true)
	})
	runCase(t, "an unknown message ends the session", func(s *fakeNode) {
		c := s.openWithBatch()
		c.send(`{"Type":"None"} {"Type":"Hello"}`)
		c.want("expected Acknowledge")
		c.wantEnd()
	})
	runCase(t, "a shutdown accepts a last acknowledgment", func(s *fakeNode) {
		c := s.openWithBatch()
		go s.server.Shutdown()
		<-time.After(stopGrace / 2)
		c.ack()
		c.want("Confirm", `"Redirect"`)
		s.dial().wantEnd()
	})
	runCase(t, "a shutdown does not wait for a worker that hangs", func(s *fakeNode) {
		s.openWithBatch()
		s.dial()
		start := time.Now()
		if s.server.Shutdown(); time.Since(start) > closeTimeout {
			s.t.Errorf("Shutdown took %v, want at most closeTimeout", time.Since(start))
		}
		if s.wantClosed(true); !s.released.Load() {
			s.t.Error("the batch was not released, so it counts as a failed delivery")
		}
	})
}

func TestSession_WaitsBrieflyForPreviousWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { newFakeNode(t, &subscription.InUseError{}).open(versionBase).want("Accepted") })
}

func TestSession_StaysOpenWhileIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFakeNode(t)
		c := s.open(versionBase)
		c.want("Accepted")
		start, beats := time.Now(), make([]byte, 2*30)
		if _, err := io.ReadFull(c, beats); err != nil || string(beats) != strings.Repeat("\r\n", 30) || time.Since(start) != 30*time.Second {
			t.Fatalf("got %q, %v after %v, want 30 heartbeats in 30s", beats, err, time.Since(start))
		}
		c.send(`{"Type":"Acknowledge"}`)
		if c.want("Confirm"); len(s.acked) > 0 {
			t.Error("an acknowledgment without a batch reached the worker, want it ignored")
		}
	})
}

func TestServer_BoundsHandshakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFakeNode(t)
		working, start := s.openWithBatch(), time.Now()
		oldest, second := s.dial(), s.dial()
		for range handshakesMax - 1 {
			s.dial()
		}
		if oldest.wantEnd(); time.Since(start) != 0 {
			t.Errorf("the oldest handshake was closed after %v, want immediately", time.Since(start))
		}
		if second.wantEnd(); time.Since(start) != handshakeTimeout {
			t.Errorf("the second handshake was closed after %v, want handshakeTimeout", time.Since(start))
		}
		working.ack()
		working.want("Confirm")
	})
}
