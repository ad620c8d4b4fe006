package remote

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"
	"time"
)

func TestVerify_RequiresTrustedChainAndHostName(t *testing.T) {
	public, key, _ := ed25519.GenerateKey(nil)
	issue := func(by *x509.Certificate, c x509.Certificate) *x509.Certificate {
		c.NotAfter, c.BasicConstraintsValid = time.Now().Add(time.Hour), true
		if by == nil {
			by = &c
		}
		der, err := x509.CreateCertificate(rand.Reader, &c, by, public, key)
		if err != nil {
			t.Fatal(err)
		}
		made, _ := x509.ParseCertificate(der)
		return made
	}
	f := func(leaf, trusted *x509.Certificate, host string, want bool) {
		t.Helper()
		roots := x509.NewCertPool()
		roots.AddCert(trusted)
		if err := verify([]*x509.Certificate{leaf}, roots, host); (err == nil) != want {
			t.Errorf("verify(%s, host %s) = %v, want accepted = %v", leaf.Subject, host, err, want)
		}
	}
	ca := issue(nil, x509.Certificate{Subject: pkix.Name{CommonName: "ca"}, IsCA: true})
	named, bare := issue(ca, x509.Certificate{DNSNames: []string{"a"}}), issue(ca, x509.Certificate{Subject: pkix.Name{CommonName: "a"}})
	f(named, ca, "a", true)
	f(named, ca, "b", false)
	f(named, bare, "a", false)
	f(bare, ca, "a", false)
	f(bare, bare, "a", true)
	f(bare, bare, "b", false)
	f(issue(ca, x509.Certificate{DNSNames: []string{"a"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}), ca, "a", false)
}
