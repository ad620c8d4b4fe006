package node_test

import (
	"context"
	"crypto/tls"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

type dialFunc func(ctx context.Context, address string) (net.Conn, error)

func (f dialFunc) Dial(ctx context.Context, address string) (net.Conn, error) { return f(ctx, address) }

// dialAs connects to n with the protocol that nodes use among themselves, and requests the named
// service, such as "members" (membership changes) or "join". It presents pair, which may be nil,
// and claims the given instance ID, which identifies a node's data directory. The Raft ID and the
// tag that it claims are made up.
func dialAs(t *testing.T, n *nodetest.Node, pair *cert.Pair, instance, service string) (*transport.Conn, error) {
	t.Helper()
	tlsConfig := n.TLS(pair)
	tlsConfig.NextProtos = []string{security.NodeProtocol}
	endpoint := transport.New(transport.Options{
		Network: dialFunc(func(ctx context.Context, address string) (net.Conn, error) {
			return (&tls.Dialer{Config: tlsConfig}).DialContext(ctx, "tcp", address)
		}),
		Logger: slog.New(slog.DiscardHandler), Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)),
		Self: func() transport.Identity {
			return transport.Identity{
				ClusterID: n.Server.Cluster().State().ClusterID, RaftID: 77, Tag: "X", Instance: instance, NewestVersion: state.NewestVersion,
			}
		},
	})
	t.Cleanup(endpoint.Close)
	return endpoint.DialAddress(t.Context(), strings.TrimPrefix(n.URL, "https://"), service)
}

// Node A refuses a connection without a certificate, with a user's certificate, with a node
// certificate from a foreign CA, with node B's certificate but another instance ID, and with a
// certificate of another cluster. It accepts B's certificate and instance ID only until B is
// removed, which also closes the open connection.
func TestPeers_OnlyMembersCanConnect(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	nodes := nodetest.Start(t, t.TempDir()).AddNodes(1)
	a, b := nodes[0], nodes[1]
	text, err := os.ReadFile(filepath.Join(b.Dir, "certificates", "node.pem"))
	if err != nil {
		t.Fatal(err)
	}
	certOfB, err := cert.ParsePair(text, "", "node.pem")
	if err != nil {
		t.Fatal(err)
	}
	identityOfB, _ := cert.NodeIdentity(certOfB.Leaf)
	issueByForeignCA := func(n cert.Node) *cert.Pair {
		ca, err := cert.NewAuthority(time.Now())
		if err != nil {
			t.Fatal(err)
		}
		leaf, err := ca.IssueNode(n, certOfB.Key.Public(), time.Now())
		if err != nil {
			t.Fatal(err)
		}
		return &cert.Pair{Key: certOfB.Key, Leaf: leaf}
	}
	wantRefused := func(code *errcode.Descriptor, pair *cert.Pair, instance string) {
		t.Helper()
		for _, service := range []string{"members", "join"} {
			if _, err := dialAs(t, a, pair, instance, service); err == nil || !strings.Contains(err.Error(), code.Code) {
				t.Errorf("%s: got %v, want %s", service, err, code.Code)
			}
		}
		wantLogged(t, code, a)
	}
	wantRefused(errcode.NotANode, nil, identityOfB.Instance)
	wantRefused(errcode.NotANode, a.Admin, identityOfB.Instance)
	wantRefused(errcode.NotANode, issueByForeignCA(identityOfB), identityOfB.Instance)
	wantRefused(errcode.NotANode, certOfB, "somebody else")
	wantRefused(errcode.OtherCluster, issueByForeignCA(cert.Node{ClusterID: "other", Instance: identityOfB.Instance}), identityOfB.Instance)
	a.WantStatus(certOfB, 403, "GET", "/databases", "") // a node certificate is not a user credential

	conn, err := dialAs(t, a, certOfB, identityOfB.Instance, "members")
	if err != nil {
		t.Fatal(err)
	}
	a.WantStatus(a.Admin, 200, "DELETE", "/admin/cluster/node?nodeTag=B", "")
	defer time.AfterFunc(time.Minute, func() { t.Error("the connection is still open a minute after the node was removed"); _ = conn.Close() }).Stop()
	if _, _, err := conn.Receive(); err == nil {
		t.Error("Receive succeeded after the node was removed, want an error")
	}
	wantRefused(errcode.NodeRemoved, certOfB, identityOfB.Instance)
}
