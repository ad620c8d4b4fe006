package ongoing

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/etl/embeddings"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// Node is the part of the server that the service depends on.
type Node interface {
	// Propose commits a command, and returns when this node has begun to act on it.
	Propose(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error)
	// AwaitIndex waits until this node has acted on the Raft log up to index.
	AwaitIndex(ctx context.Context, index uint64) error
	// HasVersion reports whether the cluster version is at least version, or the cluster is a
	// single node that may raise its version that far.
	HasVersion(version int) bool
	// NewRand returns a generator that the caller owns.
	NewRand() *rand.Rand
	// Stopping returns a channel that is closed when long-lived connections must end.
	Stopping() <-chan struct{}
}

// Options holds the dependencies of a Service. All are required, except for Security.
type Options struct {
	Node       Node
	Replicas   replica.Source[*Replica]
	Config     config.Config
	Cluster    *cluster.Cluster
	Security   *security.Service // nil on a node without TLS
	TaskConfig *taskconfig.Service
	Targets    objstore.Options // the folders and object stores that tasks may use on this node
	Drivers    load.Drivers     // for the destinations of ETL tasks
	Consumers  consume.Drivers  // for the brokers of queue sinks
	Scripts    *script.Engine
	Events     *eventlog.Log
	Now        func() time.Time
	Logger     *slog.Logger
}

// Service manages the ongoing tasks and connection strings of all databases on one node. Its
// methods are safe for concurrent use.
type Service struct {
	node       Node
	replicas   replica.Source[*Replica]
	config     config.Config
	cluster    *cluster.Cluster
	security   *security.Service
	taskConfig *taskconfig.Service
	targets    objstore.Options
	drivers    load.Drivers
	consumers  consume.Drivers
	scripts    *script.Engine
	events     *eventlog.Log
	now        func() time.Time
	log        *slog.Logger

	queryVectors embeddings.QueryCache
}

// New returns a Service. It starts no goroutines.
func New(o Options) *Service {
	return &Service{
		node:       o.Node,
		replicas:   o.Replicas,
		config:     o.Config,
		cluster:    o.Cluster,
		security:   o.Security,
		taskConfig: o.TaskConfig,
		targets:    o.Targets,
		drivers:    o.Drivers,
		consumers:  o.Consumers,
		scripts:    o.Scripts,
		events:     o.Events,
		now:        o.Now,
		log:        o.Logger,
	}
}
