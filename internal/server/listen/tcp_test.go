package listen

import (
	"errors"
	"net"
	"strings"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func skipWithoutIPv6(t *testing.T) {
	t.Helper()
	l, err := systemBind("[::1]:0")
	if err != nil {
		t.Skipf("no IPv6 here: %v", err)
	}
	l.Close()
}

func mustListen(t *testing.T, bind binder, address string) (l net.Listener, port string) {
	t.Helper()
	l, err := bind.listenTCP(address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	_, port, _ = net.SplitHostPort(l.Addr().String())
	return l, port
}

// wantAccepts connects to the port of l at each of hosts, and checks that l returns each connection
// as a plain *net.TCPConn.
func wantAccepts(t *testing.T, l net.Listener, hosts ...string) {
	t.Helper()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	for _, host := range hosts {
		client, err := net.Dial("tcp", net.JoinHostPort(host, port))
		if err != nil {
			t.Fatal(err)
		}
		conn, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		if _, ok := conn.(*net.TCPConn); !ok || conn.RemoteAddr().String() != client.LocalAddr().String() {
			t.Errorf("%s: got a %T from %s, want the socket from %s", host, conn, conn.RemoteAddr(), client.LocalAddr())
		}
		conn.Close()
		client.Close()
	}
}

// failingBinder returns a binder that fails the given number of attempts to bind host with err.
func failingBinder(host string, failures int, err error) binder {
	return func(address string) (net.Listener, error) {
		if strings.Contains(address, host) && failures > 0 {
			failures--
			return nil, &net.OpError{Op: "listen", Err: err}
		}
		return systemBind(address)
	}
}

func TestTCP_LocalhostListensOnBothAddresses(t *testing.T) {
	skipWithoutIPv6(t)
	for _, address := range []string{"localhost:0", "LocalHost.:0"} {
		l, _ := mustListen(t, systemBind, address)
		wantAccepts(t, l, loopback6, loopback4, loopback6)
		if err := l.Close(); err != nil {
			t.Error(err)
		}
		if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("after Close: got %v, want net.ErrClosed", err)
		}
	}
}

func TestTCP_IPAddressBindsOneSocket(t *testing.T) {
	l, _ := mustListen(t, systemBind, "127.0.0.1:0")
	if _, ok := l.(*net.TCPListener); !ok {
		t.Errorf("listener is a %T, want *net.TCPListener", l)
	}
}

func TestTCP_FallsBackToAvailableFamily(t *testing.T) {
	for _, missing := range []error{errAddrNotAvailable, errFamilyNotSupported} {
		l, _ := mustListen(t, failingBinder(loopback6, 1, missing), "localhost:0")
		wantAccepts(t, l, loopback4)
	}
	skipWithoutIPv6(t)
	l, _ := mustListen(t, failingBinder(loopback4, 1, errAddrNotAvailable), "localhost:0")
	wantAccepts(t, l, loopback6)
}

// If the port is in use on ::1, TCP never settles for 127.0.0.1 alone. With port 0 it tries other
// ports, up to freePortAttemptsMax in all; with a fixed port it fails.
func TestTCP_NeedsThePortOnBothAddresses(t *testing.T) {
	skipWithoutIPv6(t)
	l, _ := mustListen(t, failingBinder(loopback6, 3, errAddrInUse), "localhost:0")
	wantAccepts(t, l, loopback4, loopback6)

	if _, err := failingBinder(loopback6, freePortAttemptsMax, errAddrInUse).listenTCP("localhost:0"); !IsAddrInUse(err) {
		t.Errorf("no port is free: got %v, want an address-in-use error", err)
	}
	_, port := mustListen(t, systemBind, "[::1]:0")
	if _, err := TCP("localhost:" + port); !IsAddrInUse(err) {
		t.Errorf("port is taken on ::1: got %v, want an address-in-use error", err)
	}
}
