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
// The listeners from HTTPListener, NodeListener and SharedHTTPListener enforce the limits. The
// limiter learns which connections it may close from TrackHandshake and ConnState.
type ConnLimiter struct {
	limit      int64 // the number of connections that the memory allows
	files      *fileBudget
	createdAt  time.Time
	open       atomic.Int64 // HTTP connections
	handshakes atomic.Int64 // connections whose protocol is not known yet
	closing    atomic.Int64 // HTTP connections in the state closeRequested, which open excludes
	conns      sync.Map     // maps each net.Conn of these kinds to its *trackedConn
	// nextSearchAt is the time since createdAt before which closeIdle does nothing.
	nextSearchAt   atomic.Int64
	handshakeEnded chan struct{} // wakes a waiting listener; capacity 1
}

type trackedConn struct {
	isHandshake bool
	// idleSince is the time since ConnLimiter.createdAt at which the connection was opened or its
	// last request ended, or notIdle, or closeRequested.
	idleSince atomic.Int64
}

const (
	notIdle = -1
	// closeRequested marks a connection whose goroutine has been signaled to close it.
	closeRequested = -2
)

// NewConnLimiter returns a ConnLimiter for a node with the given memory; 0 means unknown.
func NewConnLimiter(memoryBytes int64) *ConnLimiter {
	return &ConnLimiter{
		limit:     max(connectionsMin, cmp.Or(memoryBytes, memoryBytesDefault)/memoryBytesPerConnection),
		files:     newFileBudget(openFilesMax(), countOpenFiles),
		createdAt: time.Now(),

		handshakeEnded: make(chan struct{}, 1),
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

// TrackHandshake counts a socket as an idle connection until the caller calls done, which it must
// do before it passes the socket on. Until then, the limiter may close the socket.
func (l *ConnLimiter) TrackHandshake(socket net.Conn) (done func()) {
	l.add(socket, &trackedConn{isHandshake: true})
	return func() {
		l.remove(socket)
		select {
		case l.handshakeEnded <- struct{}{}:
		default:
		}
	}
}

// RestoreFileReserve closes idle connections if the process uses descriptors of the reserve. The
// caller calls it periodically, because a node also opens files while no new client connects.
func (l *ConnLimiter) RestoreFileReserve() {
	l.files.expireCount()
	if l.total() >= exemptConnectionsMax {
		l.closeIdle(l.fileExcessAfterClosing())
	}
}

// fileExcessAfterClosing returns how many descriptors of the reserve will still be in use once the
// connections that are closing have ended. The result may be negative.
func (l *ConnLimiter) fileExcessAfterClosing() int64 {
	closing := l.closing.Load() // Read first, so that one that ends meanwhile is not left in the excess.
	return l.files.excess() - closing
}

// memoryExcess returns how many connections must end before the memory allows one more.
func (l *ConnLimiter) memoryExcess() int64 { return l.total() + 1 - l.limit }

// excessAfterClosing returns how many connections must end, besides the ones that are closing,
// before one more is within both limits.
func (l *ConnLimiter) excessAfterClosing() int64 {
	return max(l.memoryExcess(), l.fileExcessAfterClosing())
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
	c, ok := l.conns.Load(conn)
	if ok && c.(*trackedConn).idleSince.Swap(int64(at)) == closeRequested {
		// A request has arrived before the signal, and the server has replaced the deadline.
		l.closing.Add(-1)
		l.open.Add(1)
	}
}

// remove stops tracking conn, and reports whether it was tracked.
func (l *ConnLimiter) remove(conn net.Conn) bool {
	value, ok := l.conns.LoadAndDelete(conn)
	if !ok {
		return false
	}
	if c := value.(*trackedConn); c.idleSince.Swap(notIdle) == closeRequested {
		l.closing.Add(-1)
	} else {
		l.counter(c).Add(-1)
	}
	return true
}

// closeIdle closes the connections that have been idle longest, and returns their number. It closes
// more than needed, because finding them takes a pass over all connections. For the same reason, it
// does nothing for idleSearchInterval after a pass that has found none.
func (l *ConnLimiter) closeIdle(needed int64) (closed int) {
	now := time.Since(l.createdAt)
	if needed <= 0 || int64(now) < l.nextSearchAt.Load() {
		return 0
	}
	type candidate struct {
		conn  net.Conn
		state *trackedConn
		since int64
	}
	var idle []candidate
	latest := int64(now - idleTimeMin)
	for conn, value := range l.conns.Range {
		state := value.(*trackedConn)
		if since := state.idleSince.Load(); since >= 0 && since <= latest {
			idle = append(idle, candidate{conn.(net.Conn), state, since})
		}
	}
	if len(idle) == 0 {
		l.nextSearchAt.Store(int64(now + idleSearchInterval))
	}
	slices.SortFunc(idle, func(a, b candidate) int { return cmp.Compare(a.since, b.since) })
	for _, c := range idle[:min(int64(len(idle)), needed+l.total()/closedShare)] {
		if l.closeIfIdle(c.conn, c.state, c.since) {
			closed++
		}
	}
	return closed
}

// closeIfIdle closes conn or signals its goroutine to do so. It reports false if a request has
// arrived or the handshake has ended after the caller read since from c.idleSince.
func (l *ConnLimiter) closeIfIdle(conn net.Conn, c *trackedConn, since int64) bool {
	if c.isHandshake {
		if !l.remove(conn) {
			return false
		}
		_ = conn.Close() // The handshake fails, whether or not Close does.
		return true
	}
	if !c.idleSince.CompareAndSwap(since, closeRequested) {
		return false
	}
	l.closing.Add(1)
	l.open.Add(-1)
	// The deadline makes the connection's own goroutine close it. Close can block with TLS.
	_ = conn.SetReadDeadline(time.Now())
	return true
}
