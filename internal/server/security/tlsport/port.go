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

	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/security/delegation"
)

// The protocols that a client does not have to select with ALPN.
const (
	HTTP = "http/1.1"
	// Workers is the protocol of subscription workers (see package tcpapi). They are recognized by
	// their first byte, the opening brace of a JSON object, which cannot start an HTTP request.
	// Such connections may or may not use TLS, so the code that accepts them must check.
	Workers = "workers"
	// Nodes is the protocol between the nodes of an unsecured cluster. On a port without TLS, every
	// client that is not a worker is assumed to be a node.
	Nodes = "nodes"
)

const (
	handshakeTimeout = 10 * time.Second
	// handshakesMax limits the handshakes in progress. Beyond it, the oldest is aborted, so that
	// idle connections cannot lock clients out.
	handshakesMax = 1000
	// acceptRetryDelay is the delay after Accept fails, for example with too many open files.
	acceptRetryDelay = 50 * time.Millisecond
	// recordHandshake is the first byte of every TLS connection (RFC 8446, 5.1).
	recordHandshake = 0x16
)

// Options configures a Port. Certificate, Issuers and Logger are required.
type Options struct {
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// Issuers returns the issuers by which clients should choose their certificate, or nil for any
	// issuer.
	Issuers      func() *x509.CertPool
	Protocols    []string // ALPN protocol names besides HTTP
	CipherSuites []uint16 // TLS 1.2 cipher suites; nil means all with forward secrecy and AEAD
	Workers      bool     // whether the caller accepts connections for the protocol Workers
	// AdmitProxy decides whether a proxy may act for a client, given their certificate chains. Each
	// Close of an admitted connection calls done. If AdmitProxy is nil, the port accepts no proxies.
	AdmitProxy func(conn net.Conn, proxy, client []*x509.Certificate) (done func(), err error)
	// NoRedirect makes browsers that use plain HTTP get an error like other clients, instead of a
	// redirect.
	NoRedirect bool
	// TrackHandshake, if not nil, is called with each new socket, and may close it later. The port
	// calls done when the handshake has failed or the protocol is known.
	TrackHandshake func(socket net.Conn) (done func())
	Logger         *slog.Logger
}

// Port accepts connections on one listener, and distributes them to one listener per protocol.
type Port struct {
	opts      Options
	inner     net.Listener
	config    *tls.Config                  // nil without TLS
	listeners map[string]*protocolListener // by protocol
	stop      context.CancelFunc
	wg        sync.WaitGroup

	mu          sync.Mutex // guards handshaking
	handshaking []net.Conn // connections with a handshake in progress, oldest first
}

// New starts accepting TLS connections from l, and takes ownership of l.
func New(l net.Listener, o Options) *Port {
	config := newConfig(o)
	return start(l, o, config, config.NextProtos...)
}

// WithoutTLS is like New, for the TCP port of an unsecured node. Its protocols are Nodes and
// Workers. It uses only o.TrackHandshake and o.Logger.
func WithoutTLS(l net.Listener, o Options) *Port {
	o.Workers = true
	return start(l, o, nil, Nodes)
}

func start(l net.Listener, o Options, config *tls.Config, protocols ...string) *Port {
	ctx, stop := context.WithCancel(context.Background())
	p := &Port{opts: o, inner: l, config: config, listeners: map[string]*protocolListener{}, stop: stop}
	for _, protocol := range slices.Concat(protocols, []string{Workers}) {
		listenerCtx, cancel := context.WithCancel(ctx)
		p.listeners[protocol] = &protocolListener{addr: l.Addr(), conns: make(chan net.Conn), closed: listenerCtx.Done(), close: cancel}
	}
	p.wg.Go(func() { p.accept(ctx) })
	return p
}

func newConfig(o Options) *tls.Config {
	c := &tls.Config{
		MinVersion: tls.VersionTLS12, ClientAuth: tls.RequestClientCert, GetCertificate: o.Certificate,
		NextProtos: append(slices.Clone(o.Protocols), HTTP), CipherSuites: o.CipherSuites,
		// Dynamic sizing starts with small TLS records, which help web pages render sooner. For a
		// database they only add system calls.
		DynamicRecordSizingDisabled: true,
	}
	if o.AdmitProxy != nil {
		c.NextProtos = append(c.NextProtos, delegation.Protocol)
	}
	if c.CipherSuites == nil {
		c.CipherSuites = []uint16{
			tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
			tls.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
			tls.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
			tls.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
		}
	}
	c.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		clientConfig := c.Clone()
		clientConfig.ClientCAs = o.Issuers()
		return clientConfig, nil
	}
	return c
}

// Listener returns the listener for the connections of protocol, which have completed their
// handshake. For Options.Protocols, the connections are of type *tls.Conn. Other connections have a
// ConnectionState method if they use TLS. Closing the listener leaves the other listeners open.
func (p *Port) Listener(protocol string) net.Listener { return p.listeners[protocol] }

// Close closes the port and its listeners. Connections that were already accepted stay open.
func (p *Port) Close() error {
	p.stop()
	err := p.inner.Close()
	p.wg.Wait()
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
			p.opts.Logger.Warn("failed to accept connection", "err", err)
			<-time.After(acceptRetryDelay)
			continue
		}
		done := func() {}
		if p.opts.TrackHandshake != nil {
			done = p.opts.TrackHandshake(conn)
		}
		p.beginHandshake(conn)
		p.wg.Go(func() {
			if !p.dispatch(ctx, conn, done) {
				_ = conn.Close() // no listener has taken the connection
			}
		})
	}
}

func (p *Port) beginHandshake(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	_ = conn.SetDeadline(time.Now().Add(handshakeTimeout)) // the first read reports a broken connection
	if p.handshaking = append(p.handshaking, conn); len(p.handshaking) > handshakesMax {
		// An expired deadline fails the oldest handshake, whose goroutine then closes the
		// connection.
		_ = p.handshaking[0].SetDeadline(time.Unix(1, 0))
		p.handshaking = p.handshaking[1:]
	}
}

func (p *Port) endHandshake(conn net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.handshaking = slices.DeleteFunc(p.handshaking, func(other net.Conn) bool { return other == conn })
	_ = conn.SetDeadline(time.Time{}) // the next read reports a broken connection
}

// dispatch performs the handshake, calls done, and passes conn to the listener of its protocol. It
// reports whether that listener accepted it.
func (p *Port) dispatch(ctx context.Context, conn net.Conn, done func()) bool {
	protocolConn, protocol, err := p.handshake(ctx, conn)
	done()
	if err != nil {
		level := slog.LevelDebug // usually port scans and health checks of load balancers
		if _, known := errors.AsType[*errcode.Error](err); known {
			level = slog.LevelWarn
		}
		// Omit the client's port number, so that the log can coalesce repeats.
		host, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
		p.opts.Logger.Log(ctx, level, "handshake failed", "from", host, "err", err)
		return false
	}
	listener := p.listeners[protocol]
	select {
	case listener.conns <- protocolConn:
		return true
	case <-listener.closed:
		return false
	}
}

// handshake determines which protocol conn speaks, and returns the connection to pass to that
// protocol's listener.
func (p *Port) handshake(ctx context.Context, conn net.Conn) (protocolConn net.Conn, protocol string, err error) {
	defer p.endHandshake(conn)
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	peeked, err := peek(conn)
	switch {
	case err != nil:
		return nil, "", err
	case p.opts.Workers && peeked.isJSON():
		return peeked, Workers, nil
	case p.config == nil:
		return peeked, Nodes, nil
	case peeked.first[0] != recordHandshake:
		return nil, "", p.respondPlainHTTP(peeked)
	}
	tlsConn := tls.Server(peeked, p.config)
	if err := tlsConn.Handshake(); err != nil {
		return nil, "", errcode.FromHandshakeError(err)
	}
	var client secureConn = tlsConn
	switch negotiated := tlsConn.ConnectionState().NegotiatedProtocol; negotiated {
	case "":
	case delegation.Protocol:
		if client, err = p.acceptProxied(tlsConn); err != nil {
			return nil, "", err
		}
	default:
		return tlsConn, negotiated, nil
	}
	protocolConn, protocol = p.detectProtocol(client)
	return protocolConn, protocol, nil
}

// detectProtocol chooses between HTTP and Workers by the first byte of conn. It never chooses a
// protocol between nodes, which a proxy thus cannot reach.
func (p *Port) detectProtocol(conn secureConn) (protocolConn net.Conn, protocol string) {
	if !p.opts.Workers {
		return conn, HTTP
	}
	// A client that sends nothing before the handshake deadline has opened the connection for later
	// use, so treat it as HTTP; the HTTP server has its own timeout for idle connections. If peek
	// failed for another reason, the HTTP server gets the same error when it reads.
	peeked, err := peek(conn)
	if err != nil {
		return conn, HTTP
	}
	if peeked.isJSON() {
		return peekedTLSConn{peeked, conn}, Workers
	}
	return peekedTLSConn{peeked, conn}, HTTP
}

// protocolListener is the net.Listener for one protocol.
type protocolListener struct {
	addr   net.Addr
	conns  chan net.Conn
	closed <-chan struct{}
	close  func()
}

func (l *protocolListener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conns:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *protocolListener) Close() error {
	l.close()
	return nil
}

func (l *protocolListener) Addr() net.Addr { return l.addr }
