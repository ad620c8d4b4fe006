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
	authorize(ctx context.Context, conn net.Conn, database string, revoke func()) (done func(), err error)
	connect(ctx context.Context, database, name string, o subscription.WorkerOptions) (worker, error)
	isRevisionsSubscription(database, name string) bool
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
type serverNode struct{ *server.Server }

// connect connects a worker to the named subscription. If this node has no replica of the database,
// it returns a *subscription.NotOwnerError, which redirects the worker to the owner.
func (n serverNode) connect(ctx context.Context, database, name string, o subscription.WorkerOptions) (worker, error) {
	hub, err := n.Subscriptions().Hub(ctx, database)
	if _, elsewhere := errors.AsType[*replica.NotHostedError](err); elsewhere {
		owner, ownerErr := n.Subscriptions().Owner(ctx, database, name)
		return nil, cmp.Or[error](ownerErr, &subscription.NotOwnerError{Name: name, Tag: owner, Reason: err.Error()})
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

// isRevisionsSubscription reports whether the subscription exists and delivers revisions instead of
// documents.
func (n serverNode) isRevisionsSubscription(database, name string) bool {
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
	node         node
	writeTimeout time.Duration
	log          *slog.Logger
	wg           sync.WaitGroup

	mu          sync.Mutex // guards the fields below
	sessions    map[*session]struct{}
	handshaking []*session // sessions that have not received the worker's options yet, oldest first
	stopped     bool
}

// New returns a Server without connections, which serves the subscriptions of host. Close the
// returned Server before closing host.
func New(host *server.Server, log *slog.Logger) *Server {
	return newServer(serverNode{host}, host.Config().StalledClientTimeout, log)
}

func newServer(n node, writeTimeout time.Duration, log *slog.Logger) *Server {
	return &Server{node: n, writeTimeout: writeTimeout, log: log, sessions: map[*session]struct{}{}}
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
	sess := newSession(s, conn, end)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopped {
		sess.abort(errStopping)
		return
	}
	s.sessions[sess] = struct{}{}
	if s.handshaking = append(s.handshaking, sess); len(s.handshaking) > handshakesMax {
		s.handshaking[0].abort(errTooManyHandshakes)
		s.handshaking = s.handshaking[1:]
	}
	s.wg.Go(func() {
		defer s.removeSession(sess)
		sess.run(ctx)
	})
}

// finishHandshake removes sess from the sessions that are still in their handshake.
func (s *Server) finishHandshake(sess *session) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.handshaking = slices.DeleteFunc(s.handshaking, func(other *session) bool { return other == sess })
}

func (s *Server) removeSession(sess *session) {
	s.finishHandshake(sess)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.sessions, sess)
}

// Shutdown asks all workers to reconnect, and waits until they have disconnected, which takes at
// most closeTimeout. New connections are closed immediately.
func (s *Server) Shutdown() { s.stop(func(sess *session) { sess.end(errStopping) }) }

// Close is like Shutdown, but closes the connections without notifying the workers.
func (s *Server) Close() { s.stop(func(sess *session) { sess.abort(errStopping) }) }

// stop rejects new connections, aborts the sessions that are still in their handshake, calls end
// for every session, and waits until all have finished.
func (s *Server) stop(end func(*session)) {
	s.mu.Lock()
	s.stopped = true
	for _, sess := range s.handshaking {
		sess.abort(errStopping)
	}
	for sess := range s.sessions {
		end(sess)
	}
	s.mu.Unlock()
	s.wg.Wait()
}

// SessionCount returns the number of open connections.
func (s *Server) SessionCount() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.sessions)
}
