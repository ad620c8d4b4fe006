package server

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/job"
)

// replicaMap holds the local replicas of this node at one index of the cluster's state. The map is
// immutable, but the replicas in it keep changing.
type replicaMap struct {
	index uint64 // of the State
	// units are found by the name as it was given at creation and by its key, so that the usual spelling needs no
	// lower-casing.
	units map[string]*localReplica
	// forgotten are those of databases that the State does not name any more, until they are closed; by their keys.
	forgotten map[string]*localReplica
	next      chan struct{} // closed when there is a newer replicaMap
}

// find returns the localReplica of the database called name, in any case.
func (d *replicaMap) find(name string) (*localReplica, bool) {
	u, ok := d.units[name]
	if !ok {
		u, ok = d.units[state.Key(name)]
	}
	return u, ok
}

// Database returns the open database called name, in any case. It waits with ctx while the database is being opened.
// The caller does not close it. Errors: *state.DatabaseMissingError, *replica.DisabledError, *replica.LoadError,
// *replica.ServerClosedError, and that of ctx.
func (s *Server) Database(ctx context.Context, name string) (*database.DB, error) {
	u, err := s.settled(ctx, name)
	if err != nil {
		return nil, err
	}
	return u.DB, u.err
}

// Jobs returns how the background jobs of the database called name stand on this node. Errors are those of Database.
func (s *Server) Jobs(ctx context.Context, name string) ([]job.State, error) {
	u, err := s.settled(ctx, name)
	if err != nil {
		return nil, err
	}
	if u.err != nil {
		return nil, u.err
	}
	return u.Jobs.States(), nil
}

// settled returns the localReplica of the database called name when it has done its part.
func (s *Server) settled(ctx context.Context, name string) (*localReplica, error) {
	u, ok := s.replicas.Load().find(name)
	if !ok {
		return nil, s.missing(name)
	}
	if u.Record.Deletion != state.NotDeleting {
		if err := s.elsewhere(name); err != nil { // it may take long to delete this copy, and others are there
			return nil, err
		}
	}
	select {
	case <-u.settled:
		return u, nil
	default:
	}
	select {
	case <-u.settled:
		return u, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for database %q: %w", name, ctx.Err())
	}
}

func (s *Server) missing(name string) error {
	select {
	case <-s.closing:
		return &replica.ServerClosedError{}
	default:
	}
	if err := s.elsewhere(name); err != nil {
		return err
	}
	return &state.DatabaseMissingError{Name: name}
}

// DatabaseStatus says how one database is on this node.
type DatabaseStatus struct {
	Name     string
	Disabled bool
	Loaded   bool
	Err      error // why it is neither, when it failed to open; nil while it is being opened
}

// Databases returns the status of every database that this node should have, sorted by name.
func (s *Server) Databases() []DatabaseStatus {
	var list []DatabaseStatus
	for name, u := range s.replicas.Load().units {
		if name == u.Record.Name && u.Record.Deletion == state.NotDeleting { // each localReplica may stand there twice
			list = append(list, u.status())
		}
	}
	slices.SortFunc(list, func(a, b DatabaseStatus) int {
		return cmp.Or(cmp.Compare(state.Key(a.Name), state.Key(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	return list
}

// elsewhere returns where the database called name is, if it is not here.
func (s *Server) elsewhere(name string) error {
	if d, ok := s.cluster.State().Database(name); ok && !d.Topology.Has(s.NodeTag()) {
		return &replica.ElsewhereError{Name: d.Name, Nodes: d.Topology.Members}
	}
	return nil
}

// settled yields each replica that has reached its desired state or has failed to, in no particular order.
func (d *replicaMap) settled() iter.Seq[*localReplica] {
	return func(yield func(*localReplica) bool) {
		for key, u := range d.units {
			// The map may also hold a replica under the original spelling of its name.
			if key == state.Key(u.Record.Name) && u.isSettled() && !yield(u) {
				return
			}
		}
	}
}

// openReplica returns the replica of the database with this name and ID, or nil if it is not open. It never waits.
func (s *Server) openReplica(name, id string) *localReplica {
	u, ok := s.replicas.Load().find(name)
	if !ok || u.Record.ID != id || !u.isSettled() || u.DB == nil || u.isClosed() {
		return nil
	}
	return u
}

// OpenDatabases returns the databases that are open at the moment, in no particular order.
func (s *Server) OpenDatabases() []*database.DB {
	var open []*database.DB
	for u := range s.replicas.Load().settled() {
		if u.DB != nil {
			open = append(open, u.DB)
		}
	}
	return open
}
