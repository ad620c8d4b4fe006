package nodes

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
)

const (
	// Count is the number of nodes. They are numbered from 0, and tagged from A.
	Count = 3
	// Database is the name of the database that Start creates.
	Database = "db"
	// patience is how long anything may take that is bound to happen, even on an overloaded machine.
	patience = time.Minute
)

// Options says how to run the nodes.
type Options struct {
	Binary   string   // of rookery; empty: the nodes run inside the test
	LogDir   string   // gets a file for each node; empty: a temporary folder
	Replicas int      // how many nodes, from the first one on, hold the database; 0: all
	Settings []string // as on the command line
}

// Cluster is three nodes. Requests and cuts may come from any goroutine, everything else from that of the test.
type Cluster struct {
	*network
	t       *testing.T
	options Options
	http    *http.Client
	nodes   []machine
}

// machine is what outlasts the restarts of a node.
type machine struct {
	publicURL, publicTCP string // of its proxies
	settings             []string
	log                  *os.File
	disk                 *errorfs.FS              // of a node inside the test
	running              atomic.Pointer[instance] // the zero value while it is down
}

// instance is a running node.
type instance struct {
	http, tcp string      // where it listens
	process   *os.Process // nil inside the test
	kill      func()
	stop      func() (ended <-chan struct{}) // asks the process to shut down
}

// Tag returns the tag of a node.
func Tag(node int) string { return string(rune('A' + node)) }

// Start returns a cluster in which all nodes vote and the database is loaded. It ends with the test.
func Start(t *testing.T, o Options) *Cluster {
	t.Helper()
	dir := t.TempDir()
	c := &Cluster{network: newNetwork(), t: t, options: o, nodes: make([]machine, Count), http: &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 64}}}
	t.Cleanup(c.close)
	t.Cleanup(c.http.CloseIdleConnections)
	for i := range Count {
		c.prepare(i, dir)
		c.Restart(i)
		if i > 0 {
			c.Until("node "+Tag(i)+" joins", func() error { return c.join(i) })
		}
	}
	c.Until("all nodes vote", func() error {
		for i := range Count {
			if n := len(c.topology(i).Topology.Members); n != Count {
				return fmt.Errorf("node %s knows %d members", Tag(i), n)
			}
		}
		return nil
	})
	c.createDatabase(cmp.Or(o.Replicas, Count))
	return c
}

// In returns the same cluster for use in a subtest.
func (c *Cluster) In(t *testing.T) *Cluster {
	t.Helper()
	sub := *c
	sub.t = t
	return &sub
}

// prepare gives a node its proxies, settings and log.
func (c *Cluster) prepare(node int, dir string) {
	m := &c.nodes[node]
	m.running.Store(&instance{})
	m.disk = errorfs.New(vfs.OS())
	clients, peers := c.listen(), c.listen()
	c.serve(clients, node, Clients, func() string { return m.running.Load().http })
	c.serve(peers, node, Everything, func() string { return m.running.Load().tcp })
	m.publicURL, m.publicTCP = "http://"+clients.Addr().String(), peers.Addr().String()
	m.settings = append([]string{
		"--DataDir=" + filepath.Join(dir, Tag(node)), "--PublicServerUrl=" + m.publicURL, "--PublicServerUrl.Tcp=tcp://" + m.publicTCP,
	}, c.options.Settings...)
	var err error
	if m.log, err = os.Create(filepath.Join(cmp.Or(c.options.LogDir, dir), Tag(node)+".log")); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() {
		clients.Close()
		peers.Close()
		c.Break(Everything) // or the node waits for greetings that a cut holds back
		c.Kill(node)
		m.log.Close()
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
	c.Until("the database is created", func() error {
		record := Object{"DatabaseName": Database, "Topology": Object{"Members": members}}
		return c.Do(c.t.Context(), 0, fmt.Sprintf("PUT /admin/databases?name=%s&replicationFactor=%d&raft-request-id=create", Database, replicas), record, nil)
	})
	for i := range replicas {
		c.Until("the database is loaded", func() error { return c.Do(c.t.Context(), i, "GET stats", nil, nil) })
	}
}

type topology struct {
	Leader   string
	Topology struct{ AllNodes, Members map[string]string }
}

// topology returns what a node knows of the cluster; nothing if it does not respond.
func (c *Cluster) topology(node int) (t topology) {
	_ = c.Do(c.t.Context(), node, "GET /cluster/topology", nil, &t)
	return t
}

// Leader waits for a node that takes itself for the leader. No node may be paused.
func (c *Cluster) Leader() (leader int) {
	c.Until("a node leads", func() error {
		for leader = range Count {
			if c.topology(leader).Leader == Tag(leader) {
				return nil
			}
		}
		return fmt.Errorf("none of %d does", Count)
	})
	return leader
}

// PublicURLs returns the addresses of the nodes for clients. They stay the same when a node restarts.
func (c *Cluster) PublicURLs() (urls []string) {
	for i := range c.nodes {
		urls = append(urls, c.nodes[i].publicURL)
	}
	return urls
}

// Restart starts a node that is down.
func (c *Cluster) Restart(node int) {
	start := c.startProcess
	if c.options.Binary == "" {
		start = c.startInside
	}
	c.nodes[node].running.Store(start(&c.nodes[node]))
}

// Kill ends a node without warning, if it runs.
func (c *Cluster) Kill(node int) {
	if was := c.nodes[node].running.Swap(&instance{}); was.kill != nil {
		was.kill()
	}
}

// HangDisk lets all writes of a node that runs inside the test wait, until heal is called or the test ends.
func (c *Cluster) HangDisk(node int) (heal func()) {
	healed := make(chan error)
	c.nodes[node].disk.Fail(errorfs.From(0, &errorfs.WaitError{Until: healed}, errorfs.Changing()...))
	heal = sync.OnceFunc(func() { close(healed) })
	c.t.Cleanup(heal)
	return heal
}

// LeaderOf returns the tag of the leader as a node knows it; empty if it knows none, or does not respond.
func (c *Cluster) LeaderOf(node int) string { return c.topology(node).Leader }

// Signal sends a signal to the process of a node.
func (c *Cluster) Signal(node int, signal os.Signal) {
	if err := c.nodes[node].running.Load().process.Signal(signal); err != nil {
		c.t.Fatalf("signal node %s: %v", Tag(node), err)
	}
}

// Until calls try until it returns nil, and ends the test if it never does.
func (c *Cluster) Until(what string, try func() error) {
	c.t.Helper()
	for deadline := time.Now().Add(patience); ; <-time.After(10 * time.Millisecond) {
		err := try()
		if err == nil {
			return
		}
		if time.Now().After(deadline) {
			c.t.Fatalf("waited %v until %s: %v", patience, what, err)
		}
	}
}
