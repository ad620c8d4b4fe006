package tcpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/internal/server/deadpeer"
	"github.com/rookerydb/rookery/internal/tasks/subscription"
)

// The reasons why a session ends, other than errors of its subscription.
var (
	errDisconnected      = errors.New("the worker has disconnected")
	errPeerDead          = errors.New("the host of the worker does not respond")
	errHandshakeTimeout  = errors.New("the handshake has taken too long")
	errTooManyHandshakes = errors.New("too many handshakes are in progress")
	errStopping          = errors.New("the server is shutting down")
	errRevoked           = errors.New("the client certificate has lost its access to the database")
)

// session serves one worker connection.
type session struct {
	server *Server
	conn   net.Conn
	socket net.Conn // the connection underneath TLS, which can be closed without blocking
	in     *decoder
	out    *encoder
	end    context.CancelCauseFunc // ends the session; the socket stays open for up to closeTimeout afterward
	wg     sync.WaitGroup

	database, subscriptionName string // set after the handshake

	unacknowledged atomic.Bool   // whether a batch is awaiting acknowledgment
	acks           chan struct{} // has capacity 1, because only the first acknowledgment of a batch is forwarded
	drained        chan struct{} // closed when all input has been read; nil until readLoop starts
}

func newSession(s *Server, conn net.Conn, end context.CancelCauseFunc) *session {
	socket := conn
	for {
		outer, ok := socket.(interface{ NetConn() net.Conn })
		if !ok {
			break
		}
		socket = outer.NetConn()
	}
	return &session{
		server: s, conn: conn, socket: socket, in: newDecoder(conn),
		out: &encoder{conn: conn, writeTimeout: s.writeTimeout}, end: end, acks: make(chan struct{}, 1),
	}
}

// abort ends the session and closes its socket. It does not block.
func (s *session) abort(cause error) {
	s.end(cause)
	_ = s.socket.Close() // the socket may already be closed
}

func (s *session) revoke() { s.end(errRevoked) }

// run serves the connection from start to finish. Calling s.end cancels ctx.
func (s *session) run(ctx context.Context) {
	connCtx, closeConn := context.WithCancel(context.WithoutCancel(ctx))
	s.wg.Go(func() { s.watch(ctx, connCtx, closeConn) })
	err := s.serve(ctx, connCtx)
	if ctx.Err() != nil && (errors.Is(err, context.Canceled) || errors.Is(err, errDisconnected)) {
		err = context.Cause(ctx)
	}
	s.end(err)
	level := slog.LevelDebug
	if errors.Is(err, errPeerDead) || errors.Is(err, errStalled) {
		level = slog.LevelWarn
	} else if isInternalError(err) {
		level = slog.LevelError
	}
	s.server.log.Log(connCtx, level, "worker connection ended", "db", s.database, "subscription", s.subscriptionName, "from",
		s.conn.RemoteAddr().String(), "err", err)
	s.sendFinalMessage(err)
	closeConn()
	s.wg.Wait()
	// The socket is already closed, but a connection from a proxy holds further resources.
	_ = s.conn.Close()
}

// watch closes the socket when connCtx is canceled, or closeTimeout after ctx is canceled at the
// latest. It also closes the socket if the worker's host is dead.
func (s *session) watch(ctx, connCtx context.Context, closeConn func()) {
	defer s.abort(errDisconnected)
	defer closeConn()
	ticker := time.NewTicker(heartbeatInterval)
	defer ticker.Stop()
	for ctx.Err() == nil {
		select {
		case <-ticker.C:
			if deadpeer.Detect(s.socket) {
				s.abort(errPeerDead)
			}
		case <-ctx.Done():
		}
	}
	select {
	case <-time.After(closeTimeout):
	case <-connCtx.Done():
	}
}

// serve runs the protocol, and returns the reason why the connection must end. The context connCtx
// briefly outlives ctx, so that an acknowledgment is saved even if the worker disconnects right
// after sending it.
func (s *session) serve(ctx, connCtx context.Context) (err error) {
	defer func() {
		if v := recover(); v != nil { // as in net/http, a bug ends one connection rather than the whole node
			s.server.log.Error("panic while serving a worker", "panic", v, "stack", string(debug.Stack()))
			err = fmt.Errorf("internal server error: %v", v)
		}
	}()
	handshakeTimer := time.AfterFunc(handshakeTimeout, func() { s.abort(errHandshakeTimeout) })
	defer handshakeTimer.Stop()
	h, done, err := s.negotiate(ctx)
	if err != nil {
		return err
	}
	defer done()
	var options workerOptions
	if err := s.read(&options); err != nil {
		return err
	}
	handshakeTimer.Stop()
	s.server.finishHandshake(s)
	s.database, s.subscriptionName, s.drained = h.DatabaseName, options.SubscriptionName, make(chan struct{})
	s.wg.Go(s.readLoop)
	s.wg.Go(func() { s.heartbeatLoop(ctx) })
	w, err := s.connect(ctx, options)
	if err != nil {
		return err
	}
	err = s.deliver(ctx, connCtx, w, h.OperationVersion)
	s.awaitHandler(ctx)
	return err
}

// connect connects the worker to its subscription. If another worker is using the subscription, it
// tries once more after inUseGrace. The error is a *connectError.
func (s *session) connect(ctx context.Context, o workerOptions) (worker, error) {
	options := subscription.WorkerOptions{
		ID: o.WorkerID, Strategy: subscription.Strategy(o.Strategy), MaxDocs: o.MaxDocsPerBatch, CloseWhenNoDocsLeft: o.CloseWhenNoDocsLeft,
		Protocol: "TCP", Address: s.conn.RemoteAddr().String(),
	}
	start := time.Now()
	w, err := s.server.node.connect(ctx, s.database, s.subscriptionName, options)
	if _, inUse := errors.AsType[*subscription.InUseError](err); inUse {
		select {
		case <-time.After(inUseGrace):
			w, err = s.server.node.connect(ctx, s.database, s.subscriptionName, options)
		case <-ctx.Done():
		}
	}
	if err != nil {
		return nil, &connectError{error: err, waited: time.Since(start)}
	}
	return w, nil
}

// deliver sends batches until the worker disconnects or its subscription ends, and then closes w.
func (s *session) deliver(ctx, connCtx context.Context, w worker, version int) error {
	defer w.Close()
	if err := s.out.send(message{Type: "ConnectionStatus", Status: "Accepted"}); err != nil {
		return err
	}
	for ctx.Err() == nil {
		b, err := w.Next(ctx)
		if err != nil {
			return err
		}
		if err = s.out.sendBatch(b, version, &s.unacknowledged); err == nil {
			err = s.awaitAck(ctx, w)
		}
		if err != nil {
			if cause := context.Cause(ctx); errors.Is(cause, errStopping) || errors.Is(cause, errRevoked) {
				w.Release(b.ID) // Otherwise w.Close would count the batch as a failed delivery.
			}
			return err
		}
		if err := w.Ack(connCtx, b.ID, nil); err != nil {
			// Prefer the reason why w has ended. If another worker has taken over the subscription,
			// the client must learn that, and not just that its batch has expired.
			return cmp.Or(w.Err(), err)
		}
		if err := s.out.send(message{Type: "Confirm"}); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// awaitAck waits for the worker to acknowledge the outstanding batch. If the server is stopping,
// the worker gets stopGrace to finish the batch.
func (s *session) awaitAck(ctx context.Context, w worker) error {
	select {
	case <-s.acks:
		return nil
	case <-w.Done():
		return w.Err()
	case <-ctx.Done():
	}
	if errors.Is(context.Cause(ctx), errStopping) {
		select {
		case <-s.acks:
			return nil
		case <-s.drained:
		case <-time.After(stopGrace):
		}
	}
	// An acknowledgment that arrived just before the session ended still counts.
	if len(s.acks) > 0 && !errors.Is(context.Cause(ctx), errRevoked) {
		<-s.acks
		return nil
	}
	return ctx.Err()
}

// awaitHandler delays the end of the connection while the handler (the application's callback in
// the client) is still processing a batch. The Node.js client cannot react until its handler
// returns, and an earlier end causes an unhandled promise rejection that terminates its process.
func (s *session) awaitHandler(ctx context.Context) {
	if !s.unacknowledged.Load() || s.out.hasFailed() {
		return
	}
	select {
	case <-s.acks:
	case <-ctx.Done():
	case <-time.After(handlerTimeout):
	}
}

// read decodes the next message. It wraps connection errors in errDisconnected.
func (s *session) read(v any) error {
	err := s.in.decode(v)
	if _, isProtocolErr := errors.AsType[*protocolError](err); err == nil || isProtocolErr {
		return err
	}
	return fmt.Errorf("%w: %w", errDisconnected, err)
}

// readLoop handles the messages that the worker sends after its options. It ignores messages of
// type "None". A client sends "DisposedNotification" when it closes its worker. After the last
// message or an error, readLoop ends the session and discards all further input.
func (s *session) readLoop() {
	defer close(s.drained)
	var err error
	for err == nil {
		var m workerMessage
		switch err = s.read(&m); {
		case err != nil, m.Type == "None":
		case m.Type == "DisposedNotification":
			err = errDisconnected
		case m.Type != "Acknowledge":
			err = &protocolError{fmt.Sprintf("Type is %.40q: expected Acknowledge", m.Type)}
		case s.unacknowledged.CompareAndSwap(true, false):
			s.acks <- struct{}{}
		default:
			// No batch is outstanding. The client has acknowledged what it regards as an empty
			// batch, and expects a confirmation.
			err = s.out.sendIfIdle(&s.unacknowledged, message{Type: "Confirm"})
		}
	}
	s.end(err)
	s.drain()
}

func (s *session) drain() { _, _ = io.Copy(io.Discard, s.in.in) } // returns when the connection is closed

func (s *session) heartbeatLoop(ctx context.Context) {
	ticker := time.NewTicker(heartbeatInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if err := s.out.heartbeat(); err != nil {
				s.end(err)
			}
		case <-ctx.Done():
			return
		}
	}
}

// sendFinalMessage sends the reason for closing, and waits for the client to close the connection.
// Closing with unread data would reset the connection, and the message might be lost.
func (s *session) sendFinalMessage(cause error) {
	m, ok := finalMessage(cause, s.server.node.NodeTag())
	if canReconnect, _ := m.Data["CanReconnect"].(bool); canReconnect && s.server.node.isRevisionsSubscription(s.database, s.subscriptionName) {
		// A Node.js worker for revisions parses the Data of every message as a pair of revisions,
		// so it would miss CanReconnect and stop permanently. This status makes it reconnect
		// without reading Data.
		m.Status = "ConcurrencyReconnect"
	}
	if ok && s.out.send(m) != nil || s.out.hasFailed() {
		return
	}
	for _, conn := range []net.Conn{s.conn, s.socket} {
		if halfCloser, ok := conn.(interface{ CloseWrite() error }); ok {
			_ = halfCloser.CloseWrite() // if this fails, the client only notices the end later
			break
		}
	}
	if s.drained == nil {
		s.drain()
		return
	}
	<-s.drained
}
