package security

import "crypto/tls"

// ServerCertificate returns the certificate that a client is shown.
func (s *Service) ServerCertificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	return s.node.Load().TLS(), nil
}
