package remote

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"
	"time"
)

// A host name in the common name counts only if the certificate itself is trusted, and not if just
// its CA is. The last case is a certificate that is valid only for client authentication.
func TestVerify_RequiresTrustedChainAndHostName(t *testing.T) {
	public, key, _ := ed25519.GenerateKey(nil)
	issue := func(issuer *x509.Certificate, c x509.Certificate) *x509.Certificate {
		c.NotAfter, c.BasicConstraintsValid = time.Now().Add(time.Hour), true
		if issuer == nil {
			issuer = &c
		}
		der, err := x509.CreateCertificate(rand.Reader, &c, issuer, public, key)
		if err != nil {
			t.Fatal(err)
		}
		cert, _ := x509.ParseCertificate(der)
		return cert
	}
	check := func(leaf, trusted *x509.Certificate, host string, wantAccepted bool) {
		t.Helper()
		roots := x509.NewCertPool()
		roots.AddCert(trusted)
		if err := verify([]*x509.Certificate{leaf}, roots, host); (err == nil) != wantAccepted {
			t.Errorf("verify(%s, host %s) = %v, want accepted = %v", leaf.Subject, host, err, wantAccepted)
		}
	}
	ca := issue(nil, x509.Certificate{Subject: pkix.Name{CommonName: "ca"}, IsCA: true})
	withDNSName, commonNameOnly := issue(ca, x509.Certificate{DNSNames: []string{"a"}}), issue(ca, x509.Certificate{Subject: pkix.Name{CommonName: "a"}})
	check(withDNSName, ca, "a", true)
	check(withDNSName, ca, "b", false)
	check(withDNSName, commonNameOnly, "a", false)
	check(commonNameOnly, ca, "a", false)
	check(commonNameOnly, commonNameOnly, "a", true)
	check(commonNameOnly, commonNameOnly, "b", false)
	check(issue(ca, x509.Certificate{DNSNames: []string{"a"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}), ca, "a", false)
}
