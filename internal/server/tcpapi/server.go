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

// node is what sessions need of the server. Tests of the protocol have another one.
type node interface {
	NodeTag() string
	permit(ctx context.Context, conn net.Conn, database string, revoke func()) (done func(), err error)
	connect(ctx context.Context, database, name string, o subscription.WorkerOptions) (worker, error)
	isOfRevisions(database, name string) bool
}

// worker is a *subscription.Worker.
type worker interface {
	Next(context.Context) (*subscription.Batch, error)
	Ack(ctx context.Context, batchID string, failed []subscription.Failure) error
	Release(batchID string)
	Done() <-chan struct{}
	Err() error
	Close()
}

// serving is the node of a running server.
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

// Server serves the TCP workers of one node. Its methods may be called by any number of goroutines.
type Server struct {
	node  node
	stall time.Duration
	log   *slog.Logger
	work  sync.WaitGroup

	mu       sync.Mutex // guards what follows
	sessions map[*session]struct{}
	shaking  []*session // those without a worker's options yet, oldest first
	stopped  bool
}

// New returns a server without connections. The caller calls Close before it closes s.
func New(s *server.Server, log *slog.Logger) *Server {
	return newServer(serving{s}, s.Config().StalledClientAfter, log)
}

func newServer(n node, stall time.Duration, log *slog.Logger) *Server {
	return &Server{node: n, stall: stall, log: log, sessions: map[*session]struct{}{}}
}

// Serve serves the connections of l until that fails or is closed. One with TLS has finished its handshake, and has the method ConnectionState.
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

// admit notes that c has finished its handshake.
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

// Shutdown tells all workers to connect again, and returns within two seconds, when they are gone. New connections are closed at once.
func (s *Server) Shutdown() { s.stop(func(c *session) { c.end(errStopping) }) }

// Close is Shutdown without a word to anybody.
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
