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
// empty.
func (s *Service) ListServerWide(ctx context.Context, name string) []state.ServerWideReplication {
	return taskconfig.ServerWideReplications(s.taskConfig.SyncedState(ctx)).List(taskconfig.Ref{Name: name})
}

// RedactedServerWideReplication returns a server-wide replication in the form in which clients put
// it, with masks in place of secrets.
func RedactedServerWideReplication(r state.ServerWideReplication) json.RawMessage {
	m := propertiesOf(RedactedConnection(nil, r.To).JSON())
	delete(m, "Type")
	delete(m, "Database")
	maps.Copy(m, propertiesOf(r.Task.Definition))
	taskdef.Properties(m).SetCommon(r.Task, r.Paused, r.Assign)
	m.set("ExcludedDatabases", append([]string{}, r.Excluded...))
	return state.MustMarshal(m)
}

func findReplication(st *state.State, ref taskconfig.Ref) (state.ServerWideReplication, error) {
	if r, ok := taskconfig.ServerWideReplications(st).Find(ref); ok {
		return r, nil
	}
	return state.ServerWideReplication{}, asUnknownTask(&state.OngoingMissingError{
		TaskName: state.TaskName{Kind: "server-wide replication", Name: ref.Name}, ID: ref.ID,
	})
}

// PutServerWide creates an external replication for all databases, or replaces an existing one,
// which it finds by TaskId or else by name. text is JSON as official clients send it, and may
// include the credentials of a connection string. The caller must be an operator.
func (s *Service) PutServerWide(ctx context.Context, requestID string, text []byte) (taskconfig.Result, error) {
	c, err := Parse(state.ReplicationKind, text)
	if err != nil {
		return taskconfig.Result{}, err
	}
	st := s.taskConfig.SyncedState(ctx)
	old, err := findReplication(st, taskconfig.Ref{ID: c.ID, Name: c.Name})
	if err != nil && c.ID != 0 {
		return taskconfig.Result{}, err
	}
	r := state.ServerWideReplication{Paused: c.Disabled, Assign: c.assignment()}
	m, to := propertiesOf(c.Definition), connection.String{Type: connection.Raven}
	err = cmp.Or(m.take("ExcludedDatabases", &r.Excluded), m.take("TopologyDiscoveryUrls", &to.URLs),
		m.take("ApiKey", &to.APIKey), m.take("Certificate", &to.Certificate),
		m.take("Authority", &to.Authority), m.take("Database", new(string)))
	if err != nil {
		return taskconfig.Result{}, err
	}
	to.Database = "*" // each database replicates to the database of the same name
	to.Name = cmp.Or(c.Name, old.Task.Name, taskconfig.FreeName("External Replication", taskconfig.ServerWideReplications(st).HasName))
	if r.To, err = s.prepareConnection(nil, old.To, to, true); err != nil {
		return taskconfig.Result{}, err
	}
	c.Definition = state.MustMarshal(m)
	r.Task = state.OngoingTask{
		Key: old.Task.Key, ID: old.Task.ID, Etag: old.Task.Etag, Kind: c.Kind, Name: to.Name,
		ConnectionString: r.To.ConnectionName, Definition: c.Definition,
	}
	if check := kindOf(c.Kind).Check; check != nil { // check the task as if it were in an otherwise empty database
		d := &state.Database{Name: to.Database, ConnectionStrings: []state.ConnectionString{r.To}}
		d.ConnectionStrings[0].ServerWide = true
		if err := check(boundTask{s: s, d: d, def: r.Task}, old.Task, &c); err != nil {
			return taskconfig.Result{}, err
		}
	}
	r.Task.Definition = c.Definition
	result, err := s.node.Propose(ctx, requestID, state.PutServerWideReplication{Replication: r})
	return taskconfig.NewResult(cmp.Or(old.Task.ID, result.Index), result.Index, result.Outcomes), err
}

// SetServerWideDisabled disables or enables an external replication for all databases.
func (s *Service) SetServerWideDisabled(ctx context.Context, requestID, name string, disable bool) (taskconfig.Result, error) {
	r, err := findReplication(s.taskConfig.SyncedState(ctx), taskconfig.Ref{Name: name})
	if err != nil {
		return taskconfig.Result{}, err
	}
	r.Paused = disable
	result, err := s.node.Propose(ctx, requestID, state.PutServerWideReplication{Replication: r})
	return taskconfig.NewResult(r.Task.ID, result.Index, result.Outcomes), err
}

// DeleteServerWide deletes an external replication for all databases.
func (s *Service) DeleteServerWide(ctx context.Context, requestID, name string) (taskconfig.Result, error) {
	st := s.taskConfig.SyncedState(ctx)
	if before, ok := st.RequestResult(requestID); ok {
		return taskconfig.NewResult(0, before.Index, before.Outcomes), nil
	}
	r, err := findReplication(st, taskconfig.Ref{Name: name})
	if err != nil {
		return taskconfig.Result{}, err
	}
	result, err := s.node.Propose(ctx, requestID, state.DeleteServerWideReplication{Key: r.Task.Key})
	return taskconfig.NewResult(r.Task.ID, result.Index, result.Outcomes), err
}
