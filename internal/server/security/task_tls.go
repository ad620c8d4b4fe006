package security

import (
	"crypto/tls"
	"crypto/x509"
)

// OwnCertificate returns the client certificate for a task that an operator has allowed to connect
// as this node. That is the configured server certificate, or the uploaded one that has replaced
// it, if it is also valid for client authentication. Otherwise it is the node certificate.
func (s *Service) OwnCertificate() *tls.Certificate {
	if certs := s.currentCerts(); certs.acceptedAsClient != nil {
		return certs.list[0].tls
	}
	return s.nodeCert.Load().TLS()
}

// RootCAs returns the certificates that tasks trust when they connect to other systems: the system
// roots, this cluster's CAs, and its server certificates.
func (s *Service) RootCAs() *x509.CertPool {
	pool, err := x509.SystemCertPool()
	if err != nil { // the system has no root certificates
		pool = x509.NewCertPool()
	}
	for _, ca := range s.currentTrust().authorities {
		pool.AddCert(ca)
	}
	for _, served := range s.currentCerts().list {
		pool.AddCert(served.Leaf)
	}
	return pool
}
