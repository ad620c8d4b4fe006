package securityapi_test

import (
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// The tests in this file call the routes that need a secured node, so that apitest compares their
// responses with the descriptions in the route table.
func TestDescriptions_MatchServerCertificateResponses(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "server.pfx")
	if err := os.WriteFile(file, serverPFX(t), 0o600); err != nil {
		t.Fatal(err)
	}
	n := apitest.StartFullNode(t, "--Security.Certificate.Path="+file)
	apitest.WantAsAdmin(t, n, http.StatusOK, "GET", "/admin/certificates/server", "").WantField(t, "Settings", "Results", 0, "Source")
	apitest.WantAsAdmin(t, n, http.StatusNoContent, "POST", "/admin/certificates/refresh", "")
	apitest.WantAsAdmin(t, n, http.StatusNoContent, "POST", "/admin/certificates/replace-cluster-cert",
		fmt.Sprintf(`{"Certificate":%q}`, base64.StdEncoding.EncodeToString(serverPFX(t))))
}

// serverPFX returns a server certificate with its key, as a PFX file. The tests do not trust its
// issuer, so it names an address other than the one that they connect to. For their address, the
// node then keeps presenting the certificate from the cluster's own CA.
func serverPFX(t *testing.T) []byte {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ca, err := cert.NewAuthority(time.Now())
	must(err)
	key, err := cert.NewKey()
	must(err)
	leaf, err := ca.Sign(&x509.Certificate{
		DNSNames: []string{"db.test"}, IPAddresses: []net.IP{net.IPv4(192, 0, 2, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(0, 1, 0),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}, key.Public())
	must(err)
	pfx, err := (&cert.Pair{Key: key, Leaf: leaf, Issuers: []*x509.Certificate{ca.Leaf}}).PFX("")
	must(err)
	return pfx
}

func TestDescriptions_MatchJoinTokenAndAuthorityResponses(t *testing.T) {
	t.Parallel()
	n := apitest.StartFullNode(t)
	const tokens, authority = "/admin/join-tokens", "/admin/certificates/authority"
	id := apitest.WantAsAdmin(t, n, http.StatusCreated, "POST", tokens, `{"Name":"one","MaxUses":1}`).Get(t, "Id")
	apitest.WantAsAdmin(t, n, http.StatusOK, "GET", tokens, "").WantField(t, id, "Results", 0, "Id")
	apitest.WantAsAdmin(t, n, http.StatusNoContent, "DELETE", fmt.Sprint(tokens, "?id=", id), "")

	if before := apitest.WantAsAdmin(t, n, http.StatusOK, "GET", authority, ""); before.Body == apitest.WantAsAdmin(t, n, http.StatusOK, "POST", authority+"/rotate", "").Body {
		t.Errorf("authorities after a rotation = %s, want them changed", before.Body)
	}
}

func TestDescriptions_MatchSecretAndAuditResponses(t *testing.T) {
	t.Parallel()
	n := apitest.StartFullNode(t)
	const secrets = "/admin/secret-store"
	apitest.WantAsAdmin(t, n, http.StatusNoContent, "PUT", secrets+"?name=a", "b")
	apitest.WantAsAdmin(t, n, http.StatusOK, "GET", secrets, "").WantField(t, "a", "Results", 0, "Name")
	apitest.WantAsAdmin(t, n, http.StatusNoContent, "DELETE", secrets+"?name=a", "")

	apitest.WantAsAdmin(t, n, http.StatusOK, "GET", "/admin/audit", "")
	apitest.WantAsAdmin(t, n, http.StatusOK, "GET", "/admin/audit/verify", "").WantField(t, true, "Valid")
	apitest.WantAsAdmin(t, n, http.StatusOK, "GET", "/admin/audit/anchors", "")
}
