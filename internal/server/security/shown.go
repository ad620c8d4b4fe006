package security

import (
	"context"
	"crypto/x509"
	"errors"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/cert"
)

// servingInputs holds the inputs from which servingCerts is computed, so that changes can be
// detected.
type basis struct {
	configured       *cert.Pair
	uploaded, public *state.SecurityTable
}

// startServing calls updateServingCerts for Open, and ignores errors. A joining node cannot read
// the cluster's certificates yet, and runServing retries.
func (s *Service) startServing(ctx context.Context) error {
	_ = s.updateShown(ctx) // runServing logs the error if it persists
	return nil
}

// updateServingCerts recomputes the certificates that are presented to clients, if their inputs
// have changed. On error, it serves the certificates that it could read, except for one that may
// have been replaced.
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

// allowsClientAuth reports whether a configured server certificate also authenticates its holder as
// a client. Public CAs omit the client authentication usage, so a certificate file from ACME, which
// may be shared with web servers, grants no access.
func isCredential(c *x509.Certificate) bool { return hasUsage(c, x509.ExtKeyUsageClientAuth) }

// needsNoAdmin reports whether a new cluster can skip creating the first administrator. Test
// drivers start many in-memory servers concurrently in one directory, and authenticate with the
// server certificate, so an RSA key and its files would only slow them down.
func (s *Service) needsNoAdmin() bool {
	pair := s.serving.configured.pair.Load()
	return s.o.Config.RunInMemory && pair != nil && isCredential(pair.Leaf)
}
