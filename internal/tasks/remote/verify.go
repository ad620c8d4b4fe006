package remote

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"

	"github.com/rookerydb/rookery/internal/base/outgoing"
)

// dialTLS connects as net/http would, but verifies the server by verify.
func dialTLS(ctx context.Context, policy outgoing.Policy, settings *tls.Config, network, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	plain, err := policy.Dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	own := settings.Clone()
	own.ServerName, own.InsecureSkipVerify = host, true
	own.VerifyConnection = func(state tls.ConnectionState) error { return verify(state.PeerCertificates, settings.RootCAs, host) }
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	conn := tls.Client(plain, own)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = plain.Close() // it is of no use
		return nil, err
	}
	return conn, nil
}

// verify is the check of crypto/tls with one exception: a certificate that is trusted itself may have its name as the common name only. The test drivers of
// the official clients make such certificates.
func verify(chain []*x509.Certificate, roots *x509.CertPool, host string) error {
	leaf, between := chain[0], x509.NewCertPool() // crypto/tls refuses an empty chain
	for _, c := range chain[1:] {
		between.AddCert(c)
	}
	paths, err := leaf.Verify(x509.VerifyOptions{Roots: roots, Intermediates: between})
	if err != nil {
		return err
	}
	if len(paths[0]) == 1 && len(leaf.DNSNames)+len(leaf.IPAddresses) == 0 {
		leaf = &x509.Certificate{DNSNames: []string{leaf.Subject.CommonName}}
	}
	return leaf.VerifyHostname(host)
}
