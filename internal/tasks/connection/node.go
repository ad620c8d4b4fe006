package connection

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"time"

	"github.com/rookerydb/rookery/internal/base/egress"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Node holds the resources and restrictions of the local node for a task that connects to another
// system.
type Node struct {
	// Policy restricts the addresses that the node may connect to. Every outgoing connection must
	// be dialed through it.
	Policy egress.Policy
	// RootCAs verifies the certificates of other systems. Nil means the roots of the operating
	// system.
	RootCAs *x509.CertPool
	// Certificate returns the node's own certificate. The field is nil if the node has none, or if
	// no operator has approved its use.
	Certificate func() *tls.Certificate
	// Files configures access to the targets, such as folders and S3 buckets, to which an ETL task
	// writes Parquet files.
	Files objstore.Options
	// RequireTLS refuses connections without TLS. It is set for encrypted databases.
	RequireTLS bool

	Now    func() time.Time
	Logger *slog.Logger
}
