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

// A ConnLimiter bounds the connections of an HTTP server. Clients of an overloaded node open more and
// more connections, and keep them afterwards. Without a limit, these would use up the memory or the
// file descriptors, and lock out every new client.
type ConnLimiter struct {
	limit     int64
	createdAt time.Time
	open      atomic.Int64
	// idleSince maps each net.Conn to an *atomic.Int64: the time since createdAt at which its last
	// request ended, or notIdle.
	idleSince sync.Map
}

const notIdle = -1

// NewConnLimiter returns a ConnLimiter for a node with the given memory; 0 means unknown.
func NewConnLimiter(memoryBytes int64) *ConnLimiter {
	limit := max(connectionsMin, cmp.Or(memoryBytes, memoryBytesDefault)/memoryBytesPerConnection)
	return &ConnLimiter{limit: min(limit, openFilesMax()*connectionFilesPercent/100), createdAt: time.Now()}
}

// Open returns the number of connections, without the hijacked ones.
func (l *ConnLimiter) Open() int64 { return l.open.Load() }

// ConnState is the function for http.Server.ConnState. For a new connection above the limit, it closes
// idle ones. If there are none, it delays the server's accept loop for up to acceptDelayMax.
func (l *ConnLimiter) ConnState(conn net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		for start := time.Now(); l.Open() >= l.limit && l.closeIdle() == 0 && time.Since(start) < acceptDelayMax; {
			<-time.After(acceptDelayMax / 10)
		}
		since := new(atomic.Int64)
		since.Store(notIdle)
		l.idleSince.Store(conn, since)
		l.open.Add(1)
	case http.StateActive:
		l.setIdleSince(conn, notIdle)
	case http.StateIdle:
		l.setIdleSince(conn, time.Since(l.createdAt))
	case http.StateClosed, http.StateHijacked:
		l.remove(conn)
	}
}

func (l *ConnLimiter) setIdleSince(conn net.Conn, at time.Duration) {
	if since, ok := l.idleSince.Load(conn); ok {
		since.(*atomic.Int64).Store(int64(at))
	}
}

func (l *ConnLimiter) remove(conn net.Conn) {
	if _, ok := l.idleSince.LoadAndDelete(conn); ok {
		l.open.Add(-1)
	}
}

// closeIdle closes the connections that have been idle longest, and returns their number. It closes
// many at once, because finding them takes a pass over all connections.
func (l *ConnLimiter) closeIdle() (closed int) {
	type candidate struct {
		conn  net.Conn
		state *atomic.Int64
		since int64
	}
	var idle []candidate
	latest := int64(time.Since(l.createdAt) - idleTimeMin)
	for conn, value := range l.idleSince.Range {
		state := value.(*atomic.Int64)
		if since := state.Load(); since != notIdle && since <= latest {
			idle = append(idle, candidate{conn.(net.Conn), state, since})
		}
	}
	slices.SortFunc(idle, func(a, b candidate) int { return cmp.Compare(a.since, b.since) })
	for _, c := range idle[:min(len(idle), 1+int(l.limit/closedShare))] {
		if c.state.Load() != c.since {
			continue // A request has arrived meanwhile.
		}
		l.remove(c.conn)
		// The deadline makes the connection's own goroutine close it. Close can block with TLS.
		_ = c.conn.SetReadDeadline(time.Now())
		closed++
	}
	return closed
}
