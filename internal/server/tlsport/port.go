package tlsport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/mistake"
)

// The protocols that a client need not name.
const (
	HTTP = "http/1.1"
	// Workers is that of clients whose first byte begins a JSON object, which no HTTP request does. They come with or without TLS: whoever accepts them has to check.
	Workers = "workers"
	// Nodes is that of all others on a port without TLS.
	Nodes = "nodes"
)

const (
	handshakeTimeout = 10 * time.Second
	// handshakesMax bounds the handshakes in progress. One more ends the oldest, so that idle connections cannot lock clients out.
	handshakesMax = 1000
	// acceptPause is the wait after an error of the listener, such as too many open files.
	acceptPause = 50 * time.Millisecond
	// recordHandshake is the first byte of every TLS connection (RFC 8446, 5.1).
	recordHandshake = 0x16
)

// Options says what a port serves. Certificate, Issuers and Logger are required.
type Options struct {
	Certificate  func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	Issuers      func() *x509.CertPool // that clients are told, to choose their certificate; nil from it: any
	Protocols    []string              // ALPN names besides HTTP
	CipherSuites []uint16              // of TLS 1.2; nil: all with forward secrecy and AEAD
	Workers      bool                  // somebody accepts the connections of Workers
	NoRedirect   bool                  // browsers that come without TLS get an error, like other clients
	Logger       *slog.Logger
}

// Port is a TLS listener.
type Port struct {
	o      Options
	inner  net.Listener
	config *tls.Config       // nil without TLS
	queues map[string]*queue // by protocol
	stop   context.CancelFunc
	work   sync.WaitGroup

	mu      sync.Mutex // guards shaking
	shaking []net.Conn // oldest first
}

// New begins to accept connections of l, which it owns from here on.
func New(l net.Listener, o Options) *Port {
	config := newConfig(o)
	return start(l, o, config, config.NextProtos...)
}

// WithoutTLS is New for the TCP port of an unsecured node. It has the listeners Nodes and Workers.
func WithoutTLS(l net.Listener, log *slog.Logger) *Port {
	return start(l, Options{Workers: true, Logger: log}, nil, Nodes)
}

func start(l net.Listener, o Options, config *tls.Config, protocols ...string) *Port {
	ctx, stop := context.WithCancel(context.Background())
	p := &Port{o: o, inner: l, config: config, queues: map[string]*queue{}, stop: stop}
	for _, protocol := range slices.Concat(protocols, []string{Workers}) {
		open, cancel := context.WithCancel(ctx)
		p.queues[protocol] = &queue{addr: l.Addr(), conns: make(chan net.Conn), closed: open.Done(), close: cancel}
	}
	p.work.Go(func() { p.accept(ctx) })
	return p
}

func newConfig(o Options) *tls.Config {
	c := &tls.Config{
		MinVersion: tls.VersionTLS12, ClientAuth: tls.RequestClientCert, GetCertificate: o.Certificate,
		NextProtos: append(slices.Clone(o.Protocols), HTTP), CipherSuites: o.CipherSuites,
		DynamicRecordSizingDisabled: true, // small first records help pages to render, and cost a database system calls
	}
	if c.CipherSuites == nil {
		c.CipherSuites = []uint16{
			tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
			tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384, tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
		}
	}
	c.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		now := c.Clone()
		now.ClientCAs = o.Issuers()
		return now, nil
	}
	return c
}

// Listener yields the connections of a protocol after their handshake. Those of Options.Protocols are *tls.Conn, and the others have its method ConnectionState if
// they have TLS. Closing it leaves the others open.
func (p *Port) Listener(protocol string) net.Listener { return p.queues[protocol] }

// Close closes the port and its listeners. Connections that were accepted stay open.
func (p *Port) Close() error {
	p.stop()
	err := p.inner.Close()
	p.work.Wait()
	return err
}

func (p *Port) accept(ctx context.Context) {
	defer p.stop()
	for {
		conn, err := p.inner.Accept()
		if errors.Is(err, net.ErrClosed) || err != nil && ctx.Err() != nil {
			return
		}
		if err != nil {
			p.o.Logger.Warn("cannot accept a connection", "err", err)
			<-time.After(acceptPause)
			continue
		}
		p.enter(conn)
		p.work.Go(func() {
			if !p.serve(ctx, conn) {
				_ = conn.Close() // nobody else has it
			}
		})
	}
}

func (p *Port) enter(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	_ = conn.SetDeadline(time.Now().Add(handshakeTimeout)) // the first read tells if it is broken
	if p.shaking = append(p.shaking, conn); len(p.shaking) > handshakesMax {
		_ = p.shaking[0].SetDeadline(time.Unix(1, 0)) // its goroutine closes it
		p.shaking = p.shaking[1:]
	}
}

func (p *Port) leave(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.shaking = slices.DeleteFunc(p.shaking, func(other net.Conn) bool { return other == conn })
	_ = conn.SetDeadline(time.Time{}) // as in enter
}

// serve tells whether somebody has taken conn.
func (p *Port) serve(ctx context.Context, conn net.Conn) bool {
	ready, protocol, err := p.handshake(ctx, conn)
	if err != nil {
		level := slog.LevelDebug // port scans and health checks of load balancers
		if _, known := errors.AsType[*mistake.Error](err); known {
			level = slog.LevelWarn
		}
		host, _, _ := net.SplitHostPort(conn.RemoteAddr().String()) // without the port, so that the log can count repeats
		p.o.Logger.Log(ctx, level, "handshake failed", "from", host, "err", err)
		return false
	}
	q := p.queues[protocol]
	select {
	case q.conns <- ready:
		return true
	case <-q.closed:
		return false
	}
}

// handshake finds out which protocol conn speaks, and returns it as the listener of that one is to get it.
func (p *Port) handshake(ctx context.Context, conn net.Conn) (ready net.Conn, protocol string, err error) {
	defer p.leave(conn)
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	in, err := peek(conn)
	switch {
	case err != nil:
		return nil, "", err
	case p.o.Workers && in.isJSON():
		return in, Workers, nil
	case p.config == nil:
		return in, Nodes, nil
	case in.first[0] != recordHandshake:
		return nil, "", p.answerPlain(in)
	}
	secured := tls.Server(in, p.config)
	if err := secured.Handshake(); err != nil {
		return nil, "", mistake.OfHandshake(err)
	}
	if named := secured.ConnectionState().NegotiatedProtocol; named != "" {
		return secured, named, nil
	}
	if !p.o.Workers {
		return secured, HTTP, nil
	}
	// A client that says nothing in time has opened a connection for later. HTTP has its own limit for that, and meets other errors again.
	if in, err = peek(secured); err != nil {
		return secured, HTTP, nil
	}
	if in.isJSON() {
		return peekedTLS{in, secured}, Workers, nil
	}
	return peekedTLS{in, secured}, HTTP, nil
}

// queue is the listener of one protocol.
type queue struct {
	addr   net.Addr
	conns  chan net.Conn
	closed <-chan struct{}
	close  func()
}

func (q *queue) Accept() (net.Conn, error) {
	select {
	case conn := <-q.conns:
		return conn, nil
	case <-q.closed:
		return nil, net.ErrClosed
	}
}

func (q *queue) Close() error {
	q.close()
	return nil
}

func (q *queue) Addr() net.Addr { return q.addr }
