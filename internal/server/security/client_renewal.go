package security

import (
	"bytes"
	"crypto/x509"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// withIssuer returns c with IssuerCertificate set to the candidate that signed leaf, if any, so
// that renewals by that issuer are accepted. A candidate with the same key as leaf is ignored,
// because the holder of leaf could otherwise extend its own certificate.
func (c Client) withIssuer(leaf *x509.Certificate, candidates []*x509.Certificate) Client {
	for _, issuer := range candidates {
		if cert.KeyHash(issuer) != c.KeyHash && leaf.CheckSignatureFrom(issuer) == nil {
			c.IssuerCertificate = issuer.Raw
		}
	}
	return c
}

// keyIndex maps each key hash to the latest-expiring registered certificate with that key. It is
// valid for one version of the certificate table.
type keyIndex struct {
	source *state.SecurityTable
	latest map[string]Client
}

// latestWithKey returns the latest-expiring registered certificate with the given key hash.
func (s *Service) latestWithKey(keyHash string) (Client, bool) {
	st := s.state()
	index := s.serving.byKey.Load()
	if source := st.Security(s.clients.kind); index == nil || index.source != source {
		index = &keyIndex{source: source, latest: map[string]Client{}}
		for _, r := range s.clients.rows(st) {
			c, other := r.value, index.latest[r.value.KeyHash]
			if c.NotAfter.After(other.NotAfter) || c.NotAfter.Equal(other.NotAfter) && c.Thumbprint > other.Thumbprint {
				index.latest[c.KeyHash] = c
			}
		}
		s.serving.byKey.Store(index)
	}
	c, ok := index.latest[keyHash]
	return c, ok
}

// findRenewedClient returns the registered certificate that leaf renews: one with the same key,
// subject and issuer as leaf, but an earlier expiration. It verifies leaf against the issuer
// certificate from the registration, never against one that the client presents.
func (s *Service) findRenewedClient(leaf *x509.Certificate) (Client, error) {
	old, ok := s.latestWithKey(cert.KeyHash(leaf))
	if !ok || !leaf.NotAfter.After(old.NotAfter) {
		return old, errcode.UnregisteredCertificate.Errorf("certificate %.64q (%s) is not registered", leaf.Subject.CommonName, cert.Thumbprint(leaf))
	}
	verified := len(old.IssuerCertificate) > 0 &&
		s.serving.verifyCache.check(cert.Fingerprint(leaf)+old.Thumbprint, s.opts.Now(), func() bool {
			issuer, issuerErr := x509.ParseCertificate(old.IssuerCertificate)
			registered, registeredErr := x509.ParseCertificate(old.Certificate)
			return issuerErr == nil && registeredErr == nil && bytes.Equal(leaf.RawSubject, registered.RawSubject) &&
				leaf.CheckSignatureFrom(issuer) == nil
		})
	if !verified {
		return old, errcode.UnknownIssuer.Errorf("certificate %.64q (%s) is not registered, and does not count as a renewal of %s",
			leaf.Subject.CommonName, cert.Thumbprint(leaf), old.Thumbprint)
	}
	return old, nil
}

// removeClient returns the changes that revoke a certificate. They also disable renewal for older
// certificates with the same key, so that the revoked certificate is not accepted as their renewal.
func (s *Service) removeClient(fingerprint string, removed row[Client]) []state.SecurityChange {
	changes := []state.SecurityChange{s.clients.remove(fingerprint).IfEtag(removed.etag)}
	for name, r := range s.clients.rows(s.state()) {
		if c := r.value; c.IssuerCertificate != nil && c.KeyHash == removed.value.KeyHash && c.NotAfter.Before(removed.value.NotAfter) {
			c.IssuerCertificate = nil
			changes = append(changes, s.clients.put(name, c).IfEtag(r.etag))
		}
	}
	return changes
}
