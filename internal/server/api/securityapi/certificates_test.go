package securityapi_test

import (
	"crypto/x509"
	"fmt"
	"net/http"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// An operator can neither grant a clearance above its own, nor change or delete a certificate that
// has such a clearance (403). Deleting its own certificate is an invalid request (400).
//
// wantStatus sends a request with the operator's certificate. n.Want uses the node's unsecured
// address, where every caller is a cluster administrator.
func TestCertificates_OperatorCannotEscalatePrivileges(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.StartSecured(t)
	operator, admin := n.RegisterCertificate(0, "Operator", ""), n.RegisterCertificate(0, "ClusterAdmin", "")
	editBody := func(c *x509.Certificate, clearance string) string {
		return fmt.Sprintf(`{"Name":"edited","Thumbprint":%q,"SecurityClearance":%q}`, cert.Thumbprint(c), clearance)
	}
	wantStatus := func(want int, method, path, body string) {
		t.Helper()
		if got := n.StatusWithCertificate(n.Handler, operator, method, apitest.CertificatesPath+path, body); got != want {
			t.Errorf("%s %s: status %d, want %d", method, path, got, want)
		}
	}
	wantStatus(403, "POST", "", `{"Name":"me","SecurityClearance":"ClusterAdmin"}`)
	wantStatus(403, "PUT", "", apitest.CertificateBody(operator, "ClusterNode", ""))
	wantStatus(403, "PUT", "", apitest.CertificateBody(admin, "ValidUser", ""))
	wantStatus(403, "POST", "/edit", editBody(operator, "ClusterAdmin"))
	wantStatus(403, "POST", "/edit", editBody(admin, "ValidUser"))
	wantStatus(501, "POST", "/edit", `{"Disabled":true,`+editBody(operator, "Operator")[1:])
	wantStatus(403, "DELETE", "?thumbprint="+cert.Thumbprint(admin), "")
	wantStatus(400, "DELETE", "?thumbprint="+cert.Thumbprint(operator), "")
	wantStatus(400, "DELETE", "?thumbprint=typo", "")
	wantStatus(400, "POST", "", `{"Name":"late","SecurityClearance":"ValidUser","NotAfter":"2001-01-01T00:00:00Z"}`)
	wantStatus(400, "PUT", "", `{"Name":"none","SecurityClearance":"ValidUser","Certificate":"AAAA"}`)

	n.Want(http.StatusNoContent, "POST", apitest.CertificatesPath+"/edit", editBody(operator, "ValidUser"))
	wantStatus(403, "GET", "", "")
	n.Want(http.StatusCreated, "POST", apitest.CertificatesPath, `{"Name":"app","SecurityClearance":"Operator","NotAfter":"2099-01-01T00:00:00Z"}`)
	n.Want(http.StatusOK, "GET", apitest.CertificatesPath+"?name=app", "").WantField(t, "2099-01-01T00:00:00.0000000Z", "Results", 0, "NotAfter")
	n.Want(http.StatusOK, "GET", "/certificates/whoami", "").WantField(t, "ClusterAdmin", "SecurityClearance")
}

func TestCertificates_DeleteRevokesAccess(t *testing.T) {
	t.Parallel()
	n := apitest.StartSecured(t)
	c := n.RegisterCertificate(0, "ValidUser", "")
	n.Want(http.StatusNoContent, "DELETE", apitest.CertificatesPath+"?thumbprint="+cert.Thumbprint(c), "")
	if got := n.StatusWithCertificate(n.Handler, c, "GET", apitest.WhoAmIPath, ""); got != http.StatusForbidden {
		t.Errorf("request with a deleted certificate: status %d, want 403", got)
	}
}
