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
type servingInputs struct {
	configured       *cert.Pair
	uploaded, public *state.SecurityTable
}

// startServing calls updateServingCerts for Open, and ignores errors. A joining node cannot read
// the cluster's certificates yet, and runServing retries.
func (s *Service) startServing(ctx context.Context) error {
	_ = s.updateServingCerts(ctx) // runServing logs the error if it persists
	return nil
}

// updateServingCerts recomputes the certificates that are presented to clients, if their inputs
// have changed. On error, it serves the certificates that it could read. If it cannot read an
// uploaded certificate, it does not fall back to the configured one, which the upload may have
// replaced.
func (s *Service) updateServingCerts(context.Context) error {
	v := &s.serving
	v.mu.Lock()
	defer v.mu.Unlock()
	st := s.state()
	inputs := servingInputs{v.configured.pair.Load(), st.Security(v.replacement.records.kind), st.Security(v.acme.records.kind)}
	if inputs == v.inputs {
		return nil
	}
	own, err1 := s.chooseServerCert(st, inputs.configured)
	public, err2 := s.publicCertificates(st)
	next := &servingCerts{}
	if own != nil {
		source := FromSettings
		if own != inputs.configured {
			source, next.uploaded = FromUpload, own
		}
		next.list = []ServedCertificate{{Source: source, Leaf: own.Leaf, tls: own.TLS()}}
		if inputs.configured != nil && allowsClientAuth(own.Leaf) {
			next.admin = own.Leaf
		}
	}
	next.list = append(next.list, public...)
	v.current.Store(next)
	err := errors.Join(err1, err2)
	if v.inputs = inputs; err != nil {
		v.inputs = servingInputs{}
	}
	return err
}

// allowsClientAuth reports whether a configured server certificate also authenticates its holder as
// a client. Public CAs omit the client authentication usage, so a certificate file from ACME, which
// may be shared with web servers, grants no access.
func allowsClientAuth(c *x509.Certificate) bool { return hasUsage(c, x509.ExtKeyUsageClientAuth) }

// canSkipAdmin reports whether a new cluster can skip creating the first administrator. Test
// drivers start many in-memory servers concurrently in one directory, and authenticate with the
// server certificate, so an RSA key and its files would only slow them down.
func (s *Service) needsNoAdmin() bool {
	pair := s.serving.configured.pair.Load()
	return s.o.Config.RunInMemory && pair != nil && allowsClientAuth(pair.Leaf)
}
