package ongoing

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"net/url"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/embeddings"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Connection returns a connection string of d with its secrets, if this node may use it. Errors:
// *state.ConnectionMissingError, fault.Invalid, fault.Forbidden.
func (s *Service) Connection(d *state.Database, name state.ConnectionName) (connection.String, error) {
	stored, ok := d.ConnectionString(name)
	if !ok {
		return connection.String{}, d.MissingConnectionError(name)
	}
	secrets, err := s.connectionSecrets(d, stored)
	if err != nil {
		return connection.String{}, err
	}
	c, err := RedactedConnection(d, stored).Join(secrets)
	if err == nil {
		err = c.Validate() // see ConnectionOptions.AllowIncomplete
	}
	if err != nil {
		return connection.String{}, err
	}
	// Check the privileges again, because this node's settings may differ from the settings of the
	// node that accepted the connection string. On an unsecured node, every connection string
	// counts as approved.
	if err := s.checkPrivileges(c, stored.ByOperator || s.security == nil); err != nil {
		return connection.String{}, fmt.Errorf("an operator has to save the connection string %q: %w", c.Name, err)
	}
	return c, nil
}

// connectionSecrets returns the decrypted secrets of a connection string of d. The secrets of a
// server-wide connection string were sealed without a database, so they are opened without one.
func (s *Service) connectionSecrets(d *state.Database, stored state.ConnectionString) (connection.Secrets, error) {
	if stored.ServerWide {
		d = nil
	}
	secrets, err := s.taskConfig.OpenSecrets(d, stored.Secrets)
	if err != nil {
		return nil, fmt.Errorf("the credentials of connection string %q cannot be read: %w", stored.Name, err)
	}
	return secrets, nil
}

// checkCredentials returns an error if a task lacks its connection string, or if a sink lacks its
// certificate. That happens to tasks that come from a backup or an export.
func checkCredentials(d *state.Database, t state.OngoingTask) error {
	if _, ok := d.ConnectionString(t.ConnectionString); !ok {
		return d.MissingConnectionError(t.ConnectionString)
	}
	if len(t.Secrets) == 0 && t.Kind == state.SinkKind && parseProperties(t.Definition)["CertificateWithPrivateKey"] != nil {
		return &state.OngoingConflictError{
			Name: t.Name, Reason: "lacks its certificate, because backups and exports do not contain secrets: put the task again with it",
		}
	}
	return nil
}

// nodeResources returns the resources of this node that c may use. c is a stored connection string,
// as Connection returns it.
func (s *Service) nodeResources(d *state.Database, c connection.String) connection.Node {
	stored, _ := d.ConnectionString(connectionName(c))
	return s.newNodeResources(d, c, stored.ByOperator)
}

// newNodeResources is like nodeResources for a connection string that need not be stored. The
// node's certificate is included only if an operator has approved c.
func (s *Service) newNodeResources(d *state.Database, c connection.String, approved bool) connection.Node {
	resources := connection.Node{
		Policy: s.config.EgressPolicy, Files: s.targets, RequireTLS: d.Encrypted, Now: s.now,
		Logger: withhold.For(d).Logger(s.log).With("db", d.Name),
	}
	if s.security != nil {
		if resources.RootCAs = s.security.RootCAs(); approved && c.UsesNodeCertificate() {
			resources.Certificate = s.security.OwnCertificate
		}
	}
	if c.Type == connection.Raven {
		resources.Policy.Nodes = s.loopbackAddresses()
	}
	return resources
}

// loopbackAddresses returns the loopback addresses of the cluster's nodes. Tasks may connect to
// them even if the policy for outgoing connections forbids loopback, so that they can reach the
// other databases of a cluster that runs on one machine.
//
// This gives a task no more access than its author has. In a secured cluster, only https addresses
// are returned, where the task must authenticate like any other client. In an unsecured cluster,
// the author has full access anyway.
func (s *Service) loopbackAddresses() (list []netip.AddrPort) {
	for _, n := range s.cluster.State().Nodes {
		u, err := url.Parse(n.URL)
		if err != nil || s.security != nil && u.Scheme != "https" {
			continue
		}
		if addr, err := netip.ParseAddrPort(strings.Replace(u.Host, "localhost:", "127.0.0.1:", 1)); err == nil && addr.Addr().IsLoopback() {
			list = append(list, addr)
		}
	}
	return list
}

// findDriver returns the driver that a connection string needs. The error is of kind fault.Invalid.
func (s *Service) findDriver(c connection.String) (load.Driver, error) {
	if c.Type == connection.AI { // every build has this driver
		return embeddings.NewDriver(nil, nil), nil
	}
	name, err := c.Driver()
	if err == nil && s.drivers[name] == nil {
		err = connection.Invalidf("%q needs the driver for %s, which this build of the server does not include: use the full build",
			c.Name, name)
	}
	return s.drivers[name], err
}

// ConnectionTest selects the connection string to test, and the kind of task to test it for.
type ConnectionTest struct {
	Stored     state.ConnectionName // the stored connection string to test if Sent is nil
	Sent       *connection.String   // a connection string from the caller; its masks refer to the stored secrets
	ByOperator bool
	Kind       string // the kind of task that will use the connection string; may be empty
	// AllowPlain permits a connection without TLS for an encrypted database, like the task property
	// AllowEtlOnNonEncryptedChannel.
	AllowPlain bool
}

// TestConnection connects to another system from this node, and changes nothing there. An error
// means that the connection string itself is unusable; a failure to reach the other system is in
// the report.
func (s *Service) TestConnection(ctx context.Context, database string, test ConnectionTest) (load.Report, error) {
	d, err := s.taskConfig.Record(ctx, database)
	if err != nil {
		return load.Report{}, err
	}
	var c connection.String
	var resources connection.Node
	if test.Sent == nil {
		c, err = s.Connection(d, test.Stored)
		resources = s.nodeResources(d, c)
	} else {
		sent := *test.Sent
		sent.Name = cmp.Or(sent.Name, "(test)")
		old, _ := d.ConnectionString(connectionName(sent))
		var approved bool
		c, approved, err = s.completeConnection(d, old, sent, ConnectionOptions{ByOperator: test.ByOperator})
		err = objstore.IgnoreMissingHostKey(err) // the report shows the key
		resources = s.newNodeResources(d, c, approved)
	}
	if err != nil {
		return load.Report{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, connectionTestTimeout)
	defer cancel()
	resources.RequireTLS = resources.RequireTLS && !test.AllowPlain
	report, err := s.tryConnection(ctx, d, c, resources, test.Kind)
	report.Server, report.Error, report.Note = c.RedactText(report.Server), c.RedactText(report.Error), c.RedactText(report.Note)
	missing := make([]string, len(report.Missing))
	for i, text := range report.Missing {
		missing[i] = c.RedactText(text)
	}
	report.Missing = missing
	return report, c.Redact(err)
}

// tryConnection tests c with the Test hook of the kind of task if there is one, and otherwise with
// the driver of c.
func (s *Service) tryConnection(
	ctx context.Context, d *state.Database, c connection.String, resources connection.Node, kind string,
) (load.Report, error) {
	if test := hooksForKind(kind).Test; test != nil {
		return test(ctx, s, d, c, resources), nil
	}
	driver, err := s.findDriver(c)
	if err != nil {
		return load.Report{}, err
	}
	dest, err := driver(load.Options{Connection: c, Task: "connection-test", Source: "/databases/" + d.Name, Node: resources})
	if err != nil {
		return load.Report{}, err
	}
	defer dest.Close()
	return dest.Check(ctx), nil
}
