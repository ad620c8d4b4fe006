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

	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

const (
	// nodeProtocolPrefix is how the ALPN names of connections between nodes begin.
	nodeProtocolPrefix = "rookery-"
	// lookEvery is how often a node looks at the certificate file and at what the cluster has decided.
	lookEvery = time.Second
	// retryEvery is the pause after a file or a program has failed.
	retryEvery = time.Minute
	// programsEvery is how often Load.Exec and Renew.Exec run, and a certificate that ends soon is logged.
	programsEvery = time.Hour
	// warnBeforeMax is how early that begins for a certificate that lasts for years.
	warnBeforeMax = 30 * 24 * time.Hour
	// certificateBytesMax bounds a certificate with chain and key. Sealed and in base64, it fits a record of the cluster.
	certificateBytesMax = 100 << 10
)

// Source says where a server certificate is from.
type Source string

// The sources.
const (
	FromSettings Source = "Settings" // a file or a program of this node
	FromUpload   Source = "Upload"   // an administrator, or Renew.Exec
	FromACME     Source = "Acme"
	FromCluster  Source = "Cluster" // the node's own
)

// Served is a certificate that clients are shown.
type Served struct {
	Source  Source
	Leaf    *x509.Certificate
	RenewAt time.Time // zero if that is not up to the server
	tls     *tls.Certificate
}

// serving is what has to do with certificates of other authorities than the cluster's. See ADR 0069.
type serving struct {
	configured  configured
	replacement replacement
	public      public

	wellKnown wellKnown
	verdicts  verdicts
	byKey     atomic.Pointer[keyIndex]

	mu    sync.Mutex // held while shown is computed, and guards what follows and replacement.marks
	basis basis
	shown atomic.Pointer[shown]
}

// shown is immutable.
type shown struct {
	list     []Served          // the first that fits is taken
	admin    *x509.Certificate // the server certificate that is also a credential; may be nil
	uploaded *cert.Pair        // if it is in the list
}

// ServerCertificate returns the certificate that a client is shown. Other nodes always get the node's own.
func (s *Service) ServerCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	return s.CertificateFor(hello, ""), nil
}

// CertificateFor is ServerCertificate that takes a client that names no host to mean host, if there is a certificate for that.
func (s *Service) CertificateFor(hello *tls.ClientHelloInfo, host string) *tls.Certificate {
	if hello != nil && !slices.ContainsFunc(hello.SupportedProtos, func(p string) bool { return strings.HasPrefix(p, nodeProtocolPrefix) }) {
		for _, c := range s.shown().list {
			fits := covers(c.Leaf, hello) || hello.ServerName == "" && host != "" && c.Leaf.VerifyHostname(host) == nil
			if fits && checkCurrent(c.Leaf, s.o.Now(), "") == nil {
				return c.tls
			}
		}
	}
	return s.node.Load().TLS()
}

// Served lists the server certificates in the order of preference.
func (s *Service) Served() []Served {
	own := s.node.Load().Leaf
	return append(slices.Clone(s.shown().list), Served{Source: FromCluster, Leaf: own, RenewAt: cert.RenewAt(own)})
}

func (s *Service) shown() *shown {
	if now := s.serving.shown.Load(); now != nil {
		return now
	}
	return &shown{}
}

// covers tells whether c is for the name in a hello. A client that connects to an IP address sends none.
func covers(c *x509.Certificate, hello *tls.ClientHelloInfo) bool {
	name := hello.ServerName
	if len(c.DNSNames)+len(c.IPAddresses) == 0 { // as the test drivers of the official clients have it
		return name == "" || (&x509.Certificate{DNSNames: []string{c.Subject.CommonName}}).VerifyHostname(name) == nil
	}
	if name == "" && hello.Conn != nil {
		name, _, _ = net.SplitHostPort(hello.Conn.LocalAddr().String()) // nothing is for an empty name
	}
	return c.VerifyHostname(name) == nil
}

// hasUsage is true also for a certificate that does not limit its use.
func hasUsage(c *x509.Certificate, usage x509.ExtKeyUsage) bool {
	return len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) == 0 || slices.Contains(c.ExtKeyUsage, usage) || slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
}

func checkCurrent(c *x509.Certificate, now time.Time, source string) error {
	if now.Before(c.NotBefore) || now.After(c.NotAfter) {
		return mistake.NotCurrent.Errorf("the certificate in %s is valid from %s to %s", source, c.NotBefore.Format(time.RFC3339), c.NotAfter.Format(time.RFC3339))
	}
	return nil
}

// openServing reads what the settings name. It needs neither the cluster key nor a secured cluster, and writes nothing.
func (s *Service) openServing(ctx context.Context) error {
	s.serving.replacement.records.kind = "server certificate"
	if err := s.openPublic(); err != nil {
		return err
	}
	if err := s.loadWellKnown(); err != nil {
		return err
	}
	return s.reload(ctx, true)
}

// runServing keeps the certificates current until ctx ends. Programs and authorities may be slow, so each has a goroutine, and none delays a replacement.
func (s *Service) runServing(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	settings := &s.o.Config.Certificates
	every := func(pause time.Duration, failure string, step func(context.Context) error) {
		work.Go(func() { s.repeat(ctx, pause, failure, step) })
	}
	every(lookEvery, "read the certificates of the cluster", s.updateShown)
	every(programsEvery, "keep the certificates current", s.checkExpiry)
	if settings.Path != "" {
		every(lookEvery, "reload the certificate file", s.reloadIfChanged)
	}
	if settings.Load.Path != "" {
		every(programsEvery, "run Load.Exec", s.Refresh)
	}
	if settings.Renew.Path != "" {
		every(lookEvery, "run Renew.Exec", s.renewIfDue)
	}
	if settings.Change.Path != "" {
		every(lookEvery, "run Change.Exec", s.announceReplacement)
	}
	if settings.ACME.Enabled {
		work.Go(func() { s.runPublic(ctx) })
	}
}

// repeat calls step after each pause. It logs a failure that stays the same about twice an hour.
func (s *Service) repeat(ctx context.Context, pause time.Duration, doing string, step func(context.Context) error) {
	ticker := time.NewTicker(pause)
	defer ticker.Stop()
	var last string
	var logged time.Time
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		if err := step(ctx); err != nil && ctx.Err() == nil && (err.Error() != last || time.Since(logged) >= programsEvery/2) {
			last, logged = err.Error(), time.Now()
			s.o.Logger.Warn("problem with a server certificate", "task", doing, "err", err)
		}
	}
}

// checkExpiry reports certificates in the last ninth of their lives: they should have been renewed long before. A public one that has expired may be for names that are no longer in use.
func (s *Service) checkExpiry(context.Context) (err error) {
	for _, c := range s.shown().list {
		left := c.Leaf.NotAfter.Sub(s.o.Now())
		if left < min(c.Leaf.NotAfter.Sub(c.Leaf.NotBefore)/9, warnBeforeMax) && (left > 0 || c.Source != FromACME) {
			err = errors.Join(err, mistake.NotCurrent.Errorf("the server certificate %s is only valid until %s", cert.Thumbprint(c.Leaf), c.Leaf.NotAfter.Format(time.RFC3339)))
		}
	}
	return err
}
