package tcpapi

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// node is the part of the server that sessions use. The protocol tests provide a fake.
type node interface {
	NodeTag() string
	permit(ctx context.Context, conn net.Conn, database string, revoke func()) (done func(), err error)
	connect(ctx context.Context, database, name string, o subscription.WorkerOptions) (worker, error)
	isOfRevisions(database, name string) bool
}

// worker is the part of *subscription.Worker that sessions use.
type worker interface {
	Next(context.Context) (*subscription.Batch, error)
	Ack(ctx context.Context, batchID string, failed []subscription.Failure) error
	Release(batchID string)
	Done() <-chan struct{}
	Err() error
	Close()
}

// serverNode implements node for a running server.
type serving struct{ *server.Server }

func (n serving) connect(ctx context.Context, database, name string, o subscription.WorkerOptions) (worker, error) {
	hub, err := n.Subscriptions().Hub(ctx, database)
	if _, elsewhere := errors.AsType[*replica.ElsewhereError](err); elsewhere {
		owner, missing := n.Subscriptions().Owner(ctx, database, name)
		return nil, cmp.Or[error](missing, &subscription.ElsewhereError{Name: name, Tag: owner, Why: err.Error()})
	}
	if err != nil {
		return nil, err
	}
	w, err := hub.Connect(ctx, name, o)
	if err != nil {
		return nil, err
	}
	return w, nil
}

func (n serving) isOfRevisions(database, name string) bool {
	d, ok := n.Cluster().State().Database(database)
	if !ok {
		return false
	}
	def, _ := d.Subscription(name)
	q, err := rql.ParseSubscription(def.Query)
	return err == nil && q.Revisions
}

// Server serves the TCP workers of one node. It is safe for concurrent use.
type Server struct {
	node  node
	stall time.Duration
	log   *slog.Logger
	work  sync.WaitGroup

	mu       sync.Mutex // guards the fields below
	sessions map[*session]struct{}
	shaking  []*session // sessions that have not received the worker's options yet, oldest first
	stopped  bool
}

// New returns a server without connections. The caller must call Close before it closes s.
func New(s *server.Server, log *slog.Logger) *Server {
	return newServer(serving{s}, s.Config().StalledClientAfter, log)
}

func newServer(n node, stall time.Duration, log *slog.Logger) *Server {
	return &Server{node: n, stall: stall, log: log, sessions: map[*session]struct{}{}}
}

// Serve accepts connections from l until l fails or is closed. A TLS connection must have completed
// its handshake, and must have a ConnectionState method.
func (s *Server) Serve(l net.Listener) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		s.start(conn)
	}
}

func (s *Server) start(conn net.Conn) {
	ctx, end := context.WithCancelCause(context.Background())
	c := newSession(s, conn, end)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		c.abort(errStopping)
		return
	}
	s.sessions[c] = struct{}{}
	if s.shaking = append(s.shaking, c); len(s.shaking) > handshakesMax {
		s.shaking[0].abort(errCrowded)
		s.shaking = s.shaking[1:]
	}
	s.work.Go(func() {
		defer s.forget(c)
		c.run(ctx)
	})
}

// finishHandshake removes c from the sessions that are still in their handshake.
func (s *Server) admit(c *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.shaking = slices.DeleteFunc(s.shaking, func(other *session) bool { return other == c })
}

func (s *Server) forget(c *session) {
	s.admit(c)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sessions, c)
}

// Shutdown asks all workers to reconnect, and waits until they have disconnected, which takes at
// most two seconds. New connections are closed immediately.
func (s *Server) Shutdown() { s.stop(func(c *session) { c.end(errStopping) }) }

// Close is like Shutdown, but closes the connections without notifying the workers.
func (s *Server) Close() { s.stop(func(c *session) { c.abort(errStopping) }) }

func (s *Server) stop(end func(*session)) {
	s.mu.Lock()
	s.stopped = true
	for _, c := range s.shaking {
		c.abort(errStopping)
	}
	for c := range s.sessions {
		end(c)
	}
	s.mu.Unlock()
	s.work.Wait()
}
