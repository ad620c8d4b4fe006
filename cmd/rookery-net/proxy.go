package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/security/delegation"
)

// proxy connects each client to one backend.
type proxy struct {
	routes map[string]*balancer // by server name in lower case; "" is the default route
	// These configurations are nil unless the proxy terminates TLS.
	frontendTLS, backendTLS *tls.Config
	log                     *slog.Logger
}

func runProxy(ctx context.Context, c *command) error {
	address := c.listenFlag()
	serverCert := c.flags.String("server-cert", "", "terminate TLS with the certificate and key in `FILE`")
	proxyCert := c.flags.String("proxy-cert", "", "`FILE` from \"rookery cert create\" that identifies the proxy to nodes")
	if err := c.parse(); err != nil {
		return err
	}
	routes, err := parseRoutes(c.flags.Args())
	if err != nil {
		return err
	}
	for _, route := range routes {
		for _, backend := range route.backends {
			if isOwnAddress(backend, *address) {
				return usageError(fmt.Sprintf("the backend %s is the proxy's own address", backend))
			}
		}
	}
	p := &proxy{routes: routes, log: c.log}
	handle := p.passThrough
	if *serverCert != "" || *proxyCert != "" {
		if err := p.loadCertificates(*serverCert, *proxyCert); err != nil {
			return err
		}
		handle = p.terminate
	}
	l, err := c.listen("Listening on", *address)
	if err != nil {
		return err
	}
	serve(ctx, l, c.log, handle)
	return nil
}

func parseRoutes(args []string) (map[string]*balancer, error) {
	if len(args) == 0 {
		return nil, usageError("missing backends: expected [NAME=]HOST:PORT...")
	}
	routes := map[string]*balancer{}
	for _, arg := range args {
		name, backend := "", arg
		if before, after, ok := strings.Cut(arg, "="); ok {
			name, backend = strings.ToLower(strings.TrimSuffix(before, ".")), after
			if name == "" || strings.ContainsAny(name, "*:/, ") || net.ParseIP(name) != nil {
				return nil, usageError(fmt.Sprintf("invalid server name %q: expected a DNS name without wildcards", before))
			}
		}
		if err := checkAddress(backend); err != nil {
			return nil, err
		}
		if routes[name] == nil {
			routes[name] = &balancer{retryAt: map[string]time.Time{}}
		}
		routes[name].backends = append(routes[name].backends, backend)
	}
	return routes, nil
}

// isOwnAddress reports whether a connection to backend would reach a listener on listenAddress. A
// name that cannot be resolved counts as another machine.
func isOwnAddress(backend, listenAddress string) bool {
	own, err := net.ResolveTCPAddr("tcp", listenAddress)
	if err != nil || !strings.HasSuffix(backend, fmt.Sprintf(":%d", own.Port)) {
		return false
	}
	target, err := net.ResolveTCPAddr("tcp", backend)
	if err != nil {
		return false
	}
	loopback := net.IPv4(127, 0, 0, 1)
	if own.IP == nil {
		own.IP = loopback // as in command.listen
	}
	if target.IP.IsUnspecified() {
		target.IP = loopback // as in net.Dial
	}
	if !own.IP.IsUnspecified() {
		return own.IP.Equal(target.IP)
	}
	local, _ := net.InterfaceAddrs() // after an error, only loopback is recognized
	return target.IP.IsLoopback() || slices.ContainsFunc(local, func(a net.Addr) bool {
		return strings.HasPrefix(a.String(), target.IP.String()+"/")
	})
}

func (p *proxy) loadCertificates(serverPath, proxyPath string) error {
	if serverPath == "" || proxyPath == "" {
		return usageError("terminating TLS requires both --server-cert and --proxy-cert")
	}
	serverPair, err := loadPair(serverPath)
	if err != nil {
		return err
	}
	proxyPair, err := loadPair(proxyPath)
	if err != nil {
		return err
	}
	if len(proxyPair.Issuers) == 0 {
		return fmt.Errorf("%s lacks the cluster's CA, which is needed to verify the nodes", proxyPath)
	}
	p.frontendTLS = &tls.Config{
		Certificates: []tls.Certificate{*serverPair.TLS()},
		// The handshake proves that the client has the key. The node checks everything else.
		ClientAuth: tls.RequestClientCert,
		NextProtos: []string{"http/1.1"},
	}
	p.backendTLS = &tls.Config{
		GetClientCertificate: presentAlways(proxyPair.TLS()),
		RootCAs:              x509.NewCertPool(),
		NextProtos:           []string{delegation.Protocol},
	}
	for _, issuer := range proxyPair.Issuers {
		p.backendTLS.RootCAs.AddCert(issuer)
	}
	return nil
}

// presentAlways makes a client present c even if the server does not list the issuer of c.
func presentAlways(c *tls.Certificate) func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	return func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return c, nil }
}

// passThrough forwards the bytes of client unchanged.
func (p *proxy) passThrough(ctx context.Context, client net.Conn) error {
	var name string
	var consumed []byte
	if len(p.routes) > 1 || p.routes[""] == nil {
		setTimeout(client, handshakeTimeout)
		var err error
		name, consumed, err = readServerName(client)
		// A client that is silent or has half-closed may be waiting for a backend that sends first.
		mayBeWaiting := errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, io.EOF)
		if len(consumed) == 0 && (p.routes[""] == nil || !mayBeWaiting) {
			return nil
		}
	}
	backend, err := p.connect(ctx, name, nil)
	if err != nil {
		return err
	}
	defer closeWith(ctx, backend)()
	if _, err := backend.Write(consumed); err != nil {
		return err
	}
	join(client, backend)
	return nil
}

// terminate decrypts the connection of a client, and passes its identity and its data to a node.
func (p *proxy) terminate(ctx context.Context, conn net.Conn) error {
	address, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err != nil {
		return err
	}
	setTimeout(conn, handshakeTimeout)
	client := tls.Server(conn, p.frontendTLS)
	if err := client.Handshake(); err != nil {
		return err
	}
	state := client.ConnectionState()
	identity := delegation.Client{
		Address:           address,
		Chain:             state.PeerCertificates,
		ServerCertificate: p.frontendTLS.Certificates[0].Certificate[0],
	}
	backend, err := p.connect(ctx, state.ServerName, &identity)
	if err != nil {
		return err
	}
	defer closeWith(ctx, backend)()
	join(terminatedConn{client}, backend)
	return nil
}

// terminatedConn is the decrypted connection of a client of a node.
type terminatedConn struct{ *tls.Conn }

// CloseWrite also limits the wait for the client. A node that has stopped sending expects no more
// data, so a stalled client must not keep the connection open.
func (c terminatedConn) CloseWrite() error {
	defer setTimeout(c, drainTimeout)
	return c.Conn.CloseWrite()
}

// connect returns a connection to the next reachable backend for a server name. If identity is not
// nil, the backend has also accepted it.
func (p *proxy) connect(ctx context.Context, name string, identity *delegation.Client) (conn net.Conn, err error) {
	route := cmp.Or(p.routes[strings.ToLower(name)], p.routes[""])
	if route == nil {
		return nil, fmt.Errorf("no backend for the server name %.255q", name)
	}
	for _, backend := range route.candidates(time.Now()) {
		if p.backendTLS == nil {
			conn, err = dial(ctx, backend)
		} else {
			conn, err = dialTLS(ctx, backend, p.backendTLS)
		}
		if ctx.Err() == nil && route.record(backend, err, time.Now()) {
			p.log.Info("backend health changed", "backend", backend, "healthy", err == nil, "err", err)
		}
		// A refusal does not count as a failure of the backend, because a client can provoke one.
		if err == nil && identity != nil {
			if err = delegation.Send(conn.(*tls.Conn), *identity); err != nil {
				conn.Close()
				err = fmt.Errorf("pass identity to %s: %w", backend, err)
			}
		}
		if err == nil {
			return conn, nil
		}
	}
	return nil, fmt.Errorf("no backend accepts the connection: %w", err)
}

// helloPrefix starts every TLS connection: the record type of a handshake, and the major version
// (RFC 8446, 5.1).
const helloPrefix = "\x16\x03"

// readServerName returns the name in a ClientHello (SNI), or "" if there is none, and the bytes
// that it has consumed. It leaves the parsing to crypto/tls, and then abandons the handshake. The
// error says why the handshake has ended, and is never nil.
func readServerName(conn net.Conn) (name string, consumed []byte, err error) {
	var buf bytes.Buffer
	config := &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		name = hello.ServerName
		return nil, errors.ErrUnsupported
	}}
	in := io.TeeReader(io.LimitReader(conn, helloBytesMax), &buf)
	// crypto/tls waits for a whole record header, which a client of another protocol may never
	// send.
	for _, want := range []byte(helloPrefix) {
		var got [1]byte
		if _, err := io.ReadFull(in, got[:]); err != nil {
			return "", buf.Bytes(), err
		}
		if got[0] != want {
			return "", buf.Bytes(), errors.ErrUnsupported
		}
	}
	err = tls.Server(readOnlyConn{conn, io.MultiReader(strings.NewReader(helloPrefix), in)}, config).Handshake()
	return name, buf.Bytes(), err
}

// readOnlyConn keeps the alert of an abandoned handshake from reaching the client.
type readOnlyConn struct {
	net.Conn
	in io.Reader
}

func (c readOnlyConn) Read(b []byte) (int, error) { return c.in.Read(b) }

func (readOnlyConn) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }
