package failover_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/examples/queue"
	"github.com/rookerydb/rookery/internal/server/node"
)

// pipeCluster connects a client to the nodes by real HTTP over in-memory pipes, so that responses
// can be streamed.
type pipeCluster struct {
	*testCluster
	pipes map[string]*node.Pipe

	connsMu sync.Mutex // guards conns
	conns   map[string][]net.Conn
}

// faultyConn is a connection that drops all data while its node has faultSilent.
type faultyConn struct {
	net.Conn
	isSilent func() bool
	closed   chan struct{}
	// signalClosed closes faultyConn.closed, which ends a blocked Read. It may be called
	// repeatedly.
	signalClosed func()
}

func (c *faultyConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.isSilent() {
		<-c.closed
		return 0, net.ErrClosed
	}
	return n, err
}

func (c *faultyConn) Write(p []byte) (int, error) {
	if c.isSilent() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (c *faultyConn) Close() error {
	c.signalClosed()
	return c.Conn.Close()
}

// connectByPipes serves each node over in-memory pipes, and returns a new client that uses them. Of
// the faults, only faultDown and faultSilent affect this client.
func (c *testCluster) connectByPipes() (*pipeCluster, *client.Store) {
	pc := &pipeCluster{testCluster: c, pipes: map[string]*node.Pipe{}, conns: map[string][]net.Conn{}}
	for _, host := range hosts {
		pipe, web := node.NewPipe(), &http.Server{Handler: c.handler(host)}
		pc.pipes[host] = pipe
		go func() { _ = web.Serve(pipe) }()
		c.t.Cleanup(func() { pc.closeConns(host); web.Close() })
	}
	store, err := client.Open(c.t.Context(), client.Config{
		URLs: []string{"http://c"}, Database: "shop", HTTPClient: &http.Client{Transport: &http.Transport{DialContext: pc.dial}},
	})
	must(c.t, err)
	c.t.Cleanup(func() { _ = store.Close(c.t.Context()) })
	return pc, store
}

func (c *pipeCluster) hasFault(host string, f fault) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.faults[host] == f
}

func (c *pipeCluster) dial(ctx context.Context, _, address string) (net.Conn, error) {
	host := strings.TrimSuffix(address, ":80")
	if c.hasFault(host, faultDown) {
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}
	conn, err := c.pipes[host].Dial(ctx)
	if err != nil {
		return nil, err
	}
	closed := make(chan struct{})
	conn = &faultyConn{Conn: conn, isSilent: func() bool { return c.hasFault(host, faultSilent) }, closed: closed, signalClosed: sync.OnceFunc(func() { close(closed) })}
	c.connsMu.Lock()
	defer c.connsMu.Unlock()
	c.conns[host] = append(c.conns[host], conn)
	return conn, nil
}

func (c *pipeCluster) closeConns(host string) {
	c.connsMu.Lock()
	defer c.connsMu.Unlock()
	for _, conn := range c.conns[host] {
		conn.Close()
	}
}

// failNode cuts a node off from the other nodes, and applies f to the client's connections. If f is
// healthy, the client can still reach the node.
func (c *pipeCluster) failNode(host string, f fault) {
	c.network.Cut(host)
	if c.setFault(host, f); f == faultDown {
		c.closeConns(host)
	}
}

// The owner of a subscription fails after the worker's first batch. The worker must get the next
// document from another node within the time limit of the case, and must not get the first one
// again. Each entry of got is a document ID, and whether it came from the original owner.
//
// With -v, the test logs how long the worker received no batch.
func TestWorker_FailsOverWhenOwnerIsLost(t *testing.T) {
	for _, tt := range []struct {
		name, owner string // owner is the host of the subscription's owner; a is also the cluster's leader
		fault       fault
		within      time.Duration
	}{
		{"killed", "c", faultDown, time.Second},
		{"killed", "a", faultDown, time.Second},
		{"vanished", "c", faultSilent, 2500 * time.Millisecond},
		{"cut off from the other nodes", "c", healthy, 1500 * time.Millisecond},
	} {
		if testing.Short() && (tt.owner != "c" || tt.fault != faultDown) {
			continue
		}
		synctest.Test(t, func(t *testing.T) {
			pc, store := newCluster(t).connectByPipes()
			name, err := store.Subscriptions().Create(t.Context(), client.Subscription{Query: "from Accounts", MentorNode: strings.ToUpper(tt.owner)})
			must(t, err)
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			var lostAt time.Time
			var got []string
			options := client.WorkerOptions{OnAcknowledge: func(int) {
				if lostAt.IsZero() {
					lostAt = time.Now()
					pc.failNode(tt.owner, tt.fault)
					pc.mustDo("b", "PUT", shopPath+"/docs?id=accounts/2", `{"@metadata":{"@collection":"Accounts"}}`)
				}
			}}
			err = client.Consume(ctx, store, name, options, func(_ context.Context, b *client.Batch[account]) error {
				for _, item := range b.Items {
					got = append(got, fmt.Sprint(item.ID, " ", strings.EqualFold(b.Node, tt.owner)))
				}
				if took := time.Since(lostAt); !lostAt.IsZero() {
					t.Logf("%s %s: the next batch came after %v", tt.owner, tt.name, took)
					if took > tt.within {
						t.Errorf("the failover took too long, want at most %v", tt.within)
					}
				}
				return nil
			})
			if want := "[accounts/1 true accounts/2 false]"; fmt.Sprint(got) != want || !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("%s: got %v and %v, want %s", tt.name, got, err, want)
			}
		})
	}
}

// This test checks what docs/develop/queues.md says about failover, with the example package queue.
// A worker books a payment, that is, adds it to an account in a transaction. The subscription's
// owner C is cut off during the booking, and the next owner delivers the payment again. With
// ordinary transactions, each side of the partition then books it, even if the session waits for a
// majority. With cluster-wide transactions, it is booked only once.
func TestQueue_BooksOnceAcrossAFailoverOnlyIfClusterWide(t *testing.T) {
	if testing.Short() {
		t.Skip("runs four clusters")
	}
	for _, tt := range []struct {
		session client.SessionOptions
		// delayed makes the payment due only after a second. The server then releases it by a
		// refresh, which is an ordinary write, not a cluster-wide one.
		delayed bool
		want    int // number of nodes on which a transaction has booked the payment
	}{
		{client.SessionOptions{}, false, 2},
		{client.SessionOptions{Replicas: client.Majority, ReplicasTimeout: time.Second}, false, 2},
		{client.SessionOptions{ClusterWide: true}, false, 1},
		{client.SessionOptions{ClusterWide: true}, true, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			pc, store := newCluster(t).connectByPipes()
			q := queue.Queue{Store: store, Session: tt.session}
			must(t, q.Create(t.Context()))
			pc.mustDo("a", "POST", shopPath+"/subscriptions/update", `{"Name":"payments","MentorNode":"C"}`)
			s := store.SessionWith(tt.session)
			must(t, errors.Join(s.Store(t.Context(), &queue.Account{}, "accounts/ann"), s.SaveChanges(t.Context())))
			must(t, q.Send(t.Context(), &queue.Payment{ID: "payments/1", Account: "accounts/ann", Amount: 5},
				map[bool]time.Time{true: time.Now().Add(time.Second)}[tt.delayed]))
			pc.healAndSettle()

			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			var deliveries []string
			err := client.Consume(ctx, store, queue.Name, client.WorkerOptions{}, func(_ context.Context, b *client.Batch[queue.Payment]) error {
				if deliveries = append(deliveries, b.Node); b.Node == "C" {
					pc.failNode("c", healthy)
				}
				if err := q.Book(ctx, b, b.Items[0]); err != nil {
					t.Logf("booking of a batch from %s: %v", b.Node, err)
				}
				return nil
			})
			if !errors.Is(err, context.DeadlineExceeded) || deliveries[0] != "C" {
				t.Fatalf("got batches from %v and the error %v, want the first from C and a timeout", deliveries, err)
			}
			booked := 0
			for _, host := range []string{"b", "c"} { // one node on each side of the partition
				booked += strings.Count(pc.mustDo(host, "GET", shopPath+"/docs?id=accounts/ann", ""), "payments/1")
			}
			if booked != tt.want {
				t.Errorf("%+v: booked %d times, want %d", tt.session, booked, tt.want)
			}
			if tt.session.ClusterWide {
				pc.wantEverywhere("/docs?id=accounts/ann", `"Balance":5,`)
				pc.wantEverywhere("/docs?startsWith=payments/", `"Results":[]`)
			}
		})
	}
}
