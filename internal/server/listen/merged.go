package listen

import (
	"errors"
	"net"
	"sync"
)

// multiListener accepts connections from several listeners. It returns them unwrapped, because
// callers set socket options on them.
type merged struct {
	parts []net.Listener
	// unbuffered, so that no listener accepts faster than the caller, even if it keeps failing
	accepted chan acceptance
	closed   chan struct{}
	running  sync.WaitGroup
	once     sync.Once
	closeErr error
}

type acceptance struct {
	conn net.Conn
	err  error
}

func merge(parts ...net.Listener) *merged {
	m := &merged{parts: parts, accepted: make(chan acceptance), closed: make(chan struct{})}
	for _, l := range parts {
		m.running.Go(func() { m.forward(l) })
	}
	return m
}

// forward passes the results of l.Accept to Accept. That includes errors, because the caller knows
// which ones are temporary.
func (m *merged) forward(l net.Listener) {
	for {
		conn, err := l.Accept()
		select {
		case m.accepted <- acceptance{conn, err}:
		case <-m.closed:
			if conn != nil {
				_ = conn.Close() // as the kernel does with connections still in the backlog
			}
			return
		}
	}
}

// Accept returns the next connection or error from any of the listeners.
func (m *merged) Accept() (net.Conn, error) {
	select {
	case a := <-m.accepted:
		return a.conn, a.err
	case <-m.closed:
		return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: m.Addr(), Err: net.ErrClosed}
	}
}

func (m *merged) Close() error {
	m.once.Do(func() {
		close(m.closed)
		for _, l := range m.parts {
			m.closeErr = errors.Join(m.closeErr, l.Close())
		}
		m.running.Wait()
	})
	return m.closeErr
}

// Addr returns the address of the first listener.
func (m *merged) Addr() net.Addr { return m.parts[0].Addr() }
