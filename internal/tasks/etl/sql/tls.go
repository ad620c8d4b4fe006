package sql

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
)

// TLSMode specifies whether a connection requires TLS, and how it verifies the server.
type TLSMode int

// The TLS modes, from weakest to strongest.
const (
	Disable    TLSMode = iota
	Prefer             // use TLS if the server supports it; do not verify the certificate
	Require            // require TLS; do not verify the certificate
	VerifyCA           // require a certificate signed by a trusted CA
	VerifyFull         // also require that the certificate names the host
)

// TLSConfig returns the TLS configuration for connecting to host, or nil if TLS is disabled.
// Package tls cannot verify a certificate chain without also verifying the host name, so for
// VerifyCA the built-in check is turned off, and VerifyConnection verifies the chain.
func (s *Settings) TLSConfig(host string) *tls.Config {
	if s.TLS == Disable {
		return nil
	}
	config := &tls.Config{
		ServerName: cmp.Or(s.ServerName, host), RootCAs: s.roots, InsecureSkipVerify: s.TLS < VerifyFull, MinVersion: tls.VersionTLS12,
	}
	if s.TLS == VerifyCA {
		config.VerifyConnection = func(state tls.ConnectionState) error {
			o := x509.VerifyOptions{Roots: s.roots, Intermediates: x509.NewCertPool()}
			// On the client side there is always at least one certificate.
			for _, c := range state.PeerCertificates[1:] {
				o.Intermediates.AddCert(c)
			}
			_, err := state.PeerCertificates[0].Verify(o)
			return err
		}
	}
	return config
}
