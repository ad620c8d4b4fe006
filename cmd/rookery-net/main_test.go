package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// start runs a tool until the test ends. The caller must call nextAddress once for each address
// that the tool prints.
func start(t *testing.T, args ...string) (nextAddress func() string) {
	t.Helper()
	r, w := io.Pipe()
	var wg sync.WaitGroup
	wg.Go(func() { w.CloseWithError(run(t.Context(), args, w, slog.New(slog.NewTextHandler(t.Output(), nil)))) })
	t.Cleanup(wg.Wait)
	lines := bufio.NewReader(r)
	return func() string {
		line, err := lines.ReadString('\n')
		must(t, err)
		return strings.TrimSpace(line[strings.LastIndexByte(line, ' '):])
	}
}

func startBackend(t *testing.T, handle func(net.Conn)) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", defaultAddress)
	must(t, err)
	var wg sync.WaitGroup
	wg.Go(func() {
		serve(t.Context(), l, slog.New(slog.DiscardHandler), func(_ context.Context, conn net.Conn) error {
			handle(conn)
			return nil
		})
	})
	t.Cleanup(wg.Wait)
	return l.Addr().String()
}

// echoAfterEOF responds only after the half-close of the client has arrived.
func echoAfterEOF(conn net.Conn) {
	data, _ := io.ReadAll(conn)
	_, _ = conn.Write(data)
}

func connect(t *testing.T, address string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	setTimeout(conn, time.Minute)
	return conn
}

// wantEcho sends different random data on concurrent connections, and compares the responses.
func wantEcho(t *testing.T, address string) {
	t.Helper()
	var wg sync.WaitGroup
	defer wg.Wait()
	for i := range 20 {
		conn := connect(t, address)
		want := make([]byte, i*10_000)
		rand.Read(want)
		wg.Go(func() {
			_, _ = conn.Write(want)
			_ = closeWrite(conn)
		})
		wg.Go(func() {
			if got, err := io.ReadAll(conn); err != nil || !bytes.Equal(got, want) {
				t.Errorf("got %d bytes and %v, want the %d bytes that were sent", len(got), err, len(want))
			}
		})
	}
}

func writeSecret(t *testing.T, secret string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "secret")
	must(t, os.WriteFile(path, []byte(secret+"\n"), 0o600))
	return path
}

func TestRun_ExplainsBadInput(t *testing.T) {
	f := func(want string, args ...string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), handshakeTimeout)
		defer cancel()
		err := run(ctx, args, io.Discard, slog.New(slog.DiscardHandler))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("run(%q) = %v, want %q", args, err, want)
		}
	}
	echo := start(t, "echo")()
	f("already in use", "echo", "--listen", echo)
	f("invalid address", "echo", "--listen=")
	f("missing backends", "proxy")
	f("invalid address", "proxy", "no-port")
	f("without wildcards", "proxy", "*.test="+echo)
	f("invalid address", "proxy", "a=b="+echo)
	f("own address", "proxy", "--listen", echo, echo)
	f("own address", "proxy", "--listen", strings.TrimPrefix(echo, "127.0.0.1"), "a.test="+echo)
	f("requires both", "proxy", echo, "--server-cert=x")
	f("missing --secret-file", "tunnel", "relay")
	f("shorter than 32", "tunnel", "relay", "--secret-file", writeSecret(t, "short"))
	if runtime.GOOS != "windows" {
		shared := writeSecret(t, rand.Text()+rand.Text())
		must(t, os.Chmod(shared, 0o644))
		f("chmod 600", "tunnel", "relay", "--secret-file", shared)
	}
	f("wrong number of arguments", "tls-check")
	f("does not respond to a valid HTTPS request", "tls-check", startBackend(t, reset))
}

func TestEcho_ReturnsRandomBytesOnLoopback(t *testing.T) {
	address := start(t, "echo")()
	if !strings.HasPrefix(address, "127.0.0.1:") {
		t.Fatalf("address = %s, want loopback", address)
	}
	wantEcho(t, address)
}

func TestProxy_ForwardsHalfClose(t *testing.T) {
	wantEcho(t, start(t, "proxy", startBackend(t, echoAfterEOF))())
}

func TestProxy_ForwardsReset(t *testing.T) {
	conn := connect(t, start(t, "proxy", startBackend(t, func(conn net.Conn) {
		_, _ = conn.Read(make([]byte, 1))
		reset(conn)
	}))())
	_, err := conn.Write([]byte{1})
	must(t, err)
	wantReset(t, conn)
}

func TestCloseWith_ResetsConnectionOnCancellation(t *testing.T) {
	conn := connect(t, startBackend(t, func(conn net.Conn) {
		_, _ = conn.Read(make([]byte, 1))
		ctx, cancel := context.WithCancel(t.Context())
		defer closeWith(ctx, conn)()
		cancel()
		_, _ = io.ReadAll(conn)
	}))
	_, err := conn.Write([]byte{1})
	must(t, err)
	wantReset(t, conn)
}

func TestBalancer_DistributesEvenlyOverHealthyBackends(t *testing.T) {
	b := &balancer{backends: []string{"a", "b", "c"}, retryAt: map[string]time.Time{}}
	var now time.Time
	f := func(connections int, want map[string]int) {
		t.Helper()
		got := map[string]int{}
		for range connections {
			got[b.candidates(now)[0]]++
		}
		if diff := cmp.Diff(got, want); diff != "" {
			t.Error(diff)
		}
	}
	f(30, map[string]int{"a": 10, "b": 10, "c": 10})
	b.record("b", io.EOF, now)
	f(30, map[string]int{"a": 15, "c": 15})
	now = now.Add(backendRetryDelay)
	f(31, map[string]int{"a": 15, "b": 1, "c": 15})
	b.record("b", nil, now)
	f(30, map[string]int{"a": 10, "b": 10, "c": 10})
}

func TestProxy_RoutesByServerName(t *testing.T) {
	secret := writeSecret(t, rand.Text()+rand.Text())
	server, err := loadTunnelTLS(secret, relayRole, agentRole)
	must(t, err)
	backend := func(name string) string {
		config := &tls.Config{Certificates: server.Certificates}
		return startBackend(t, func(conn net.Conn) { _, _ = io.WriteString(tls.Server(conn, config), name) })
	}
	f := func(address, name, want string) {
		t.Helper()
		got, err := io.ReadAll(tls.Client(connect(t, address), &tls.Config{ServerName: name, InsecureSkipVerify: true}))
		if string(got) != want {
			t.Errorf("%q reached %q (%v), want %q", name, got, err, want)
		}
	}
	named := start(t, "proxy", "a.test="+backend("a"), "B.test="+backend("b"))()
	f(named, "A.test", "a")
	f(named, "b.test", "b")
	f(named, "c.test", "")
	withDefault := start(t, "proxy", "a.test="+backend("a"), backend("default"))()
	f(withDefault, "a.test", "a")
	f(withDefault, "", "default")
}

func TestTunnel_CarriesConcurrentStreams(t *testing.T) {
	secret := "--secret-file=" + writeSecret(t, rand.Text()+rand.Text())
	nextAddress := start(t, "tunnel", "relay", secret)
	clients, agents := nextAddress(), nextAddress()
	start(t, "tunnel", "agent", secret, agents, startBackend(t, echoAfterEOF))
	wantEcho(t, clients)
}

func TestTunnel_BothEndsRejectAnotherSecret(t *testing.T) {
	nextAddress := start(t, "tunnel", "relay", "--secret-file", writeSecret(t, rand.Text()+rand.Text()))
	_, agents := nextAddress(), nextAddress()
	config, err := loadTunnelTLS(writeSecret(t, rand.Text()+rand.Text()), agentRole, relayRole)
	must(t, err)
	if err := tls.Client(connect(t, agents), config).Handshake(); err == nil {
		t.Error("the agent accepted the relay")
	}
	config = config.Clone()
	config.VerifyConnection = nil
	conn := tls.Client(connect(t, agents), config)
	_ = writeID(conn, controlID) // the relay may already have closed the connection
	if _, err := readID(conn); err == nil {
		t.Error("the relay accepted the agent")
	}
}

func TestTLSCheck_ReportsFaultyServer(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler()) // it has no timeouts
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)
	server.StartTLS()
	defer server.Close()
	f := func(fault fault, timeout time.Duration, want string) {
		t.Helper()
		k := &checker{address: server.Listener.Addr().String(), timeout: timeout}
		err := k.runCase(t.Context(), checkCase{version: tls.VersionTLS13, position: 1, fault: fault})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("runCase = %v, want %q", err, want)
		}
	}
	f(fault{mutate: bytes.Clone}, time.Minute, "responded despite")
	f(fault{mutate: func(r []byte) []byte { return r[:1] }}, 10*time.Millisecond, "kept the connection open")
}

func TestTunnel_AgentWaitsForSlowHandshake(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for a timeout")
	}
	t.Parallel()
	secret := writeSecret(t, rand.Text()+rand.Text())
	relayTLS, err := loadTunnelTLS(secret, relayRole, agentRole)
	must(t, err)
	agentTLS, err := loadTunnelTLS(secret, agentRole, relayRole)
	must(t, err)
	busyRelay := startBackend(t, func(conn net.Conn) {
		sleep(t.Context(), dialTimeout+time.Second/2)
		_, _ = readID(tls.Server(conn, relayTLS))
	})
	conn, err := (&agent{relay: busyRelay, config: agentTLS}).dialRelay(t.Context(), 1)
	must(t, err)
	conn.Close()
}

func TestTunnel_ReplacesFrozenAgentAndEndsItsStreams(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for a timeout")
	}
	t.Parallel()
	// The test acts as an agent that opens one stream and then freezes.
	r := openRelayedStream(t)
	client, stream, id, control := r.client, r.stream, r.id, r.control
	must(t, writeID(client, id))
	_, err := readID(stream)
	must(t, err)

	start(t, "tunnel", "agent", "--secret-file", r.secret, r.agents, startBackend(t, echoAfterEOF))
	wantEcho(t, r.clients)

	control.Close()
	setTimeout(client, handshakeTimeout)
	wantReset(t, client)
}

// expiringConn makes every read deadline expire at once.
type expiringConn struct{ *net.TCPConn }

func (c expiringConn) SetDeadline(deadline time.Time) error {
	if !deadline.IsZero() {
		deadline = time.Unix(1, 0)
	}
	return c.SetReadDeadline(deadline)
}

func TestProxy_SendsSilentClientToDefaultBackend(t *testing.T) {
	backend := startBackend(t, func(conn net.Conn) { _, _ = io.WriteString(conn, "hello") })
	routes, err := parseRoutes([]string{"a.test=" + startBackend(t, reset), backend})
	must(t, err)
	p := &proxy{routes: routes, log: slog.New(slog.DiscardHandler)}
	address := startBackend(t, func(conn net.Conn) { _ = p.passThrough(t.Context(), expiringConn{conn.(*net.TCPConn)}) })
	if got, err := io.ReadAll(connect(t, address)); string(got) != "hello" {
		t.Errorf("got %q and %v, want hello", got, err)
	}
}

func wantReset(t *testing.T, conn net.Conn) {
	t.Helper()
	if _, err := io.ReadAll(conn); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("ReadAll = %v, want a reset", err)
	}
}

func TestTunnel_RelayResetsTruncatedStream(t *testing.T) {
	r := openRelayedStream(t)
	client, stream := r.client, r.stream
	must(t, closeWrite(stream.NetConn()))
	wantReset(t, client)
}

func TestTunnel_AgentReportsTruncatedStream(t *testing.T) {
	secret := writeSecret(t, rand.Text()+rand.Text())
	relayTLS, err := loadTunnelTLS(secret, relayRole, agentRole)
	must(t, err)
	agentTLS, err := loadTunnelTLS(secret, agentRole, relayRole)
	must(t, err)
	relay := startBackend(t, func(conn net.Conn) { _, _ = readID(tls.Server(conn, relayTLS)) })
	stream, err := (&agent{relay: relay, config: agentTLS}).dialRelay(t.Context(), 1)
	must(t, err)
	defer stream.Close()
	wantReset(t, stream)
}

// relayedStream is a client's stream through a relay, for which the test acts as the agent.
type relayedStream struct {
	secret, clients, agents string // the relay's secret file and its two addresses
	client                  net.Conn
	control, stream         *tls.Conn
	id                      streamID
}

// openRelayedStream starts a relay, connects a client to it, and acts as the agent that opens the
// stream for that client.
func openRelayedStream(t *testing.T) relayedStream {
	t.Helper()
	secret := writeSecret(t, rand.Text()+rand.Text())
	nextAddress := start(t, "tunnel", "relay", "--secret-file", secret)
	clients, agents := nextAddress(), nextAddress()
	config, err := loadTunnelTLS(secret, agentRole, relayRole)
	must(t, err)
	control := tls.Client(connect(t, agents), config)
	must(t, writeID(control, controlID))
	client := connect(t, clients)
	id := controlID
	for id == controlID {
		id, err = readID(control)
		must(t, err)
	}
	stream := tls.Client(connect(t, agents), config)
	must(t, writeID(stream, id))
	return relayedStream{secret, clients, agents, client, control, stream, id}
}
