package node_test

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/node"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// wantText checks that got contains want.
func wantText(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("got %s, want it to contain %s", got, want)
	}
}

func TestSecured_AcceptsOnlyRegisteredCertificates(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n, now := nodetest.Start(t, t.TempDir()), time.Now()
	for _, name := range []string{"Hidden", "Shop"} {
		n.WantStatus(n.Admin, 201, "PUT", "/admin/databases?name="+name, `{"DatabaseName":"`+name+`"}`)
	}
	readGrant := access.Grant{Clearance: access.ValidUser, Databases: map[string]access.Level{"shop": access.Read}}
	const stats = "/databases/Shop/stats"
	n.WantStatus(nil, 200, "GET", "/build/version", "")
	wantText(t, n.WantStatus(nil, 403, "GET", stats, ""), errcode.NoCredentials.Code)
	wantText(t, n.WantStatus(nodetest.ForeignCertificate(t, now), 403, "GET", stats, ""), errcode.UnregisteredCertificate.Code)
	wantText(t, n.WantStatus(n.Register(nodetest.ForeignCertificate(t, now.Add(-2*time.Hour)), readGrant), 403, "GET", stats, ""), errcode.ClientCertificateExpired.Code)
	wantText(t, n.WantStatus(n.Register(nodetest.ForeignCertificate(t, now.Add(time.Hour)), readGrant), 403, "GET", stats, ""), errcode.CertificateNotYetValid.Code)

	reader := n.Register(nodetest.ForeignCertificate(t, now), readGrant)
	wantText(t, n.WantStatus(reader, 200, "GET", "/topology?name=Shop", ""), n.URL)
	wantText(t, n.WantStatus(reader, 200, "GET", "/databases?namesOnly=true", ""), `["Shop"]`)
	wantText(t, n.WantStatus(reader, 403, "PUT", "/databases/Shop/docs?id=a", "{}"), errcode.NotPermitted.Code)
	for _, path := range []string{"/databases/Hidden/stats", "/databases/Missing/stats", "/topology?name=Hidden", "/topology?name=Missing"} {
		n.WantStatus(reader, 403, "GET", path, "")
	}

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	tlsConfig := n.TLS(nil)
	// The client only sends this certificate if the server lists its issuer.
	tlsConfig.Certificates = []tls.Certificate{*reader.TLS()}
	feed, _, err := websocket.Dial(ctx, n.URL+"/databases/Shop/changes", &websocket.DialOptions{ //nolint:bodyclose // the WebSocket owns the body
		HTTPClient: &http.Client{Transport: &http.Transport{TLSClientConfig: tlsConfig}},
	})
	if err != nil {
		t.Fatal(err)
	}
	n.WantStatus(n.Admin, 204, "DELETE", "/admin/certificates?thumbprint="+cert.Thumbprint(reader.Leaf), "")
	n.WantStatus(reader, 403, "GET", stats, "")
	for err == nil {
		_, _, err = feed.Read(ctx)
	}
	if websocket.CloseStatus(err) != 3000 {
		t.Errorf("after the certificate was deleted, the change feed ended with %v, want status 3000", err)
	}
	wantText(t, err.Error(), "certificate")
}

// The client's error names the cause of a failed connection, and so does the server's log. The
// function get returns the client's error, or else the status followed by the Location header: a
// plain HTTP request to the TLS port gets status 400, or a redirect to https if it comes from a
// browser.
func TestSecured_BothSidesExplainConnectionFailure(t *testing.T) {
	t.Parallel()
	n := nodetest.Start(t, t.TempDir())
	get := func(url, accept string, change func(*tls.Config)) string {
		c := n.TLS(nil)
		change(c)
		req := httptest.NewRequestWithContext(t.Context(), "GET", url, nil)
		req.Header.Set("Accept", accept)
		resp, err := (&http.Transport{TLSClientConfig: c}).RoundTrip(req)
		if err != nil {
			return errcode.FromDialError(url, err).Error()
		}
		defer func() { _ = resp.Body.Close() }()
		return resp.Status + resp.Header.Get("Location")
	}
	unchanged, plainURL := func(*tls.Config) {}, strings.Replace(n.URL, "https", "http", 1)
	wantText(t, get(plainURL, "", unchanged), "400")
	wantText(t, get(plainURL+"/studio/", "text/html", unchanged), n.URL+"/studio/")
	wantText(t, get(n.URL, "", func(c *tls.Config) { c.RootCAs = nil }), errcode.UnknownCA.Code)
	wantText(t, get(n.URL, "", func(c *tls.Config) { c.ServerName = "other.invalid" }), errcode.HostnameMismatch.Code)
	wantText(t, get(n.URL, "", func(c *tls.Config) { c.Time = func() time.Time { return time.Now().AddDate(1, 0, 0) } }), errcode.ServerCertificateExpired.Code)
	wantText(t, get(n.URL, "", func(c *tls.Config) { c.MinVersion, c.MaxVersion = tls.VersionTLS11, tls.VersionTLS11 }), "protocol version")
	for _, code := range []*errcode.Descriptor{errcode.PlainOnTLS, errcode.ServerCertificateRejected, errcode.OldTLS} {
		n.Log.Await(t, code.Code)
	}
	other := httptest.NewServer(nil)
	defer other.Close()
	wantText(t, get(strings.Replace(other.URL, "http", "https", 1), "", unchanged), errcode.TLSOnPlain.Code)
	wantText(t, get("https://127.0.0.1:0", "", unchanged), errcode.Unreachable.Code)
}

// The administrator's certificate still works after a restart. The node refuses to start on a
// secured data directory without TLS, in memory, or if other users can read its certificate file.
func TestSecured_StaysSecuredAfterARestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	first := nodetest.Start(t, dir)
	first.Close()
	restarted := nodetest.Start(t, dir)
	restarted.WantStatus(first.Admin, 200, "GET", "/databases", "")
	restarted.Close()

	wantStartError := func(want string, settings ...string) {
		t.Helper()
		cfg, _, err := config.Parse(append(settings, "--DataDir="+dir), nil, nil)
		if err == nil {
			_, err = node.Start(node.Options{Config: cfg, Logger: slog.New(slog.DiscardHandler)})
		}
		if err == nil {
			t.Fatal("Start succeeded, want an error")
		}
		wantText(t, err.Error(), want)
	}
	wantStartError("start it with --secure")
	wantStartError("choose another DataDir", "--Setup.Mode=Secured", "--RunInMemory=true")
	if runtime.GOOS != "windows" && os.Chmod(dir+"/certificates/node.pem", 0o644) == nil {
		wantStartError(errcode.FilePermissions.Code, "--Setup.Mode=Secured")
	}
}
