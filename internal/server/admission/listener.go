package admission

import (
	"errors"
	"net"
	"sync"
	"syscall"
	"time"
)

// listener applies the limits of a ConnLimiter. It does not wrap the connections, because other
// packages set socket options on them.
type listener struct {
	net.Listener
	limiter *ConnLimiter
	// countCompetingConns returns the number of connections for which a new one may have to wait.
	countCompetingConns func() int64

	closeOnce sync.Once
	closed    chan struct{}
}

// HTTPListener returns a listener that closes idle connections when a new one exceeds the limits.
// If none is idle, it accepts one connection in each acceptDelayMax, until half of the reserve of
// file descriptors is in use.
func (l *ConnLimiter) HTTPListener(inner net.Listener) net.Listener {
	return &listener{Listener: inner, limiter: l, countCompetingConns: l.total, closed: make(chan struct{})}
}

// NodeListener is like HTTPListener, for a port that serves other nodes. Its connections may use
// the reserve, and wait only until other handshakes have ended or been closed. If the port also
// serves HTTP, the caller must pass those connections through SharedHTTPListener.
func (l *ConnLimiter) NodeListener(inner net.Listener) net.Listener {
	return &listener{Listener: inner, limiter: l, countCompetingConns: l.handshakes.Load, closed: make(chan struct{})}
}

func (l *listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	for errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		l.limiter.files.invalidate()
		closing := l.limiter.closing.Load()
		if l.limiter.closeIdle(max(1, l.limiter.files.excess())-closing) == 0 && closing <= 0 {
			break // The caller logs the error, and retries after a delay.
		}
		if !l.sleep(closeDelay) {
			return nil, net.ErrClosed
		}
		conn, err = l.Listener.Accept()
	}
	if err != nil {
		return nil, err
	}
	l.limiter.files.addConn()
	if !l.waitForCapacity() {
		return nil, errors.Join(net.ErrClosed, conn.Close())
	}
	return conn, nil
}

// waitForCapacity waits until one more connection may be served. It returns false if the listener
// is closed first.
func (l *listener) waitForCapacity() bool {
	start := time.Now()
	for l.mustWait() {
		delay := idleSearchInterval
		if l.limiter.closeIdle(l.limiter.excessAfterClosing()) > 0 || l.limiter.closing.Load() > 0 {
			delay = closeDelay
		}
		if time.Since(start) >= acceptDelayMax && !l.limiter.files.isReserveLow() {
			break
		}
		if !l.sleep(delay) {
			return false
		}
	}
	return true
}

// mustWait reports whether one more connection would exceed the limits.
func (l *listener) mustWait() bool {
	if l.countCompetingConns() < exemptConnectionsMax {
		return false
	}
	return l.limiter.memoryExcess() > 0 || l.limiter.files.excess() > 0
}

// sleep waits for d, or until a handshake ends. It returns false if the listener is closed first.
func (l *listener) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-l.limiter.handshakeEnded:
		return true
	case <-l.closed:
		return false
	}
}

func (l *listener) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// SharedHTTPListener applies the limits to the HTTP connections of a port that also serves other
// nodes, after their handshakes. It is like HTTPListener, but closes a connection that would have
// to wait, because that connection holds a descriptor and the port keeps accepting more.
//
// Only one goroutine may call Accept.
func (l *ConnLimiter) SharedHTTPListener(inner net.Listener) net.Listener {
	return &sharedHTTPListener{Listener: inner, limiter: l}
}

type sharedHTTPListener struct {
	net.Listener
	limiter       *ConnLimiter
	lastOverLimit time.Time // when a connection was last admitted above the limits
}

func (l *sharedHTTPListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil || l.admit() {
			return conn, err
		}
		// Close does not block, because nothing but the handshake has been written.
		_ = conn.Close()
	}
}

// admit closes idle connections if necessary, and reports whether one more may be served.
func (l *sharedHTTPListener) admit() bool {
	limiter := l.limiter
	if limiter.total() < exemptConnectionsMax {
		return true
	}
	// The NodeListener limits the handshakes, so silent connections must not displace a client
	// here.
	handshakes := limiter.handshakes.Load()
	excess := limiter.excessAfterClosing()
	if closed := limiter.closeIdle(excess); excess <= max(int64(closed), handshakes) {
		return true
	}
	if time.Since(l.lastOverLimit) < acceptDelayMax || limiter.files.isReserveLow() {
		return false
	}
	l.lastOverLimit = time.Now()
	return true
}
