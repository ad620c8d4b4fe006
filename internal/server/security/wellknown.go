package security

import (
	"crypto/x509"
	"encoding/base64"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

const (
	// clientChainMax limits how many certificates of a client's chain are examined.
	clientChainMax = 5
	// The result of a signature verification is cached for verifyCacheTTL, so that it is not
	// repeated for every request.
	verifyCacheTTL, verifyCacheEntriesMax = time.Minute, 1024
)

// wellKnownIssuers holds the CAs from the setting Security.WellKnownIssuers.Admin. A client
// certificate that one of them has issued grants the clearance ClusterAdmin without being
// registered. wellKnownIssuers is immutable after Open.
type wellKnownIssuers struct {
	issuers []*x509.Certificate
	roots   *x509.CertPool
}

func (s *Service) loadWellKnownIssuers() error {
	wellKnown := &s.serving.wellKnown
	wellKnown.roots = x509.NewCertPool()
	for _, entry := range s.opts.Config.Certificates.AdminIssuers {
		// if the entry is not a base64 certificate, it is a file name
		data, _ := base64.StdEncoding.DecodeString(entry)
		issuer, err := x509.ParseCertificate(data)
		if err != nil {
			if data, err = vfs.ReadFile(s.opts.HostFS, entry); err != nil {
				return errcode.NoCertificateFile.Errorf("cannot read Security.WellKnownIssuers.Admin (%.300s)", err)
			}
			if issuer, err = cert.Parse(data, "", entry); err != nil {
				return err
			}
		}
		if !issuer.IsCA {
			return errcode.NotAnIssuer.Errorf("%q in Security.WellKnownIssuers.Admin is not a certificate authority",
				issuer.Subject.CommonName)
		}
		if _, isClusterCA := s.authorities.rows(s.state())[cert.KeyHash(issuer)]; isClusterCA {
			return errcode.NotAnIssuer.Errorf("Security.WellKnownIssuers.Admin must not include the cluster's own CA, which would make every user an administrator")
		}
		wellKnown.issuers = append(wellKnown.issuers, issuer)
		wellKnown.roots.AddCert(issuer)
	}
	return nil
}

// clearanceBySettings returns the clearance that this node's settings grant to chain, or "" if
// there is none. The settings take precedence over the certificates that are registered in the
// cluster state, so that an operator cannot lower an administrator's clearance by registering the
// same certificate.
func (s *Service) clearanceBySettings(chain []*x509.Certificate) access.Clearance {
	leaf, thumbprints := chain[0], s.opts.Config.Certificates.AdminThumbprints
	switch serverCert := s.currentCerts().acceptedAsClient; {
	case serverCert != nil && serverCert.Equal(leaf):
		return access.ClusterNode
	case containsThumbprint(thumbprints, leaf):
		return access.ClusterAdmin
	case len(s.serving.wellKnown.issuers) > 0 && s.hasWellKnownIssuer(chain[:min(len(chain), clientChainMax)]):
		return access.ClusterAdmin
	}
	return ""
}

// containsThumbprint reports whether list contains the SHA-1 or SHA-256 hash of c in upper case.
func containsThumbprint(list []string, c *x509.Certificate) bool {
	return len(list) > 0 &&
		(slices.Contains(list, cert.Thumbprint(c)) || slices.Contains(list, unicode15.ToUpper(cert.Fingerprint(c))))
}

// hasWellKnownIssuer reports whether chain is a valid client certificate chain whose root is one of
// the wellKnownIssuers. The result may come from the verifyCache.
func (s *Service) hasWellKnownIssuer(chain []*x509.Certificate) bool {
	key, now := "well-known", s.opts.Now()
	for _, c := range chain {
		key += cert.Fingerprint(c)
	}
	return s.serving.verifyCache.check(key, now, func() bool {
		intermediates := x509.NewCertPool()
		for _, c := range chain[1:] {
			intermediates.AddCert(c)
		}
		paths, _ := chain[0].Verify(x509.VerifyOptions{ // paths is empty on error
			Roots: s.serving.wellKnown.roots, Intermediates: intermediates, CurrentTime: now,
			KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		})
		return slices.ContainsFunc(paths, func(path []*x509.Certificate) bool {
			// Exclude the cluster's own CAs again here, because a joining node only learns of them
			// after Open has checked the issuers.
			_, isClusterCA := s.authorities.rows(s.state())[cert.KeyHash(path[len(path)-1])]
			return !isClusterCA
		})
	})
}

// verifyCache caches the results of signature verifications. It is cleared when it is full or older
// than verifyCacheTTL.
type verifyCache struct {
	mu sync.Mutex // guards the fields below
	// since is the time at which the cache was last cleared.
	since   time.Time
	results map[string]bool
}

// check returns the cached result for key, or else calls verify and caches its result.
func (v *verifyCache) check(key string, now time.Time, verify func() bool) bool {
	v.mu.Lock()
	if v.results == nil || len(v.results) >= verifyCacheEntriesMax || now.Sub(v.since).Abs() > verifyCacheTTL {
		v.results, v.since = map[string]bool{}, now
	}
	results := v.results
	ok, found := results[key]
	v.mu.Unlock()
	if !found {
		ok = verify()
		v.mu.Lock()
		results[key] = ok
		v.mu.Unlock()
	}
	return ok
}
