package nodes

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
)

const (
	// Count is the default number of nodes. They are numbered from 0, and tagged from A.
	Count = 3
	// votersMax is the number of nodes that vote in a large cluster.
	votersMax = 7
	// Database is the name of the database that Start creates.
	Database = "db"
	// waitTimeout bounds every wait for an expected event. It allows for an overloaded machine.
	waitTimeout = time.Minute
)

// Options configures how the nodes run.
type Options struct {
	Binary   string   // path of rookery; if empty, the nodes run in the test's process
	LogDir   string   // directory for one log file per node; if empty, a temporary one
	Replicas int      // number of nodes that hold the database, starting with the first; 0 means all
	Settings []string // command-line arguments
	Strict   bool     // the database has the setting Consistency.Mode=Strict

	Nodes   int           // 0 means Count, which Inject and StartInNamespaces require
	Profile *SmallProfile // if not nil, it confines each process; requires Binary

	hosts []host // one for each node; nil if the nodes run on loopback, behind proxies
}

// host is a network namespace in which a node runs.
type host interface {
	Addr() netip.Addr
	Start(*exec.Cmd) error
}

// T is the part of testing.T that a cluster uses. The command in test/lab also implements it.
type T interface {
	Cleanup(func())
	Context() context.Context
	Errorf(format string, args ...any)
	Fatal(args ...any)
	Fatalf(format string, args ...any)
	Helper()
	TempDir() string
}

// Cluster is a running cluster. Any goroutine may send requests and cut links; all other
// methods must be called from the test's goroutine.
type Cluster struct {
	*network
	t       T
	options Options
	http    *http.Client
	nodes   []nodeState
}

// nodeState holds the state of a node that survives its restarts.
type nodeState struct {
	publicURL, publicTCP string // the node's proxies: the URL for clients, and the host and port for other nodes
	host                 host   // if set, the public addresses are the node's own
	dataDir              string
	settings             []string
	log                  *os.File
	disk                 *errorfs.FS              // injects disk faults; used only by an in-process node
	running              atomic.Pointer[instance] // points to the zero value while the node is down
}

// instance is a running node.
type instance struct {
	http, tcp string      // the addresses on which the node listens for clients and for other nodes
	process   *os.Process // nil for an in-process node
	kill      func()
	// starts a graceful shutdown of the process; nil for an in-process node
	stop func() (exited <-chan struct{})
}

// Tag returns the tag of a node.
func Tag(node int) string { return string(rune('A' + node)) }

// Start returns a cluster in which all nodes, up to seven, are voters and the database is loaded.
// When the test ends, the replicas are compared and the cluster is stopped.
func Start(t T, options Options) *Cluster {
	t.Helper()
	dir := t.TempDir()
	c := &Cluster{
		network: newNetwork(), t: t, options: options, nodes: make([]nodeState, cmp.Or(options.Nodes, Count)),
		http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 64}},
	}
	t.Cleanup(c.close)
	t.Cleanup(c.http.CloseIdleConnections)
	for i := range c.nodes {
		c.prepare(i, dir)
		c.Restart(i)
		if i > 0 {
			c.WaitUntil("node "+Tag(i)+" joins", func() error { return c.join(i) })
		}
	}
	c.WaitUntil("all nodes vote", func() error {
		for i := range c.nodes {
			if n := len(c.topology(i).Topology.Members); n != min(len(c.nodes), votersMax) {
				return fmt.Errorf("node %s knows %d members, want all nodes", Tag(i), n)
			}
		}
		return nil
	})
	c.createDatabase(cmp.Or(options.Replicas, len(c.nodes)))
	t.Cleanup(c.verifyAtEnd)
	return c
}

// ForSubtest returns a view of the same cluster that reports failures to the subtest t.
func (c *Cluster) ForSubtest(t *testing.T) *Cluster {
	t.Helper()
	sub := *c
	sub.t = t
	return &sub
}

// prepare sets up a node's proxies, settings and log file.
func (c *Cluster) prepare(node int, dir string) {
	state := &c.nodes[node]
	state.running.Store(&instance{})
	state.disk = errorfs.New(vfs.OS())
	state.dataDir = filepath.Join(dir, Tag(node))
	var proxies []net.Listener
	if c.options.hosts != nil {
		state.host = c.options.hosts[node]
		state.publicURL = fmt.Sprintf("http://%s:8080", state.host.Addr())
		state.publicTCP = fmt.Sprintf("%s:38888", state.host.Addr())
	} else {
		clients, peers := c.listen(), c.listen()
		c.serve(clients, node, Clients, func() string { return state.running.Load().http })
		c.serve(peers, node, Everything, func() string { return state.running.Load().tcp })
		state.publicURL, state.publicTCP = "http://"+clients.Addr().String(), peers.Addr().String()
		proxies = []net.Listener{clients, peers}
	}
	state.settings = append([]string{
		"--DataDir=" + state.dataDir, "--PublicServerUrl=" + state.publicURL, "--PublicServerUrl.Tcp=tcp://" + state.publicTCP,
	}, c.options.Settings...)
	var err error
	if state.log, err = os.Create(filepath.Join(cmp.Or(c.options.LogDir, dir), Tag(node)+".log")); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() {
		for _, proxy := range proxies {
			proxy.Close()
		}
		c.Break(Everything) // otherwise the node would wait for handshakes that a cut is blocking
		c.Kill(node)
		state.log.Close()
	})
}

func (c *Cluster) listen() net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		c.t.Fatal(err)
	}
	return l
}

func (c *Cluster) join(node int) error {
	if _, ok := c.topology(0).Topology.AllNodes[Tag(node)]; ok {
		return nil
	}
	return c.Do(c.t.Context(), 0, "PUT /admin/cluster/node?tag="+Tag(node)+"&url="+c.nodes[node].publicURL, nil, nil)
}

func (c *Cluster) createDatabase(replicas int) {
	var members []string
	for i := range replicas {
		members = append(members, Tag(i))
	}
	c.WaitUntil("the database is created", func() error {
		record := Object{"DatabaseName": Database, "Topology": Object{"Members": members}}
		if c.options.Strict {
			record["Settings"] = Object{"Consistency.Mode": "Strict"}
		}
		return c.Do(c.t.Context(), 0,
			fmt.Sprintf("PUT /admin/databases?name=%s&replicationFactor=%d&raft-request-id=create", Database, replicas),
			record, nil)
	})
	for i := range replicas {
		c.WaitUntil("the database is loaded", func() error { return c.Do(c.t.Context(), i, "GET stats", nil, nil) })
	}
}

type topology struct {
	Leader   string
	Topology struct{ AllNodes, Members map[string]string }
}

// topology returns a node's view of the cluster, or the zero value if the node does not respond.
func (c *Cluster) topology(node int) (t topology) {
	_ = c.Do(c.t.Context(), node, "GET /cluster/topology", nil, &t)
	return t
}

// Leader waits until a node considers itself the leader, and returns that node. It must not be
// called while a node is paused, because its request to that node would hang.
func (c *Cluster) Leader() (leader int) {
	c.WaitUntil("a node leads", func() error {
		for leader = range c.nodes {
			if c.topology(leader).Leader == Tag(leader) {
				return nil
			}
		}
		return fmt.Errorf("none of the %d nodes is the leader", len(c.nodes))
	})
	return leader
}

// PublicURLs returns the nodes' client URLs. They stay the same across restarts.
func (c *Cluster) PublicURLs() (urls []string) {
	for i := range c.nodes {
		urls = append(urls, c.nodes[i].publicURL)
	}
	return urls
}

// DataDir returns the data directory of a node.
func (c *Cluster) DataDir(node int) string { return c.nodes[node].dataDir }

// LogFile returns the path of a node's log, which continues across restarts.
func (c *Cluster) LogFile(node int) string { return c.nodes[node].log.Name() }

// Restart starts a node that is down, or has never run, and waits until it listens.
func (c *Cluster) Restart(node int) {
	start := c.startProcess
	if c.options.Binary == "" {
		start = c.startInProcess
	}
	c.nodes[node].running.Store(start(&c.nodes[node]))
}

// Kill stops a node abruptly, if it is running. A process gets SIGKILL. An in-process node only
// looks crashed to other nodes and clients: it still closes its data directory cleanly.
func (c *Cluster) Kill(node int) {
	if previous := c.nodes[node].running.Swap(&instance{}); previous.kill != nil {
		previous.kill()
	}
}

// StallDisk blocks all disk writes of an in-process node, until heal is called or the test ends.
func (c *Cluster) StallDisk(node int) (heal func()) {
	healed := make(chan error)
	c.nodes[node].disk.Fail(errorfs.From(0, &errorfs.WaitError{Until: healed}, errorfs.MutatingKinds()...))
	heal = sync.OnceFunc(func() { close(healed) })
	c.t.Cleanup(heal)
	return heal
}

// LeaderSeenBy returns the tag of the leader according to a node. It returns "" if the node knows
// no leader, or does not respond.
func (c *Cluster) LeaderSeenBy(node int) string { return c.topology(node).Leader }

// Signal sends a signal to the process of a node. The node must be running, and not in the test's
// process.
func (c *Cluster) Signal(node int, signal os.Signal) {
	if err := c.nodes[node].running.Load().process.Signal(signal); err != nil {
		c.t.Fatalf("signal node %s: %v", Tag(node), err)
	}
}

// WaitUntil calls check until it returns nil. It fails the test after a minute, naming the awaited
// event by description.
func (c *Cluster) WaitUntil(description string, check func() error) {
	c.t.Helper()
	for deadline := time.Now().Add(waitTimeout); ; <-time.After(10 * time.Millisecond) {
		err := check()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			c.t.Fatalf("timed out after %v waiting until %s: %v", waitTimeout, description, err)
		}
	}
}
