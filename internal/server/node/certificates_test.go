package node_test

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/acme/acmetest"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/node"
)

// certFixture is an organization's own CA, and a node that uses certificates from it.
type certFixture struct {
	*node.Node
	t            *testing.T
	ca           *cert.Pair
	dir, address string
	kill         func()
}

func newCertFixture(t *testing.T) *certFixture {
	t.Helper()
	t.Parallel()
	s := &certFixture{t: t, dir: t.TempDir()}
	s.ca = s.newCA()
	return s
}

func (f *certFixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *certFixture) newCA() *cert.Pair {
	ca, err := cert.NewAuthority(time.Now())
	f.must(err)
	return ca
}

// issue returns a server and client certificate for db.test that expires in the given number of
// days. Both key and change may be nil.
func (f *certFixture) issue(ca *cert.Pair, days int, key crypto.Signer, change func(*x509.Certificate)) *cert.Pair {
	var err error
	if key == nil {
		key, err = cert.NewKey()
		f.must(err)
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "db.test"}, DNSNames: []string{"db.test"},
		NotBefore: time.Now().AddDate(0, 0, -2), NotAfter: time.Now().AddDate(0, 0, days),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if change != nil {
		change(template)
	}
	leaf, err := ca.Sign(template, key.Public())
	f.must(err)
	return &cert.Pair{Key: key, Leaf: leaf, Issuers: []*x509.Certificate{ca.Leaf}}
}

func (f *certFixture) newCert() *cert.Pair { return f.issue(f.ca, 30, nil, nil) }

func withUsage(usage x509.ExtKeyUsage) func(*x509.Certificate) {
	return func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{usage} }
}

func (f *certFixture) pfx(pair *cert.Pair, password string) []byte {
	data, err := pair.PFX(password)
	f.must(err)
	return data
}

// writeFile atomically replaces a file in the fixture's directory, and returns its path.
func (f *certFixture) write(name string, data []byte) string {
	file := filepath.Join(f.dir, name)
	f.must(os.WriteFile(file+".tmp", data, 0o700))
	f.must(os.Rename(file+".tmp", file))
	return file
}

// writeServerCert writes pair to the server's certificate file, and returns the setting that refers
// to the file.
func (f *certFixture) writeServerCert(pair *cert.Pair) string {
	return "--Security.Certificate.Path=" + f.write("server.pfx", f.pfx(pair, ""))
}

// writeScript writes a shell script that runs in the fixture's directory, and returns the settings
// that make it the certificate program with the given name.
func (f *certFixture) script(name, text string) []string {
	if runtime.GOOS == "windows" {
		f.t.Skip("needs a shell")
	}
	key := "--Security.Certificate." + name + ".Exec"
	return []string{key + "=sh", fmt.Sprintf("%s.Arguments=%q", key, f.write(name+".sh", []byte("cd \"$(dirname \"$0\")\"\n"+text)))}
}

// tryStart starts the node, in memory unless settings override that.
func (f *certFixture) tryStart(settings ...string) error {
	cfg, _, err := config.Parse(append([]string{"--DataDir=" + filepath.Join(f.dir, "data"), "--RunInMemory=true", "--ServerUrl=https://127.0.0.1:0"},
		settings...),
		nil, nil)
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	f.must(err)
	n, err := node.Start(node.Options{
		Config: cfg, Logger: slog.New(slog.DiscardHandler), URL: "https://" + l.Addr().String(), Hosts: []string{"127.0.0.1"}, Listeners: []net.Listener{l},
	})
	if err == nil {
		f.Node, f.address, f.kill = n, l.Addr().String(), sync.OnceFunc(func() { f.must(n.Kill()) })
		f.t.Cleanup(f.kill)
	}
	return err
}

// newTransport returns a transport that verifies the server as db.test. Like a browser, it only
// sends a client certificate whose issuer the server lists.
func (f *certFixture) transport(client *cert.Pair) *http.Transport {
	c := &tls.Config{ServerName: "db.test", RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{*client.TLS()}}
	c.RootCAs.AddCert(f.ca.Leaf)
	return &http.Transport{TLSClientConfig: c, DisableKeepAlives: true}
}

// send sends a request, and returns the status, headers and body as one string, or the text of the
// error.
func (f *certFixture) send(transport *http.Transport, method, path string, body any) string {
	text, _ := json.Marshal(body)
	req, _ := http.NewRequestWithContext(f.t.Context(), method, "https://"+f.address+path, strings.NewReader(string(text)))
	if body == nil {
		// keep net/http from hiding a broken connection by retrying
		req.Body, req.ContentLength, req.GetBody = io.NopCloser(strings.NewReader("")), -1, nil
	}
	resp, err := transport.RoundTrip(req)
	if err == nil {
		defer resp.Body.Close()
		text, err = io.ReadAll(resp.Body)
	}
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("status %d %v %s", resp.StatusCode, resp.Header, text)
}

// wantResponse sends a request with the given client certificate, and checks that the result of
// send contains want.
func (f *certFixture) want(client *cert.Pair, method, path string, body any, want string) {
	f.t.Helper()
	wantText(f.t, f.send(f.transport(client), method, path, body), want)
}

// wantCaller asks the node to identify the client certificate, and checks that the response
// contains want: a clearance, an error code or a status.
func (f *certFixture) wantCaller(client *cert.Pair, want string) {
	f.t.Helper()
	transport := f.transport(client)
	// always send the certificate, so that a rejection is about that certificate
	if !strings.HasPrefix(want, "Cluster") {
		transport.TLSClientConfig.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return client.TLS(), nil }
	}
	wantText(f.t, f.send(transport, "GET", "/certificates/whoami", nil), want)
}

// presents reports whether the node presents pair to a client that requests the given server name
// and ALPN protocols.
func (f *certFixture) presents(pair *cert.Pair, name string, protocols ...string) bool {
	conn, err := tls.Dial("tcp", f.address, &tls.Config{ServerName: name, NextProtos: append(protocols, "http/1.1"), InsecureSkipVerify: true})
	f.must(err)
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0].Equal(pair.Leaf)
}

func (f *certFixture) awaitPresented(pair *cert.Pair) {
	f.t.Helper()
	acmetest.Await(f.t, "the certificate", func() bool { return f.presents(pair, "db.test") })
}

const refreshPath, replacePath = "/admin/certificates/refresh", "/admin/certificates/replace-cluster-cert?replaceImmediately=true"

func TestCertificateFile_IsPresentedForItsNamesAndReloaded(t *testing.T) {
	s := newCertFixture(t)
	first := s.newCert()
	s.must(s.tryStart(s.writeServerCert(first)))
	if !s.presents(first, "db.test") || s.presents(first, "other.test") || s.presents(first, "") || s.presents(first, "db.test", "rookery-any/1") {
		t.Error("want the certificate presented only for the name db.test, and never to another node")
	}
	s.wantCaller(first, "ClusterNode")
	s.wantCaller(s.newCert(), errcode.Unregistered.Code)
	s.want(first, "GET", "/admin/certificates/server", nil, `"Source":"Settings"`)
	s.want(first, "GET", "/databases", nil, "Strict-Transport-Security")
	if _, err := os.Stat(filepath.Join(s.dir, "data")); err == nil {
		t.Error("an in-memory server created its data directory, want no files")
	}

	s.write("server.pfx", []byte("half a file"))
	s.want(first, "POST", refreshPath, nil, errcode.BadFile.Code)
	s.writeServerCert(s.issue(s.ca, -1, nil, nil))
	s.want(first, "POST", refreshPath, nil, errcode.NotCurrent.Code)

	second := s.issue(s.ca, 30, nil, func(c *x509.Certificate) { c.DNSNames = nil })
	s.writeServerCert(second)
	s.awaitPresented(second)
	if !s.presents(second, "") || s.presents(second, "other.test") || s.presents(second, "", "rookery-any/1") {
		t.Error("want a certificate without DNS names presented for an empty server name, but not for another name or to another node")
	}
	public := s.issue(s.ca, 30, nil, func(c *x509.Certificate) {
		c.ExtKeyUsage, c.IPAddresses = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, []net.IP{net.IPv4(127, 0, 0, 1)}
	})
	s.writeServerCert(public)
	s.must(s.Server.Security().Refresh(t.Context()))
	s.wantCaller(first, errcode.Unregistered.Code)
	s.wantCaller(public, errcode.Unregistered.Code)
	if !s.presents(public, "") {
		t.Error("the certificate is not presented for its address")
	}
}

func TestCertificateSettings_ErrorsPreventStartup(t *testing.T) {
	s := newCertFixture(t)
	f := func(want string, settings ...string) {
		t.Helper()
		wantText(t, fmt.Sprint(s.tryStart(settings...)), want)
	}
	const prefix = "--Security.Certificate."
	f(errcode.NoCertificateFile.Code, prefix+"Path="+filepath.Join(s.dir, "missing"))
	f(errcode.BadPassword.Code, prefix+"Path="+s.write("locked.pfx", s.pfx(s.newCert(), "secret")))
	f(errcode.NotForServers.Code, s.writeServerCert(s.issue(s.ca, 1, nil, withUsage(x509.ExtKeyUsageClientAuth))))
	f(errcode.NotAnIssuer.Code, "--Security.WellKnownIssuers.Admin="+s.write("leaf.pem", cert.PEM(s.newCert().Leaf)))
	f("40 or 64 hexadecimal digits", "--Security.WellKnownCertificates.Admin=ABCD")
	f("some of TLS_", "--Security.TlsCipherSuites=TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA")
	f("without a port", "--Outgoing.AllowedHosts=a.test:1")
	f("remove one of the two", prefix+"Path=a", prefix+"Load.Exec=b")
	f("the vault is sealed\": run it by hand", s.script("Load", "echo the vault is sealed >&2; exit 1")...)
	f("timed out", append(s.script("Load", "sleep 60"), prefix+"Exec.TimeoutInSec=1")...)
	f("printed too much", s.script("Load", "yes")...)
	f(errcode.BadFile.Code, s.script("Load", "true")...)
}

func TestCertificatePrograms_LoadRenewAndStore(t *testing.T) {
	s := newCertFixture(t)
	first, renewed := s.newCert(), s.issue(s.ca, 60, nil, nil)
	s.write("vault", base64.StdEncoding.AppendEncode(nil, s.pfx(first, "open sesame")))
	s.write("renewed", s.pfx(renewed, "open sesame"))
	settings := append(s.script("Load", "grep -q LoadCertificate && cat vault"), s.script("Password", "echo >>asked; echo open sesame")...)
	s.must(s.tryStart(settings...))
	s.want(first, "POST", refreshPath, nil, "status 204")
	if asked, _ := os.ReadFile(filepath.Join(s.dir, "asked")); len(asked) != 1 {
		t.Errorf("the password program ran %d times, want 1", len(asked))
	}
	s.kill()

	s.must(s.tryStart(append(append(s.script("Renew", "cat renewed"), s.script("Change", "cat >next && mv next vault && touch stored")...), settings...)...))
	s.awaitPresented(renewed)
	acmetest.Await(t, "Change.Exec", func() bool { _, err := os.Stat(filepath.Join(s.dir, "stored")); return err == nil })
	s.kill()
	s.must(s.tryStart(settings...))
	s.wantCaller(renewed, "ClusterNode")
}

func TestReplace_TheLastChangeWins(t *testing.T) {
	s := newCertFixture(t)
	first, uploaded, last := s.newCert(), s.newCert(), s.newCert()
	settings := []string{s.writeServerCert(first), fmt.Sprint("--RunInMemory=", testing.Short())}
	s.must(s.tryStart(settings...))
	for _, bad := range [][]byte{nil, []byte("text"), cert.PEM(uploaded.Leaf), s.pfx(s.issue(s.ca, -1, nil, nil), "")} {
		s.want(first, "POST", replacePath, map[string]any{"Certificate": bad}, "Unable to load the provided certificate")
	}
	s.want(first, "POST", replacePath, map[string]any{"Name": "new", "Certificate": s.pfx(uploaded, "secret"), "Password": "secret"}, "status 204")
	check := func(want, gone *cert.Pair) {
		t.Helper()
		if !testing.Short() {
			s.kill()
			s.must(s.tryStart(settings...))
		}
		if !s.presents(want, "db.test") {
			t.Error("the node does not present the most recently installed certificate")
		}
		s.wantCaller(want, "ClusterNode")
		s.wantCaller(gone, errcode.Unregistered.Code)
	}
	check(uploaded, first)
	s.writeServerCert(last)
	s.want(uploaded, "POST", refreshPath, nil, "status ")
	check(last, uploaded)
}

func TestWellKnown_AreAdministrators(t *testing.T) {
	s := newCertFixture(t)
	admins, named := s.newCA(), s.issue(s.newCA(), 1, nil, nil)
	server := s.writeServerCert(s.newCert())
	s.must(s.tryStart(server, "--Security.WellKnownIssuers.Admin="+base64.StdEncoding.EncodeToString(admins.Leaf.Raw), "--Security.DisableHsts=true"))
	admin := s.issue(admins, 1, nil, nil)
	s.wantCaller(admin, "ClusterAdmin")
	if got := s.send(s.transport(admin), "GET", "/databases", nil); strings.Contains(got, "Strict-Transport") {
		t.Error(got)
	}
	intermediate := s.issue(admins, 1, nil, func(c *x509.Certificate) { c.IsCA, c.BasicConstraintsValid, c.Subject.CommonName = true, true, "team" })
	s.wantCaller(s.issue(intermediate, 1, nil, nil), "ClusterAdmin")
	s.wantCaller(s.issue(admins, -1, nil, nil), "status 403")
	s.wantCaller(s.issue(admins, 1, nil, withUsage(x509.ExtKeyUsageServerAuth)), "status 403")
	s.wantCaller(s.issue(s.lookalikeCA(admins), 1, nil, nil), "status 403")
	s.wantCaller(named, "status 403")
	s.kill()

	const suite = tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
	s.must(s.tryStart(server, "--Security.WellKnownCertificates.Admin="+strings.ToLower(cert.Thumbprint(named.Leaf)),
		"--Security.TlsCipherSuites="+tls.CipherSuiteName(suite)))
	s.wantCaller(named, "ClusterAdmin")
	s.wantCaller(admin, "status 403")
	for offered, want := range map[uint16]string{suite: "status 200", tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: "handshake failure"} {
		transport := s.transport(named)
		transport.TLSClientConfig.MaxVersion, transport.TLSClientConfig.CipherSuites = tls.VersionTLS12, []uint16{offered}
		wantText(t, s.send(transport, "GET", "/databases", nil), want)
	}
}

// lookalikeCA returns a CA with the same name as ca but a different key.
func (f *certFixture) lookalikeCA(ca *cert.Pair) *cert.Pair {
	return f.issue(f.newCA(), 1, nil, func(c *x509.Certificate) {
		c.IsCA, c.BasicConstraintsValid, c.RawSubject = true, true, ca.Leaf.RawSubject
	})
}

func TestRenewedCertificate_NeedsTheSameKeyAndIssuer(t *testing.T) {
	s := newCertFixture(t)
	admin, users := s.newCert(), s.newCA()
	s.must(s.tryStart(s.writeServerCert(admin)))
	register := func(chain ...*x509.Certificate) {
		t.Helper()
		s.want(admin, "PUT", "/admin/certificates",
			map[string]any{"Name": "app", "SecurityClearance": "Operator", "Certificate": cert.PEM(chain...)},
			"status 204")
	}
	old := s.issue(users, -1, nil, nil)
	renewed := s.issue(users, 30, old.Key, nil)
	register(old.Leaf)
	s.wantCaller(renewed, errcode.UnknownIssuer.Code)
	register(old.Leaf, users.Leaf)
	s.wantCaller(renewed, "Operator")
	s.wantCaller(old, errcode.Expired.Code)
	s.wantCaller(s.issue(users, 30, nil, nil), errcode.Unregistered.Code)
	s.wantCaller(s.issue(s.lookalikeCA(users), 30, old.Key, nil), errcode.UnknownIssuer.Code)
	s.wantCaller(s.issue(users, 30, old.Key, func(c *x509.Certificate) { c.Subject.CommonName = "other" }), errcode.UnknownIssuer.Code)

	register(renewed.Leaf, users.Leaf)
	s.want(admin, "DELETE", "/admin/certificates?thumbprint="+cert.Thumbprint(renewed.Leaf), nil, "status 204")
	s.wantCaller(renewed, "status 403")

	own := s.newCA() // the certificate's holder is also its issuer
	self := s.issue(own, 1, own.Key, nil)
	register(self.Leaf, own.Leaf)
	s.wantCaller(s.issue(own, 30, own.Key, nil), errcode.UnknownIssuer.Code)
}

// Half of the clients reuse their connection, and the others open a new one for each request.
func TestReload_FailsNoRequest(t *testing.T) {
	s := newCertFixture(t)
	reloads, requestsPerReload := 50, 200
	if testing.Short() {
		reloads, requestsPerReload = 10, 16
	}
	user := s.newCert()
	s.must(s.tryStart(s.writeServerCert(s.newCert()), "--Security.WellKnownCertificates.Admin="+cert.Thumbprint(user.Leaf)))
	requests := make(chan struct{})
	var clients sync.WaitGroup
	var served, connections atomic.Int64
	for i := range 8 {
		transport := s.transport(user)
		if transport.DisableKeepAlives = i%2 == 0; !transport.DisableKeepAlives {
			transport.TLSClientConfig.VerifyConnection = func(tls.ConnectionState) error { connections.Add(1); return nil }
		}
		clients.Go(func() {
			defer transport.CloseIdleConnections()
			for range requests {
				if got := s.send(transport, "GET", "/databases", nil); strings.HasPrefix(got, "status 200") {
					served.Add(1)
				} else {
					t.Error(got)
				}
			}
		})
	}
	var reloading sync.WaitGroup
	for range reloads {
		next := s.newCert()
		s.writeServerCert(next)
		reloading.Go(func() { s.want(user, "POST", refreshPath, nil, "status 204") })
		for range requestsPerReload {
			requests <- struct{}{}
		}
		if reloading.Wait(); !s.presents(next, "db.test") {
			t.Error("the node does not present the new certificate after a refresh")
		}
	}
	close(requests)
	if clients.Wait(); connections.Load() > 4 {
		t.Errorf("4 keep-alive clients opened %d connections, want at most 4", connections.Load())
	}
	t.Logf("%d of %d requests succeeded over %d reloads", served.Load(), reloads*requestsPerReload, reloads)
}
