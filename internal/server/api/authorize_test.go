package api_test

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
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

const certificates = "/admin/certificates"

// startSecured starts a secured node. The methods of node use its unsecured address.
func startSecured(t *testing.T) *node {
	t.Helper()
	return startNodeWith(t, memfs.New(memfs.WithoutCrashes()), api.New, "--ServerUrl=https://127.0.0.1:0;http://127.0.0.1:0", "--Security.UnsecuredAccessAllowed=Local")
}

func definition(c *x509.Certificate, clearance, permissions string) string {
	return fmt.Sprintf(`{"Name":"user","Certificate":%q,"SecurityClearance":%q,"Permissions":{%s}}`, base64.StdEncoding.EncodeToString(c.Raw), clearance, permissions)
}

// register registers a certificate whose hour of validity begins after a while.
func (n *node) register(after time.Duration, clearance, permissions string) *x509.Certificate {
	c := nodetest.Stranger(n.t, time.Now().Add(after)).Leaf
	n.want(http.StatusNoContent, "PUT", certificates, definition(c, clearance, permissions))
	return c
}

// statusFor sends a request as if it came over TLS with a certificate, which may be nil.
func (n *node) statusFor(h http.Handler, who *x509.Certificate, method, path, body string) int {
	req, w := httptest.NewRequestWithContext(n.t.Context(), method, path, strings.NewReader(body)), httptest.NewRecorder()
	if req.TLS = new(tls.ConnectionState); who != nil {
		req.TLS.PeerCertificates = []*x509.Certificate{who}
	}
	h.ServeHTTP(w, req)
	return w.Code
}

func TestCertificates_AnOperatorCannotRise(t *testing.T) {
	n := startSecured(t)
	operator, admin := n.register(0, "Operator", ""), n.register(0, "ClusterAdmin", "")
	edit := func(c *x509.Certificate, clearance string) string {
		return fmt.Sprintf(`{"Name":"edited","Thumbprint":%q,"SecurityClearance":%q}`, cert.Thumbprint(c), clearance)
	}
	f := func(want int, method, path, body string) {
		t.Helper()
		if got := n.statusFor(n.handler, operator, method, certificates+path, body); got != want {
			t.Errorf("%s %s: status %d, want %d", method, path, got, want)
		}
	}
	f(403, "POST", "", `{"Name":"me","SecurityClearance":"ClusterAdmin"}`)
	f(403, "PUT", "", definition(operator, "ClusterNode", ""))
	f(403, "PUT", "", definition(admin, "ValidUser", ""))
	f(403, "POST", "/edit", edit(operator, "ClusterAdmin"))
	f(403, "POST", "/edit", edit(admin, "ValidUser"))
	f(403, "DELETE", "?thumbprint="+cert.Thumbprint(admin), "")
	f(400, "DELETE", "?thumbprint="+cert.Thumbprint(operator), "")
	f(400, "DELETE", "?thumbprint=typo", "")
	f(400, "POST", "", `{"Name":"late","SecurityClearance":"ValidUser","NotAfter":"2001-01-01T00:00:00Z"}`)
	f(400, "PUT", "", `{"Name":"none","SecurityClearance":"ValidUser","Certificate":"AAAA"}`)

	n.want(http.StatusNoContent, "POST", certificates+"/edit", edit(operator, "ValidUser"))
	f(403, "GET", "", "")
	n.want(http.StatusCreated, "POST", certificates, `{"Name":"app","SecurityClearance":"Operator","NotAfter":"2099-01-01T00:00:00Z"}`)
	n.want(http.StatusOK, "GET", certificates+"?name=app", "").wantMember(t, "2099-01-01T00:00:00.0000000Z", "Results", 0, "NotAfter")
	n.want(http.StatusOK, "GET", "/certificates/whoami", "").wantMember(t, "ClusterAdmin", "SecurityClearance")
}
