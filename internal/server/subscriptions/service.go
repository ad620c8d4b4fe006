package subscriptions

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
)

// Node is the part of the server that the service depends on.
type Node interface {
	// Propose commits a command, and returns when this node has begun to act on it.
	Propose(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error)
	// HasVersion reports whether the cluster version is at least version, or the cluster is a
	// single node that may raise its version that far.
	HasVersion(version int) bool
	// NewRand returns a generator that the caller owns.
	NewRand() *rand.Rand
	// Secret returns a named secret of the server.
	Secret(name string) (redact.Value, error)
}

// Options holds the dependencies of a Service. All are required unless their comment says
// otherwise.
type Options struct {
	Node       Node
	Replicas   replica.Source[*Replica]
	Config     config.Config
	Cluster    *cluster.Cluster
	Security   *security.Service // nil on a node without TLS
	TaskConfig *taskconfig.Service
	Metrics    func() *metrics.History
	Now        func() time.Time
	Logger     *slog.Logger
}

// Service manages the subscriptions of all databases on one node. Its methods are safe for
// concurrent use.
type Service struct {
	node       Node
	replicas   replica.Source[*Replica]
	config     config.Config
	cluster    *cluster.Cluster
	security   *security.Service
	taskConfig *taskconfig.Service
	metrics    func() *metrics.History
	now        func() time.Time
	log        *slog.Logger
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
		metrics:    o.Metrics,
		now:        o.Now,
		log:        o.Logger,
	}
}
