package failover_test

import (
	"errors"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/etl/load/loadtest"
	"github.com/rookerydb/rookery/test/virtual"
)

// hosts lists the network addresses of the nodes. The tag of a node is its host in upper case.
var hosts = []string{"a", "b", "c"}

// fault is the way in which the client's requests to a node fail. It does not affect the traffic
// between nodes, which testCluster.network controls.
type fault int

const (
	healthy     fault = iota
	faultDown         // refuses connections
	faultSilent       // neither runs requests nor responds
	faultCrash        // runs the next write and has time to replicate it, but goes down before it responds
	faultReset        // like faultCrash, but only that connection breaks
)

// testCluster is a cluster with the database "shop" on the nodes a, b and c, in that order of
// preference. It also serves as the client's http.RoundTripper.
type testCluster struct {
	t       *testing.T
	network clustertest.Network
	nodes   map[string]*testNode
	// store is a client of "shop". It is given only the URL of node c, from which it learns the
	// topology.
	store    *client.Store
	settings []string // in addition to the settings of all tests
	// etlDestination receives the output of all ETL tasks.
	etlDestination loadtest.Store
	// skipsVerify is set by a test that leaves replicas different, and once verifyAtEnd has run.
	skipsVerify bool

	mu       sync.Mutex // guards the fields below
	handlers map[string]http.Handler
	faults   map[string]fault
}

// testNode is a server with its disk, which outlives restarts.
type testNode struct {
	*server.Server
	disk *memfs.FS
	// faultyFS wraps disk. The server uses it, so that a test can inject errors and stalls.
	faultyFS *errorfs.FS
	traits   diskTraits
	// starts counts the starts of the node, so that each gets a different random seed.
	starts uint64
	stop   func()
}

// newCluster starts a cluster in which every node has the document accounts/1. The test must run in
// a synctest bubble.
func newCluster(t *testing.T) *testCluster {
	t.Helper()
	c := &testCluster{t: t, handlers: map[string]http.Handler{}, nodes: map[string]*testNode{}, faults: map[string]fault{}}
	first := c.start(hosts[0])
	for _, host := range hosts[1:] {
		c.start(host)
		_, err := first.Membership().ChangeMembers(t.Context(), cluster.MemberChange{Add: &cluster.NewNode{Address: host}})
		must(t, err)
	}
	c.healAndSettle()
	c.mustDo("a", "PUT", "/admin/databases?name=shop", `{"DatabaseName":"shop","Topology":{"Members":["A","B","C"]}}`)
	c.mustDo("a", "PUT", "/databases/shop/docs?id=accounts/1", `{"Balance":0,"@metadata":{"@collection":"Accounts"}}`)
	c.healAndSettle()
	var err error
	c.store, err = client.Open(t.Context(), client.Config{URLs: []string{"http://c"}, Database: "shop", HTTPClient: &http.Client{Transport: c}})
	must(t, err)
	t.Cleanup(func() { must(t, c.store.Close(t.Context())) })
	return c
}

// start starts the given node. If the node has run before, it restarts on its existing disk.
func (c *testCluster) start(host string) *server.Server {
	cfg, _, err := config.Parse(append([]string{
		"--DataDir=data", "--Security.UnsecuredEncryption.Allowed=true", "--Security.DoNotConsiderMemoryLockFailureAsCatastrophicError=true",
	},
		c.settings...),
		nil, nil)
	must(c.t, err)
	n := c.nodes[host]
	if n == nil {
		n = &testNode{disk: memfs.New(memfs.WithoutCrashTracking())}
		n.faultyFS, c.nodes[host] = errorfs.New(n.disk), n
	}
	n.starts++
	started := virtual.Start(c.t, &c.network, host, server.Options{
		Config: cfg, FS: diskWithTraits{n.faultyFS, &n.traits}, Rand: rand.New(rand.NewPCG(n.starts, uint64(host[0]))),
		Drivers: load.Drivers{load.Rookery: c.etlDestination.Driver},
	})
	n.Server, n.stop = started.Server, started.Stop
	c.t.Cleanup(c.verifyAtEnd)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.handlers[host] = started.Handler
	return started.Server
}

// handler returns the HTTP handler of a node's latest start.
func (c *testCluster) handler(host string) http.Handler {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.handlers[host]
}

func (c *testCluster) setFault(host string, f fault) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.faults[host] = f
}

// healAndSettle removes all faults, and gives the nodes and the client time to notice.
func (c *testCluster) healAndSettle() {
	for _, host := range hosts {
		c.setFault(host, healthy)
	}
	c.network.HealAll()
	<-time.After(10 * time.Second)
}

// RoundTrip passes a request of the client to a node's handler, and applies the node's fault.
//
// faultCrash and faultReset affect only a write, which has the header Rookery-Write-Id. The node
// runs the write and gets 10 ms to replicate it, but the response is lost. The node is then down
// after faultCrash, and healthy after faultReset.
func (c *testCluster) RoundTrip(req *http.Request) (*http.Response, error) {
	host := req.URL.Host
	c.mu.Lock()
	f := c.faults[host]
	c.mu.Unlock()
	if f == faultDown {
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}
	if f == faultSilent {
		<-req.Context().Done()
		return nil, req.Context().Err()
	}
	w := httptest.NewRecorder()
	served := make(chan struct{})
	go func() {
		defer close(served)
		c.handler(host).ServeHTTP(w, req)
	}()
	select {
	case <-served:
	case <-req.Context().Done(): // the client can give up on a write that is blocked on the disk
		return nil, req.Context().Err()
	}
	if f == healthy || req.Header.Get("Rookery-Write-Id") == "" {
		return w.Result(), nil
	}
	<-time.After(10 * time.Millisecond)
	c.setFault(host, map[fault]fault{faultCrash: faultDown, faultReset: healthy}[f])
	return nil, &net.OpError{Op: "read", Err: syscall.ECONNRESET}
}

// mustDo sends a request directly to a node, bypassing all faults, and returns the response body.
// It fails the test on an error status.
func (c *testCluster) mustDo(host, method, path, body string) string {
	c.t.Helper()
	w := httptest.NewRecorder()
	c.handler(host).ServeHTTP(w, httptest.NewRequestWithContext(c.t.Context(), method, "http://"+host+path, strings.NewReader(body)))
	if w.Code >= 300 {
		c.t.Fatalf("%s %s on %s: status %d, want success: %s", method, path, host, w.Code, w.Body)
	}
	return w.Body.String()
}

// wantEverywhere heals the cluster, and checks that every node's response to a GET of path contains
// want. path is relative to the database "shop".
func (c *testCluster) wantEverywhere(path, want string) {
	c.t.Helper()
	c.healAndSettle()
	for _, host := range hosts {
		if got := c.mustDo(host, "GET", "/databases/shop"+path, ""); !strings.Contains(got, want) {
			c.t.Errorf("node %s has %s, want %s", host, got, want)
		}
	}
	c.wantEqualReplicas("shop")
}

type account struct{ Balance int }

func (account) Collection() string { return "Accounts" }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func isError[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
