package security

import (
	"context"
	"crypto/x509"
	"errors"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/cert"
)

// basis is what shown is computed from.
type basis struct {
	configured       *cert.Pair
	uploaded, public *state.SecurityTable
}

// startServing is updateShown for Open. A node that is joining cannot read the cluster's certificates yet, and runServing tries again.
func (s *Service) startServing(ctx context.Context) error {
	_ = s.updateShown(ctx) // runServing logs it if it lasts
	return nil
}

// updateShown decides which certificates clients get. After an error, it shows those that it could read, except one that may have been replaced.
func (s *Service) updateShown(context.Context) error {
	v := &s.serving
	v.mu.Lock()
	defer v.mu.Unlock()
	now := s.state()
	from := basis{v.configured.pair.Load(), now.Security(v.replacement.records.kind), now.Security(v.public.records.kind)}
	if from == v.basis {
		return nil
	}
	own, err1 := s.chooseOwn(now, from.configured)
	public, err2 := s.publicCertificates(now)
	next := &shown{}
	if own != nil {
		source := FromSettings
		if own != from.configured {
			source, next.uploaded = FromUpload, own
		}
		next.list = []Served{{Source: source, Leaf: own.Leaf, tls: own.TLS()}}
		if from.configured != nil && isCredential(own.Leaf) {
			next.admin = own.Leaf
		}
	}
	next.list = append(next.list, public...)
	v.shown.Store(next)
	err := errors.Join(err1, err2)
	if v.basis = from; err != nil {
		v.basis = basis{}
	}
	return err
}

// isCredential tells whether a server certificate from the settings also lets its holder in. Public authorities leave out the usage for clients,
// so that a file from ACME, which web servers may share, is no credential.
func isCredential(c *x509.Certificate) bool { return hasUsage(c, x509.ExtKeyUsageClientAuth) }

// needsNoAdmin tells whether a new cluster can do without a first administrator. Test drivers start many servers in memory, side by side in one directory,
// and use the server's certificate: an RSA key and its files would only slow them down.
func (s *Service) needsNoAdmin() bool {
	pair := s.serving.configured.pair.Load()
	return s.o.Config.RunInMemory && pair != nil && isCredential(pair.Leaf)
}
