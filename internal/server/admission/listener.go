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
	// competing returns the number of connections for which a new one may have to wait.
	competing func() int64
	closeOnce sync.Once
	closed    chan struct{}
}

// HTTPListener returns a listener that closes idle connections when a new one exceeds the limits. If
// none is idle, it accepts one connection in each acceptDelayMax, until half of the reserve of file
// descriptors is in use.
func (l *ConnLimiter) HTTPListener(inner net.Listener) net.Listener {
	return &listener{Listener: inner, limiter: l, competing: l.total, closed: make(chan struct{})}
}

// NodeListener is like HTTPListener, for a port that serves other nodes but not HTTP. Its
// connections may use the reserve, and wait only until stalled handshakes have been closed.
func (l *ConnLimiter) NodeListener(inner net.Listener) net.Listener {
	return &listener{Listener: inner, limiter: l, competing: l.handshakes.Load, closed: make(chan struct{})}
}

func (l *listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	for errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		l.limiter.files.invalidate()
		if l.limiter.closeIdle(max(1, l.limiter.files.excess())) == 0 {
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

// waitForCapacity waits until one more connection may be served. It returns false if the listener is
// closed first.
func (l *listener) waitForCapacity() bool {
	start := time.Now()
	for excess := l.excess(); excess > 0; excess = l.excess() {
		delay := acceptDelayMax / 10
		if l.limiter.closeIdle(excess) > 0 {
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

// excess returns how many connections must end before one more is within the limits.
func (l *listener) excess() int64 {
	if l.competing() < connectionsAlwaysAllowed {
		return 0
	}
	return max(l.limiter.total()+1-l.limiter.limit, l.limiter.files.excess())
}

// sleep waits for d. It returns false if the listener is closed first.
func (l *listener) sleep(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-l.closed:
		return false
	}
}

func (l *listener) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	return l.Listener.Close()
}
