package security

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

const (
	// nodeProtocolPrefix is the common prefix of the ALPN protocol names used between nodes.
	nodeProtocolPrefix = "rookery-"
	// pollInterval is how often a node checks the certificate file and the cluster state for
	// changes.
	pollInterval = time.Second
	// retryInterval is the delay before the next attempt after loading the certificate file or
	// running an external program has failed.
	retryInterval = time.Minute
	// execInterval is how often the external programs that load and renew the server certificate
	// run. They are named by the settings Security.Certificate.Load.Exec and
	// Security.Certificate.Renew.Exec. It is also how often an expiring certificate is logged.
	execInterval = time.Hour
	// warnBeforeMax limits how long before a certificate's expiration the warnings start. Without
	// it, checkExpiry would warn about a long-lived certificate for months.
	warnBeforeMax = 30 * 24 * time.Hour
	// certificateBytesMax limits the size of a certificate with its chain and key, so that it fits
	// in a record of the cluster state after encryption and base64 encoding.
	certificateBytesMax = 100 << 10
)

// Source is where a server certificate comes from.
type Source string

// The sources.
const (
	FromSettings Source = "Settings" // a file or program configured on this node
	FromUpload   Source = "Upload"   // uploaded by an administrator or by Renew.Exec
	FromACME     Source = "Acme"
	FromCluster  Source = "Cluster" // the node certificate, issued by the cluster's CA
)

// ServedCertificate is a server certificate that the node presents to clients.
type ServedCertificate struct {
	Source  Source
	Leaf    *x509.Certificate
	RenewAt time.Time // zero if the server does not renew the certificate itself
	tls     *tls.Certificate
}

// servingState holds the state for certificates that need not be issued by the cluster's own CA:
// server certificates from the settings, from an upload or from ACME, and the data for verifying
// client certificates from other CAs. See ADR 0069.
type servingState struct {
	configured  configuredCert
	replacement replacementState
	acme        acmeManager

	wellKnown   wellKnownIssuers
	verifyCache verifyCache
	// byKey caches the registered client certificates by public key, for latestWithKey.
	byKey atomic.Pointer[keyIndex]

	mu      sync.Mutex // mu is held while current is recomputed. It also guards inputs and replacement.marker.
	inputs  servingInputs
	current atomic.Pointer[servingCerts]
}

// servingCerts is an immutable snapshot of the server certificates in use.
type servingCerts struct {
	list []ServedCertificate // in order of preference; the first match is presented
	// acceptedAsClient is the first certificate in list if a client may also authenticate with it,
	// which grants the clearance ClusterNode. Otherwise it is nil.
	acceptedAsClient *x509.Certificate
	uploaded         *cert.Pair // the uploaded certificate, if it is in list
}

// ServerCertificate selects the certificate to present to a client. Other nodes always get the node
// certificate.
func (s *Service) ServerCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	return s.CertificateFor(hello, ""), nil
}

// CertificateFor is like ServerCertificate, but if the client sends no server name, it also accepts
// a certificate that is valid for host. If no certificate both matches and is currently valid, it
// returns the node certificate.
func (s *Service) CertificateFor(hello *tls.ClientHelloInfo, host string) *tls.Certificate {
	if hello != nil && !slices.ContainsFunc(hello.SupportedProtos, func(p string) bool { return strings.HasPrefix(p, nodeProtocolPrefix) }) {
		for _, c := range s.currentCerts().list {
			matches := matchesHello(c.Leaf, hello) || hello.ServerName == "" && host != "" && c.Leaf.VerifyHostname(host) == nil
			if !matches && hello.ServerName == "" && c.Source != FromACME {
				matches = suitsUnnamedHost(c.Leaf, hello, &s.opts.Config)
			}
			if matches && checkValidityPeriod(c.Leaf, s.opts.Now(), "") == nil {
				return c.tls
			}
		}
	}
	return s.nodeCert.Load().TLS()
}

// ServedCertificates returns the server certificates in order of preference.
func (s *Service) ServedCertificates() []ServedCertificate {
	nodeLeaf := s.nodeCert.Load().Leaf
	return append(slices.Clone(s.currentCerts().list), ServedCertificate{Source: FromCluster, Leaf: nodeLeaf, RenewAt: cert.RenewAt(nodeLeaf)})
}

func (s *Service) currentCerts() *servingCerts {
	if certs := s.serving.current.Load(); certs != nil {
		return certs
	}
	return &servingCerts{}
}

// matchesHello reports whether c is valid for the server name in hello. A client that connects to
// an IP address sends no name, so the connection's local address is used instead.
func matchesHello(c *x509.Certificate, hello *tls.ClientHelloInfo) bool {
	name := hello.ServerName
	// A certificate without alternative names is matched by its common name. The test drivers of
	// RavenDB's official clients use such certificates.
	if len(c.DNSNames)+len(c.IPAddresses) == 0 {
		return name == "" || (&x509.Certificate{DNSNames: []string{c.Subject.CommonName}}).VerifyHostname(name) == nil
	}
	if name == "" && hello.Conn != nil {
		// on error, name is empty and matches no certificate
		name, _, _ = net.SplitHostPort(hello.Conn.LocalAddr().String())
	}
	return c.VerifyHostname(name) == nil
}

// hasUsage reports whether c permits usage. A certificate without extended key usages permits all.
func hasUsage(c *x509.Certificate, usage x509.ExtKeyUsage) bool {
	return len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) == 0 || slices.Contains(c.ExtKeyUsage, usage) ||
		slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
}

// checkValidityPeriod returns an error if c has expired or is not valid yet. location says where c
// came from, for the error message.
func checkValidityPeriod(c *x509.Certificate, now time.Time, location string) error {
	if now.Before(c.NotBefore) || now.After(c.NotAfter) {
		return errcode.CertificateNotCurrent.Errorf("the certificate in %s has expired or is not yet valid: it is valid from %s to %s", location,
			c.NotBefore.Format(time.RFC3339), c.NotAfter.Format(time.RFC3339))
	}
	return nil
}

// loadServingCerts loads the certificates that the settings refer to. It needs neither the cluster
// key nor a secured cluster, and writes nothing.
func (s *Service) loadServingCerts(ctx context.Context) error {
	s.serving.replacement.records.kind = "server certificate"
	if err := s.openACME(); err != nil {
		return err
	}
	if err := s.loadWellKnownIssuers(); err != nil {
		return err
	}
	return s.reload(ctx, true)
}

// maintainServingCerts keeps the server certificates up to date until ctx is canceled. External
// programs and CAs may be slow, so each periodic task has its own goroutine. A slow task thus
// cannot delay the switch to a newly uploaded certificate.
func (s *Service) maintainServingCerts(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	settings := &s.opts.Config.Certificates
	startPeriodic := func(interval time.Duration, task string, step func(context.Context) error) {
		wg.Go(func() { s.runPeriodically(ctx, interval, task, step) })
	}
	startPeriodic(pollInterval, "read the certificates of the cluster", s.updateServingCerts)
	startPeriodic(execInterval, "check the certificates for expiration", s.checkExpiry)
	if settings.Path != "" {
		startPeriodic(pollInterval, "reload the certificate file", s.reloadIfChanged)
	}
	if settings.LoadProgram.Path != "" {
		startPeriodic(execInterval, "run Load.Exec", s.ReloadServerCertificate)
	}
	if settings.RenewProgram.Path != "" {
		startPeriodic(pollInterval, "run Renew.Exec", s.renewIfDue)
	}
	if settings.ChangeProgram.Path != "" {
		startPeriodic(pollInterval, "run Change.Exec", s.runChangeExec)
	}
	if settings.ACME.Enabled {
		wg.Go(func() { s.runACME(ctx) })
	}
}

// runPeriodically calls step at every interval until ctx is canceled. It logs a persistent error
// about twice an hour.
func (s *Service) runPeriodically(ctx context.Context, interval time.Duration, task string, step func(context.Context) error) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	var lastErr string
	var loggedAt time.Time
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		if err := step(ctx); err != nil && ctx.Err() == nil && (err.Error() != lastErr || time.Since(loggedAt) >= execInterval/2) {
			lastErr, loggedAt = err.Error(), time.Now()
			s.opts.Logger.Warn("problem with a server certificate", "task", task, "err", err)
		}
	}
}

// checkExpiry returns an error for each certificate that should have been renewed long ago: one
// that has less than a ninth of its lifetime left, and also less than warnBeforeMax. It ignores
// ACME certificates that have already expired, because their names may no longer be in use.
func (s *Service) checkExpiry(context.Context) (err error) {
	for _, c := range s.currentCerts().list {
		remaining := c.Leaf.NotAfter.Sub(s.opts.Now())
		if remaining < min(c.Leaf.NotAfter.Sub(c.Leaf.NotBefore)/9, warnBeforeMax) && (remaining > 0 || c.Source != FromACME) {
			err = errors.Join(err, errcode.CertificateNotCurrent.Errorf("the server certificate %s is only valid until %s",
				cert.Thumbprint(c.Leaf), c.Leaf.NotAfter.Format(time.RFC3339)))
		}
	}
	return err
}
