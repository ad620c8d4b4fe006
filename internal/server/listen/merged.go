package listen

import (
	"errors"
	"net"
	"sync"
)

// merged accepts the connections of several listeners. It hands them on unwrapped, because callers set socket options.
type merged struct {
	parts    []net.Listener
	accepted chan acceptance // unbuffered: a part accepts no faster than the caller, also when it fails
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

// forward passes errors on as well: the caller knows which are temporary.
func (m *merged) forward(l net.Listener) {
	for {
		conn, err := l.Accept()
		select {
		case m.accepted <- acceptance{conn, err}:
		case <-m.closed:
			if conn != nil {
				_ = conn.Close() // as the system does with those that still wait
			}
			return
		}
	}
}

// Accept implements net.Listener.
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

// Addr returns the address of the first part.
func (m *merged) Addr() net.Addr { return m.parts[0].Addr() }
