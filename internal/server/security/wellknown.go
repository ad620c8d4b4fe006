package security

import (
	"crypto/x509"
	"encoding/base64"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

const (
	// chainLengthMax limits how many certificates of a client's chain are examined.
	chainLengthMax = 5
	// The result of a signature verification is cached for verifyCacheTTL, so that it is not
	// repeated for every request.
	verdictsLast, verdictsMax = time.Minute, 1024
)

// wellKnownIssuers holds the CAs from Security.WellKnownIssuers.Admin. It is immutable after Open.
type wellKnown struct {
	issuers []*x509.Certificate
	roots   *x509.CertPool
}

func (s *Service) loadWellKnown() error {
	w := &s.serving.wellKnown
	w.roots = x509.NewCertPool()
	for _, entry := range s.o.Config.Certificates.AdminIssuers {
		// if the entry is not a base64 certificate, it is a file name
		data, _ := base64.StdEncoding.DecodeString(entry)
		issuer, err := x509.ParseCertificate(data)
		if err != nil {
			if data, err = vfs.ReadFile(s.o.Disk, entry); err != nil {
				return mistake.NoCertificateFile.Errorf("cannot read Security.WellKnownIssuers.Admin (%.300s)", err)
			}
			if issuer, err = cert.Parse(data, "", entry); err != nil {
				return err
			}
		}
		if !issuer.IsCA {
			return mistake.NotAnIssuer.Errorf("%q in Security.WellKnownIssuers.Admin is not a certificate authority", issuer.Subject.CommonName)
		}
		if _, own := s.authorities.in(s.state())[cert.KeyHash(issuer)]; own {
			return mistake.NotAnIssuer.Errorf("Security.WellKnownIssuers.Admin has the cluster's own authority, which would make every user an administrator")
		}
		w.issuers = append(w.issuers, issuer)
		w.roots.AddCert(issuer)
	}
	return nil
}

// clearanceBySettings returns the clearance that this node's settings grant to chain, or "" if
// there is none. The settings take precedence over the registry, where an operator could lower the
// clearance.
func (s *Service) clearanceBySettings(chain []*x509.Certificate) access.Clearance {
	leaf, thumbprints := chain[0], s.o.Config.Certificates.AdminThumbprints
	switch own := s.shown().admin; {
	case own != nil && own.Equal(leaf):
		return access.ClusterNode
	case len(thumbprints) > 0 && (slices.Contains(thumbprints, cert.Thumbprint(leaf)) || slices.Contains(thumbprints, strings.ToUpper(cert.Fingerprint(leaf)))):
		return access.ClusterAdmin
	case len(s.serving.wellKnown.issuers) > 0 && s.hasWellKnownIssuer(chain[:min(len(chain), chainLengthMax)]):
		return access.ClusterAdmin
	}
	return ""
}

func (s *Service) hasWellKnownIssuer(chain []*x509.Certificate) bool {
	key, now := "well-known", s.o.Now()
	for _, c := range chain {
		key += cert.Fingerprint(c)
	}
	return s.serving.verdicts.of(key, now, func() bool {
		between := x509.NewCertPool()
		for _, c := range chain[1:] {
			between.AddCert(c)
		}
		paths, _ := chain[0].Verify(x509.VerifyOptions{ // paths is empty on error
			Roots: s.serving.wellKnown.roots, Intermediates: between, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		})
		return slices.ContainsFunc(paths, func(path []*x509.Certificate) bool {
			// a joining node only learns the cluster's CAs after Open has checked the issuers
			_, own := s.authorities.in(s.state())[cert.KeyHash(path[len(path)-1])]
			return !own
		})
	})
}

// verifyCache caches the results of signature verifications. It is cleared when it is full or older
// than verifyCacheTTL.
type verdicts struct {
	mu    sync.Mutex // guards the fields below
	since time.Time
	known map[string]bool
}

func (v *verdicts) of(key string, now time.Time, verify func() bool) bool {
	v.mu.Lock()
	if v.known == nil || len(v.known) >= verdictsMax || now.Sub(v.since).Abs() > verdictsLast {
		v.known, v.since = map[string]bool{}, now
	}
	known := v.known
	ok, found := known[key]
	v.mu.Unlock()
	if !found {
		ok = verify()
		v.mu.Lock()
		known[key] = ok
		v.mu.Unlock()
	}
	return ok
}
