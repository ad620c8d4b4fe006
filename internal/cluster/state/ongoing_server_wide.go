package state

import (
	"cmp"
	"slices"
)

// These prefixes are prepended to a server-wide replication's name to name its task and its
// connection string in each database.
const (
	ServerWideReplicationPrefix = "Server Wide External Replication, "
	ServerWideConnectionPrefix  = "Server Wide Raven Connection String, "
)

// ServerWideReplication is an external replication that is copied to every database, including
// databases that are created later.
type ServerWideReplication struct {
	Task     OngoingTask
	To       ConnectionString // the destination; has the same name as Task
	Paused   bool             `json:",omitempty"`
	Assign   Assignment       `json:",omitzero"`
	Excluded []string         `json:",omitempty"` // database names, case-insensitive
}

// PutServerWideReplication creates a server-wide replication if Replication.Task.Key is 0, and
// otherwise updates the one with that key, as PutOngoingTask does for the task of one database.
// Errors: *OngoingMissingError, *OngoingConflictError, *NodeMissingError, *InvalidCommandError.
type PutServerWideReplication struct{ Replication ServerWideReplication }

// DeleteServerWideReplication removes a server-wide replication from all databases. Key is the
// OngoingTask.Key of its task. The error is an *OngoingMissingError.
type DeleteServerWideReplication struct{ Key uint64 }

// Type returns the command's name in the log.
func (PutServerWideReplication) Type() string { return "PutServerWideReplication" }

// Type returns the command's name in the log.
func (DeleteServerWideReplication) Type() string { return "DeleteServerWideReplication" }

// ClusterVersion returns the lowest cluster version that supports the command.
func (PutServerWideReplication) ClusterVersion() int { return OngoingVersion }

// ClusterVersion returns the lowest cluster version that supports the command.
func (DeleteServerWideReplication) ClusterVersion() int { return OngoingVersion }

func (s *State) putServerWideReplication(e Entry, cmd PutServerWideReplication) (*State, []Outcome, error) {
	r := cmd.Replication
	r.To.ConnectionName = ConnectionName{Type: "Raven", Name: r.Task.Name}
	r.Task.Kind, r.Task.ConnectionString = ReplicationKind, r.To.ConnectionName
	var existing []OngoingTask
	var old ServerWideReplication
	for _, other := range s.ServerWideReplications {
		if existing = append(existing, other.Task); other.Task.Key == r.Task.Key {
			old = other
		}
	}
	var err error
	r.Task, err = prepareOngoingTask(e, r.Task, existing, ServerWideReplicationsMax)
	if err = cmp.Or(err, r.To.Check(), s.checkServerWide(r.Assign, old.Assign, r.Excluded)); err != nil {
		return nil, nil, err
	}
	// Drop the task's earlier definitions (History), because the task is copied to every database,
	// and a snapshot would contain them once per database. A change of the destination counts as a
	// change of the task, so the task takes the later of the two etags.
	r.To, r.Task.History = r.To.withReplacementEtag(e, old.To), nil
	r.Task.Etag = max(r.Task.Etag, r.To.Etag)
	r.Task.ServerWide, r.To.ServerWide = true, true
	excluded := databaseKeySet(r.Excluded)
	next := s.withEachDatabase(func(d *Database) *Database {
		if excluded[Key(d.Name)] {
			return d.withoutReplication(e, r.Task.Key)
		}
		return d.withReplication(e, r)
	})
	next.ServerWideReplications = append(s.replicationsExcept(r.Task.Key), r)
	slices.SortFunc(next.ServerWideReplications, func(a, b ServerWideReplication) int { return cmp.Compare(a.Task.Key, b.Task.Key) })
	return next, doneOutcomes(r.Task.Name), nil
}

func (s *State) replicationsExcept(key uint64) []ServerWideReplication {
	return slices.DeleteFunc(slices.Clone(s.ServerWideReplications), func(r ServerWideReplication) bool { return r.Task.Key == key })
}

func (s *State) deleteServerWideReplication(e Entry, cmd DeleteServerWideReplication) (*State, []Outcome, error) {
	r, ok := findFirst(s.ServerWideReplications, func(r ServerWideReplication) bool { return r.Task.Key == cmd.Key })
	if !ok {
		return nil, nil, &OngoingMissingError{TaskName: TaskName{Kind: ReplicationKind}, ID: cmd.Key}
	}
	next := s.withEachDatabase(func(d *Database) *Database { return d.withoutReplication(e, cmd.Key) })
	next.ServerWideReplications = s.replicationsExcept(cmd.Key)
	return next, doneOutcomes(r.Task.Name), nil
}

// withReplication returns a copy of d that has its own copy of a server-wide replication's task and
// connection string, under prefixed names. They replace any earlier copies.
func (d *Database) withReplication(e Entry, serverWide ServerWideReplication) *Database {
	t, connection := serverWide.Task, serverWide.To
	t.Name, connection.Name = ServerWideReplicationPrefix+t.Name, ServerWideConnectionPrefix+t.Name
	t.ConnectionString = connection.ConnectionName
	next := d.withClonedTasks().modifiedBy(e)
	if old, ok := d.OngoingTaskByKey(t.Key); ok {
		next.removeConnection(old.ConnectionString)
	}
	next.setConnection(connection)
	next.addServerWideTask(next.setOngoingTask(e, t), serverWide.Paused, serverWide.Assign)
	return next
}

// withoutReplication returns d without the task and the connection string of the server-wide
// replication with the given key.
func (d *Database) withoutReplication(e Entry, key uint64) *Database {
	t, ok := d.OngoingTaskByKey(key)
	if !ok {
		return d
	}
	next := d.withClonedTasks().modifiedBy(e)
	next.removeOngoingTask(t)
	next.removeConnection(t.ConnectionString)
	return next
}
