//go:build nettools && linux

package nettools

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/server/security/delegation"
	"github.com/rookerydb/rookery/test/thirdparty"
)

const (
	adminPath    = "/admin/certificates"
	workerHeader = `{"DatabaseName":"Shop","Operation":"Subscription","OperationVersion":53000}`
	openChanges  = "GET /databases/Shop/changes HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n" +
		"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
)

// fixture is a secured node behind a proxy that terminates TLS. The proxy is an administrator, so
// that a test fails if a client gets the proxy's rights. Its certificate expires in half an hour.
type fixture struct {
	t               *testing.T
	direct, proxied *nodetest.Node // the same node at two addresses
	proxyCert       *cert.Pair
	proxyCertPath   string
	clockOffset     atomic.Int64
}

func newFixture(t *testing.T, settings ...string) *fixture {
	t.Helper()
	f := &fixture{t: t, proxyCert: nodetest.ForeignCertificate(t, time.Now().Add(-30*time.Minute))}
	n, err := nodetest.TryStart(t, t.TempDir(), func(o *node.Options) {
		o.Now = func() time.Time { return time.Now().Add(time.Duration(f.clockOffset.Load())) }
	}, append(settings, "--Security.WellKnownCertificates.Proxy="+cert.Fingerprint(f.proxyCert.Leaf))...)
	must(t, err)
	n.Register(f.proxyCert, access.Grant{Clearance: access.ClusterAdmin})
	n.WantStatus(n.Admin, 201, "PUT", "/admin/databases?name=Shop", `{"DatabaseName":"Shop"}`)
	f.proxyCert.Issuers = n.Admin.Issuers
	text, err := f.proxyCert.PEM()
	must(t, err)
	path := filepath.Join(t.TempDir(), "proxy.pem")
	must(t, os.WriteFile(path, text, 0o600))
	proxy := Start(t, "proxy", hostPort(n), "--proxy-cert", path, "--server-cert", n.Server.Security().FilePath("node.pem"))
	proxied := *n
	proxied.URL = "https://" + proxy.NextAddress()
	f.proxyCertPath = path
	f.direct = n
	f.proxied = &proxied
	return f
}

func hostPort(n *nodetest.Node) string { return strings.TrimPrefix(n.URL, "https://") }

func (f *fixture) newUser(clearance access.Clearance) *cert.Pair {
	return f.direct.Register(nodetest.ForeignCertificate(f.t, time.Now()), access.Grant{Clearance: clearance})
}

func (f *fixture) revoke(c *cert.Pair) {
	f.direct.WantStatus(f.direct.Admin, 204, "DELETE", adminPath+"?thumbprint="+cert.Thumbprint(c.Leaf), "")
}

func (f *fixture) dial(n *nodetest.Node, client *cert.Pair, protocols ...string) *tls.Conn {
	f.t.Helper()
	config := n.TLS(client)
	config.NextProtos = protocols
	conn, err := tls.Dial("tcp", hostPort(n), config)
	must(f.t, err)
	f.t.Cleanup(func() { conn.Close() })
	must(f.t, conn.SetDeadline(time.Now().Add(30*time.Second)))
	return conn
}

// exchange sends a request through the proxy, and reads until the response contains want.
func (f *fixture) exchange(client *cert.Pair, request, want string) *tls.Conn {
	f.t.Helper()
	conn := f.dial(f.proxied, client)
	_, err := io.WriteString(conn, request)
	must(f.t, err)
	in := bufio.NewReader(conn)
	for got := ""; !strings.Contains(got, want); {
		part, err := in.ReadString(want[len(want)-1])
		if got += part; err != nil {
			f.t.Fatalf("got %q and %v, want %q", got, err, want)
		}
	}
	return conn
}

// wantRefusal sends a header for client straight to the node.
func (f *fixture) wantRefusal(sender *cert.Pair, client *x509.Certificate, want string) {
	f.t.Helper()
	identity := delegation.Client{Address: netip.MustParseAddrPort("127.0.0.1:1"), Chain: []*x509.Certificate{client}}
	conn := f.dial(f.direct, sender, delegation.Protocol)
	if err := delegation.Send(conn, identity); err == nil || !strings.Contains(err.Error(), want) {
		f.t.Fatalf("Send = %v, want %q", err, want)
	}
	f.wantClosed(conn)
}

func (f *fixture) wantClosed(conns ...*tls.Conn) {
	f.t.Helper()
	for _, conn := range conns {
		if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
			f.t.Fatal("the connection is still open")
		}
	}
}

func TestDelegation_GrantsOnlyTheClientsRights(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.proxied.WantStatus(f.direct.Admin, 200, "GET", adminPath, "")
	f.exchange(f.direct.Admin, workerHeader, `"Ok"`)
	for _, client := range []*cert.Pair{nil, f.newUser(access.ValidUser), nodetest.ForeignCertificate(t, time.Now())} {
		f.proxied.WantStatus(client, 403, "GET", adminPath, "")
		f.exchange(client, workerHeader, "AuthorizationFailed")
	}
}

func TestDelegation_RefusesForgedHeader(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	admin := f.direct.Admin
	for _, sender := range []*cert.Pair{nil, f.newUser(access.ValidUser), admin} {
		f.wantRefusal(sender, admin.Leaf, "not a trusted proxy")
	}
	f.exchange(nil, "\x00\x0b127.0.0.1:1\x00\x00\x00\x00GET / HTTP/1.1\r\nHost: localhost\r\n\r\n", "400 Bad Request")
	for _, n := range []*nodetest.Node{f.direct, f.proxied} {
		n.WantStatus(nil, 403, "GET", adminPath, "", "Client-Cert", ":"+base64.StdEncoding.EncodeToString(admin.Leaf.Raw)+":")
	}
}

func TestDelegation_NeverYieldsNodeIdentity(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.wantRefusal(f.proxyCert, f.direct.Server.Security().OwnCertificate().Leaf, "cannot act for the node")
	f.wantRefusal(f.proxyCert, f.newUser(access.ClusterNode).Leaf, "cannot act for the node")
}

func TestDelegation_FollowsRevocationAndExpiry(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(f *fixture, user *cert.Pair){
		"client revoked": func(f *fixture, user *cert.Pair) {
			f.revoke(user)
			f.proxied.WantStatus(user, 403, "GET", adminPath, "")
		},
		"client expired": func(f *fixture, user *cert.Pair) {
			f.clockOffset.Store(int64(time.Until(user.Leaf.NotAfter) + time.Minute))
			f.proxied.WantStatus(user, 403, "GET", adminPath, "")
		},
		"proxy revoked": func(f *fixture, user *cert.Pair) {
			f.revoke(f.proxyCert)
			f.wantRefusal(f.proxyCert, user.Leaf, "not registered")
		},
		"proxy expired": func(f *fixture, _ *cert.Pair) {
			admin := f.exchange(f.direct.Admin, openChanges, "101 Switching")
			f.clockOffset.Store(int64(time.Until(f.proxyCert.Leaf.NotAfter) + time.Minute))
			f.wantRefusal(f.proxyCert, f.direct.Admin.Leaf, "expired")
			f.wantClosed(admin)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			user := nodetest.ForeignCertificate(t, time.Now().Add(-45*time.Minute))
			f.direct.Register(user, access.Grant{Clearance: access.Operator})
			f.proxied.WantStatus(user, 201, "PUT", "/databases/Shop/subscriptions", `{"Name":"all","Query":"from Orders"}`)
			worker := f.exchange(user, workerHeader+`{"SubscriptionName":"all","MaxDocsPerBatch":1}`, "Accepted")
			webSocket := f.exchange(user, openChanges, "101 Switching")
			end(f, user)
			f.wantClosed(worker, webSocket)
		})
	}
}

func TestTLSCheck_NodeSurvivesAllCasesWithoutLeak(t *testing.T) {
	n := nodetest.Start(t, t.TempDir())
	n.WantStatus(n.Admin, 200, "GET", adminPath, "")
	goroutines := goleak.IgnoreCurrent()
	sockets := countSockets(t, os.Getpid())
	admin := n.Server.Security().FilePath(security.AdminPEMFile)
	out, err := exec.Command(Binary(t), "tls-check", hostPort(n), "--cert", admin).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "130 of 130 cases passed") {
		t.Fatalf("tls-check: %v\n%s", err, out)
	}
	n.WantStatus(n.Admin, 200, "GET", adminPath, "")
	thirdparty.Await(t, "the goroutines have ended", func() error { return goleak.Find(goroutines) })
	awaitSocketsAtMost(t, os.Getpid(), sockets)
}

func TestDelegation_GivesWorkersTheProxysCertificate(t *testing.T) {
	t.Parallel()
	check := func(settings ...string) {
		t.Helper()
		f := newFixture(t, settings...)
		proxy := Start(t, "proxy", hostPort(f.direct), "--proxy-cert", f.proxyCertPath, "--server-cert", f.proxyCertPath)
		config := f.direct.TLS(f.direct.Admin)
		config.InsecureSkipVerify = true // workers compare the certificate instead
		conn, err := tls.Dial("tcp", proxy.NextAddress(), config)
		must(t, err)
		defer conn.Close()
		_, err = io.WriteString(conn, "GET /info/tcp HTTP/1.0\r\nHost: localhost\r\n\r\n")
		must(t, err)
		want := `"Url":"tcp://localhost:443","Urls":[],"Certificate":"` + base64.StdEncoding.EncodeToString(f.proxyCert.Leaf.Raw)
		if got, err := io.ReadAll(conn); !strings.Contains(string(got), want) {
			t.Errorf("with %q, got %q and %v, want %s", settings, got, err, want)
		}
	}
	check()
	check("--PublicServerUrl=https://localhost", "--PublicServerUrl.Tcp=tcp://127.0.0.1:1")
}

func TestDelegation_DisconnectsClientWhenNodeCloses(t *testing.T) {
	t.Parallel()
	conn := newFixture(t).exchange(nil, "HEAD / HTTP/1.0\r\n\r\n", "HTTP/1.0")
	if _, err := io.Copy(io.Discard, conn.NetConn()); err != nil {
		t.Errorf("reading the socket to its end: %v", err)
	}
}

func TestDelegation_AuditsProxies(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	admin := f.direct.Admin
	wantEntry := func(proxy *cert.Pair, text string) {
		t.Helper()
		got := f.direct.WantStatus(admin, 200, "GET", "/admin/audit?pageSize=1", "")
		if !strings.Contains(got, `"Proxy":"`+cert.Thumbprint(proxy.Leaf)) || !strings.Contains(got, text) {
			t.Errorf("last entry = %s, want the proxy and %q", got, text)
		}
	}
	f.proxied.WantStatus(admin, 201, "PUT", "/admin/databases?name=Other", `{"DatabaseName":"Other"}`)
	wantEntry(f.proxyCert, "name=Other")
	f.exchange(f.newUser(access.ValidUser), workerHeader, "AuthorizationFailed")
	wantEntry(f.proxyCert, "TCP Subscription")
	f.wantRefusal(admin, admin.Leaf, cert.Thumbprint(admin.Leaf))
	wantEntry(admin, "untrusted-proxy")
}
