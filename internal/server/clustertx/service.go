package clustertx

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// Node is the part of the server that the service depends on.
type Node interface {
	// Database returns an open database, and waits while it is being opened.
	Database(ctx context.Context, name string) (*database.DB, error)
	// AwaitRecord waits until the replica has applied a record, or a later one.
	AwaitRecord(ctx context.Context, record *state.Database) error
	// SyncStrict waits until the replica of a strict database has all acknowledged writes.
	SyncStrict(ctx context.Context, name string) error
	// ProposeValues commits a command, and returns when this node has applied it to the cluster
	// state. It is only for commands, such as changes of values, after which the server has no
	// database to open or close.
	ProposeValues(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error)
}

// Options holds the dependencies of a Service. All are required.
type Options struct {
	Node     Node
	Replicas replica.Source[*Replica]
	Config   config.Config
	Cluster  *cluster.Cluster
	Executor *executor.Executor
	Now      func() time.Time
	Logger   *slog.Logger
}

// Service runs the cluster-wide transactions of one node. Its methods are safe for concurrent use.
type Service struct {
	failures atomic.Pointer[[]metrics.Series] // see ReadMetrics

	node     Node
	replicas replica.Source[*Replica]
	config   config.Config
	cluster  *cluster.Cluster
	executor *executor.Executor
	now      func() time.Time
	log      *slog.Logger
}

// New returns a Service. It starts no goroutines.
func New(o Options) *Service {
	return &Service{
		node:     o.Node,
		replicas: o.Replicas,
		config:   o.Config,
		cluster:  o.Cluster,
		executor: o.Executor,
		now:      o.Now,
		log:      o.Logger,
	}
}

// Replica tracks which cluster-wide transactions an open replica has applied.
type Replica struct {
	*replica.Replica
	service *Service

	applyLock    chan struct{} // holds an element while transactions are being applied
	appliedIndex atomic.Uint64 // the database has at least all transactions up to this Raft index
	isFilled     atomic.Bool   // see MarkFilled
	backlog      backlogMeter
}

// NewReplica returns the service's state for a replica that was just opened.
func (s *Service) NewReplica(r *replica.Replica) *Replica {
	return &Replica{Replica: r, service: s, applyLock: make(chan struct{}, 1)}
}
