package security

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	mathrand "math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/acme"
	"github.com/rookerydb/rookery/internal/server/security/acme/acmetest"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/storage/secret"
)

// testCluster is three nodes that share a cluster key and a clock. Their services are not created
// by Open: only the part that manages server certificates (loadServingCerts) is initialized. In
// place of a node certificate, each service has the cluster's CA in nodeCert, so tests can issue
// certificates with it.
type testCluster struct {
	t        *testing.T
	nodes    []*Service
	stopNode []func()
	// clockOffset is a time.Duration by which the clock of the services is ahead of real time.
	clockOffset atomic.Int64
}

func newTestCluster(t *testing.T, settings ...string) *testCluster {
	t.Helper()
	c, network := &testCluster{t: t}, &clustertest.Network{}
	cfg, _, err := config.Parse(append([]string{"--DataDir=data", "--Setup.Mode=Secured"}, settings...), nil, nil)
	c.must(err)
	ca, err := cert.NewAuthority(time.Now())
	c.must(err)
	list := []state.Node{{Tag: "A", Address: "a"}, {Tag: "B", Address: "b"}, {Tag: "C", Address: "c"}}
	for i, n := range list {
		disk, ticks, port, log := memfs.New(), time.NewTicker(30*time.Millisecond), network.Join(n.Address), slog.New(slog.DiscardHandler)
		clustertest.Bootstrap(t, disk, "System", n.Tag, list...)
		c.must(disk.MkdirAll("data/" + DirName))
		member, err := cluster.Open(cluster.Options{
			FS: disk, Dir: "System", Now: time.Now, Rand: mathrand.New(mathrand.NewPCG(uint64(i), 1)), Logger: log, Ticks: ticks.C, Network: port,
		})
		c.must(err)
		member.SetListenAddress(n.Address)
		go func() { _ = member.Serve(port) }()
		s := &Service{
			opts: Options{
				Config: cfg, FS: disk, HostFS: vfs.OS(), Cluster: member, Logger: log,
				Now: func() time.Time { return time.Now().Add(time.Duration(c.clockOffset.Load())) },
			},
		}
		key, err := secret.Seal(&[secret.KeyBytes]byte{1}, rand.Reader, secret.Options{})
		c.must(err)
		s.clusterKey.Store(key)
		s.nodeCert.Store(ca)
		s.authorities.kind = "authority"
		c.must(s.loadServingCerts(t.Context()))
		c.nodes, c.stopNode = append(c.nodes, s), append(c.stopNode, sync.OnceFunc(func() { _, _ = member.Close(), port.Close(); ticks.Stop() }))
		t.Cleanup(c.stopNode[i])
	}
	signerChange, err := c.nodes[0].putSigner(ca, nil)
	c.must(err)
	c.must(c.nodes[0].propose(t.Context(), "", signerChange))
	for _, n := range c.nodes {
		c.must(n.opts.Cluster.WaitIndex(t.Context(), c.nodes[0].state().Index))
	}
	return c
}

func (c *testCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// run starts the background loops of node i, and returns a function that kills the node.
func (c *testCluster) run(i int) (kill func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { c.nodes[i].maintainServingCerts(ctx) })
	kill = func() { c.stopNode[i](); cancel(); wg.Wait() }
	c.t.Cleanup(kill)
	return kill
}

// awaitPresented waits until each of nodes presents a certificate that is valid for name and
// differs from old, and returns that certificate.
func (c *testCluster) awaitPresented(name string, old *x509.Certificate, nodes ...int) (leaf *x509.Certificate) {
	c.t.Helper()
	for _, i := range nodes {
		acmetest.Await(c.t, "a certificate for "+name, func() bool {
			presented, _ := c.nodes[i].ServerCertificate(&tls.ClientHelloInfo{ServerName: name})
			leaf = presented.Leaf
			return leaf.VerifyHostname(name) == nil && !leaf.Equal(old)
		})
	}
	return leaf
}

// Pebble is the test CA of Let's Encrypt (see package acmetest). Its certificates are valid for 90
// days here, so advancing the clock by 82 days makes the renewal due.
func TestPebble_RenewalContinuesAfterOrderingNodeIsKilled(t *testing.T) {
	acmeServer := acmetest.Start(t)
	c := newTestCluster(t, acmeServer.Arguments("*.db.test")...)
	kill := c.run(0)
	first := c.awaitPresented("a.db.test", nil, 0)
	c.run(1)
	c.run(2)
	if shared := c.awaitPresented("b.db.test", nil, 1, 2); !shared.Equal(first) || acmeServer.Orders() != 1 {
		t.Fatalf("the nodes placed %d orders, want 1 order and one shared certificate", acmeServer.Orders())
	}
	if caller, err := c.nodes[1].Identify([]*x509.Certificate{first}); err == nil || caller.May(access.AnyUser, "") {
		t.Error("Identify accepted the ACME certificate as a client credential, want an error")
	}
	kill()
	c.clockOffset.Store(int64(82 * 24 * time.Hour))
	if c.awaitPresented("b.db.test", first, 1, 2); acmeServer.Orders() != 2 {
		t.Errorf("got %d orders, want 2", acmeServer.Orders())
	}
}

// The node that has placed an order is killed. When its attempt has timed out, another node
// completes that order instead of placing a second one.
func TestPebble_AnotherNodeResumesTheOrder(t *testing.T) {
	acmeServer := acmetest.Start(t)
	c := newTestCluster(t, acmeServer.Arguments("db.test")...)
	stuckSettings := acmeServer.Settings("db.test")
	// The hook is the program that creates the DNS TXT record for an order's challenge. The program
	// "true" succeeds without creating the record, so node A's order gets stuck.
	stuckSettings.Hook.Path = "true"
	a := c.nodes[0]
	var err error
	a.serving.acme.client, err = acme.New(acme.Options{ACME: stuckSettings, Transport: a.serving.acme.transport, Now: a.opts.Now, Logger: a.opts.Logger})
	c.must(err)
	kill := c.run(0)
	acmetest.Await(t, "the order", func() bool { return acmeServer.Orders() == 1 })
	kill()
	c.run(1)
	c.run(2)
	c.clockOffset.Store(int64(acme.AttemptTimeout + time.Minute))
	if c.awaitPresented("db.test", nil, 1, 2); acmeServer.Orders() != 1 {
		t.Errorf("got %d orders, want 1", acmeServer.Orders())
	}
}

func TestSealedStore_RejectsStaleWriter(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t)
	a, b := &sealedStore{c.nodes[0], c.nodes[0].state()}, &sealedStore{c.nodes[1], c.nodes[1].state()}
	const secretText = "a private key"
	c.must(a.Save(t.Context(), "order", []byte("first")))
	c.must(a.Save(t.Context(), "order", []byte(secretText)))
	if err := b.Save(t.Context(), "order", []byte("late")); !errors.As(err, new(*state.SecurityConflictError)) {
		t.Errorf("got %v, want a conflict", err)
	}
	if got, err := a.Load("order"); string(got) != secretText || bytes.Contains(a.service.serving.acme.records.rows(a.snapshot)["order"].value.Sealed, got) {
		t.Errorf("Load = %q, %v, want the saved text, stored only in encrypted form", got, err)
	}
}

// An uploaded certificate is served by all nodes, including one that lacked the cluster key at
// first. The test also checks that the upload is not accepted as a client certificate, that
// checkExpiry complains on day 85 of its 90 days, and that a configured certificate that was issued
// after the upload takes precedence.
func TestReplace_ReachesAllNodes(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t)
	pair := &cert.Pair{}
	var err error
	pair.Key, err = cert.NewKey()
	c.must(err)
	pair.Leaf, err = c.nodes[0].nodeCert.Load().IssueNode(cert.Node{ClusterID: "other", Hosts: []string{"db.test"}}, pair.Key.Public(), time.Now())
	c.must(err)
	text, err := pair.PEM()
	c.must(err)
	c.run(1)
	key := c.nodes[2].clusterKey.Swap(nil) // simulate a node that is still joining
	c.must(c.nodes[0].ReplaceServerCertificate(t.Context(), "", text, ""))
	c.must(c.nodes[2].opts.Cluster.WaitIndex(t.Context(), c.nodes[0].state().Index))
	c.must(c.nodes[2].initServingCerts(t.Context()))
	c.nodes[2].clusterKey.Store(key)
	c.run(2)
	c.awaitPresented("db.test", nil, 0, 1, 2)
	if _, err := c.nodes[1].Identify([]*x509.Certificate{pair.Leaf}); err == nil {
		t.Error("Identify accepted an uploaded certificate that replaces no configured one, want an error")
	}

	c.must(c.nodes[0].checkExpiry(t.Context()))
	c.clockOffset.Store(int64(85 * 24 * time.Hour))
	if c.nodes[0].checkExpiry(t.Context()) == nil {
		t.Error("checkExpiry = nil five days before expiration, want an error")
	}
	newer := &cert.Pair{Key: pair.Key}
	newer.Leaf, err = c.nodes[0].nodeCert.Load().IssueNode(cert.Node{ClusterID: "other", Hosts: []string{"db.test"}}, pair.Key.Public(), c.nodes[0].opts.Now())
	c.must(err)
	lateNode := &Service{opts: c.nodes[0].opts} // a node that has never seen the upload
	lateNode.opts.FS = memfs.New()
	c.must(lateNode.loadServingCerts(t.Context()))
	if got, err := lateNode.chooseServerCert(lateNode.state(), newer); got != newer {
		t.Errorf("chooseServerCert did not prefer the newer configured certificate to an old upload (error: %v)", err)
	}
}

func FuzzParseServerPair(f *testing.F) {
	f.Add([]byte("-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n"))
	f.Add([]byte("MAA=\n"))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, data []byte) {
		if pair, err := parseServerPair(data, "", "input"); (pair == nil) == (err == nil) {
			t.Errorf("parseServerPair = %v, %v, want exactly one of them to be nil", pair, err)
		}
		_, _, _ = cert.ParseChain(data, "", "input")
	})
}
