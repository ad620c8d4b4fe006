package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http/httptest"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"time"

	"github.com/rookerydb/rookery/internal/server/security/delegation"
)

func TestProxy_TriesNextNodeAfterRefusal(t *testing.T) {
	// The server is only a source of a certificate for loopback.
	source := httptest.NewTLSServer(nil)
	source.Close()
	protocols := []string{delegation.Protocol}
	startNode := func(name string, refusal error) string {
		return startBackend(t, func(conn net.Conn) {
			tlsConn := tls.Server(conn, &tls.Config{Certificates: source.TLS.Certificates, NextProtos: protocols})
			if delegation.Receive(tlsConn, func(delegation.Client) error { return refusal }) == nil {
				_, _ = io.WriteString(tlsConn, name)
			}
		})
	}
	refusing, accepting := startNode("A", errors.New("unknown proxy")), startNode("B", nil)
	p := &proxy{log: slog.New(slog.DiscardHandler), backendTLS: &tls.Config{RootCAs: x509.NewCertPool(), NextProtos: protocols}}
	p.backendTLS.RootCAs.AddCert(source.Certificate())
	identity := &delegation.Client{Address: netip.MustParseAddrPort("127.0.0.1:1")}

	route := &balancer{backends: []string{refusing, accepting}, retryAt: map[string]time.Time{}}
	p.routes = map[string]*balancer{"": route}
	conn, err := p.connect(t.Context(), "", identity)
	must(t, err)
	defer conn.Close()
	if name, err := io.ReadAll(conn); string(name) != "B" {
		t.Errorf("connected to %q, %v; want B", name, err)
	}
	if len(route.retryAt) > 0 {
		t.Errorf("failed backends = %v, want none after a refusal", route.retryAt)
	}

	route.backends = []string{refusing}
	if _, err := p.connect(t.Context(), "", identity); err == nil || !strings.Contains(err.Error(), "unknown proxy") {
		t.Errorf("error = %v if all nodes refuse, want their reason", err)
	}
}

// failingConn behaves like a socket whose error is consumed by a write: its read reports the end of
// the data, even before the write has returned.
type failingConn struct {
	net.Conn
	err    error
	failed chan struct{}
}

func (c failingConn) Write([]byte) (int, error) {
	close(c.failed)
	runtime.Gosched()
	return 0, c.err
}

func (c failingConn) Read([]byte) (int, error) {
	<-c.failed
	return 0, io.EOF
}

// EPIPE means that the backend had ended its data in order before it was written to.
func TestJoin_ForwardsResetThatWriteSeesFirst(t *testing.T) {
	for errno, wantReset := range map[syscall.Errno]bool{syscall.ECONNRESET: true, syscall.EPIPE: false} {
		conn := connect(t, startBackend(t, func(client net.Conn) {
			backend, _ := net.Pipe()
			failing := failingConn{backend, &net.OpError{Op: "write", Err: errno}, make(chan struct{})}
			joinWithResetWait(client, failing, time.Hour)
		}))
		_, err := conn.Write([]byte{1})
		must(t, err)
		if _, err := io.ReadAll(conn); (err != nil) != wantReset {
			t.Errorf("after %v: ReadAll = %v, want a reset = %t", errno, err, wantReset)
		}
	}
}

func TestReadServerName_StopsAtFirstByteThatIsNotTLS(t *testing.T) {
	for _, sent := range []string{"h", "\x16h"} {
		in := io.MultiReader(strings.NewReader(sent), iotest.ErrReader(os.ErrDeadlineExceeded))
		_, consumed, err := readServerName(readOnlyConn{in: in})
		if string(consumed) != sent || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("consumed %q with %v, want %q without waiting for more", consumed, err, sent)
		}
	}
}

func TestProxy_SendsHalfClosedClientToDefaultBackend(t *testing.T) {
	backend := startBackend(t, func(conn net.Conn) {
		_, _ = io.ReadAll(conn)
		_, _ = io.WriteString(conn, "hello")
	})
	conn := connect(t, start(t, "proxy", "a.test="+startBackend(t, reset), backend)())
	must(t, closeWrite(conn))
	if got, err := io.ReadAll(conn); string(got) != "hello" {
		t.Errorf("got %q and %v, want hello", got, err)
	}
}

// The backend closes the proxy's socket for the client, as the kernel does for a killed process.
func TestJoin_ResetsSocketThatIsClosedMeanwhile(t *testing.T) {
	sockets := make(chan net.Conn, 1)
	backend := connect(t, startBackend(t, func(conn net.Conn) {
		_, _ = conn.Read(make([]byte, 1))
		(<-sockets).Close()
	}))
	conn := connect(t, startBackend(t, func(client net.Conn) {
		sockets <- client
		join(client, backend)
	}))
	_, err := conn.Write([]byte{1})
	must(t, err)
	wantReset(t, conn)
}
