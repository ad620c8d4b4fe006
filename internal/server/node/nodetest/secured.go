package nodetest

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/logbuffer"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// Node is a secured node under test.
type Node struct {
	*node.Node
	URL string
	Dir string
	// Admin is the client certificate of the cluster's first administrator.
	Admin *cert.Pair
	Log   *Log
	Close func() // kills the node; also called when the test ends

	tb testing.TB
}

// Start starts a node with its data in dir. The settings have the form of command-line arguments.
func Start(tb testing.TB, dir string, settings ...string) *Node {
	tb.Helper()
	n, err := TryStart(tb, dir, nil, settings...)
	must(tb, err)
	return n
}

// TryStart is like Start, but returns an error if the node refuses to start. If change is not nil,
// it is called last to modify the options. Admin is nil unless the node created its cluster.
func TryStart(tb testing.TB, dir string, change func(*node.Options), settings ...string) (*Node, error) {
	tb.Helper()
	cfg, _, err := config.Parse(append([]string{"--DataDir=" + dir, "--ServerUrl=https://127.0.0.1:0"}, settings...), nil, nil)
	if err != nil {
		return nil, err
	}
	l, err := new(net.ListenConfig).Listen(tb.Context(), "tcp", cfg.ServerURLs[0].Address())
	must(tb, err)
	n := &Node{URL: "https://" + l.Addr().String(), Dir: dir, Log: &Log{changed: make(chan struct{})}, tb: tb}
	o := node.Options{
		Config: cfg, Logger: slog.New(slog.NewTextHandler(n.Log, nil)), Version: "test", URL: n.URL,
		Hosts: []string{"127.0.0.1"}, Listeners: []net.Listener{l},
		ListenNodes: func(string) (net.Listener, string, error) {
			l, err := new(net.ListenConfig).Listen(tb.Context(), "tcp", "127.0.0.1:0")
			must(tb, err)
			return l, l.Addr().String(), nil
		},
	}
	if change != nil {
		change(&o)
	}
	if n.Node, err = node.Start(o); err != nil {
		return nil, err
	}
	n.Close = sync.OnceFunc(func() { must(tb, n.Kill()) })
	tb.Cleanup(n.Close)
	if pfx, err := os.ReadFile(n.Server.Security().FilePath(security.AdminPFXFile)); err == nil {
		n.Admin, err = cert.ParsePair(pfx, "", security.AdminPFXFile)
		must(tb, err)
	}
	return n, nil
}

// RetainLog is a change for TryStart that makes the log available to the API and debug packages.
func RetainLog(o *node.Options) {
	o.Logs = logbuffer.New(o.Logger.Handler(), slog.LevelInfo)
	o.Logger = slog.New(o.Logs)
}

// ForeignCertificate returns a client certificate from an unrelated CA, valid for one hour starting
// at notBefore.
func ForeignCertificate(tb testing.TB, notBefore time.Time) *cert.Pair {
	tb.Helper()
	ca, err := cert.NewAuthority(notBefore)
	must(tb, err)
	key, err := cert.NewKey()
	must(tb, err)
	pair, err := ca.IssueClient("stranger", key, notBefore, notBefore.Add(time.Hour))
	must(tb, err)
	return pair
}

// Register registers a client certificate with the grant g, and returns the certificate.
func (n *Node) Register(client *cert.Pair, g access.Grant) *cert.Pair {
	n.tb.Helper()
	must(n.tb, n.Server.Security().Registry(access.UnsecuredCaller(), "").Put(n.tb.Context(), "user", client.Leaf, g))
	return client
}

// TLS returns the configuration of a client that trusts the node. If client is nil, it sends no
// certificate.
func (n *Node) TLS(client *cert.Pair) *tls.Config {
	c := &tls.Config{RootCAs: x509.NewCertPool()}
	c.RootCAs.AddCert(n.Admin.Issuers[0])
	if client != nil {
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return client.TLS(), nil }
	}
	return c
}

// WantStatus sends a request on a new connection, checks the status, and returns the body. The
// headers are alternating names and values.
func (n *Node) WantStatus(client *cert.Pair, status int, method, path, body string, headers ...string) string {
	n.tb.Helper()
	req, err := http.NewRequestWithContext(n.tb.Context(), method, n.URL+path, strings.NewReader(body))
	must(n.tb, err)
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	resp, err := (&http.Transport{TLSClientConfig: n.TLS(client), DisableKeepAlives: true}).RoundTrip(req)
	must(n.tb, err)
	defer func() { _ = resp.Body.Close() }()
	respBody, err := io.ReadAll(resp.Body)
	if must(n.tb, err); resp.StatusCode != status {
		n.tb.Fatalf("%s %s: status %d, want %d: %s", method, path, resp.StatusCode, status, respBody)
	}
	return string(respBody)
}

// Log captures the log output of a node.
type Log struct {
	mu      sync.Mutex // guards the fields below
	text    strings.Builder
	changed chan struct{}
}

func (l *Log) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.changed)
	l.changed = make(chan struct{})
	return l.text.Write(line)
}

// Await waits until the log contains substr, and returns the whole log. With an empty substr, it
// returns the current log at once.
func (l *Log) Await(tb testing.TB, substr string) string {
	tb.Helper()
	for timeout := time.After(time.Minute); ; {
		l.mu.Lock()
		text, changed := l.text.String(), l.changed
		l.mu.Unlock()
		if strings.Contains(text, substr) {
			return text
		}
		select {
		case <-changed:
		case <-timeout:
			tb.Fatalf("timed out waiting for %q in the log:\n%s", substr, text)
		}
	}
}

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}
