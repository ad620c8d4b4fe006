package security

import (
	"crypto/tls"
	"crypto/x509"
)

// OwnCertificate is for a task that an operator has allowed to connect as this node: the configured server certificate if that is a credential, or else the node's own.
func (s *Service) OwnCertificate() *tls.Certificate {
	if shown := s.shown(); shown.admin != nil {
		return shown.list[0].tls
	}
	return s.node.Load().TLS()
}

// RootCAs returns the authorities that tasks trust in other systems: those of the system, and those of this cluster with its server certificates.
func (s *Service) RootCAs() *x509.CertPool {
	pool, err := x509.SystemCertPool()
	if err != nil { // the system has none
		pool = x509.NewCertPool()
	}
	for _, ca := range s.trusted().authorities {
		pool.AddCert(ca)
	}
	for _, own := range s.shown().list {
		pool.AddCert(own.Leaf)
	}
	return pool
}
