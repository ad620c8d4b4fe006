package server

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/taskdef"
)

// ServerWideReplications returns the one with a name, or without a name all.
func (s *Server) ServerWideReplications(ctx context.Context, name string) []state.ServerWideReplication {
	return slices.DeleteFunc(slices.Clone(s.caughtUp(ctx).ServerWideReplications), func(r state.ServerWideReplication) bool {
		return name != "" && !strings.EqualFold(r.Task.Name, name)
	})
}

// ShownServerWideReplication returns one as clients put it, with masks for its secrets.
func ShownServerWideReplication(r state.ServerWideReplication) json.RawMessage {
	m := membersOf(ShownConnection(nil, r.To).JSON())
	delete(m, "Type")
	delete(m, "Database")
	maps.Copy(m, membersOf(r.Task.Definition))
	taskdef.Members(m).SetCommon(r.Task, r.Paused, r.Assign)
	m.set("ExcludedDatabases", append([]string{}, r.Excluded...))
	return state.MustMarshal(m)
}

func findReplication(now *state.State, ref OngoingRef) (state.ServerWideReplication, error) {
	for _, r := range now.ServerWideReplications {
		if r.Task.ID == ref.ID || ref.ID == 0 && strings.EqualFold(r.Task.Name, ref.Name) {
			return r, nil
		}
	}
	return state.ServerWideReplication{}, asUnknown(&state.OngoingMissingError{TaskName: state.TaskName{Kind: "server-wide replication", Name: ref.Name}, ID: ref.ID})
}

// PutServerWideReplication creates an external replication for all databases, or replaces the one with the TaskId, or else with the name. text is as official clients send it,
// and may have the credentials of a connection string. The caller is an operator.
func (s *Server) PutServerWideReplication(ctx context.Context, requestID string, text []byte) (ChangedOngoing, error) {
	c, err := ParseOngoing(state.ReplicationKind, text)
	if err != nil {
		return ChangedOngoing{}, err
	}
	now := s.caughtUp(ctx)
	old, err := findReplication(now, OngoingRef{ID: c.ID, Name: c.Name})
	if err != nil && c.ID != 0 {
		return ChangedOngoing{}, err
	}
	r := state.ServerWideReplication{Paused: c.Disabled, Assign: c.assignment()}
	m, to := membersOf(c.Definition), connection.String{Type: connection.Raven}
	err = cmp.Or(m.take("ExcludedDatabases", &r.Excluded), m.take("TopologyDiscoveryUrls", &to.URLs), m.take("ApiKey", &to.APIKey), m.take("Certificate", &to.Certificate),
		m.take("Authority", &to.Authority), m.take("Database", new(string)))
	if err != nil {
		return ChangedOngoing{}, err
	}
	to.Database = "*" // each database has its own name there
	to.Name = cmp.Or(c.Name, old.Task.Name, firstFree("External Replication", func(name string) bool {
		_, err := findReplication(now, OngoingRef{Name: name})
		return err == nil
	}))
	if r.To, err = s.prepareConnection(nil, old.To, to, true); err != nil {
		return ChangedOngoing{}, err
	}
	c.Definition = state.MustMarshal(m)
	r.Task = state.OngoingTask{Key: old.Task.Key, ID: old.Task.ID, Etag: old.Task.Etag, Kind: c.Kind, Name: to.Name, ConnectionString: r.To.ConnectionName, Definition: c.Definition}
	if check := kindOf(c.Kind).Check; check != nil { // as in a database that has nothing else
		d := &state.Database{Name: to.Database, ConnectionStrings: []state.ConnectionString{r.To}}
		d.ConnectionStrings[0].ServerWide = true
		if err := check(ongoing{s: s, d: d, def: r.Task}, old.Task, &c); err != nil {
			return ChangedOngoing{}, err
		}
	}
	r.Task.Definition = c.Definition
	result, err := s.Propose(ctx, requestID, state.PutServerWideReplication{Replication: r})
	return changedOngoing(cmp.Or(old.Task.ID, result.Index), result.Index, result.Outcomes), err
}

// SwitchServerWideReplication disables or enables an external replication for all databases.
func (s *Server) SwitchServerWideReplication(ctx context.Context, requestID, name string, disable bool) (ChangedOngoing, error) {
	r, err := findReplication(s.caughtUp(ctx), OngoingRef{Name: name})
	if err != nil {
		return ChangedOngoing{}, err
	}
	r.Paused = disable
	result, err := s.Propose(ctx, requestID, state.PutServerWideReplication{Replication: r})
	return changedOngoing(r.Task.ID, result.Index, result.Outcomes), err
}

// DeleteServerWideReplication deletes an external replication for all databases.
func (s *Server) DeleteServerWideReplication(ctx context.Context, requestID, name string) (ChangedOngoing, error) {
	now := s.caughtUp(ctx)
	if before, ok := now.Repeats(requestID); ok {
		return changedOngoing(0, before.Index, before.Outcomes), nil
	}
	r, err := findReplication(now, OngoingRef{Name: name})
	if err != nil {
		return ChangedOngoing{}, err
	}
	result, err := s.Propose(ctx, requestID, state.DeleteServerWideReplication{Key: r.Task.Key})
	return changedOngoing(r.Task.ID, result.Index, result.Outcomes), err
}
