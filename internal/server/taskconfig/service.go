package taskconfig

import (
	"context"
	"io"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/storage/secret"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Node is the part of the server that the service depends on.
type Node interface {
	// DatabaseKey returns the key of an encrypted database. The caller may Open and Close the key,
	// but must not Destroy it.
	DatabaseKey(d *state.Database) (*secret.Sealed, error)
}

// Options holds the dependencies of a Service. All are required unless their comment says
// otherwise.
type Options struct {
	Node     Node
	Config   config.Config
	Cluster  *cluster.Cluster
	Security *security.Service // nil on a node without TLS
	Targets  objstore.Options  // the folders and object stores that tasks may use on this node
	Random   io.Reader         // source of keys and nonces
}

// Service validates task definitions and encrypts their secrets for one node. Its methods are safe
// for concurrent use.
type Service struct {
	node     Node
	config   config.Config
	cluster  *cluster.Cluster
	security *security.Service
	targets  objstore.Options
	random   io.Reader
}

// New returns a Service. It starts no goroutines.
func New(o Options) *Service {
	return &Service{
		node:     o.Node,
		config:   o.Config,
		cluster:  o.Cluster,
		security: o.Security,
		targets:  o.Targets,
		random:   o.Random,
	}
}

// SyncedState returns the cluster's state after catching up with the leader, because a task may
// have been defined on another node a moment ago. Without a reachable leader it returns the local
// state: a stale response is better than none, and changes are checked again when they are applied.
func (s *Service) SyncedState(ctx context.Context) *state.State {
	if hasLeader, _ := s.cluster.HasLeader(); hasLeader && !s.cluster.IsSingleNode() {
		ctx, cancel := context.WithTimeout(ctx, 2*s.config.Cluster.ElectionTimeout)
		defer cancel()
		_ = s.cluster.Barrier(ctx)
	}
	return s.cluster.State()
}

// Record returns the record of a database from SyncedState, or a *state.DatabaseMissingError.
func (s *Service) Record(ctx context.Context, database string) (*state.Database, error) {
	return s.SyncedState(ctx).Find(database)
}
