package security

import (
	"crypto/x509"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// Client is a registered client certificate.
type Client struct {
	access.Grant
	Name        string
	Thumbprint  string
	Certificate []byte // DER
	Issuer      []byte // its name, as DER
}

func newClient(name string, c *x509.Certificate, g access.Grant) Client {
	return Client{Grant: g, Name: name, Thumbprint: cert.Thumbprint(c), Certificate: c.Raw, Issuer: c.RawIssuer}
}

// Identify returns who has presented a chain in a TLS handshake, which proves that they have the key of its first certificate. Errors are *mistake.Error.
func (s *Service) Identify(chain []*x509.Certificate) (access.Caller, error) {
	if len(chain) == 0 {
		return access.Caller{}, mistake.NoCredentials.Errorf("this server requires authentication")
	}
	leaf := chain[0]
	r, ok := s.clients.in(s.state())[cert.Fingerprint(leaf)]
	c := &r.value
	switch now := s.o.Now(); {
	case !ok:
		return access.Caller{}, mistake.Unregistered.Errorf("certificate %.64q (%s) is not registered", leaf.Subject.CommonName, cert.Thumbprint(leaf))
	case now.After(leaf.NotAfter):
		return access.Caller{}, mistake.Expired.Errorf("certificate %q (%s) expired at %s", c.Name, c.Thumbprint, leaf.NotAfter.Format(time.RFC3339))
	case now.Before(leaf.NotBefore):
		return access.Caller{}, mistake.NotYetValid.Errorf("certificate %q (%s) is not valid before %s", c.Name, c.Thumbprint, leaf.NotBefore.Format(time.RFC3339))
	}
	return access.Caller{Grant: c.Grant, Via: access.ViaCertificate, ID: c.Thumbprint, Name: c.Name}, nil
}

// issuerHints is the result of Issuers for one state of the certificates.
type issuerHints struct {
	from *state.SecurityTable
	pool *x509.CertPool
}

// Issuers names the issuers of all registered certificates; nil if they are too many. Browsers and Go clients only offer certificates of these. The pool
// has names and no keys: nothing can be verified with it.
func (s *Service) Issuers() *x509.CertPool {
	now := s.state()
	hints := &issuerHints{from: now.Security(s.clients.kind), pool: x509.NewCertPool()}
	if last := s.issuers.Load(); last != nil && last.from == hints.from {
		return last.pool
	}
	seen, size := map[string]bool{}, 0
	for _, r := range s.clients.in(now) {
		if name := r.value.Issuer; !seen[string(name)] {
			seen[string(name)] = true
			size += len(name)
			hints.pool.AddCert(&x509.Certificate{Raw: name, RawSubject: name})
		}
	}
	if size > issuerHintBytesMax {
		hints.pool = nil
	}
	s.issuers.Store(hints)
	return hints.pool
}
