package web

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/membership"
	"github.com/rookerydb/rookery/internal/server/monitor"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/playground"
	"github.com/rookerydb/rookery/internal/server/subscriptions"
	"github.com/rookerydb/rookery/internal/tasks/executor"
)

// Env holds the state shared by a node's handlers. Its exported fields are set before the first
// request and, except for Silenced, do not change.
type Env struct {
	Server     *server.Server
	Executor   *executor.Executor
	Now        func() time.Time
	Log        *slog.Logger
	Dispatcher Dispatcher
	FeedTiming FeedTiming
	Playground *playground.Playground // nil unless the node is a playground

	// The services of Server. Each package of routes uses the services that it needs.
	ClusterTx     *clustertx.Service
	Subscriptions *subscriptions.Service
	Membership    *membership.Service
	Backups       *backups.Service
	Ongoing       *ongoing.Service
	Monitor       *monitor.Service

	// Silenced makes the node reject requests to every route but the admin console. A script that
	// runs in that console sets it, and it stays set until the node is restarted.
	Silenced atomic.Bool

	configLock chan struct{} // holds an element while LockConfiguration's lock is held
	sockets    chan struct{} // holds an element for each open WebSocket
	feeds      atomic.Int32  // the sockets of ServeFeed
}

// NewEnv returns the Env for the handlers of s. The caller must set Dispatcher.
func NewEnv(s *server.Server, now func() time.Time, log *slog.Logger) *Env {
	return &Env{
		Server:        s,
		Executor:      s.Executor(),
		ClusterTx:     s.ClusterTx(),
		Subscriptions: s.Subscriptions(),
		Membership:    s.Membership(),
		Backups:       s.Backups(),
		Ongoing:       s.Ongoing(),
		Monitor:       s.Monitor(),
		Now:           now,
		Log:           log,
		FeedTiming:    DefaultFeedTiming,
		configLock:    make(chan struct{}, 1),
		sockets:       make(chan struct{}, s.Config().WebSocketsMax),
	}
}

// OpenSockets returns the number of open WebSockets.
func (env *Env) OpenSockets() int { return len(env.sockets) }

// LockConfiguration takes the lock that serializes this node's read-modify-write updates of a
// database's configuration, such as its index definitions or time series policies. The request that
// holds the lock may be waiting for a quorum, so LockConfiguration gives up with an error if the
// client of r disconnects.
func (env *Env) LockConfiguration(r *Request) error {
	select {
	case env.configLock <- struct{}{}:
		return nil
	case <-r.HTTP.Context().Done():
		return r.HTTP.Context().Err()
	}
}

// UnlockConfiguration releases the lock that LockConfiguration took.
func (env *Env) UnlockConfiguration() { <-env.configLock }

// WaitRaftIndex waits until this node has applied the Raft log up to index, for at most
// raftIndexWaitMax.
func (env *Env) WaitRaftIndex(r *Request, index uint64) error {
	ctx, cancel := context.WithTimeout(r.HTTP.Context(), raftIndexWaitMax)
	defer cancel()
	return env.Server.Cluster().WaitIndex(ctx, index)
}

// BaseURL returns the public URL of the node if one is configured, and otherwise the URL that the
// client used.
func (env *Env) BaseURL(r *Request) string {
	if public := env.Server.PublicURL(); public != "" {
		return public
	}
	if r.HTTP.TLS != nil || r.HTTP.URL.Scheme == "https" {
		return "https://" + r.HTTP.Host
	}
	return "http://" + r.HTTP.Host
}
