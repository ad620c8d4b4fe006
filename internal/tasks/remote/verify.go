package remote

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"

	"github.com/rookerydb/rookery/internal/base/egress"
)

// dialTLS connects like net/http, but checks the server's certificate with the function verify. It
// sets InsecureSkipVerify only to turn off the built-in check, which verify replaces.
func dialTLS(ctx context.Context, policy egress.Policy, baseConfig *tls.Config, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	plain, err := policy.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	config := baseConfig.Clone()
	config.ServerName, config.InsecureSkipVerify = host, true
	config.VerifyConnection = func(state tls.ConnectionState) error { return verify(state.PeerCertificates, baseConfig.RootCAs, host) }
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn := tls.Client(plain, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = plain.Close() // the handshake error is the one to report
		return nil, err
	}
	return conn, nil
}

// verify performs the same checks as crypto/tls, with one exception: a certificate that is itself a
// trusted root may carry the host name only in its common name. The test drivers of RavenDB's
// clients create such certificates.
func verify(chain []*x509.Certificate, roots *x509.CertPool, host string) error {
	leaf, intermediates := chain[0], x509.NewCertPool() // crypto/tls rejects an empty chain
	for _, c := range chain[1:] {
		intermediates.AddCert(c)
	}
	paths, err := leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates})
	if err != nil {
		return err
	}
	if len(paths[0]) == 1 && len(leaf.DNSNames)+len(leaf.IPAddresses) == 0 {
		leaf = &x509.Certificate{DNSNames: []string{leaf.Subject.CommonName}}
	}
	return leaf.VerifyHostname(host)
}
