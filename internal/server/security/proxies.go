package security

import (
	"crypto/x509"
	"io"

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// AdmitProxy returns an error unless the holder of the certificate chain proxy may act for the
// holder of client, which is empty for an anonymous client. Until done is called, conn is closed if
// that changes, for example because the proxy's certificate expires or is revoked.
//
// AdmitProxy grants the client nothing: its requests are authenticated as on a direct connection.
func (s *Service) AdmitProxy(conn io.Closer, proxy, client []*x509.Certificate) (done func(), err error) {
	check := func() error { return s.checkProxy(proxy, client) }
	if err := check(); err != nil {
		return nil, err
	}
	return s.Watch(conn, check), nil
}

func (s *Service) checkProxy(proxy, client []*x509.Certificate) error {
	if len(proxy) == 0 {
		return errcode.UntrustedProxy.Errorf("a sender without a certificate is not a trusted proxy")
	}
	if !containsThumbprint(s.opts.Config.Certificates.ProxyThumbprints, proxy[0]) {
		return errcode.UntrustedProxy.Errorf("the certificate %s is not a trusted proxy", cert.Thumbprint(proxy[0]))
	}
	if _, err := s.Identify(proxy); err != nil {
		return err
	}
	if len(client) == 0 {
		return nil
	}
	_, isNode := cert.NodeIdentity(client[0])
	if c, err := s.findClient(client); isNode || err == nil && c.Clearance == access.ClusterNode {
		return errcode.NodeThroughProxy.Errorf("a proxy cannot act for the node certificate %s", cert.Thumbprint(client[0]))
	}
	return nil
}
