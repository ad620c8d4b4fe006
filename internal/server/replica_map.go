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

// replicaMap holds the local replicas of this node for the cluster state at one Raft index. The map
// is immutable, but the replicas in it keep changing.
type replicaMap struct {
	index uint64 // Raft index of the cluster state
	// byName holds each replica both under the name with which its database was created and under
	// state.Key of that name, so that the usual spelling is found without lower-casing it.
	byName map[string]*localReplica
	list   []*localReplica // each replica of byName once
	// dropped holds the replicas of databases that are no longer in the cluster state, by
	// state.Key, until they are closed.
	dropped    map[string]*localReplica
	superseded chan struct{} // closed when a newer replicaMap is published
}

// find returns the localReplica of the named database. Names are case-insensitive.
func (m *replicaMap) find(name string) (*localReplica, bool) {
	r, ok := m.byName[name]
	if !ok {
		r, ok = m.byName[state.Key(name)]
	}
	return r, ok
}

// Database returns the open database with the given name, which is case-insensitive. If the
// database is being opened, Database waits until it is open or ctx ends. The caller must not close
// the database.
//
// The errors include *state.DatabaseMissingError, *replica.DisabledError, *replica.LoadError,
// *replica.ServerClosedError, and the error of ctx.
func (s *Server) Database(ctx context.Context, name string) (*database.DB, error) {
	r, err := s.awaitSettled(ctx, name)
	if err != nil {
		return nil, err
	}
	return r.DB, r.err
}

// Jobs returns the state of the named database's background jobs on this node. It returns the same
// errors as Database.
func (s *Server) Jobs(ctx context.Context, name string) ([]job.State, error) {
	r, err := s.awaitSettled(ctx, name)
	if err != nil {
		return nil, err
	}
	if r.err != nil {
		return nil, r.err
	}
	return r.Jobs.States(), nil
}

// awaitSettled returns the localReplica of the named database once it has settled. The database is
// not necessarily open: the caller must check the err field. A localReplica that has already
// settled is returned even if ctx has ended.
func (s *Server) awaitSettled(ctx context.Context, name string) (*localReplica, error) {
	r, ok := s.replicas.Load().find(name)
	if !ok {
		return nil, s.missingDatabaseError(name)
	}
	if r.Record.Deletion != state.NotDeleting {
		// Deleting this replica may take long, so refer the caller to the other replicas at once.
		if err := s.elsewhereError(name); err != nil {
			return nil, err
		}
	}
	select {
	case <-r.settled:
		return r, nil
	default:
	}
	select {
	case <-r.settled:
		return r, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for database %q: %w", name, ctx.Err())
	}
}

// missingDatabaseError returns the error for a database that is not in the replicaMap.
func (s *Server) missingDatabaseError(name string) error {
	select {
	case <-s.closing:
		return &replica.ServerClosedError{}
	default:
	}
	if err := s.elsewhereError(name); err != nil {
		return err
	}
	return &state.DatabaseMissingError{Name: name}
}

// DatabaseStatus is the status of one database on this node.
type DatabaseStatus struct {
	Name     string
	Disabled bool
	Loaded   bool
	// Err is the reason why an enabled database is unavailable: it failed to open, is being
	// compacted, or has failed since it was loaded. It is nil while the database is being opened or
	// restored.
	Err error
}

// Databases returns the status of every database that this node should have, sorted by name.
func (s *Server) Databases() []DatabaseStatus {
	var list []DatabaseStatus
	for name, r := range s.replicas.Load().byName {
		// The map may hold a replica under two spellings of its name.
		if name == r.Record.Name && r.Record.Deletion == state.NotDeleting {
			list = append(list, r.status())
		}
	}
	slices.SortFunc(list, func(a, b DatabaseStatus) int {
		return cmp.Or(cmp.Compare(state.Key(a.Name), state.Key(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	return list
}

// elsewhereError returns a *replica.NotHostedError if the named database exists, but this node is
// not in its topology. Otherwise it returns nil.
func (s *Server) elsewhereError(name string) error {
	if d, ok := s.cluster.State().Database(name); ok && !d.Topology.Has(s.NodeTag()) {
		return &replica.NotHostedError{Name: d.Name, Nodes: d.Topology.Members}
	}
	return nil
}

// settledReplicas yields each replica that has reached its desired state or has failed to, in no
// particular order.
func (m *replicaMap) settledReplicas() iter.Seq[*localReplica] {
	return func(yield func(*localReplica) bool) {
		for _, r := range m.list {
			if r.isSettled() && !yield(r) {
				return
			}
		}
	}
}

// findOpenReplica returns the replica of the database with the given name and ID, or nil if it is
// not open. It never waits.
func (s *Server) findOpenReplica(name, id string) *localReplica {
	r, ok := s.replicas.Load().find(name)
	if !ok || r.Record.ID != id || !r.isSettled() || r.DB == nil || r.isClosed() {
		return nil
	}
	return r
}

// OpenDatabases returns the databases that are open at the moment, in no particular order.
func (s *Server) OpenDatabases() []*database.DB {
	var open []*database.DB
	for r := range s.replicas.Load().settledReplicas() {
		if r.DB != nil {
			open = append(open, r.DB)
		}
	}
	return open
}

// trim makes the open databases release the buffers that they keep for reuse.
func (m *replicaMap) trim() {
	for r := range m.settledReplicas() {
		if r.DB != nil {
			r.DB.Trim()
		}
	}
}
