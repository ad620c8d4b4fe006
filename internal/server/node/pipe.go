package node

import (
	"context"
	"net"
	"net/http"
	"sync"
)

// Pipe is an in-memory net.Listener without a network address. Connections to it are made with
// Dial. It is safe for concurrent use.
type Pipe struct {
	conns     chan net.Conn // unbuffered, so that Dial returns only when the server has accepted the connection
	closed    chan struct{}
	closeOnce func()
}

// NewPipe returns a pipe that accepts connections until it is closed.
func NewPipe() *Pipe {
	p := &Pipe{conns: make(chan net.Conn), closed: make(chan struct{})}
	p.closeOnce = sync.OnceFunc(func() { close(p.closed) })
	return p
}

// Accept waits for the next call to Dial, and returns the server's end of the connection.
func (p *Pipe) Accept() (net.Conn, error) {
	select {
	case c := <-p.conns:
		return c, nil
	case <-p.closed:
		return nil, net.ErrClosed
	}
}

// Close stops accepting connections. Established connections stay open.
func (p *Pipe) Close() error {
	p.closeOnce()
	return nil
}

// Addr returns a placeholder address.
func (p *Pipe) Addr() net.Addr { return pipeAddr{} }

type pipeAddr struct{}

func (pipeAddr) Network() string { return "pipe" }
func (pipeAddr) String() string  { return "in this process" }

// Dial opens a connection to the pipe. After Close, it returns an error that wraps net.ErrClosed.
func (p *Pipe) Dial(ctx context.Context) (net.Conn, error) {
	clientConn, serverConn := net.Pipe()
	select {
	case p.conns <- serverConn:
		return clientConn, nil
	case <-p.closed:
		return nil, &net.OpError{Op: "dial", Net: "pipe", Addr: pipeAddr{}, Err: net.ErrClosed}
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// HTTPClient returns a client that sends all requests through the pipe, regardless of their host.
// It does not follow redirects, since it cannot reach any other node.
func (p *Pipe) HTTPClient() *http.Client {
	return &http.Client{
		Transport: &http.Transport{
			DialContext:         func(ctx context.Context, _, _ string) (net.Conn, error) { return p.Dial(ctx) },
			MaxIdleConnsPerHost: idleConnsMax,
			DisableCompression:  true, // there is no network bandwidth to save
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// idleConnsMax is the number of idle connections that the client keeps for reuse. Each costs two
// goroutines and some buffers.
const idleConnsMax = 64
