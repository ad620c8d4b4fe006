package admission

import (
	"cmp"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// A ConnLimiter bounds the connections of a node. Clients of an overloaded node open more and more
// connections, and keep them afterwards. Without a limit, these would use up the memory or the file
// descriptors, and lock out every new client.
//
// The listeners from HTTPListener and NodeListener enforce the limits. The limiter learns which
// connections it may close from TrackHandshake and ConnState.
type ConnLimiter struct {
	limit      int64 // the number of connections that the memory allows
	files      *fileBudget
	createdAt  time.Time
	open       atomic.Int64 // HTTP connections
	handshakes atomic.Int64 // connections whose protocol is not known yet
	conns      sync.Map     // maps each net.Conn of both kinds to its *trackedConn
}

type trackedConn struct {
	isHandshake bool
	// idleSince is the time since ConnLimiter.createdAt at which the connection was opened or its
	// last request ended, or notIdle.
	idleSince atomic.Int64
}

const notIdle = -1

// NewConnLimiter returns a ConnLimiter for a node with the given memory; 0 means unknown.
func NewConnLimiter(memoryBytes int64) *ConnLimiter {
	return &ConnLimiter{
		limit:     max(connectionsMin, cmp.Or(memoryBytes, memoryBytesDefault)/memoryBytesPerConnection),
		files:     newFileBudget(openFilesMax(), countOpenFiles),
		createdAt: time.Now(),
	}
}

// Open returns the number of HTTP connections, without the hijacked ones.
func (l *ConnLimiter) Open() int64 { return l.open.Load() }

func (l *ConnLimiter) total() int64 { return l.open.Load() + l.handshakes.Load() }

// ConnState is the function for http.Server.ConnState.
func (l *ConnLimiter) ConnState(conn net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		l.add(conn, new(trackedConn))
	case http.StateActive:
		l.setIdleSince(conn, notIdle)
	case http.StateIdle:
		l.setIdleSince(conn, time.Since(l.createdAt))
	case http.StateClosed, http.StateHijacked:
		l.remove(conn)
	}
}

// TrackHandshake counts a socket as an idle connection until the caller calls done, which it must do
// before it passes the socket on. Until then, the limiter may close the socket.
func (l *ConnLimiter) TrackHandshake(socket net.Conn) (done func()) {
	l.add(socket, &trackedConn{isHandshake: true})
	return func() { l.remove(socket) }
}

// RestoreFileReserve closes idle connections if the process uses descriptors of the reserve. The
// caller calls it periodically, because a node also opens files while no new client connects.
func (l *ConnLimiter) RestoreFileReserve() {
	l.files.invalidate()
	if l.total() < connectionsAlwaysAllowed {
		return
	}
	if excess := l.files.excess(); excess > 0 {
		l.closeIdle(excess)
	}
}

func (l *ConnLimiter) counter(c *trackedConn) *atomic.Int64 {
	if c.isHandshake {
		return &l.handshakes
	}
	return &l.open
}

func (l *ConnLimiter) add(conn net.Conn, c *trackedConn) {
	c.idleSince.Store(int64(time.Since(l.createdAt)))
	l.counter(c).Add(1)
	l.conns.Store(conn, c)
}

func (l *ConnLimiter) setIdleSince(conn net.Conn, at time.Duration) {
	if c, ok := l.conns.Load(conn); ok {
		c.(*trackedConn).idleSince.Store(int64(at))
	}
}

// remove stops tracking conn, and reports whether it was tracked.
func (l *ConnLimiter) remove(conn net.Conn) bool {
	c, ok := l.conns.LoadAndDelete(conn)
	if ok {
		l.counter(c.(*trackedConn)).Add(-1)
	}
	return ok
}

// closeIdle closes the connections that have been idle longest, and returns their number. It closes
// more than needed, because finding them takes a pass over all connections.
func (l *ConnLimiter) closeIdle(needed int64) (closed int) {
	type candidate struct {
		conn  net.Conn
		state *trackedConn
		since int64
	}
	var idle []candidate
	latest := int64(time.Since(l.createdAt) - idleTimeMin)
	for conn, value := range l.conns.Range {
		state := value.(*trackedConn)
		if since := state.idleSince.Load(); since != notIdle && since <= latest {
			idle = append(idle, candidate{conn.(net.Conn), state, since})
		}
	}
	slices.SortFunc(idle, func(a, b candidate) int { return cmp.Compare(a.since, b.since) })
	for _, c := range idle[:min(int64(len(idle)), needed+l.total()/closedShare)] {
		if c.state.idleSince.Load() != c.since || !l.remove(c.conn) {
			continue // A request has arrived, or the handshake has ended meanwhile.
		}
		if c.state.isHandshake {
			_ = c.conn.Close() // The handshake fails, whether or not Close does.
		} else {
			// The deadline makes the connection's own goroutine close it. Close can block with TLS.
			_ = c.conn.SetReadDeadline(time.Now())
		}
		closed++
	}
	return closed
}
