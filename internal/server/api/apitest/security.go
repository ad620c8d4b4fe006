package apitest

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security/cert"
	"github.com/rookerydb/rookery/internal/server/security/sso/ssotest"
)

// CallerKind is a kind of caller, and a column of testdata/access.tsv in package api.
type CallerKind struct {
	Name         string
	Permission   string              // the name of its highest permission for the database db1
	Authenticate func(*http.Request) // adds its credentials to a request that came over TLS
}

// CallerKinds registers and returns every kind of caller. The caller "none" has no credentials, and
// "unknown" has a certificate that is not registered. "no database" is a valid user without access
// to any database, and "other admin" administers only db2. "read", "read-write" and "admin" have
// that access to db1. "node" has the security clearance of a node of the cluster. "read-write key"
// uses an API key instead of a certificate, and the callers with "sso" use single sign-on.
//
// A new kind of credential needs a line here, and "make golden". The last caller must be allowed
// everything: tests call a route with each caller in turn, and then expect the newest entry in the
// audit log to be a success.
func (n *Node) CallerKinds(t *testing.T) []CallerKind {
	t.Helper()
	revoked := n.RegisterCertificate(0, "ClusterAdmin", "")
	n.Want(http.StatusNoContent, "DELETE", CertificatesPath+"?thumbprint="+cert.Thumbprint(revoked), "")
	_, key := n.CreateAPIKey(`"Name":"scoped","SecurityClearance":"ValidUser","Permissions":{"db1":"ReadWrite"}`)
	token := n.NewRemoteClient(t).Token(key)
	provider, client := n.StartProvider(), n.NewRemoteClient(t)
	return []CallerKind{
		{"none", "anyone", func(*http.Request) {}},
		{"unknown", "anyone", WithCertificate(nodetest.ForeignCertificate(n.T, time.Now()).Leaf)},
		{"expired", "anyone", WithCertificate(n.RegisterCertificate(-2*time.Hour, "ClusterAdmin", ""))},
		{"not yet valid", "anyone", WithCertificate(n.RegisterCertificate(time.Hour, "ClusterAdmin", ""))},
		{"revoked", "anyone", WithCertificate(revoked)},
		{"no database", "valid user", WithCertificate(n.RegisterCertificate(0, "ValidUser", ""))},
		{"other admin", "valid user", WithCertificate(n.RegisterCertificate(0, "ValidUser", `"db2":"Admin"`))},
		{"read", "database read", WithCertificate(n.RegisterCertificate(0, "ValidUser", `"db1":"Read","db2":"Admin"`))},
		{"read-write", "database write", WithCertificate(n.RegisterCertificate(0, "ValidUser", `"db1":"ReadWrite"`))},
		{"read-write key", "database write", func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+token) }},
		{"unmapped sso", "anyone", client.WithToken(provider.Token(ssotest.Claims{"groups": "guests"})).setHeaders},
		{"read-write sso", "database write", client.WithToken(provider.Token(ssotest.Claims{"groups": "writers"})).setHeaders},
		{"read-write sso session", "database write", client.SignInWith(provider, "writers").setHeaders},
		{"admin", "database admin", WithCertificate(n.RegisterCertificate(0, "ValidUser", `"db1":"Admin"`))},
		{"operator", "operator", WithCertificate(n.RegisterCertificate(0, "Operator", ""))},
		{"cluster admin", "cluster admin", WithCertificate(n.RegisterCertificate(0, "ClusterAdmin", ""))},
		{"node", "cluster admin", WithCertificate(n.RegisterCertificate(0, "ClusterNode", ""))},
	}
}

// WithCertificate returns a function that makes a TLS request present c.
func WithCertificate(c *x509.Certificate) func(*http.Request) {
	return func(r *http.Request) { r.TLS.PeerCertificates = []*x509.Certificate{c} }
}

// DoTLS calls h with a request that appears to have come over TLS. headers are pairs of name and
// value.
func (n *Node) DoTLS(h http.Handler, authenticate func(*http.Request), method, path, body string, headers ...string) Response {
	req, w := httptest.NewRequestWithContext(n.T.Context(), method, path, strings.NewReader(body)), httptest.NewRecorder()
	req.TLS = new(tls.ConnectionState)
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	authenticate(req)
	h.ServeHTTP(w, req)
	return Response{w.Code, w.Header(), w.Body.String()}
}

// StartSecured starts a node that authenticates the callers of requests over TLS (see Node.DoTLS).
// The node also serves plain HTTP to local callers, with full access; Node.Do and Node.Want
// use that address.
func StartSecured(t *testing.T) *Node {
	t.Helper()
	return StartWith(t, memfs.New(memfs.WithoutCrashTracking()), api.New, "--ServerUrl=https://127.0.0.1:0;http://127.0.0.1:0",
		"--Security.UnsecuredAccessAllowed=Local", "--Outgoing.AllowLoopback=true")
}

// CertificateBody returns the body of a request that registers c. permissions holds the properties
// of a JSON object without its braces, such as `"db1":"Read"`.
func CertificateBody(c *x509.Certificate, clearance, permissions string) string {
	return fmt.Sprintf(`{"Name":"user","Certificate":%q,"SecurityClearance":%q,"Permissions":{%s}}`,
		base64.StdEncoding.EncodeToString(c.Raw), clearance, permissions)
}

// RegisterCertificate registers a new certificate that is valid for one hour, starting at the
// current time plus startsIn. clearance and permissions are as for CertificateBody.
func (n *Node) RegisterCertificate(startsIn time.Duration, clearance, permissions string) *x509.Certificate {
	c := nodetest.ForeignCertificate(n.T, time.Now().Add(startsIn)).Leaf
	n.Want(http.StatusNoContent, "PUT", CertificatesPath, CertificateBody(c, clearance, permissions))
	return c
}

// StatusWithCertificate sends a request as if it came over TLS with clientCert, which may be nil,
// and returns the status of the response.
func (n *Node) StatusWithCertificate(h http.Handler, clientCert *x509.Certificate, method, path, body string) int {
	req, w := httptest.NewRequestWithContext(n.T.Context(), method, path, strings.NewReader(body)), httptest.NewRecorder()
	if req.TLS = new(tls.ConnectionState); clientCert != nil {
		req.TLS.PeerCertificates = []*x509.Certificate{clientCert}
	}
	h.ServeHTTP(w, req)
	return w.Code
}
