package sql

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
)

// TLSMode says how much a connection insists on TLS.
type TLSMode int

// The modes, from the weakest on.
const (
	Disable    TLSMode = iota
	Prefer             // if the server has it; the certificate is not verified
	Require            // the certificate is not verified
	VerifyCA           // a trusted authority has signed it
	VerifyFull         // and it names the host
)

// TLSConfig returns nil if TLS is disabled.
func (s *Settings) TLSConfig(host string) *tls.Config {
	if s.TLS == Disable {
		return nil
	}
	config := &tls.Config{ServerName: cmp.Or(s.ServerName, host), RootCAs: s.roots, InsecureSkipVerify: s.TLS < VerifyFull, MinVersion: tls.VersionTLS12}
	if s.TLS == VerifyCA {
		config.VerifyConnection = func(state tls.ConnectionState) error {
			o := x509.VerifyOptions{Roots: s.roots, Intermediates: x509.NewCertPool()}
			for _, c := range state.PeerCertificates[1:] { // a client's handshake has at least one
				o.Intermediates.AddCert(c)
			}
			_, err := state.PeerCertificates[0].Verify(o)
			return err
		}
	}
	return config
}
