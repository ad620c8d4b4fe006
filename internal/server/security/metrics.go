package security

import (
	"crypto/x509"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// ReadMetrics adds the expiry of this node's certificates to out. The kinds are "node", "authority"
// and "server", which is a certificate from the settings, an upload or ACME.
func (s *Service) ReadMetrics(out *metrics.Snapshot) {
	add := func(kind string, c *x509.Certificate, renews bool) {
		labels := metrics.Labels{kind}
		if _, exists := out.Find(metrics.CertificateExpiry, labels); exists {
			return
		}
		name := c.Subject.CommonName
		if name == "" {
			name = strings.Join(c.DNSNames, ", ")
		}
		out.Add(metrics.CertificateExpiry, metrics.Series{Labels: labels, Value: metrics.Timestamp(c.NotAfter), Note: name})
		out.AddValue(metrics.CertificateRenews, labels, metrics.Bool(renews))
	}

	s.expiring.readMetrics(out)
	served := s.ServedCertificates()
	slices.SortFunc(served, func(a, b ServedCertificate) int { return a.Leaf.NotAfter.Compare(b.Leaf.NotAfter) })
	for _, c := range served {
		kind := "server"
		if c.Source == FromCluster {
			kind = "node"
		}
		// A renewal is overdue after half of the time that it had.
		add(kind, c.Leaf, !c.RenewAt.IsZero() && out.At.Sub(c.RenewAt) < c.Leaf.NotAfter.Sub(c.RenewAt)/2)
	}
	if authorities := s.Authorities(); len(authorities) > 0 {
		first := slices.MinFunc(authorities, func(a, b AuthorityStatus) int {
			return a.Certificate.NotAfter.Compare(b.Certificate.NotAfter)
		})
		add("authority", first.Certificate, false)
	}
}
