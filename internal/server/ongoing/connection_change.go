package ongoing

import (
	"cmp"
	"context"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

func connectionName(c connection.String) state.ConnectionName {
	return state.ConnectionName{Type: string(c.Type), Name: c.Name}
}

// ConnectionOptions determines which connection strings a caller may store.
type ConnectionOptions struct {
	// ByOperator is set if the caller is an operator. Only an operator can approve a connection
	// string that uses the node's own resources (see checkPrivileges).
	ByOperator bool
	// AllowIncomplete accepts missing or malformed settings. The tasks that use such a connection
	// string report the error, and keep their positions.
	AllowIncomplete bool
}

// PutConnectionString creates or replaces a connection string of a database, which restarts the
// tasks that use it. It does not test the connection.
func (s *Service) PutConnectionString(
	ctx context.Context, requestID, database string, c connection.String, o ConnectionOptions,
) (cluster.Result, error) {
	d, err := s.taskConfig.Record(ctx, database)
	if err != nil {
		return cluster.Result{}, err
	}
	old, _ := d.ConnectionString(connectionName(c))
	stored, err := s.prepareConnection(d, old, c, o)
	if err != nil {
		return cluster.Result{}, err
	}
	return s.node.Propose(ctx, requestID, state.PutConnectionString{Name: d.Name, DatabaseID: d.ID, String: stored})
}

// prepareConnection validates c and returns it in the form in which the cluster stores it. old is
// the connection string that c replaces, or zero if c is new. d is nil for a server-wide connection
// string.
//
// If c may inherit secrets or an operator's approval from old, the result carries the etag of old,
// so that the command fails if old has changed in the meantime.
func (s *Service) prepareConnection(
	d *state.Database, old state.ConnectionString, c connection.String, o ConnectionOptions,
) (stored state.ConnectionString, err error) {
	stored.ConnectionName = connectionName(c)
	if c.HasMasks() || !o.ByOperator {
		stored.Etag = old.Etag
	}
	if c, stored.ByOperator, err = s.completeConnection(d, old, c, o); err != nil {
		return stored, err
	}
	redacted, secrets := c.Split()
	oldSecrets, _ := s.connectionSecrets(d, old) // old secrets that cannot be decrypted are not kept
	stored.Definition = redacted.JSON()
	stored.Secrets, err = s.taskConfig.SealSecrets(d, secrets, oldSecrets, old.Secrets)
	return stored, cmp.Or(err, stored.Check())
}

// completeConnection returns c with its masks replaced by the secrets of old. It rejects a
// connection string that is invalid or that the caller may not use. approved reports whether an
// operator has approved c: either the caller is an operator, or an operator has saved old and c
// differs from it only in secrets.
func (s *Service) completeConnection(
	d *state.Database, old state.ConnectionString, c connection.String, o ConnectionOptions,
) (_ connection.String, approved bool, err error) {
	if old.ServerWide && d != nil {
		return c, false, &state.ConnectionConflictError{Name: old.Name, Reason: state.ReasonServerWide}
	}
	validate := connection.String.Validate
	// Nodes of earlier releases rely on stored connection strings being complete.
	if o.AllowIncomplete && s.node.HasVersion(state.DurabilityVersion) {
		validate = connection.String.ValidateStorable
	}
	if err := validate(c); err != nil {
		return c, false, err
	}
	prev := RedactedConnection(d, old)
	secrets, secretsErr := s.connectionSecrets(d, old)
	if c, err = c.WithSecretsOf(prev, secrets); err != nil {
		return c, false, cmp.Or(secretsErr, err)
	}
	// Restore the secrets of prev for the comparison below. The error can be ignored: if secrets
	// are missing, prev differs from c, and c does not inherit the approval.
	prev, _ = prev.Join(secrets)
	approved = o.ByOperator || old.ByOperator && c.EqualIgnoringSecrets(prev)
	return c, approved, cmp.Or(validate(c), s.checkPrivileges(c, approved), s.taskConfig.CheckTargets(c.Settings))
}

// checkPrivileges prevents the administrator of a database from using the node's files, programs,
// secrets and certificate beyond what an operator has approved.
func (s *Service) checkPrivileges(c connection.String, approved bool) error {
	return s.taskConfig.CheckPrivileges(c.Privileges(), c.Settings, approved)
}

// DeleteConnectionString deletes a connection string that no task uses.
func (s *Service) DeleteConnectionString(
	ctx context.Context, requestID, database string, name state.ConnectionName,
) (cluster.Result, error) {
	st := s.taskConfig.SyncedState(ctx)
	d, err := st.Find(database)
	if err != nil {
		return cluster.Result{}, err
	}
	// Proposing the command may raise the cluster version of a single-node cluster, which an
	// invalid request must not do. Below OngoingVersion, a connection string can only exist as
	// uninterpreted JSON in the database record, and missing.IsKept reports whether the record has
	// one with this name. If it has none, there is nothing to delete, so reject the request here.
	if missing := d.MissingConnectionError(name); st.ClusterVersion() < state.OngoingVersion && !missing.IsKept {
		return cluster.Result{}, missing
	}
	return s.node.Propose(ctx, requestID, state.DeleteConnectionString{Name: d.Name, DatabaseID: d.ID, String: name})
}
