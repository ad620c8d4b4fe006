package node_test

import (
	"bufio"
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

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/security/acme/acmetest"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// certFixture is an organization's own CA, and a node that uses certificates from it.
type certFixture struct {
	*node.Node
	t            *testing.T
	ca           *cert.Pair
	dir, address string
	// kill kills the node that tryStart has started last. It may be called more than once.
	kill func()
}

// newCertFixture marks the test as parallel, and returns a fixture with a new CA. The node does not
// run until the test calls tryStart.
func newCertFixture(t *testing.T) *certFixture {
	t.Helper()
	t.Parallel()
	fixture := &certFixture{t: t, dir: t.TempDir()}
	fixture.ca = fixture.newCA()
	return fixture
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

// issue returns a server and client certificate for db.test that ca has signed and that expires in
// the given number of days; -1 yields an expired certificate. If key is nil, issue generates one.
// If change is not nil, it modifies the template before signing.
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

// newCert returns a certificate from the fixture's CA that is valid for 30 days.
func (f *certFixture) newCert() *cert.Pair { return f.issue(f.ca, 30, nil, nil) }

func withUsage(usage x509.ExtKeyUsage) func(*x509.Certificate) {
	return func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{usage} }
}

func (f *certFixture) encodePFX(pair *cert.Pair, password string) []byte {
	data, err := pair.PFX(password)
	f.must(err)
	return data
}

// writeFile atomically replaces a file in the fixture's directory, and returns its path.
func (f *certFixture) writeFile(name string, data []byte) string {
	file := filepath.Join(f.dir, name)
	f.must(os.WriteFile(file+".tmp", data, 0o700))
	f.must(os.Rename(file+".tmp", file))
	return file
}

// writeServerCert writes pair to the server's certificate file, and returns the setting that refers
// to the file.
func (f *certFixture) writeServerCert(pair *cert.Pair) string {
	return "--Security.Certificate.Path=" + f.writeFile("server.pfx", f.encodePFX(pair, ""))
}

// writeScript writes a shell script that runs in the fixture's directory, and returns the settings
// that configure it as Security.Certificate.<name>.Exec.
func (f *certFixture) writeScript(name, text string) []string {
	if runtime.GOOS == "windows" {
		f.t.Skip("needs a shell")
	}
	key := "--Security.Certificate." + name + ".Exec"
	return []string{key + "=sh", fmt.Sprintf("%s.Arguments=%q", key, f.writeFile(name+".sh", []byte("cd \"$(dirname \"$0\")\"\n"+text)))}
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
func (f *certFixture) newTransport(client *cert.Pair) *http.Transport {
	c := &tls.Config{ServerName: "db.test", RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{*client.TLS()}}
	c.RootCAs.AddCert(f.ca.Leaf)
	return &http.Transport{TLSClientConfig: c, DisableKeepAlives: true}
}

// send sends a request, and returns the status, headers and body as one string, or the text of the
// error.
func (f *certFixture) send(transport http.RoundTripper, method, path string, body any) string {
	text, _ := json.Marshal(body)
	req, _ := http.NewRequestWithContext(f.t.Context(), method, "https://"+f.address+path, strings.NewReader(string(text)))
	if body == nil {
		// A body that cannot be replayed keeps net/http from retrying, which would hide a broken
		// connection.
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
func (f *certFixture) wantResponse(client *cert.Pair, method, path string, body any, want string) {
	f.t.Helper()
	wantText(f.t, f.send(f.newTransport(client), method, path, body), want)
}

// wantCaller asks the node to identify the client certificate, and checks that the response
// contains want: a clearance (the caller's level of access, such as Operator), an error code or a
// status. A client that authenticates with the node's own configured server certificate has the
// clearance ClusterNode.
func (f *certFixture) wantCaller(client *cert.Pair, want string) {
	f.t.Helper()
	transport := f.newTransport(client)
	// Send the certificate even if the server does not list its issuer, so that a rejection is
	// about that certificate. If want is ClusterNode or ClusterAdmin, the transport is left as it
	// is, which also checks that the server lists the issuer.
	if !strings.HasPrefix(want, "Cluster") {
		transport.TLSClientConfig.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return client.TLS(), nil }
	}
	wantText(f.t, f.send(transport, "GET", "/certificates/whoami", nil), want)
}

// presents reports whether the node presents pair to a client that requests the given server name
// and ALPN protocols. A client that offers a protocol starting with "rookery-" counts as another
// node.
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

// The node presents the certificate from its file only to clients that ask for one of its names. A
// refresh rejects a damaged or expired file, and the node picks up a valid new file by itself.
// Neither a replaced certificate nor one that is only for server authentication identifies a
// client.
func TestCertificateFile_IsPresentedForItsNamesAndReloaded(t *testing.T) {
	tiertest.Medium(t)
	fixture := newCertFixture(t)
	first := fixture.newCert()
	fixture.must(fixture.tryStart(fixture.writeServerCert(first)))
	if !fixture.presents(first, "db.test") || fixture.presents(first, "other.test") || fixture.presents(first, "") || fixture.presents(first, "db.test", "rookery-any/1") {
		t.Error("want the certificate presented only for the name db.test, and never to another node")
	}
	fixture.wantCaller(first, "ClusterNode")
	fixture.wantCaller(fixture.newCert(), errcode.UnregisteredCertificate.Code)
	fixture.wantResponse(first, "GET", "/admin/certificates/server", nil, `"Source":"Settings"`)
	fixture.wantResponse(first, "GET", "/databases", nil, "Strict-Transport-Security")
	if _, err := os.Stat(filepath.Join(fixture.dir, "data")); err == nil {
		t.Error("an in-memory server created its data directory, want no files")
	}

	fixture.writeFile("server.pfx", []byte("half a file"))
	fixture.wantResponse(first, "POST", refreshPath, nil, errcode.BadFile.Code)
	fixture.writeServerCert(fixture.issue(fixture.ca, -1, nil, nil))
	fixture.wantResponse(first, "POST", refreshPath, nil, errcode.CertificateNotCurrent.Code)

	second := fixture.issue(fixture.ca, 30, nil, func(c *x509.Certificate) { c.DNSNames = nil })
	fixture.writeServerCert(second)
	fixture.awaitPresented(second)
	if !fixture.presents(second, "") || fixture.presents(second, "other.test") || fixture.presents(second, "", "rookery-any/1") {
		t.Error("want a certificate without DNS names presented for an empty server name, but not for another name or to another node")
	}
	serverOnly := fixture.issue(fixture.ca, 30, nil, func(c *x509.Certificate) {
		c.ExtKeyUsage, c.IPAddresses = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}, []net.IP{net.IPv4(127, 0, 0, 1)}
	})
	fixture.writeServerCert(serverOnly)
	fixture.must(fixture.Server.Security().ReloadServerCertificate(t.Context()))
	fixture.wantCaller(first, errcode.UnregisteredCertificate.Code)
	fixture.wantCaller(serverOnly, errcode.UnregisteredCertificate.Code)
	if !fixture.presents(serverOnly, "") {
		t.Error("want a certificate for 127.0.0.1 presented to a client that connects to that address without a server name")
	}
}

// The empty ClientHelloInfo imitates Java, which sends no name that lacks a dot. Go programs and
// curl omit only IP addresses, so they must get the node certificate, as must other nodes.
func TestCertificateFile_IsPresentedToClientsThatOmitItsName(t *testing.T) {
	tiertest.Medium(t)
	for _, tc := range []struct {
		name, publicHost string
		java, curl       bool
	}{
		{"localhost", "", true, false},
		{"db", "db", true, false},
		{"db", "127.0.0.1", false, false},
		{"db.test", "", false, false},
		{"db.test", "db.test", true, false},
		{"127.0.0.2", "", true, false},
		{"127.0.0.2", "127.0.0.2", true, true},
	} {
		t.Run(tc.name+","+tc.publicHost, func(t *testing.T) {
			fixture := newCertFixture(t)
			pair := fixture.issue(fixture.ca, 30, nil, func(c *x509.Certificate) {
				if ip := net.ParseIP(tc.name); ip != nil {
					c.IPAddresses = []net.IP{ip}
				} else {
					c.DNSNames = []string{tc.name}
				}
			})
			settings := []string{fixture.writeServerCert(pair)}
			if tc.publicHost != "" {
				settings = append(settings, "--PublicServerUrl=https://"+tc.publicHost+":1")
			}
			fixture.must(fixture.tryStart(settings...))
			selects := func(protocols ...string) bool {
				return fixture.Server.Security().CertificateFor(&tls.ClientHelloInfo{SupportedProtos: protocols}, "").Leaf.Equal(pair.Leaf)
			}
			if java, curl := selects(), selects("h2"); java != tc.java || curl != tc.curl {
				t.Errorf("%+v: presented to Java = %t, to curl = %t", tc, java, curl)
			}
			if selects("rookery-node/1") || fixture.presents(pair, "") {
				t.Errorf("%+v: presented to another node, or to a Go client of 127.0.0.1", tc)
			}
		})
	}
}

func TestClientCertificates_HaveTheFormOfOfficialClients(t *testing.T) {
	tiertest.Medium(t)
	fixture := newCertFixture(t)
	admin := fixture.newCert()
	fixture.must(fixture.tryStart(fixture.writeServerCert(admin)))
	withoutZone := time.Now().AddDate(0, 1, 0).Format("2006-01-02") + "T00:00:00.0000000"
	request := map[string]string{"Name": "c", "SecurityClearance": "Operator", "NotAfter": withoutZone}
	fixture.wantResponse(admin, "POST", "/admin/certificates", request, "status 201")
	fixture.wantResponse(admin, "GET", "/admin/certificates", nil, `"NotAfter":"`+withoutZone+`Z"`)
	fixture.wantResponse(admin, "GET", "/admin/certificates", nil, `"CollectionPrimaryKey":"","CollectionSecondaryKeys":[]`)
}

func TestCertificateSettings_ErrorsPreventStartup(t *testing.T) {
	tiertest.Medium(t)
	fixture := newCertFixture(t)
	wantStartError := func(want string, settings ...string) {
		t.Helper()
		wantText(t, fmt.Sprint(fixture.tryStart(settings...)), want)
	}
	const prefix = "--Security.Certificate."
	wantStartError(errcode.NoCertificateFile.Code, prefix+"Path="+filepath.Join(fixture.dir, "missing"))
	wantStartError(errcode.BadPassword.Code, prefix+"Path="+fixture.writeFile("locked.pfx", fixture.encodePFX(fixture.newCert(), "secret")))
	wantStartError(errcode.NotAServerCertificate.Code, fixture.writeServerCert(fixture.issue(fixture.ca, 1, nil, withUsage(x509.ExtKeyUsageClientAuth))))
	wantStartError(errcode.NotAnIssuer.Code, "--Security.WellKnownIssuers.Admin="+fixture.writeFile("leaf.pem", cert.PEM(fixture.newCert().Leaf)))
	wantStartError("40 or 64 hexadecimal digits", "--Security.WellKnownCertificates.Admin=ABCD")
	wantStartError("some of TLS_", "--Security.TlsCipherSuites=TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA")
	wantStartError("without a port", "--Outgoing.AllowedHosts=a.test:1")
	wantStartError("remove one of the two", prefix+"Path=a", prefix+"Load.Exec=b")
	wantStartError("the vault is sealed\": run it by hand", fixture.writeScript("Load", "echo the vault is sealed >&2; exit 1")...)
	wantStartError("timed out", append(fixture.writeScript("Load", "sleep 60"), prefix+"Exec.TimeoutInSec=1")...)
	wantStartError("printed too much", fixture.writeScript("Load", "yes")...)
	wantStartError(errcode.BadFile.Code, fixture.writeScript("Load", "true")...)
}

// The file "vault" plays an external secret store. The Load script prints it, provided that its
// standard input asks for LoadCertificate. The Password script appends one byte to the file "asked"
// each time it runs. After a restart, the Renew script supplies a new certificate, and the Change
// script stores it in the vault, from which a third start loads it.
func TestCertificatePrograms_LoadRenewAndStore(t *testing.T) {
	tiertest.Medium(t)
	fixture := newCertFixture(t)
	first, renewed := fixture.newCert(), fixture.issue(fixture.ca, 60, nil, nil)
	fixture.writeFile("vault", base64.StdEncoding.AppendEncode(nil, fixture.encodePFX(first, "open sesame")))
	fixture.writeFile("renewed", fixture.encodePFX(renewed, "open sesame"))
	settings := append(fixture.writeScript("Load", "grep -q LoadCertificate && cat vault"), fixture.writeScript("Password", "echo >>asked; echo open sesame")...)
	fixture.must(fixture.tryStart(settings...))
	fixture.wantResponse(first, "POST", refreshPath, nil, "status 204")
	if runMarks, _ := os.ReadFile(filepath.Join(fixture.dir, "asked")); len(runMarks) != 1 {
		t.Errorf("the password program ran %d times, want 1", len(runMarks))
	}
	fixture.kill()

	fixture.must(fixture.tryStart(append(append(fixture.writeScript("Renew", "cat renewed"), fixture.writeScript("Change", "cat >next && mv next vault && touch stored")...), settings...)...))
	fixture.awaitPresented(renewed)
	acmetest.Await(t, "Change.Exec", func() bool { _, err := os.Stat(filepath.Join(fixture.dir, "stored")); return err == nil })
	fixture.kill()
	fixture.must(fixture.tryStart(settings...))
	fixture.wantCaller(renewed, "ClusterNode")
}

// An uploaded certificate replaces the one in the configured file, and a later change of that file
// replaces the uploaded one. Outside short mode, the node restarts before each check. The final
// refresh may have any status, because the node may already have noticed the new file and locked
// out the caller's certificate.
func TestReplace_TheLastChangeWins(t *testing.T) {
	fixture := newCertFixture(t)
	first, uploaded, last := fixture.newCert(), fixture.newCert(), fixture.newCert()
	settings := []string{fixture.writeServerCert(first), fmt.Sprint("--RunInMemory=", testing.Short())}
	fixture.must(fixture.tryStart(settings...))
	for _, bad := range [][]byte{nil, []byte("text"), cert.PEM(uploaded.Leaf), fixture.encodePFX(fixture.issue(fixture.ca, -1, nil, nil), "")} {
		fixture.wantResponse(first, "POST", replacePath, map[string]any{"Certificate": bad}, "Unable to load the provided certificate")
	}
	fixture.wantResponse(first, "POST", replacePath, map[string]any{"Name": "new", "Certificate": fixture.encodePFX(uploaded, "secret"), "Password": "secret"}, "status 204")
	wantCurrentCert := func(want, replaced *cert.Pair) {
		t.Helper()
		if !testing.Short() {
			fixture.kill()
			fixture.must(fixture.tryStart(settings...))
		}
		if !fixture.presents(want, "db.test") {
			t.Error("the node does not present the most recently installed certificate")
		}
		fixture.wantCaller(want, "ClusterNode")
		fixture.wantCaller(replaced, errcode.UnregisteredCertificate.Code)
	}
	wantCurrentCert(uploaded, first)
	fixture.writeServerCert(last)
	fixture.wantResponse(uploaded, "POST", refreshPath, nil, "status ")
	wantCurrentCert(last, uploaded)
}

// A certificate or issuer is well known if the settings list it; it then needs no registration. The
// first start lists an issuer, and also checks that Security.DisableHsts removes the
// Strict-Transport-Security header. The second start lists one certificate instead, and also checks
// that the node accepts only the configured cipher suite.
func TestWellKnown_CertificatesAndIssuersGrantAdminAccess(t *testing.T) {
	fixture := newCertFixture(t)
	adminCA, listedCert := fixture.newCA(), fixture.issue(fixture.newCA(), 1, nil, nil)
	serverSetting := fixture.writeServerCert(fixture.newCert())
	fixture.must(fixture.tryStart(serverSetting, "--Security.WellKnownIssuers.Admin="+base64.StdEncoding.EncodeToString(adminCA.Leaf.Raw), "--Security.DisableHsts=true"))
	admin := fixture.issue(adminCA, 1, nil, nil)
	fixture.wantCaller(admin, "ClusterAdmin")
	if got := fixture.send(fixture.newTransport(admin), "GET", "/databases", nil); strings.Contains(got, "Strict-Transport") {
		t.Errorf("response = %s, want no Strict-Transport-Security header", got)
	}
	intermediate := fixture.issue(adminCA, 1, nil, func(c *x509.Certificate) { c.IsCA, c.BasicConstraintsValid, c.Subject.CommonName = true, true, "team" })
	fixture.wantCaller(fixture.issue(intermediate, 1, nil, nil), "ClusterAdmin")
	fixture.wantCaller(fixture.issue(adminCA, -1, nil, nil), "status 403")
	fixture.wantCaller(fixture.issue(adminCA, 1, nil, withUsage(x509.ExtKeyUsageServerAuth)), "status 403")
	fixture.wantCaller(fixture.issue(fixture.lookalikeCA(adminCA), 1, nil, nil), "status 403")
	fixture.wantCaller(listedCert, "status 403")
	fixture.kill()

	const suite = tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
	fixture.must(fixture.tryStart(serverSetting, "--Security.WellKnownCertificates.Admin="+strings.ToLower(cert.Thumbprint(listedCert.Leaf)),
		"--Security.TlsCipherSuites="+tls.CipherSuiteName(suite)))
	fixture.wantCaller(listedCert, "ClusterAdmin")
	fixture.wantCaller(admin, "status 403")
	for offered, want := range map[uint16]string{suite: "status 200", tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: "handshake failure"} {
		transport := fixture.newTransport(listedCert)
		transport.TLSClientConfig.MaxVersion, transport.TLSClientConfig.CipherSuites = tls.VersionTLS12, []uint16{offered}
		wantText(t, fixture.send(transport, "GET", "/databases", nil), want)
	}
}

// lookalikeCA returns a CA with the same name as ca but a different key.
func (f *certFixture) lookalikeCA(ca *cert.Pair) *cert.Pair {
	return f.issue(f.newCA(), 1, nil, func(c *x509.Certificate) {
		c.IsCA, c.BasicConstraintsValid, c.RawSubject = true, true, ca.Leaf.RawSubject
	})
}

// The node accepts an unregistered client certificate as the renewal of a registered one if it has
// the same key and subject, and is signed by an issuer that was registered along with the old one.
// A certificate whose holder also has the issuer's key cannot be renewed in this way.
func TestRenewedCertificate_NeedsTheSameKeyAndIssuer(t *testing.T) {
	fixture := newCertFixture(t)
	admin, userCA := fixture.newCert(), fixture.newCA()
	fixture.must(fixture.tryStart(fixture.writeServerCert(admin)))
	register := func(chain ...*x509.Certificate) {
		t.Helper()
		fixture.wantResponse(admin, "PUT", "/admin/certificates",
			map[string]any{"Name": "app", "SecurityClearance": "Operator", "Certificate": cert.PEM(chain...)},
			"status 204")
	}
	old := fixture.issue(userCA, -1, nil, nil)
	renewed := fixture.issue(userCA, 30, old.Key, nil)
	register(old.Leaf)
	fixture.wantCaller(renewed, errcode.UnknownIssuer.Code)
	register(old.Leaf, userCA.Leaf)
	fixture.wantCaller(renewed, "Operator")
	fixture.wantCaller(old, errcode.ClientCertificateExpired.Code)
	fixture.wantCaller(fixture.issue(userCA, 30, nil, nil), errcode.UnregisteredCertificate.Code)
	fixture.wantCaller(fixture.issue(fixture.lookalikeCA(userCA), 30, old.Key, nil), errcode.UnknownIssuer.Code)
	fixture.wantCaller(fixture.issue(userCA, 30, old.Key, func(c *x509.Certificate) { c.Subject.CommonName = "other" }), errcode.UnknownIssuer.Code)

	register(renewed.Leaf, userCA.Leaf)
	fixture.wantResponse(admin, "DELETE", "/admin/certificates?thumbprint="+cert.Thumbprint(renewed.Leaf), nil, "status 204")
	fixture.wantCaller(renewed, "status 403")

	ownCA := fixture.newCA() // the certificate's holder is also its issuer
	selfIssued := fixture.issue(ownCA, 1, ownCA.Key, nil)
	register(selfIssued.Leaf, ownCA.Leaf)
	fixture.wantCaller(fixture.issue(ownCA, 30, ownCA.Key, nil), errcode.UnknownIssuer.Code)
}

// singleConnTransport sends all requests on one connection. An http.Transport would replace the
// connection whenever its own goroutines are delayed by 50 ms.
type singleConnTransport struct {
	conn   *tls.Conn
	reader *bufio.Reader
}

func (s singleConnTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if err := req.Write(s.conn); err != nil {
		return nil, err
	}
	return http.ReadResponse(s.reader, req)
}

// The server's certificate is reloaded repeatedly under load. Half of the 8 clients reuse their
// connection, which must survive the reloads, and the others open a new one for each request.
func TestReload_FailsNoRequest(t *testing.T) {
	fixture := newCertFixture(t)
	reloads, requestsPerReload := 50, 200
	if testing.Short() {
		reloads, requestsPerReload = 10, 16
	}
	user := fixture.newCert()
	fixture.must(fixture.tryStart(fixture.writeServerCert(fixture.newCert()), "--Security.WellKnownCertificates.Admin="+cert.Thumbprint(user.Leaf)))
	requests := make(chan struct{})
	var clients sync.WaitGroup
	var served atomic.Int64
	for i := range 8 {
		var transport http.RoundTripper = fixture.newTransport(user)
		if i%2 == 1 {
			conn, err := tls.Dial("tcp", fixture.address, fixture.newTransport(user).TLSClientConfig)
			fixture.must(err)
			t.Cleanup(func() { _ = conn.Close() })
			transport = singleConnTransport{conn, bufio.NewReader(conn)}
		}
		clients.Go(func() {
			for range requests {
				if got := fixture.send(transport, "GET", "/databases", nil); strings.HasPrefix(got, "status 200") {
					served.Add(1)
				} else {
					t.Errorf("request failed during a reload: %s", got)
				}
			}
		})
	}
	var reloading sync.WaitGroup
	for range reloads {
		next := fixture.newCert()
		fixture.writeServerCert(next)
		reloading.Go(func() { fixture.wantResponse(user, "POST", refreshPath, nil, "status 204") })
		for range requestsPerReload {
			requests <- struct{}{}
		}
		if reloading.Wait(); !fixture.presents(next, "db.test") {
			t.Error("the node does not present the new certificate after a refresh")
		}
	}
	close(requests)
	clients.Wait()
	t.Logf("%d of %d requests succeeded over %d reloads", served.Load(), reloads*requestsPerReload, reloads)
}
