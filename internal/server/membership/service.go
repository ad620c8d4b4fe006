package membership

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/monitor/eventlog"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/audit"
)

// Node is the part of the server that the service depends on.
type Node interface {
	// Propose commits a command, and returns when this node has begun to act on it.
	Propose(ctx context.Context, requestID string, cmd state.Command) (cluster.Result, error)
	// AwaitLoad waits until the attempt to open a database has ended, whether or not it succeeded.
	AwaitLoad(ctx context.Context, name string) error
	// Audit records an event in the audit log, if the node has one.
	Audit(e audit.Entry)
	// Go runs work in a goroutine. When the server closes, it cancels ctx and waits for work to
	// return.
	Go(work func(ctx context.Context))
}

// Options holds the dependencies of a Service. All are required, except for Security.
type Options struct {
	Node                 Node
	Replicas             replica.Source[*replica.Replica]
	Config               config.Config
	Cluster              *cluster.Cluster
	Security             *security.Service // nil on a node without TLS
	Events               *eventlog.Log
	HeartbeatIdleTimeout time.Duration // time after which the connection to a silent node is reopened
	Now                  func() time.Time
	Logger               *slog.Logger
}

// Service changes the members of the cluster and of its database groups on behalf of one node. Its
// methods are safe for concurrent use.
type Service struct {
	node                 Node
	replicas             replica.Source[*replica.Replica]
	config               config.Config
	cluster              *cluster.Cluster
	security             *security.Service
	events               *eventlog.Log
	heartbeatIdleTimeout time.Duration
	now                  func() time.Time
	log                  *slog.Logger

	lastJoinRefusal atomic.Pointer[eventlog.Event]
}

// New returns a Service. It starts no goroutines.
func New(opts Options) *Service {
	return &Service{
		node:                 opts.Node,
		replicas:             opts.Replicas,
		config:               opts.Config,
		cluster:              opts.Cluster,
		security:             opts.Security,
		events:               opts.Events,
		heartbeatIdleTimeout: opts.HeartbeatIdleTimeout,
		now:                  opts.Now,
		log:                  opts.Logger,
	}
}
