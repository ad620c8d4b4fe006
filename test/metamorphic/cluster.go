package metamorphic

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/test/virtual"
)

// configuration is one way to deploy the database.
type configuration struct {
	// hosts has a letter for each node. The first three nodes have replicas.
	hosts string
	// settings holds the settings of the database, as JSON properties.
	settings string
	// hasDestination adds an external replication to another database, which gets the faults of
	// node c.
	hasDestination bool
}

// reference is the configuration with which the others are compared.
const reference = "single"

var configurations = map[string]configuration{
	reference:   {hosts: "a"},
	"available": {hosts: "abc"},
	"majority":  {hosts: "abc", settings: `"Consistency.WriteConcern":"Majority"`},
	"strict":    {hosts: "abc", settings: `"Consistency.Mode":"Strict"`},
	"external":  {hosts: "a", hasDestination: true},
	// With five nodes, a replica can get the Raft log without replication, and the reverse.
	"five-nodes": {hosts: "abcde"},
}

// The names of the databases.
const (
	mainDatabase        = "shop"
	destinationDatabase = "destination"
	restoredDatabase    = "restored"
	importedDatabase    = "imported"
)

// longAbsence is long enough for a replica to move to rehab, and for the others to purge tombstones.
const longAbsence = 130 * time.Second

// testCluster is the cluster on which one script runs in one configuration. It must be used in a
// synctest bubble.
type testCluster struct {
	t       *testing.T
	script  script
	hosts   []string
	network clustertest.Network
	// web carries all connections that tasks open, and leads them to the HTTP API of node a.
	web      clustertest.Network
	disks    map[string]*memfs.FS
	nodes    map[string]*virtual.Node // nil while a node is stopped
	starts   uint64
	requests sync.WaitGroup // the steps in progress

	mu       sync.Mutex // guards the fields below, which clients remember between steps
	dump     string
	markedAt time.Time
	policies map[string]json.RawMessage // of revisions, by collection or "Default"
}

func newCluster(t *testing.T, s script, cfg configuration) *testCluster {
	t.Helper()
	c := &testCluster{
		t: t, script: s, hosts: strings.Split(cfg.hosts, ""), markedAt: time.Now(),
		disks: map[string]*memfs.FS{}, nodes: map[string]*virtual.Node{}, policies: map[string]json.RawMessage{},
	}
	for _, host := range c.hosts {
		c.disks[host] = memfs.New(memfs.WithoutCrashTracking())
		c.start(host)
	}
	for _, host := range c.hosts[1:] {
		change := cluster.MemberChange{Add: &cluster.NewNode{Address: host}}
		if _, err := c.nodes["a"].Server.Membership().ChangeMembers(t.Context(), change); err != nil {
			t.Fatal(err)
		}
	}
	<-time.After(2 * time.Second)
	admin := c.client("a", mainDatabase)
	admin.must("PUT /admin/databases?name="+mainDatabase, fmt.Sprintf(`{"Topology":{"Members":%s},"Settings":{%s}}`,
		strings.ToUpper(encode(c.replicas())), cfg.settings))
	for name, job := range jobs {
		if s.mentions(name) || name == seriesJob {
			admin.must("POST "+job.path, job.config)
			admin.must("POST admin/tasks/pause?name="+name, "")
		}
	}
	if cfg.hasDestination {
		c.addDestination(admin)
	}
	<-time.After(time.Second)
	delays := clustertest.Faults{DelayMax: []time.Duration{0, time.Millisecond, 4 * time.Millisecond}[s.seed%3]}
	c.network.SetFaults(delays, rand.New(rand.NewPCG(s.seed, 3)))
	c.web.SetFaults(delays, rand.New(rand.NewPCG(s.seed, 4)))
	return c
}

func (c *testCluster) replicas() []string { return c.hosts[:min(3, len(c.hosts))] }

// start starts a node on its disk.
func (c *testCluster) start(host string) {
	settings := []string{"--DataDir=data", "--Tombstones.CleanupIntervalInMin=1"}
	if c.script.seed%5 == 4 && len(c.hosts) > 1 {
		// A replica that returns after a long absence has then missed some deletes.
		settings = append(settings, "--Replication.MaxHeldTombstones=1")
	}
	if !c.script.concurrent {
		// No leader fails, so fewer heartbeats only save processor time.
		settings = append(settings, "--Cluster.ElectionTimeoutInMs=2000")
	}
	cfg, _, err := config.Parse(settings, nil, nil)
	if err != nil {
		c.t.Fatal(err)
	}
	port := c.web.Join("source")
	cfg.EgressPolicy.Resolve = func(context.Context, string) ([]netip.Addr, error) {
		return []netip.Addr{netip.MustParseAddr("192.0.2.1")}, nil // Connect ignores the address.
	}
	cfg.EgressPolicy.Connect = func(ctx context.Context, _, _ string) (net.Conn, error) { return port.Dial(ctx, "c") }
	c.starts++
	c.nodes[host] = virtual.Start(c.t, &c.network, host, server.Options{
		Config: cfg, FS: c.disks[host], Rand: rand.New(rand.NewPCG(c.script.seed, c.starts<<8)),
		Sizes: server.Sizes{JournalBytesMin: 32 << 10, JournalBytesMax: 128 << 10}, OmitProcessMetrics: true,
	})
}

func (c *testCluster) addDestination(admin client) {
	web := &http.Server{Handler: c.nodes["a"].Handler}
	port := c.web.Join("c")
	go func() { _ = web.Serve(port) }() // returns when the server is closed
	c.t.Cleanup(func() { web.Close() })
	admin.must("PUT /admin/databases?name="+destinationDatabase, "{}")
	admin.must("PUT admin/connection-strings", fmt.Sprintf(
		`{"Type":"Raven","Name":"to","Database":%q,"TopologyDiscoveryUrls":["http://a"]}`, destinationDatabase))
	admin.must("POST admin/tasks/external-replication", `{"Watcher":{"Name":"out","ConnectionStringName":"to"}}`)
}

// partition replaces the current partition. groups is a list such as "a,bc". The nodes that it
// omits form one more group.
func (c *testCluster) partition(groups string) {
	groupOf := func(host string) int {
		return slices.IndexFunc(strings.Split(groups, ","), func(g string) bool { return strings.Contains(g, host) })
	}
	c.network.HealAll()
	for _, from := range c.hosts {
		for _, to := range c.hosts {
			if groupOf(from) != groupOf(to) {
				c.network.CutLink(from, to)
			}
		}
	}
	c.web.Cut("c")
}

// throttle limits the traffic to a node. 0 removes the limit.
func (c *testCluster) throttle(host string, bytesPerSecond int) {
	for _, from := range c.hosts {
		c.network.LimitLink(from, host, bytesPerSecond)
	}
	c.web.LimitLink("source", host, bytesPerSecond)
}

// stop stops the nodes with the given letters.
func (c *testCluster) stop(hosts string) {
	for host := range strings.SplitSeq(hosts, "") {
		if n := c.nodes[host]; n != nil {
			n.Stop()
			c.nodes[host] = nil
		}
		c.web.Cut(host)
	}
}

// restart starts the stopped nodes among those with the given letters.
func (c *testCluster) restart(hosts string) {
	for _, host := range c.hosts {
		if c.nodes[host] == nil && strings.Contains(hosts, host) {
			c.start(host)
		}
	}
}

// heal ends all faults.
func (c *testCluster) heal() {
	c.network.HealAll()
	c.web.HealAll()
	for _, host := range []string{"a", "b", "c"} {
		c.throttle(host, 0)
	}
	c.restart(strings.Join(c.hosts, ""))
}

// client returns a client of a database on a node. The only node of a cluster has every name.
func (c *testCluster) client(host, database string) client {
	if len(c.hosts) == 1 {
		host = c.hosts[0]
	}
	return client{cluster: c, node: c.nodes[host], host: host, database: database}
}
