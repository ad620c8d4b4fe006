package security

import (
	"context"
	"crypto/x509"
	"errors"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// servingInputs holds the inputs from which servingCerts is computed, so that changes can be
// detected.
type servingInputs struct {
	configured     *cert.Pair
	uploaded, acme *state.SecurityTable
}

// initServingCerts calls updateServingCerts for Open, and ignores errors. A joining node cannot
// read the cluster's certificates yet, and maintainServingCerts retries.
func (s *Service) initServingCerts(ctx context.Context) error {
	_ = s.updateServingCerts(ctx) // maintainServingCerts logs the error if it persists
	return nil
}

// updateServingCerts recomputes the certificates that are presented to clients, if their inputs
// have changed. On error, it serves the certificates that it could read, and forgets the inputs, so
// that the next call tries again. If it cannot read an uploaded certificate, it does not fall back
// to the configured one, which the upload may have replaced.
//
// An uploaded certificate is accepted as a client certificate only on a node that also has a
// configured one, whose role the upload takes over.
func (s *Service) updateServingCerts(context.Context) error {
	serving := &s.serving
	serving.mu.Lock()
	defer serving.mu.Unlock()
	st := s.state()
	inputs := servingInputs{serving.configured.pair.Load(), st.Security(serving.replacement.records.kind), st.Security(serving.acme.records.kind)}
	if inputs == serving.inputs {
		return nil
	}
	serverCert, serverErr := s.chooseServerCert(st, inputs.configured)
	acmeCerts, acmeErr := s.publicCertificates(st)
	next := &servingCerts{}
	if serverCert != nil {
		source := FromSettings
		if serverCert != inputs.configured {
			source, next.uploaded = FromUpload, serverCert
		}
		next.list = []ServedCertificate{{Source: source, Leaf: serverCert.Leaf, tls: serverCert.TLS()}}
		if inputs.configured != nil && allowsClientAuth(serverCert.Leaf) {
			next.acceptedAsClient = serverCert.Leaf
		}
	}
	next.list = append(next.list, acmeCerts...)
	serving.current.Store(next)
	err := errors.Join(serverErr, acmeErr)
	if serving.inputs = inputs; err != nil {
		serving.inputs = servingInputs{}
	}
	return err
}

// allowsClientAuth reports whether a configured server certificate also authenticates its holder as
// a client. Public CAs omit the client authentication usage, so a certificate file from ACME, which
// may be shared with web servers, grants no access.
func allowsClientAuth(c *x509.Certificate) bool { return hasUsage(c, x509.ExtKeyUsageClientAuth) }

// canSkipAdmin reports whether a new cluster can skip creating the client certificate of its first
// administrator. The test drivers of RavenDB's official clients start many in-memory servers
// concurrently in one directory, and authenticate with the server certificate. Generating the
// administrator's RSA key and writing its files would only slow them down.
//
// A cluster that forms from seeds skips it if the settings name an issuer of administrators: the
// files would stay on a volume from which no operator collects them.
func (s *Service) canSkipAdmin() bool {
	if c := &s.opts.Config; len(c.Cluster.Seeds) > 0 && len(c.Certificates.AdminIssuers) > 0 {
		return true
	}
	pair := s.serving.configured.pair.Load()
	return s.opts.Config.RunInMemory && pair != nil && allowsClientAuth(pair.Leaf)
}
