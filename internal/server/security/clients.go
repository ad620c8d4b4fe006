package security

import (
	"crypto/x509"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// Client is a registered client certificate.
type Client struct {
	access.Grant
	Name        string
	Thumbprint  string
	Certificate []byte // DER
	Issuer      []byte // the issuer's distinguished name, DER-encoded

	// These fields are used to recognize a renewal of the certificate. Without IssuerCertificate,
	// no renewal is accepted.
	KeyHash           string
	NotAfter          time.Time
	IssuerCertificate []byte `json:",omitempty"` // DER
}

func newClient(name string, c *x509.Certificate, g access.Grant) Client {
	return Client{
		Grant: g, Name: name, Thumbprint: cert.Thumbprint(c), Certificate: c.Raw, Issuer: c.RawIssuer,
		KeyHash: cert.KeyHash(c), NotAfter: c.NotAfter,
	}
}

// Identify authenticates a client by its certificate chain. The TLS handshake has already proved
// possession of the first certificate's key. Errors are of type *errcode.Error.
//
// Identify is only for the HTTP API: the clearance ClusterNode does not make its holder a node of
// the cluster.
func (s *Service) Identify(chain []*x509.Certificate) (access.Caller, error) {
	if len(chain) == 0 {
		return access.Caller{}, errcode.NoCredentials.Errorf("this server requires authentication")
	}
	leaf := chain[0]
	c, err := s.findClient(chain)
	if err != nil {
		return access.Caller{}, err
	}
	now := s.opts.Now()
	s.expiring.recordUse("certificate", c.Name, credentialUse{at: now, notBefore: leaf.NotBefore, notAfter: leaf.NotAfter})
	switch {
	case now.After(leaf.NotAfter):
		return access.Caller{}, errcode.ClientCertificateExpired.Errorf("certificate %q (%s) expired at %s", c.Name, c.Thumbprint,
			leaf.NotAfter.Format(time.RFC3339))
	case now.Before(leaf.NotBefore):
		return access.Caller{}, errcode.CertificateNotYetValid.Errorf("certificate %q (%s) is not valid before %s", c.Name,
			c.Thumbprint, leaf.NotBefore.Format(time.RFC3339))
	}
	return access.Caller{Grant: c.Grant, Via: access.ViaCertificate, ID: c.Thumbprint, Name: c.Name}, nil
}

// findClient returns the client for a certificate chain. It first checks whether the settings admit
// the certificate, then whether it is registered, and last whether it renews a registered
// certificate.
func (s *Service) findClient(chain []*x509.Certificate) (Client, error) {
	leaf := chain[0]
	if clearance := s.clearanceBySettings(chain); clearance != "" {
		return Client{Clearance: clearance, Name: leaf.Subject.CommonName, Thumbprint: cert.Thumbprint(leaf)}, nil
	}
	if r, ok := s.clients.rows(s.state())[cert.Fingerprint(leaf)]; ok {
		return r.value, nil
	}
	return s.findRenewedClient(leaf)
}

// issuerHints caches the result of Issuers for one version of the registered certificates.
type issuerHints struct {
	source *state.SecurityTable
	// serverCert is the server certificate that is also accepted as a client certificate, or nil.
	serverCert *x509.Certificate
	pool       *x509.CertPool
}

// Issuers returns the names of the issuers of all accepted client certificates, for the TLS
// certificate request. Browsers and Go clients only offer certificates from these issuers. It
// returns nil, which lets clients offer any certificate, if the names are too large in total, or if
// the settings admit certificates by thumbprint, whose issuers are unknown.
//
// The pool contains only names and no keys, so it cannot verify anything.
func (s *Service) Issuers() *x509.CertPool {
	if len(s.opts.Config.Certificates.AdminThumbprints) > 0 {
		return nil
	}
	st := s.state()
	source, serverCert := st.Security(s.clients.kind), s.currentCerts().acceptedAsClient
	if last := s.issuers.Load(); last != nil && last.source == source && last.serverCert == serverCert {
		return last.pool
	}
	hints := &issuerHints{source: source, serverCert: serverCert, pool: x509.NewCertPool()}
	seen, size := map[string]bool{}, 0
	add := func(name []byte) {
		if !seen[string(name)] {
			seen[string(name)] = true
			size += len(name)
			hints.pool.AddCert(&x509.Certificate{Raw: name, RawSubject: name})
		}
	}
	for _, r := range s.clients.rows(st) {
		add(r.value.Issuer)
	}
	for _, issuer := range s.serving.wellKnown.issuers {
		add(issuer.RawSubject)
	}
	if serverCert != nil {
		add(serverCert.RawIssuer)
	}
	if size > issuerHintBytesMax {
		hints.pool = nil
	}
	s.issuers.Store(hints)
	return hints.pool
}
