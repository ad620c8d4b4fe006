package replication_test

import (
	"crypto/rand"
	"encoding/base64"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/test/nodes"
	"github.com/rookerydb/rookery/test/thirdparty"
)

// Two servers replicate to each other, and neither may echo a change, that is, send it back to the
// server that it came from. B replicates to A through a proxy that counts bytes, so an echo of A's
// large document would show in that count.
func TestBidirectional_ConvergesWithoutEcho(t *testing.T) {
	t.Parallel()
	a, b := startPlain(t), startPlain(t)
	proxyToA := thirdparty.NewProxy(t, strings.TrimPrefix(a.URL, "http://"))
	if out := a.run("replication", "add", a.shopURL, b.shopURL, "--wait=2m"); !strings.Contains(out, "Connected to "+b.URL) {
		t.Errorf("replication add printed %q, want it to report the connection", out)
	}
	b.run("replication", "add", b.shopURL, "http://"+proxyToA.Address+"/Shop")
	noise := make([]byte, 1<<20)
	_, _ = rand.Read(noise) // incompressible, so that an echo would show in the byte count
	large := base64.StdEncoding.EncodeToString(noise)
	a.put(large, "large")
	b.awaitValue(large, "large")
	b.put("b", "marker")
	a.awaitValue("b", "marker")
	// An empty Cut breaks nothing; this call only reads the byte count.
	if _, bytes := proxyToA.SetCut(thirdparty.Cut{}); bytes > len(noise)/10 {
		t.Errorf("%d bytes passed from B to A, want less than a tenth of the document (no echo)", bytes)
	}
	b.run("document", "delete", b.shopURL, "large")
	a.awaitValue("", "large")
}

func TestConflicts_ResolveIdenticallyOnBothSides(t *testing.T) {
	t.Parallel()
	a, b := startPlain(t), startPlain(t)
	a.put("early", "x")
	b.put("late", "x")
	b.put("early", "y")
	a.put("late", "y")
	a.run("replication", "add", a.shopURL, b.shopURL)
	b.run("replication", "add", b.shopURL, a.shopURL)
	a.awaitValue("late", "x", "y")
	b.awaitValue("late", "x", "y")
	a.put("after", "x") // this write descends from both conflicting versions
	b.awaitValue("after", "x")
}

func TestDelay_DefersChangesUntilDelayIsRemoved(t *testing.T) {
	t.Parallel()
	a, b := startPlain(t), startPlain(t)
	a.put("1", "x")
	a.run("replication", "add", a.shopURL, b.shopURL, "--delay=1d")
	a.awaitStatus("Connected to", `"Items":1`)
	b.wantAbsent("x")
	a.run("replication", "add", a.shopURL, b.shopURL, "--replace")
	b.awaitValue("1", "x")
	a.awaitStatus(`"Items":0`)
}

// Replication between secured servers with encrypted databases fails without TLS, without the
// destination's certificate authority (the status then points to its ca.pem), with a read-only API
// key, and after the API key is revoked. It works with an API key that may write, and with a client
// certificate.
func TestSecured_NeedsTrustAndWriteAccess(t *testing.T) {
	t.Parallel()
	a, b := startSecured(t, "--encrypted"), startSecured(t, "--encrypted")
	a.put("1", "x")
	add := func(to string, flags ...string) {
		t.Helper()
		a.run(append([]string{"replication", "add", a.shopURL, to, "--replace", "--wait=0"}, flags...)...)
	}
	if _, err := a.tryRun("", "replication", "add", a.shopURL, strings.Replace(b.shopURL, "https", "http", 1)); err == nil || !strings.Contains(err.Error(), "is encrypted") {
		t.Errorf("replication add without TLS = %v, want an error that the database is encrypted", err)
	}
	ca := "--to-ca=" + b.path("data/certificates/ca.pem")
	b.run("api-key", "create", b.URL, "reader", "--access=Shop=Read", "--out=reader.key")
	b.run("api-key", "create", b.URL, "writer", "--access=Shop=ReadWrite", "--out=writer.key")
	add(b.shopURL, "--to-key-file="+b.path("writer.key"))
	a.awaitStatus("certificates/ca.pem")
	add(b.shopURL, ca, "--to-key-file="+b.path("reader.key"))
	a.awaitStatus("not-permitted")
	b.wantAbsent("x")
	add(b.shopURL, ca, "--to-key-file="+b.path("writer.key"))
	b.awaitValue("1", "x")

	for line := range strings.Lines(b.run("api-key", "list", b.URL)) {
		if strings.Contains(line, "writer") {
			b.run("api-key", "revoke", b.URL, strings.Fields(line)[0])
		}
	}
	a.awaitStatus("api-key-refused")
	a.put("2", "x")
	add(b.shopURL, "--to-cert="+b.cert)
	b.awaitValue("2", "x")
	if log := b.run("audit", "list", b.URL, "-o", "ndjson"); !strings.Contains(log, "GET /replication/connect") || !strings.Contains(log, "101") {
		t.Errorf("want an entry for GET /replication/connect with status 101 (Switching Protocols) in the audit log, got:\n%s", log)
	}
}

// The replication task is given the address of node C of the destination cluster, in which only
// node A has the database. The task must find node A, and connect to it.
func TestDestination_IsDiscoveredThroughNodeWithoutReplica(t *testing.T) {
	to := testCluster{nodes.Start(t, nodes.Options{Binary: binary(t), Replicas: 1}), t}
	from := startPlain(t)
	from.run("replication", "add", from.shopURL, to.PublicURLs()[2]+"/"+nodes.Database)
	from.awaitStatus("Connected to " + to.PublicURLs()[0])
}

func TestDestination_NeedsClusterVersion5(t *testing.T) {
	t.Parallel()
	from, to := startPlain(t), startServer(t, nil, "--ServerUrl=http://127.0.0.1:0", "--Cluster.MaximalAllowedClusterVersion=4").createShop()
	from.put("1", "x")
	from.run("replication", "add", from.shopURL, to.shopURL)
	from.awaitStatus("needs cluster version 5")
	to.wantAbsent("x")
}
