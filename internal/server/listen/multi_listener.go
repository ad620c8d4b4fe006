package listen

import (
	"errors"
	"net"
	"sync"
)

// multiListener accepts connections from several listeners. It does not wrap the connections in a
// type of its own, because callers set socket options on them.
type multiListener struct {
	listeners []net.Listener
	// accepted is unbuffered, so that no listener runs ahead of the caller, even if its Accept
	// keeps failing.
	accepted chan acceptResult
	closed   chan struct{}
	running  sync.WaitGroup
	once     sync.Once
	closeErr error
}

type acceptResult struct {
	conn net.Conn
	err  error
}

func newMultiListener(listeners ...net.Listener) *multiListener {
	m := &multiListener{listeners: listeners, accepted: make(chan acceptResult), closed: make(chan struct{})}
	for _, l := range listeners {
		m.running.Go(func() { m.forward(l) })
	}
	return m
}

// forward passes the results of l.Accept to m.Accept. It passes on errors too, because the caller
// decides which of them are temporary.
func (m *multiListener) forward(l net.Listener) {
	for {
		conn, err := l.Accept()
		select {
		case m.accepted <- acceptResult{conn, err}:
		case <-m.closed:
			if conn != nil {
				_ = conn.Close() // the kernel likewise drops the connections in a closed listener's backlog
			}
			return
		}
	}
}

// Accept returns the next connection or error from any of the listeners.
func (m *multiListener) Accept() (net.Conn, error) {
	select {
	case a := <-m.accepted:
		return a.conn, a.err
	case <-m.closed:
		return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: m.Addr(), Err: net.ErrClosed}
	}
}

func (m *multiListener) Close() error {
	m.once.Do(func() {
		close(m.closed)
		for _, l := range m.listeners {
			m.closeErr = errors.Join(m.closeErr, l.Close())
		}
		m.running.Wait()
	})
	return m.closeErr
}

// Addr returns the address of the first listener.
func (m *multiListener) Addr() net.Addr { return m.listeners[0].Addr() }
