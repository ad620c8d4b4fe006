package ongoing

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/taskdef"
)

// ListServerWide returns the server-wide replication with this name, or all of them if name is
// empty. A server-wide replication is an external replication that is defined once for all
// databases, with optional exclusions.
func (s *Service) ListServerWide(ctx context.Context, name string) []state.ServerWideReplication {
	return taskconfig.ServerWideReplications(s.taskConfig.SyncedState(ctx)).List(taskconfig.Ref{Name: name})
}

// RedactedServerWideReplication returns a server-wide replication in the form in which clients put
// it, with masks in place of secrets.
func RedactedServerWideReplication(r state.ServerWideReplication) json.RawMessage {
	properties := parseProperties(RedactedConnection(nil, r.To).JSON())
	delete(properties, "Type")
	delete(properties, "Database")
	maps.Copy(properties, parseProperties(r.Task.Definition))
	taskdef.Properties(properties).SetCommon(r.Task, r.Paused, r.Assign)
	properties.set("ExcludedDatabases", append([]string{}, r.Excluded...))
	return state.MustMarshal(properties)
}

func findServerWideReplication(st *state.State, ref taskconfig.Ref) (state.ServerWideReplication, error) {
	if r, ok := taskconfig.ServerWideReplications(st).Find(ref); ok {
		return r, nil
	}
	return state.ServerWideReplication{}, asUnknownTask(&state.OngoingMissingError{
		TaskName: state.TaskName{Kind: "server-wide replication", Name: ref.Name}, ID: ref.ID,
	})
}

// PutServerWide creates a server-wide replication, or replaces an existing one, which it finds by
// TaskId or else by name. text is JSON as RavenDB's official clients send it, and may include the
// credentials of a connection string. The caller must be an operator.
func (s *Service) PutServerWide(ctx context.Context, requestID string, text []byte) (taskconfig.Result, error) {
	change, err := Parse(state.ReplicationKind, text)
	if err != nil {
		return taskconfig.Result{}, err
	}
	st := s.taskConfig.SyncedState(ctx)
	old, err := findServerWideReplication(st, taskconfig.Ref{ID: change.ID, Name: change.Name})
	if err != nil && change.ID != 0 {
		return taskconfig.Result{}, err
	}
	repl := state.ServerWideReplication{Paused: change.Disabled, Assign: change.assignment()}
	properties, target := parseProperties(change.Definition), connection.String{Type: connection.Raven}
	err = cmp.Or(properties.take("ExcludedDatabases", &repl.Excluded), properties.take("TopologyDiscoveryUrls", &target.URLs),
		properties.take("ApiKey", &target.APIKey), properties.take("Certificate", &target.Certificate),
		properties.take("Authority", &target.Authority), properties.take("Database", new(string)))
	if err != nil {
		return taskconfig.Result{}, err
	}
	target.Database = "*" // each database replicates to the database of the same name
	target.Name = cmp.Or(change.Name, old.Task.Name, taskconfig.UnusedName("External Replication", taskconfig.ServerWideReplications(st).HasName))
	if repl.To, err = s.prepareConnection(nil, old.To, target, ConnectionOptions{ByOperator: true}); err != nil {
		return taskconfig.Result{}, err
	}
	change.Definition = state.MustMarshal(properties)
	repl.Task = state.OngoingTask{
		Key: old.Task.Key, ID: old.Task.ID, Etag: old.Task.Etag, Kind: change.Kind, Name: target.Name,
		ConnectionString: repl.To.ConnectionName, Definition: change.Definition,
	}
	// check the task as if it were in an otherwise empty database
	if check := hooksForKind(change.Kind).Check; check != nil {
		d := &state.Database{Name: target.Database, ConnectionStrings: []state.ConnectionString{repl.To}}
		d.ConnectionStrings[0].ServerWide = true
		if err := check(boundTask{service: s, record: d, def: repl.Task}, old.Task, &change); err != nil {
			return taskconfig.Result{}, err
		}
	}
	repl.Task.Definition = change.Definition
	result, err := s.node.Propose(ctx, requestID, state.PutServerWideReplication{Replication: repl})
	return taskconfig.NewResult(cmp.Or(old.Task.ID, result.Index), result.Index, result.Outcomes), err
}

// SetServerWideDisabled disables or enables a server-wide replication.
func (s *Service) SetServerWideDisabled(ctx context.Context, requestID, name string, disable bool) (taskconfig.Result, error) {
	r, err := findServerWideReplication(s.taskConfig.SyncedState(ctx), taskconfig.Ref{Name: name})
	if err != nil {
		return taskconfig.Result{}, err
	}
	r.Paused = disable
	result, err := s.node.Propose(ctx, requestID, state.PutServerWideReplication{Replication: r})
	return taskconfig.NewResult(r.Task.ID, result.Index, result.Outcomes), err
}

// DeleteServerWide deletes a server-wide replication.
func (s *Service) DeleteServerWide(ctx context.Context, requestID, name string) (taskconfig.Result, error) {
	st := s.taskConfig.SyncedState(ctx)
	if previous, ok := st.RequestResult(requestID); ok {
		return taskconfig.NewResult(0, previous.Index, previous.Outcomes), nil
	}
	r, err := findServerWideReplication(st, taskconfig.Ref{Name: name})
	if err != nil {
		return taskconfig.Result{}, err
	}
	result, err := s.node.Propose(ctx, requestID, state.DeleteServerWideReplication{Key: r.Task.Key})
	return taskconfig.NewResult(r.Task.ID, result.Index, result.Outcomes), err
}
