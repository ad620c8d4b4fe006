package security

import (
	"crypto/tls"
	"crypto/x509"
)

// OwnCertificate returns the node's own, for a task that an operator has allowed to connect as this node.
func (s *Service) OwnCertificate() *tls.Certificate { return s.node.Load().TLS() }

// RootCAs returns the authorities that tasks trust in other systems: those of the system, and those of this cluster.
func (s *Service) RootCAs() *x509.CertPool {
	pool, err := x509.SystemCertPool()
	if err != nil { // the system has none
		pool = x509.NewCertPool()
	}
	for _, ca := range s.trusted().authorities {
		pool.AddCert(ca)
	}
	return pool
}
