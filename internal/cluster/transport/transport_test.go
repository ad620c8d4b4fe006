package transport_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/transport"
)

// node is an endpoint that listens on a loopback socket.
type node struct {
	*transport.Endpoint
	address string
	// received carries the messages that were posted to the node, as "<sender's Raft ID>:
	// <message>".
	received chan string
	log      *logRecorder
	stop     func()
}

// logRecorder collects a node's log. waitFor reads lines until the expected text appears.
type logRecorder struct {
	lines chan string
	seen  strings.Builder
}

func (l *logRecorder) Write(p []byte) (int, error) {
	l.lines <- string(p)
	return len(p), nil
}

func (l *logRecorder) waitFor(t *testing.T, want string) {
	t.Helper()
	for !strings.Contains(l.seen.String(), want) {
		select {
		case line := <-l.lines:
			l.seen.WriteString(line)
		case <-time.After(10 * time.Second):
			t.Errorf("the log lacks %q:\n%s", want, &l.seen)
			return
		}
	}
}

// startNode starts a node of the cluster "one" with the given Raft ID. Its tag is A for ID 1, B for
// ID 2, and so on. addresses maps Raft IDs to the addresses that the node knows from the start.
// tune, if not nil, adjusts its options and identity.
func startNode(t *testing.T, id uint64, addresses map[uint64]string, tune func(*transport.Options, *transport.Identity)) *node {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	n := &node{address: l.Addr().String(), received: make(chan string, 10000), log: &logRecorder{lines: make(chan string, 1000)}}
	self := transport.Identity{ClusterID: "one", RaftID: id, Tag: string(rune('A' + id - 1)), Instance: fmt.Sprint("instance ", id), Address: n.address}
	o := transport.Options{
		Network: &transport.TCP{}, Logger: slog.New(slog.NewTextHandler(n.log, nil)), Now: time.Now, Rand: rand.New(rand.NewPCG(id, 1)),
		Self: func() transport.Identity { return self },
		Addresses: func(id uint64) []string {
			if a, ok := addresses[id]; ok {
				return []string{a}
			}
			return nil
		},
		Receive: func(from uint64, message []byte) { n.received <- fmt.Sprintf("%d: %s", from, message) },
		Services: map[string]transport.Service{
			"echo": {Run: echo},
			"open": {Open: true, Run: echo},
		},
	}
	if tune != nil {
		tune(&o, &self)
	}
	n.Endpoint = transport.New(o)
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = n.Serve(l) // returns when l is closed
	}()
	n.stop = sync.OnceFunc(func() {
		_ = l.Close() // cannot fail: l is still open, because stop runs only once
		n.Close()
		<-served
	})
	t.Cleanup(n.stop)
	return n
}

// echo sends back each message that it receives.
func echo(_ context.Context, c *transport.Conn) {
	for {
		kind, body, err := c.Receive()
		if err != nil || c.Send(kind, body) != nil {
			return
		}
	}
}

func (n *node) wantMessage(t *testing.T, want string) {
	t.Helper()
	if got := <-n.received; got != want {
		t.Errorf("received %.100q, want %.100q", got, want)
	}
}

// postUntilQueued retries Post until the message is queued, as Raft does.
func (n *node) postUntilQueued(t *testing.T, to uint64, l transport.Lane, message string) {
	t.Helper()
	for !n.Post(to, l, []byte(message)) {
		if t.Context().Err() != nil {
			t.Fatal("the message was never queued")
		}
	}
}

func TestPost_ArrivesInOrder(t *testing.T) {
	a := startNode(t, 1, nil, nil)
	b := startNode(t, 2, map[uint64]string{1: a.address}, nil)
	large := strings.Repeat("x", 3<<20)
	b.postUntilQueued(t, 1, transport.Log, large)
	a.wantMessage(t, "2: "+large)
	for i := range 1000 {
		b.postUntilQueued(t, 1, transport.Log, fmt.Sprint(i))
	}
	for i := range 1000 {
		a.wantMessage(t, fmt.Sprint("2: ", i))
	}
	// Node A has learned the address of node B from the handshake.
	a.postUntilQueued(t, 2, transport.Heartbeat, "hello")
	b.wantMessage(t, "1: hello")
	for a.Peers()[0].LastSent.IsZero() { // LastSent is set after the write, so b may have the message first
		if t.Context().Err() != nil {
			t.Fatal("LastSent is still zero after a message was delivered")
		}
	}
	for _, p := range a.Peers() {
		if p.RaftID != 2 || !p.Connected || p.Err != nil {
			t.Errorf("peer state = %+v, want node 2 connected without an error", p)
		}
	}
}

// A node learns a third node's address from its handshake with a second node.
func TestHandshake_SpreadsAddresses(t *testing.T) {
	a := startNode(t, 1, nil, nil)
	c := startNode(t, 3, map[uint64]string{1: a.address}, nil)
	c.postUntilQueued(t, 1, transport.Log, "I am C")
	a.wantMessage(t, "3: I am C")
	b := startNode(t, 2, map[uint64]string{1: a.address}, nil)
	b.postUntilQueued(t, 1, transport.Log, "I am B")
	a.wantMessage(t, "2: I am B")
	b.postUntilQueued(t, 3, transport.Log, "hello C")
	c.wantMessage(t, "2: hello C")
}

func TestDial_EchoesMessagesOfAnySize(t *testing.T) {
	a := startNode(t, 1, nil, nil)
	b := startNode(t, 2, map[uint64]string{1: a.address}, nil)
	c, err := b.Dial(t.Context(), 1, "echo")
	if err != nil {
		t.Fatal(err)
	}
	if c.Peer.Tag != "A" {
		t.Errorf("Peer = %+v, want node A of cluster one", c.Peer)
	}
	for _, size := range []int{0, 1, 1 << 20, 1<<20 + 1, 5 << 20} {
		body := bytes.Repeat([]byte{byte(size)}, size)
		sent := make(chan error, 1)
		go func() { sent <- c.Send(7, body) }()
		kind, echoed, err := c.Receive()
		if err != nil || kind != 7 || !bytes.Equal(echoed, body) {
			t.Fatalf("%d bytes came back as %d bytes of kind %d (error: %v), want the same bytes with kind 7", size, len(echoed), kind, err)
		}
		if err := <-sent; err != nil {
			t.Fatal(err)
		}
	}
	if err := c.Close(); err != nil {
		t.Error(err)
	}
}

// Both the refused node and the log of the refusing node get the reason.
//
// Each case starts a node with the given Raft ID, which dials node 1. Only the case "the node that
// is wanted" dials node 2 instead, whose address also leads to node 1.
func TestDial_ReportsRefusalOnBothSides(t *testing.T) {
	a := startNode(t, 1, nil, func(o *transport.Options, _ *transport.Identity) {
		o.Settings, o.EqualAtJoin = map[string]string{"Cluster.ElectionTimeoutInMs": "300"}, []string{"Cluster.ElectionTimeoutInMs"}
		o.Admit = func(from transport.Identity) error {
			if from.RaftID == 9 {
				return &transport.RefusedError{Reason: "node " + from.Tag + " was removed from the cluster", Remedy: "let it join again"}
			}
			return nil
		}
	})
	wantRefused := func(id uint64, service, want string, tune func(*transport.Options, *transport.Identity)) {
		t.Helper()
		b := startNode(t, id, map[uint64]string{1: a.address, 2: a.address}, tune)
		to := uint64(1)
		if want == "not the one" || strings.HasPrefix(want, "the requested node") {
			to = 2
		}
		_, err := b.Dial(t.Context(), to, service)
		if _, ok := errors.AsType[*transport.RefusedError](err); !ok || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want one with %q", err, want)
		}
		a.log.waitFor(t, want)
	}
	wantRefused(3, "echo", "belongs to cluster two", func(_ *transport.Options, self *transport.Identity) { self.ClusterID = "two" })
	wantRefused(3, "echo", "leads back to the node itself", func(_ *transport.Options, self *transport.Identity) { self.Instance = "instance 1" })
	wantRefused(1, "echo", "claims to be node A", func(_ *transport.Options, self *transport.Identity) { self.Instance = "copy" })
	wantRefused(3, "echo", "the requested node is not at this address", nil)
	wantRefused(3, "other", "does not know the service other", nil)
	wantRefused(9, "echo", "was removed from the cluster; let it join again", nil)
	wantRefused(3, "open", "Cluster.ElectionTimeoutInMs is 5000 on node C and 300 on the joining node", func(o *transport.Options, self *transport.Identity) {
		o.Settings, self.ClusterID = map[string]string{"Cluster.ElectionTimeoutInMs": "5000"}, "two"
	})
}

func TestDialAddress_OtherClustersMayUseOpenServices(t *testing.T) {
	a := startNode(t, 1, nil, nil)
	b := startNode(t, 1, nil, func(_ *transport.Options, self *transport.Identity) { self.ClusterID, self.Instance = "two", "other" })
	c, err := b.DialAddress(t.Context(), a.address, "open")
	if err != nil {
		t.Fatal(err)
	}
	if c.Peer.ClusterID != "one" {
		t.Errorf("Peer = %+v, want node A of cluster one", c.Peer)
	}
	if _, err := b.DialAddress(t.Context(), a.address, "echo"); err == nil {
		t.Error("a node of another cluster could use a service that is not open")
	}
}

// A peer that speaks another protocol is disconnected instead of left hanging, and the reason is
// logged.
func TestHandshake_RefusesOtherProtocols(t *testing.T) {
	a := startNode(t, 1, nil, nil)
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", a.address)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Write([]byte("GET / HTTP/1.1\r\n\r\n")); err != nil {
		t.Fatal(err)
	}
	if n, err := conn.Read(make([]byte, 10)); err == nil {
		t.Errorf("Read returned %d bytes, want a closed connection", n)
	}
	a.log.waitFor(t, `it began with \"GET / HT\"`)
}

// A connection that receives nothing times out.
func TestDial_IdleTimeoutClosesConnection(t *testing.T) {
	silent := make(chan struct{})
	a := startNode(t, 1, nil, func(o *transport.Options, _ *transport.Identity) {
		o.Services["hang"] = transport.Service{Run: func(ctx context.Context, c *transport.Conn) { <-ctx.Done() }}
	})
	b := startNode(t, 2, map[uint64]string{1: a.address}, func(o *transport.Options, _ *transport.Identity) {
		o.IdleTimeout = 300 * time.Millisecond
		o.Network = blackholeNetwork{silent}
	})
	c, err := b.Dial(t.Context(), 1, "hang")
	if err != nil {
		t.Fatal(err)
	}
	close(silent) // from here on, incoming data is dropped silently
	if _, _, err := c.Receive(); !errors.Is(err, context.DeadlineExceeded) && !strings.Contains(fmt.Sprint(err), "timeout") {
		t.Errorf("error %v, want a timeout", err)
	}
}

// blackholeNetwork drops all incoming data once its channel is closed.
type blackholeNetwork struct{ silent chan struct{} }

func (n blackholeNetwork) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := new(transport.TCP).Dial(ctx, address)
	return &blackholeConn{Conn: conn, silent: n.silent}, err
}

type blackholeConn struct {
	net.Conn
	silent chan struct{}
}

func (c *blackholeConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		select {
		case <-c.silent:
			if err == nil {
				continue
			}
		default:
		}
		return n, err
	}
}

func TestClose_EndsConnectionsAndRejectsCalls(t *testing.T) {
	a := startNode(t, 1, nil, nil)
	b := startNode(t, 2, map[uint64]string{1: a.address}, nil)
	c, err := b.Dial(t.Context(), 1, "echo")
	if err != nil {
		t.Fatal(err)
	}
	b.postUntilQueued(t, 1, transport.Log, "hello")
	a.stop()
	if _, _, err := c.Receive(); err == nil {
		t.Error("the connection is still open")
	}
	if _, err := b.Dial(t.Context(), 1, "echo"); err == nil {
		t.Error("a closed endpoint accepts connections")
	}
	b.Close()
	if _, err := b.Dial(t.Context(), 1, "echo"); err == nil {
		t.Error("Dial succeeded after Close")
	}
	// Post may still accept a message for node 1, whose lanes exist already. It must reject one for
	// node 3, which would need new lanes.
	if b.Post(1, transport.Log, nil) && b.Post(3, transport.Log, nil) {
		t.Error("Post queued a message after Close")
	}
}

// Gossip has its own connection, and its delivery does not affect the state of the Raft
// connections. A node without Options.ReceiveGossip refuses gossip, but still accepts Raft
// messages.
func TestPost_GossipUsesSeparateLane(t *testing.T) {
	addresses := map[uint64]string{}
	gossiped := make(chan string, 10)
	a := startNode(t, 1, addresses, nil)
	b := startNode(t, 2, addresses, func(o *transport.Options, _ *transport.Identity) {
		o.ReceiveGossip = func(from uint64, message []byte) { gossiped <- fmt.Sprintf("%d: %s", from, message) }
	})
	addresses[1], addresses[2] = a.address, b.address
	a.Post(2, transport.Gossip, []byte("fine"))
	if got := <-gossiped; got != "1: fine" {
		t.Errorf("received gossip %q, want 1: fine", got)
	}
	if state := a.Peers()[0]; state.Connected || !state.LastSent.IsZero() {
		t.Errorf("peer state = %+v after only gossip, want not connected and nothing sent", state)
	}
	b.Post(1, transport.Gossip, []byte("fine"))
	a.log.waitFor(t, "does not know the service gossip")
	b.Post(1, transport.Log, []byte("entry"))
	a.wantMessage(t, "2: entry")
}
